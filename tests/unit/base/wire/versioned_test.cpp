// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/wire/request.hpp>
#include <understudy/wire/versioned.hpp>

#include <doctest/doctest.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace versioned_test {

using namespace understudy;

/// A type as release `N` has it.
template <int N> struct part {
  int count = 0;
  int priority = 5;
  std::string note = {};

  auto operator<=>(const part&) const = default;
  template <class Archive> void serialize(Archive& archive) {
    if constexpr (N >= 3)
      archive(added_in<3>(note));
    archive(count);
    if constexpr (N >= 2)
      archive(added_in<2>(priority));
  }
};

template <int N> struct shipment {
  std::map<std::string, std::vector<part<N>>> parts = {};
  std::vector<part<N>> spares = {};
  std::optional<part<N>> gift = {};

  bool operator==(const shipment&) const = default;
  template <class Archive> void serialize(Archive& archive) {
    archive(parts);
    if constexpr (N >= 2)
      archive(added_in<2>(spares));
    if constexpr (N >= 3)
      archive(added_in<3>(gift));
  }
};

/// Returns a shipment in which the fields up to `version` are set.
template <int N> shipment<N> filled(int version) {
  const auto one = [&](int i) {
    return part<N>{i, version >= 2 ? i + 10 : 5, version >= 3 ? std::to_string(i) : ""};
  };
  shipment<N> made{{{"a", {one(1), one(2)}}, {"b", {one(3)}}}};
  if (version >= 2)
    made.spares = {one(4)};
  if (version >= 3)
    made.gift = one(5);
  return made;
}

template <class T> expected<T> read(const bytes& data) {
  return wire::decode_layered<T>(data.view(), "reply");
}

TEST_CASE("a new build writes an old version byte for byte as the old build does") {
  CHECK(wire::encode_in({.used = 1}, filled<3>(3)) == wire::encode(filled<1>(1)));
  CHECK(wire::encode_in({.used = 2}, filled<3>(3)) == wire::encode_in({}, filled<2>(2)));
  CHECK(wire::encode_layered(filled<3>(3), {.used = 1}) == wire::encode(filled<1>(1)));
  CHECK(wire::encode_layered(filled<3>(3), {.used = 2}) == wire::encode_layered(filled<2>(2)));
}

TEST_CASE("each build reads the fields that it knows from a reply of any version") {
  for (const int version : {1, 2, 3}) {
    const auto data = wire::encode_layered(filled<3>(3), {static_cast<std::uint32_t>(version)});
    CHECK(read<shipment<1>>(data).value() == filled<1>(1));
    CHECK(read<shipment<2>>(data).value() == filled<2>(std::min(version, 2)));
    CHECK(read<shipment<3>>(data).value() == filled<3>(version));
  }
}

struct empty {};
struct once_empty {
  int value = 0;
  template <class Archive> void save(Archive& archive) const { archive(added_in<2>(value)); }
  template <class Archive> void load(Archive& archive) { archive(added_in<2>(value)); }
};

TEST_CASE("an empty struct in a container can get its first field") {
  const auto data = wire::encode_layered(std::vector<once_empty>{{1}, {2}});
  CHECK(read<std::vector<empty>>(data).value().size() == 2);
  CHECK(read<std::vector<once_empty>>(data).value().at(1).value == 2);
  CHECK(read<std::vector<once_empty>>(wire::encode(std::vector<empty>(3))).value().size() == 3);
}

using part_set = std::set<part<3>>;
using part_map = std::map<part<3>, int>;

TEST_CASE("the keys of a reply, a snapshot or a request may differ only in added fields") {
  const std::pair keys{part_set{{1, 5}, {1, 6}}, part_map{{{1, 5, "a"}, 1}, {{1, 5, "b"}, 2}}};
  std::pair<part_set, part_map> back;
  CHECK(read<decltype(back)>(wire::encode_layered(keys)).value() == keys);
  CHECK(wire::decode_in(3, wire::encode_in({.used = 3}, keys).view(), "snapshot", back));
  CHECK(back == keys);
  CHECK(wire::oldest_version_for(keys.second) == 3);
}

TEST_CASE("a reader refuses keys that are equal in all fields that it reads") {
  const std::string twice = "reply: a set or map contains a key twice";
  part_set keys{{1, 5}, {1, 6}};
  CHECK(read<std::set<part<1>>>(wire::encode_layered(keys)).error().detail == twice);
  CHECK(read<std::set<int>>(wire::encode(std::vector{1, 1})).error().detail == twice);
  CHECK_FALSE(read<part_set>(wire::encode_layered(std::vector<part<3>>(2))));
  const auto early
      = wire::decode_in(1, wire::encode_in({.used = 1}, keys).view(), "snapshot", keys);
  CHECK(early.error().detail.ends_with("keys must differ in the fields of the version in use"));
}

TEST_CASE("damaged layers are refused") {
  const auto data = wire::encode_layered(filled<3>(3));
  const auto first = wire::encode(filled<1>(1)).size();
  for (std::size_t size = 0; size < data.size(); ++size)
    CHECK(read<shipment<3>>(data.part(0, size)).has_value() == (size == first));
  using layers = std::map<std::uint32_t, std::string>;
  CHECK(read<part<2>>(wire::encode(1, layers{{2, "four"}})));
  for (const auto& bad : {layers{}, layers{{1, "four"}}, layers{{2, "abc"}}, layers{{2, "abcde"}}})
    CHECK_FALSE(read<part<2>>(wire::encode(1, bad)));
}

TEST_CASE("a request takes the oldest version that holds all its values") {
  for (const int version : {1, 2, 3}) {
    const auto data = wire::encode_request(200, filled<3>(version), 3);
    const auto parts = wire::split_request(data.view()).value();
    CHECK(parts.tag == 200);
    CHECK(static_cast<int>(parts.version) == version);
    shipment<3> back;
    CHECK(wire::decode_in(parts.version, parts.body, "request", back));
    CHECK(back == filled<3>(version));
  }
  CHECK(wire::encode_request(0, filled<3>(1), 3) == wire::encode('\0', filled<1>(1)));
  CHECK(wire::oldest_version_for(part<3>{.priority = 0}) == 2);
  CHECK(wire::oldest_version_for(part<3>{.note = "x"}) == 3);
  CHECK(wire::oldest_version_for(std::set<part<3>>{{1, 5}, {1, 6}}) == 2);
  CHECK(wire::oldest_version_for(std::unordered_map<int, part<3>>{{1, {1}}, {2, {2}}}) == 1);
}

TEST_CASE("a request with a damaged version is refused") {
  const auto data = wire::encode_request(0, part<2>{1, 6}, 2);
  for (std::size_t size = 0; size < 7; ++size)
    CHECK_FALSE(wire::split_request(data.view().first(size)));
  for (const std::uint32_t version : {0U, 1U})
    CHECK_FALSE(wire::split_request(wire::encode('\xff', '\x7f', version, '\0').view()));
}

TEST_CASE("encode and decode without a version refuse added fields") {
  const std::string why = "a field is added_in<2>, so its bytes depend on the version in use: "
                          "call wire::encode_layered and wire::decode_layered";
  CHECK_THROWS_WITH(static_cast<void>(wire::encode(part<2>{})), why.c_str());
  CHECK(wire::decode<part<2>>(wire::encode(1, 2).view()).error().detail == "value: " + why);
}

TEST_CASE("a field beyond the version of its state machine is an error") {
  CHECK_THROWS_WITH(static_cast<void>(wire::encode_request(0, part<3>{}, 2)),
                    "a field is added_in<3>, but the state machine has version 2: raise it");
}

struct old_note {
  int text = 0;
};
struct new_note {
  int text = 0;
  int color = 7;
  using added = added_fields<2, &new_note::color>;
};
struct store {
  std::map<int, std::optional<old_note>> notes;
};
struct erase {
  int key = 0;
};

TEST_CASE("a value that was read without a newer field cannot be written, even in a container") {
  const auto data = wire::encode_layered(std::vector<new_note>(1));
  REQUIRE(wire::decode_layered<std::vector<new_note>>(data.view(), "reply"));
  CHECK_NOTHROW(wire::detail::check_whole(new_note{}));
  CHECK_NOTHROW(wire::detail::check_whole(store{}));
  REQUIRE(wire::decode_layered<std::vector<old_note>>(data.view(), "reply"));
  CHECK_THROWS_AS(wire::detail::check_whole(store{}), wire::malformed);
  CHECK_NOTHROW(wire::detail::check_whole(erase{}));
}

TEST_CASE("a canonical encoding hides the order of a hash table and the sign of a NaN") {
  using table = std::unordered_map<int, double>;
  const auto nan = std::numeric_limits<double>::quiet_NaN();
  const auto bytes_of = [](const table& items, double odd) {
    return wire::encode(items, odd, std::vector{odd, -1.0}, std::array{odd}, std::optional{odd});
  };
  const table first{{1, 1.0}, {2, -0.0}};
  const table second{{2, -0.0}, {1, 1.0}};
  const auto plain = bytes_of({}, -2.5);
  CHECK(bytes_of(first, 0) != bytes_of(second, 0));
  CHECK(bytes_of({}, nan) != bytes_of({}, -nan));
  const wire::detail::canonical_encoding here;
  CHECK(bytes_of(first, nan) == bytes_of(second, -nan));
  CHECK(bytes_of({}, -2.5) == plain);
}

} // namespace versioned_test
