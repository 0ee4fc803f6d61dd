// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/observe/surveyor.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <vector>

namespace surveyor_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

struct fixture {
  surveyor own{{1}, [](member_id without) { return member_report{.requests = without.value}; }};
  outbox out;
  std::vector<expected<surveyor::reports>> results;

  void begin() {
    own.begin(
        {{1}, {2}, {3}}, {7}, [this](auto all) { results.push_back(std::move(all)); }, {}, out);
  }

  /// Lets `from` reply to the first request.
  void reply(member_id from) {
    outbox back;
    own.on({1}, out.letters.at(0).what.get<survey_request>(), {}, back);
    own.on(from, back.letters.at(0).what.get<survey_reply>(), {}, out);
    own.settle({}, out);
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture,
                  "a survey ends with the last member's reply, and ignores other replies") {
  begin();
  CHECK(out.letters.size() == 2);
  for (const std::uint64_t from : {2U, 2U, 9U})
    reply({from});
  CHECK(results.empty());
  reply({3});
  CHECK(results.at(0).value().size() == 3);
  CHECK(results[0]->at({3}).requests == 7);
}

TEST_CASE_FIXTURE(fixture, "a survey ends without a silent member, whose late reply is dropped") {
  begin();
  reply({2});
  own.settle(out.wake_at.value(), out);
  reply({3});
  REQUIRE(results.size() == 1);
  CHECK_FALSE(results[0].value().contains({3}));
}

TEST_CASE_FIXTURE(fixture, "one survey too many is refused") {
  for (std::size_t i = 0; i <= surveyor::open_max; ++i)
    begin();
  REQUIRE(results.size() == 1);
  CHECK(results[0].error().code == errc::overloaded);
}

} // namespace surveyor_test
