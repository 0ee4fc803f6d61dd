// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/cow_map.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/testing/releases/layout.hpp>
#include <understudy/wire/versioned.hpp>

// A user may include cereal's header too. Our overloads are the closer match.
#include <cereal/types/map.hpp>
#include <doctest/doctest.h>

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <ranges>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace cow_map_test {

using namespace understudy;
using namespace std::string_literals;

namespace {

using names = cow_map<std::string, int, std::less<>>;

static_assert(std::ranges::bidirectional_range<names> && std::ranges::common_range<names>);
static_assert(std::ranges::bidirectional_range<const names> && std::ranges::sized_range<names>);
static_assert(std::regular<names> && std::totally_ordered<names>);
static_assert(std::is_nothrow_move_constructible_v<names>
              && std::is_nothrow_move_assignable_v<names>);
static_assert(!std::convertible_to<names::const_iterator, names::iterator>);

/// Returns a map of three levels, whose values are 0.
names many() {
  names all;
  for (int i = 0; i < 1'500; ++i)
    all.try_emplace(std::to_string(i));
  return all;
}

int sum_of(const names& all) {
  int sum = 0;
  for (const auto& [key, value] : all)
    sum += value;
  return sum;
}

/// Matches all keys with its first letter.
struct initial {
  char letter = 0;
  friend auto operator<=>(const std::string& key, initial one) { return key[0] <=> one.letter; }
};

/// Its value and its key are incomplete types at the declaration of the map.
struct folder {
  struct name {
    int number = 0;
    auto operator<=>(const name&) const = default;
  };
  cow_map<name, folder> children = {};
};

struct article {
  std::int32_t count = 0;
  std::string note = {};
  template <class Archive> void serialize(Archive& archive) { archive(count, added_in<2>(note)); }
};

} // namespace

TEST_CASE("lookups take other key types if the comparison is transparent") {
  names map{{"ab", 1}, {"ac", 2}, {"b", 3}, {"ab", 4}};
  CHECK(map.size() == 3);
  CHECK(map.find(std::string_view{"ab"})->second == 1);
  CHECK(*map.find_value("b") == 3);
  CHECK(map.find_value("c") == nullptr);
  CHECK(map.count("ac") == 1);
  CHECK(map.count(initial{'a'}) == 2);
  const auto [first, last] = map.equal_range(initial{'a'});
  CHECK(first == map.cbegin());
  CHECK(last->first == "b");
  CHECK(std::as_const(map).at("ac") == 2);
  CHECK_THROWS_AS(map.at("c"), std::out_of_range);
  CHECK_THROWS_AS(std::as_const(map).at("c"), std::out_of_range);
}

TEST_CASE_TEMPLATE("strings have the order of std::map, wherever they differ", Compare, std::less<>,
                   std::less<std::string>, std::greater<>) {
  std::vector<std::string> keys;
  for (std::size_t common = 0; common <= 18; ++common)
    for (const auto& end : {""s, "\0"s, "\0\0"s, "\0a"s, "\1"s, "k"s, "\x7f"s, "\x80"s, "\xff"s})
      keys.push_back(std::string(common, 'k') + end);
  cow_map<std::string, int, Compare> map;
  std::map<std::string, int, Compare> model;
  for (std::size_t i = 0; i < keys.size(); i += 2) {
    map.try_emplace(keys[i]);
    model.try_emplace(keys[i]);
  }
  CHECK(std::ranges::equal(map, model));
  for (const auto& key : keys) {
    CHECK(std::distance(map.begin(), map.lower_bound(key))
          == std::distance(model.begin(), model.lower_bound(key)));
    CHECK(map.contains(key.c_str()) == model.contains(key.c_str()));
    CHECK(map.erase(key) == model.erase(key));
  }
}

TEST_CASE("an insertion keeps an existing value, and leaves the arguments of try_emplace alone") {
  cow_map<int, std::string> map;
  CHECK(map.insert({1, "one"}).second);
  CHECK_FALSE(map.insert(std::pair{1, "uno"}).second);
  CHECK_FALSE(map.emplace(1, "eins").second);
  std::string value = "un";
  const auto offer = [&] { return map.try_emplace(1, std::move(value)).first->second; };
  CHECK(offer() == "one");
  CHECK(value == "un");
  CHECK(map.try_emplace(map.end(), 3, 2U, 'x')->second == "xx");
  CHECK(map.insert_or_assign(map.end(), 3, "three")->second == "three");
  const std::map<int, std::string> more{{2, "two"}, {3, "tres"}};
  std::ranges::copy(more, std::inserter(map, map.end()));
  CHECK(map == cow_map<int, std::string>{{1, "one"}, {2, "two"}, {3, "three"}});
}

TEST_CASE("maps compare by their elements, and keep their comparison object") {
  CHECK(names{{"a", 1}} < names{{"a", 2}});
  CHECK(names{{"a", 1}} < names{{"a", 1}, {"b", 0}});
  CHECK(names{{"a", 1}} != names{{"b", 1}});
  using any_order = cow_map<int, int, std::function<bool(int, int)>>;
  any_order falling{std::greater<>{}};
  falling = {{1, 0}, {3, 0}, {2, 0}};
  any_order other{std::less<>{}};
  other.swap(falling);
  other[4] = 0;
  CHECK(other.begin()->first == 4);
  CHECK(other.rbegin()->first == 1);
  CHECK(other.value_comp()({2, 0}, {1, 0}));
  CHECK(falling.empty());
}

TEST_CASE("the usual ways to write never reach an earlier copy") {
  auto map = many();
  auto early = map.find("7");
  const auto copy = map;
  early->second = 1;
  map.at("8") = 1;
  for (auto& [key, value] : map)
    ++value;
  for (auto i = map.rbegin(); i != map.rend(); ++i)
    ++i->second;
  CHECK(sum_of(map) == 3'002);
  map.clear();
  CHECK(copy == many());
}

TEST_CASE("the latest eight mutable references stay with the map when it is copied") {
  auto map = many();
  std::vector<int*> kept;
  for (int i = 0; i < 8; ++i)
    kept.push_back(&map[std::to_string(i * 100)]);
  const auto first = map;
  for (auto* value : kept)
    ++*value;
  const auto second = map;
  for (auto* value : kept)
    ++*value;
  CHECK(sum_of(first) == 0);
  CHECK(sum_of(second) == 8);
  CHECK(sum_of(map) == 16);
}

TEST_CASE("a reference into a nested map stays with the map when the outer map is copied") {
  folder root;
  auto& inner = root.children[{1}].children[{2}];
  const auto copy = root;
  inner.children[{3}];
  CHECK(copy.children.at({1}).children.at({2}).children.empty());
  CHECK(root.children.at({1}).children.at({2}).children.size() == 1);
}

TEST_CASE("references and iterators survive the insertion and erasure of other elements") {
  names map;
  auto& value = map["x"];
  const auto kept = map.cbegin();
  for (const auto& [key, zero] : many())
    map[key] = map["x"];
  CHECK(erase_if(map, [](const auto& one) { return one.first.size() > 1; }) == 1'490);
  value = 5;
  CHECK(&kept->second == &value);
  CHECK(std::prev(kept)->first == "9");
  CHECK(map.erase(map.find("2"), kept) == kept);
  CHECK(map == names{{"0", 0}, {"1", 0}, {"x", 5}});
}

TEST_CASE("an iterator survives the replacement of its element and the end of the copy") {
  auto map = many();
  int visits = 0;
  for (auto i = map.cbegin(); i != map.cend(); ++visits) {
    std::optional copy{map};
    map[i->first] = 1;
    copy.reset();
    REQUIRE(i->second == 1);
    if (visits % 2 == 0)
      map.erase(i++);
    else
      ++i;
  }
  CHECK(visits == 1'500);
  CHECK(sum_of(map) == 750);
}

TEST_CASE("a map has the bytes and the layout of std::map, in each version") {
  const std::map<std::string, article> plain{{"a", {1, "x"}}, {"b", {2, "y"}}};
  const cow_map<std::string, article> map{plain.begin(), plain.end()};
  for (const std::uint32_t version : {1U, 2U}) {
    const auto encoded = wire::encode_in({.used = version}, plain);
    CHECK(wire::encode_in({.used = version}, map) == encoded);
    cow_map<std::string, article> back{{"old", {}}};
    REQUIRE(wire::decode_in(version, encoded.view(), "map", back));
    CHECK(back.size() == 2);
    CHECK(back.at("b").note == (version == 2 ? "y" : ""));
    const testing::layout_archive layout{{.used = version}};
    CHECK(layout.describe(map) == layout.describe(plain));
  }
  CHECK(wire::encode_layered(map) == wire::encode_layered(plain));
}

TEST_CASE("decoding sorts the keys, and refuses duplicates, wrong sizes and truncations") {
  using pairs = std::vector<std::pair<std::string, int>>;
  const auto unsorted = wire::encode(pairs{{"b", 1}, {"a", 2}});
  CHECK(wire::decode<names>(unsorted.view()).value() == names{{"a", 2}, {"b", 1}});
  for (std::size_t length = 0; length < unsorted.size(); ++length)
    CHECK_FALSE(wire::decode<names>(unsorted.part(0, length).view()));
  const auto twice = wire::decode<names>(wire::encode(pairs{{"a", 1}, {"a", 2}}).view());
  REQUIRE_FALSE(twice);
  CHECK(twice.error().detail == "value: a set or map contains a key twice");
  wire::output_archive huge;
  huge.write_size(1'000'000'000);
  CHECK_FALSE(wire::decode<names>(huge.take().view()));
}

TEST_CASE("erasing the oldest elements of each owner agrees with std::map") {
  struct key { // an optimizer has once miscompiled `erase` with such a key
    std::uint64_t owner = 0;
    std::uint64_t number = 0;
    auto operator<=>(const key&) const = default;
  };
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    random_source random{seed};
    cow_map<key, std::string> map;
    std::map<key, std::string> model;
    for (std::uint64_t number = 1; number <= 1'200; ++number) {
      const key added{random.below(2), number};
      map[added] = model[added] = "x";
      if (random.below(60) > 0)
        continue;
      const key first{random.below(2), 0};
      const key last{first.owner, number - random.below(number) / 8};
      for (auto i = map.lower_bound(first); i != map.end() && i->first <= last;)
        i = map.erase(i);
      model.erase(model.lower_bound(first), model.upper_bound(last));
      REQUIRE(std::ranges::equal(std::as_const(map), model));
    }
  }
}

} // namespace cow_map_test
