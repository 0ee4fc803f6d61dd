// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/request_forwarder/call_lobby.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <vector>

namespace call_lobby_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

struct numbered_call {
  int number = 0;
  instant deadline = {};
};

struct space_wish {
  std::size_t count = 0;
};

struct fixture {
  using lobby_type = detail::call_lobby<numbered_call, space_wish>;

  auto refuser() {
    return [this](const auto&, const failure& why) { results.push_back(why.code); };
  }
  void ask(std::size_t count) { lobby.reserve({count}, refuser()); }
  void offer(std::size_t free) {
    lobby.grant(
        {free, 10}, [this](const space_wish&) { results.push_back(errc::none); }, refuser());
  }
  bool request(int number, std::size_t free) {
    numbered_call call{number};
    return lobby.lets_in(call, {free, 10}, now, refuser());
  }
  std::vector<int> take(std::size_t free) {
    std::vector<numbered_call> begun;
    lobby.take({free, 10}, now, begun, refuser());
    std::vector<int> numbers;
    numbers.reserve(begun.size());
    for (const auto& one : begun)
      numbers.push_back(one.number);
    return numbers;
  }

  instant now{1h};
  std::vector<errc> results;
  lobby_type lobby{{.waiting_max = 2}};
};

} // namespace

TEST_CASE_FIXTURE(fixture,
                  "space is granted once, and small requests wait for earlier large ones") {
  ask(6);
  ask(6);
  ask(1);
  offer(10);
  offer(10);
  CHECK(results.size() == 1);
  lobby.release(6);
  offer(4);
  CHECK(results.size() == 1);
  offer(7);
  CHECK(results == std::vector(3, errc::none));
}

TEST_CASE_FIXTURE(fixture, "a request that can never fit is refused, and delays no other") {
  ask(11);
  ask(10);
  offer(10);
  CHECK(results == std::vector{errc::too_large, errc::none});
}

TEST_CASE_FIXTURE(fixture, "the number of waiting reservations has a limit") {
  for (std::size_t i = 0; i <= lobby_type::wishes_max; ++i)
    ask(1);
  CHECK(results == std::vector{errc::overloaded});
}

TEST_CASE_FIXTURE(fixture, "requests wait in their order up to waiting_max, and commands follow") {
  CHECK(request(1, 1));
  CHECK_FALSE(lobby.holds_back(1, {0, 10}));
  for (const int number : {2, 3, 4})
    CHECK_FALSE(request(number, number == 2 ? 0 : 5));
  CHECK(results == std::vector{errc::overloaded});
  REQUIRE(lobby.holds_back(1, {5, 10}));
  numbered_call command{5};
  lobby.hold_back(command, now, refuser());
  CHECK(take(5) == std::vector{2, 3, 5});
}

TEST_CASE_FIXTURE(fixture, "a call that has waited too long expires, and takes no space") {
  for (const int number : {1, 2, 3}) {
    numbered_call command{number, now + number * 1s};
    lobby.hold_back(command, now, refuser());
  }
  CHECK_FALSE(lobby.is_due({}, now));
  now += 1s;
  CHECK(lobby.is_due({}, now));
  CHECK(take(1) == std::vector{2});
  CHECK(results == std::vector{errc::overloaded});
  CHECK(lobby.has_calls());
}

TEST_CASE_FIXTURE(fixture, "commands behind the waiting requests have the limit calls_max") {
  lobby = lobby_type{{.calls_max = 3, .waiting_max = 2}};
  for (int number = 1; number <= 6; ++number) {
    numbered_call command{number};
    lobby.hold_back(command, now, refuser());
  }
  CHECK(results == std::vector{errc::overloaded});
  CHECK(take(10) == std::vector{1, 2, 3, 4, 5});
}

} // namespace call_lobby_test
