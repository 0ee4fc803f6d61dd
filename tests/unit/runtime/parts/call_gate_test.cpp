// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/wire/watch.hpp>
#include <understudy/parts/call_gate.hpp>

#include <doctest/doctest.h>

#include <memory>
#include <utility>

namespace call_gate_test {

using namespace understudy;

struct toy {
  struct write {
    using reply = int;
    bool allowed = false;
    template <class Archive> void serialize(Archive& archive) { archive(allowed); }
  };
  struct read : write {};
  using commands = understudy::commands<write>;
  using queries = understudy::queries<read>;

  int apply(const write&) { return ++count; }
  int query(const read&) const { return count; }

  int count = 0;
  template <class Archive> void serialize(Archive& archive) { archive(count); }
};

struct only_allowed {
  expected<void> operator()(const toy::write& what, instant) const {
    return what.allowed ? expected<void>{} : fail(errc::not_trusted, "forbidden");
  }
};

command written(bool allowed) {
  return {.body = encode_command<toy>(toy::write{allowed})};
}

struct rig {
  errc result_of(request_body body) {
    local_call what{{1}, std::move(body)};
    part_outbox out;
    gate.on(what, {}, out);
    REQUIRE(out.passed.size() + out.notices.size() == 1);
    return out.notices.empty() ? errc::none
                               : out.notices[0].get<local_answer>().result.error().code;
  }

  part_outbox receive(member_id from, requests what) {
    part_outbox out;
    gate.on(from, what, {}, out);
    return out;
  }

  call_gate<toy, only_allowed> gate;
};

TEST_CASE_FIXTURE(rig, "a gate checks commands and queries, and passes requests about sessions") {
  CHECK(result_of(written(true)) == errc::none);
  CHECK(result_of(written(false)) == errc::rejected);
  CHECK(result_of(query{encode_query<toy>(toy::read{{true}})}) == errc::none);
  CHECK(result_of(query{encode_query<toy>(toy::read{{false}})}) == errc::rejected);
  CHECK(result_of(command{}) == errc::undecodable);
  CHECK(result_of(open_session{}) == errc::none);
}

TEST_CASE_FIXTURE(rig, "a gate passes a watcher only if its check takes watch requests") {
  local_call watch{{1}, wire::as_query({})};
  CHECK(result_of(watch.body) == errc::rejected);
  const auto allow = [](const auto&, instant) { return expected<void>{}; };
  part_outbox out;
  call_gate<toy, decltype(allow)>{allow}.on(watch, {}, out);
  CHECK(out.passed.size() == 1);
}

TEST_CASE_FIXTURE(rig, "a gate splits a batch, and drops its duplicate") {
  const requests mixed{.batch = {{{1}, written(false)}, {{2}, written(true)}}};
  const auto out = receive({5}, mixed);
  CHECK(out.letters.at(0).what.get<answers>().batch.at(0).id == ticket{1});
  CHECK(std::get<1>(out.passed.at(0)).second.get<requests>().batch.at(0).id == ticket{2});
  const auto again = receive({5}, mixed);
  CHECK(again.empty());
  CHECK(again.passed.empty());
}

TEST_CASE_FIXTURE(rig, "a gate skips the check of forwarded requests only for members") {
  core_view view;
  view.newest.content = std::make_shared<configuration>(configuration{{1}, {}, {member{{5}}}});
  part_outbox out;
  gate.on(view, {}, out);
  const requests forwarded{true, {{{1}, written(false)}}};
  CHECK(receive({5}, forwarded).passed.size() == 1);
  CHECK(receive({6}, forwarded).passed.empty());
}

} // namespace call_gate_test
