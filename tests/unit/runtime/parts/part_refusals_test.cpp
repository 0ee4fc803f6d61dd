// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/parts/part_refusals.hpp>
#include <understudy/detail/runtime/parts/running_part.hpp>
#include <understudy/parts/make_part.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <vector>

namespace part_refusals_test {

using namespace std::chrono_literals;
using namespace understudy;

/// Refuses all calls, and relays the replies of the forwarder.
struct refuser : basic_part {
  using notices = type_list<local_call>;
  using outbound_messages = type_list<local_answer>;

  void on(local_call& what, instant, outbox& out) {
    out.tell(local_answer{what.id, fail(errc::overloaded)});
  }
  void on(outbound, local_answer& what, instant, outbox& out) { out.tell(what); }
};

TEST_CASE("the refusal of a part gets a retry time and counts, unlike an error that it relays") {
  int count = 0;
  running_part part{in_front_of<forwarder>("refuser", refuser{}), {}, [&](errc) { ++count; }};
  sibling_message relayed = local_answer{{1}, fail(errc::overloaded)};
  CHECK(part.on_outbound({}, relayed).notices.size() == 1);
  CHECK(count == 0);
  const auto out = part.on({}, sibling_message{local_call{}});
  CHECK(out.notices.at(0).get<local_answer>().retry_after == call_options{}.retry_after);
  CHECK(count == 1);
}

TEST_CASE("each error for a client counts, and only overloaded gets a missing retry time") {
  std::vector<errc> counted;
  part_refusals refusals{7ms, [&](errc why) { counted.push_back(why); }};
  outbox out;
  out.send({5}, answers{{{{1}, fail(errc::overloaded)},
                         {{2}, fail(errc::overloaded), 1s},
                         {{3}, fail(errc::rejected)},
                         {{4}, reply{}}}});
  refusals.sent(out);
  CHECK(counted == std::vector{errc::overloaded, errc::overloaded, errc::rejected});
  const auto& batch = out.letters.at(0).what.get<answers>().batch;
  CHECK(batch[0].retry_after == 7ms);
  CHECK(batch[1].retry_after == 1s);
  CHECK(batch[2].retry_after == 0s);
}

} // namespace part_refusals_test
