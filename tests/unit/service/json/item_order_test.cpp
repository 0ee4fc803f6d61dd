// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/cow_map.hpp>
#include <understudy/detail/base/wire/describe.hpp>
#include <understudy/detail/service/json/converter.hpp>
#include <understudy/machine.hpp>

#include <doctest/doctest.h>

#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace item_order_test {

using namespace understudy;

struct point {
  int x = 0;
  int y = 0;
  friend auto operator<=>(const point&, const point&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(x, y); }
};

struct point_hash {
  std::size_t operator()(const point& of) const { return static_cast<std::size_t>(of.x); }
};

struct basket {
  using reply = int;
  std::unordered_map<std::string, int> counts;
  cow_map<std::string, int> prices;
  std::map<int, std::string> names;
  std::unordered_set<int> sizes;
  std::unordered_set<point, point_hash> places;
  std::vector<int> steps;
  std::unordered_set<std::string> notes;
  template <class Archive> void serialize(Archive& archive) {
    archive(counts, prices, names, sizes, places, steps, added_in<2>(notes));
  }
};

struct shop {
  static constexpr std::uint32_t machine_version = 2;
  using commands = understudy::commands<basket>;
  static int apply(const basket&) { return 0; }
  template <class Archive> void serialize(Archive&) {}
};

bytes from_json(const std::string& text) {
  return web::detail::bytes_from_json(*wire::detail::description_of(basket{}), text).value().data;
}

TEST_CASE("equal commands and replies get equal bytes, in whatever order they were built") {
  basket rising, falling;
  const auto add = [](basket& to, int i) {
    to.counts[std::to_string(i)] = i;
    to.sizes.insert(i);
    to.places.insert({i % 7, i});
    to.notes.insert(std::to_string(i));
  };
  for (int i = 0; i < 50; ++i) {
    add(rising, i);
    add(falling, 49 - i);
  }
  REQUIRE(wire::encode_layered(rising) != wire::encode_layered(falling)); // as in a snapshot
  CHECK(encode_command<shop>(rising) == encode_command<shop>(falling));
  const wire::field_versions sorted{.order = wire::item_order::sorted};
  const auto reply = wire::encode_layered(rising, sorted);
  CHECK(reply == wire::encode_layered(falling, sorted));
  CHECK(decode_reply_as<basket>(reply).value().places == rising.places);
}

TEST_CASE("the order of the maps and sets in JSON does not count, but that of a list does") {
  const auto one = from_json(R"({"counts": {"b": 1, "aa": 2}, "prices": {"b": 1, "a": 2},
      "names": [[256, "x"], [-1, "y"]], "sizes": [256, 3], "steps": [1, 2]})");
  CHECK(one == from_json(R"({"counts": {"aa": 2, "b": 1}, "prices": {"a": 2, "b": 1},
      "names": [[-1, "y"], [256, "x"]], "sizes": [3, 256], "steps": [1, 2]})"));
  const basket typed{{{"b", 1}, {"aa", 2}},
                     {{"b", 1}, {"a", 2}},
                     {{256, "x"}, {-1, "y"}},
                     {256, 3},
                     {},
                     {1, 2},
                     {}};
  CHECK(one == wire::encode_in({.used = 1, .order = wire::item_order::sorted}, typed));
  CHECK(from_json(R"({"places": [{"x": 1, "y": 9}, {"x": 2, "y": 0}]})")
        == from_json(R"({"places": [{"y": 0, "x": 2}, {"y": 9, "x": 1}]})"));
  CHECK(from_json(R"({"steps": [1, 2]})") != from_json(R"({"steps": [2, 1]})"));
}

} // namespace item_order_test
