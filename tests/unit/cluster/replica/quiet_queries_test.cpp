// SPDX-License-Identifier: BSL-1.0
#include <understudy/testing/simulation.hpp>

#include <doctest/doctest.h>

#include <chrono>

namespace quiet_queries_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

struct inbox {
  struct add {
    using reply = int;
    int letters = 0;
  };
  struct look {
    using reply = int;
    static bool lacks_news(int found) { return found == 0; }
  };
  using commands = understudy::commands<add>;
  using queries = understudy::queries<look>;
  int apply(add what) { return letters += what.letters; }
  [[nodiscard]] int query(look) const { return letters; }
  int letters = 0;
};

struct fixture {
  fixture() { run.run_for(1s); }

  ticket look(interval quiet_for) {
    return run.call(node,
                    query{encode_query<inbox>(inbox::look{}), consistency::session, {}, quiet_for});
  }

  void add(int letters) {
    run.submit(node, inbox::add{letters});
    run.run_for(50ms);
  }

  testing::simulation<inbox> run{{}, 1};
  member_id node = run.found("a");
};

} // namespace

TEST_CASE_FIXTURE(fixture, "only an entry with news ends the wait of a quiet query") {
  const auto quiet = look(1s);
  const auto usual = look(0s);
  add(0);
  CHECK(run.result<inbox::look>(usual) == 0);
  CHECK_FALSE(run.answer(quiet));
  add(2);
  CHECK(run.result<inbox::look>(quiet) == 2);
}

TEST_CASE_FIXTURE(fixture, "a quiet query gets its reply after its time, and before its deadline") {
  const auto brief = look(1s);
  const auto endless = look(interval::max());
  run.run_for(1'100ms);
  CHECK(run.result<inbox::look>(brief) == 0);
  run.run_for(10s);
  CHECK(run.result<inbox::look>(endless) == 0);
}

} // namespace quiet_queries_test
