// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/protocol/name_book.hpp>

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace name_book_test {

using namespace understudy;
using namespace understudy::protocol;
using namespace std::chrono_literals;
using endpoints = std::vector<endpoint>;
using hosts = std::vector<std::string>;

namespace {

const endpoint service{"kv.test", 7000, {}};
constexpr instant start = instant{} + 1h;

endpoint at(const std::string& host) {
  return {host, 7000, {}};
}

/// One look-up that ends at once.
std::optional<new_places> look_up(name_book& book, instant now,
                                  const std::optional<hosts>& addresses,
                                  const endpoints& connected = {}) {
  REQUIRE(book.use(service, now) == endpoints{service});
  return book.found(service, addresses, now, [&](const endpoint& place) {
    return std::ranges::find(connected, place) != connected.end();
  });
}

} // namespace

TEST_CASE("a seed is known by name unless it is an address, or one node alone is meant") {
  CHECK(is_name(service));
  CHECK(is_name({"localhost", 1, {}}));
  for (const auto* address : {"10.0.0.7", "::1", "fe80::1%eth0"})
    CHECK_FALSE(is_name({address, 1, {}}));
  CHECK_FALSE(is_name({"kv.test", 7000, {5}}));
  CHECK_FALSE(is_name({}));
}

TEST_CASE("each address of a name becomes a place, once") {
  name_book book;
  const auto found = look_up(book, start, hosts{"10.0.0.1", "10.0.0.2", "10.0.0.1"});
  REQUIRE(found);
  CHECK(found->all == endpoints{at("10.0.0.1"), at("10.0.0.2")});
  CHECK(found->lost.empty());
  CHECK(book.places() == found->all);
}

TEST_CASE("a name without addresses is reported once, and looked up again") {
  name_book book;
  const auto first = look_up(book, start, hosts{});
  REQUIRE(first);
  CHECK(first->all.empty());
  CHECK_FALSE(look_up(book, start + 1s, hosts{}));
  CHECK(look_up(book, start + 3s, hosts{"10.0.0.1"}));
}

TEST_CASE("a name is looked up again while it or one of its places is used, but not too often") {
  name_book book;
  static_cast<void>(look_up(book, start, hosts{"10.0.0.1"}));
  CHECK(book.use(at("10.0.0.1"), start + 999ms).empty());
  CHECK(book.use(at("10.0.0.9"), start + 1s).empty()); // not an address of this name
  CHECK(book.use({"10.0.0.1", 7000, {5}}, start + 1s).empty());
  CHECK(book.use(at("10.0.0.1"), start + 1s) == endpoints{service});
  CHECK(book.use(at("10.0.0.1"), start + 1min).empty()); // a look-up is under way
  auto now = start + 1min;
  for (const auto pause : {1s, 2s, 4s, 8s, 10s, 10s}) {
    CHECK_FALSE(book.found(service, hosts{"10.0.0.1"}, now, [](const endpoint&) { return false; }));
    CHECK(book.use(service, now + pause - 1ms).empty());
    now += pause;
    CHECK(book.use(service, now) == endpoints{service});
  }
}

TEST_CASE("a place that the name has lost stays as long as its node is connected") {
  name_book book;
  static_cast<void>(look_up(book, start, hosts{"10.0.0.1", "10.0.0.2"}));
  const auto later = look_up(book, start + 1s, hosts{"10.0.0.3"}, {at("10.0.0.2")});
  REQUIRE(later);
  CHECK(later->all == endpoints{at("10.0.0.2"), at("10.0.0.3")});
  CHECK(later->lost == endpoints{at("10.0.0.1")});
  const auto last = look_up(book, start + 2s, hosts{"10.0.0.3"});
  REQUIRE(last);
  CHECK(last->lost == endpoints{at("10.0.0.2")});
}

TEST_CASE("places stay as they are while the resolver does not answer") {
  name_book book;
  CHECK_FALSE(look_up(book, start, std::nullopt));
  static_cast<void>(look_up(book, start + 10s, hosts{"10.0.0.1"}));
  CHECK_FALSE(look_up(book, start + 20s, std::nullopt));
  CHECK(book.places() == endpoints{at("10.0.0.1")});
}

TEST_CASE("a place that another name has as well is not lost") {
  name_book book;
  const endpoint other{"all.test", 7000, {}};
  const auto nobody = [](const endpoint&) { return false; };
  static_cast<void>(look_up(book, start, hosts{"10.0.0.1"}));
  static_cast<void>(book.found(other, hosts{"10.0.0.1"}, start, nobody));
  const auto later = look_up(book, start + 1s, hosts{});
  REQUIRE(later);
  CHECK(later->all.empty());
  CHECK(later->lost.empty());
}

TEST_CASE("of too many addresses a name keeps those that it had") {
  hosts many;
  for (int i = 0; i < 100; ++i)
    many.push_back("10.0.0." + std::to_string(i));
  name_book book;
  const auto first = look_up(book, start, many);
  REQUIRE(first);
  CHECK(first->all.size() == name_book::places_max);
  std::ranges::reverse(many);
  CHECK_FALSE(look_up(book, start + 1s, many));
}

} // namespace name_book_test
