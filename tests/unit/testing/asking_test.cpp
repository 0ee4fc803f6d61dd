// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/testing/simulator/asking.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>
#include <understudy/testing/simulator/run_failed.hpp>

#include <doctest/doctest.h>

#include <utility>
#include <variant>
#include <vector>

namespace asking_test {

using namespace understudy;
using namespace understudy::testing;

namespace {

/// Records requests, and replies on the test's demand.
class listener_of_calls : public asking<listener_of_calls> {
public:
  void tell(member_id at, sibling_message what) {
    told.emplace_back(at, std::move(what).get<local_call>());
  }
  void answer_with(ticket id, expected<reply> what) { calls_.close(id, std::move(what)); }
  void lose(member_id at) { calls_.lose(at); }

  std::vector<std::pair<member_id, local_call>> told;
};

command bump() {
  return {.body = encode_command<tally>(tally::bump{1})};
}

reply holding(std::uint64_t count) {
  return {.body = wire::encode(count)};
}

} // namespace

TEST_CASE("a call goes to the node that is asked, and its answer is kept") {
  listener_of_calls run;
  const auto id = run.call({7}, bump());
  REQUIRE(run.told.size() == 1);
  CHECK(run.told[0].first == member_id{7});
  CHECK(run.told[0].second.id == id);
  CHECK(std::holds_alternative<command>(run.told[0].second.body));
  CHECK_FALSE(run.answer(id));
  CHECK(run.open_calls() == 1);
  run.answer_with(id, holding(3));
  CHECK(run.open_calls() == 0);
  CHECK(decode_reply<tally::bump>(run.encoded_result(id).value()).value() == 3);
}

TEST_CASE("an answer that somebody waits for goes to them alone") {
  listener_of_calls run;
  std::vector<errc> heard;
  const auto id = run.call({7}, bump(), [&](const expected<reply>& what) {
    heard.push_back(what ? errc::none : what.error().code);
  });
  run.answer_with(id, fail(errc::overloaded));
  CHECK(heard == std::vector{errc::overloaded});
  CHECK_FALSE(run.answer(id));
}

TEST_CASE("I8: a call is answered once, and none that was never asked") {
  listener_of_calls run;
  const auto id = run.call({7}, bump());
  run.answer_with(id, holding(1));
  CHECK_THROWS_AS(run.answer_with(id, holding(1)), invariant_violated);
  CHECK_THROWS_AS(run.answer_with({99}, holding(1)), invariant_violated);
}

TEST_CASE("a crash fails only that node's calls with outcome_unknown") {
  listener_of_calls run;
  const auto lost = run.call({7}, bump());
  const auto other = run.call({8}, bump());
  run.lose({7});
  CHECK(run.encoded_result(lost).error().code == errc::outcome_unknown);
  CHECK_FALSE(run.answer(other));
}

} // namespace asking_test
