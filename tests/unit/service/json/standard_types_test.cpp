// SPDX-License-Identifier: BSL-1.0
// Covers flat containers, dates and `std::expected`, from their bytes to their JSON.

#include <understudy/core/cow_map.hpp>
#include <understudy/detail/base/containers/entry_key.hpp>
#include <understudy/detail/base/wire/layout.hpp>
#include <understudy/detail/service/json/schema.hpp>
#include <understudy/detail/testing/releases/layout.hpp>
#include <understudy/json/json_codec.hpp>

#include <cereal/types/map.hpp> // its function for all maps must lose to ours
#include <doctest/doctest.h>

#include <chrono>
#include <expected>
#include <flat_map>
#include <flat_set>
#include <functional>
#include <map>
#include <numeric>
#include <set>
#include <string>
#include <variant>
#include <vector>

namespace standard_types_test {

using namespace understudy;
using namespace std::chrono_literals;
using date = std::chrono::year_month_day;

template <class T> wire::detail::build_types build() {
  return {[](wire::detail::layout_writer& to, std::uint32_t version) {
    to.select({version});
    to.add_stored(T{});
  }};
}

template <class T> std::string layout_text() {
  return testing::layout_archive{{}}.describe(T{});
}

template <class T> std::string type_text() {
  return web::detail::type_text(*wire::detail::description_of(T{}));
}

template <class T> void check_round_trip(const T& value, const std::string& json) {
  CHECK((wire::decode<T>(wire::encode(value).view()).value() == value));
  CHECK(encode_json(value).value() == json);
  CHECK((decode_json<T>(json).value() == value));
}

template <class T> std::string refusal_of(const std::string& json) {
  const auto read = decode_json<T>(json);
  return read ? "accepted" : read.error().detail;
}

template <class Flat, class Tree> void check_alike(const Tree& tree) {
  const Flat flat(tree.begin(), tree.end());
  CHECK(wire::encode(flat) == wire::encode(tree));
  CHECK(build<Flat>().record_in(1).types == build<Tree>().record_in(1).types);
  CHECK(layout_text<Flat>() == layout_text<Tree>());
  CHECK(type_text<Flat>() == type_text<Tree>());
  check_round_trip(flat, encode_json(tree).value());
}

TEST_CASE("a flat map or set has the bytes, the layout and the JSON of a map or set") {
  check_alike<std::flat_map<std::string, int>>(std::map<std::string, int>{{"b", 1}, {"a", 2}});
  check_alike<std::flat_map<int, std::string, std::greater<>>>(
      std::map<int, std::string, std::greater<>>{{1, "a"}, {2, "b"}});
  check_alike<std::flat_set<int>>(std::set{3, 1, 2});
  check_alike<std::flat_set<std::string>>(std::set<std::string>{});
}

TEST_CASE("decoding sorts the keys of a flat map or set, and refuses a duplicate") {
  using pairs = std::vector<std::pair<int, int>>;
  using map = std::flat_map<int, int>;
  CHECK(wire::decode<map>(wire::encode(pairs{{2, 5}, {1, 6}}).view()).value()
        == map{{1, 6}, {2, 5}});
  CHECK_FALSE(wire::decode<map>(wire::encode(pairs{{2, 5}, {1, 6}, {2, 7}}).view()));
  CHECK(decode_json<std::flat_set<int>>("[2, 1]").value() == std::flat_set{1, 2});
  CHECK(refusal_of<std::flat_set<int>>("[1, 2, 1]").contains("a key twice"));
}

/// Counts the assignments with which a vector shifts its items.
struct shifted {
  static inline int count = 0;
  int number = 0;

  shifted() = default;
  shifted(const shifted&) = default;
  shifted& operator=(const shifted& other) {
    ++count;
    number = other.number;
    return *this;
  }
  auto operator<=>(const shifted&) const = default;
  template <class Archive> void serialize(Archive& archive) { archive(number); }
};

TEST_CASE("decoding a flat set from descending keys takes no quadratic time") {
  std::vector<int> keys(1'000);
  std::iota(keys.rbegin(), keys.rend(), 0);
  CHECK(wire::decode<std::flat_set<shifted>>(wire::encode(keys).view()).value().size() == 1'000);
  CHECK(shifted::count <= 1'000);
}

struct booking {
  date day = {};
  std::flat_map<date, std::string> guests = {};
  bool operator==(const booking&) const = default;
};

TEST_CASE("a date has four bytes, and its own layout") {
  CHECK(testing::to_hex(wire::encode(2027y / 1 / 10)) == "0xeb07010a");
  CHECK(layout_text<booking>() == "{date, [{date, string}]}");
  CHECK_FALSE(build<std::int32_t>().check(build<date>().record_in(1)));
}

TEST_CASE("a date is ISO 8601 in JSON, even as the key of a map") {
  check_round_trip(booking{2027y / 1 / 10, {{2028y / 2 / 29, "ann"}}},
                   R"({"day":"2027-01-10","guests":{"2028-02-29":"ann"}})");
  check_round_trip(booking{{}, {{2028y / 2 / 29, "\xff"}}},
                   R"({"day":"0000-00-00","guests_base64":{"2028-02-29":"/w=="}})");
  check_round_trip(cow_map<date, int>{{1y / 1 / 1, 2}}, R"({"0001-01-01":2})");
  check_round_trip(std::set{-32767y / 1 / 1, -1y / 12 / 31, 32767y / 12 / 31},
                   R"(["-32767-01-01","-0001-12-31","+32767-12-31"])");
  CHECK(type_text<booking>() == "{day: date, guests: {DATE: string, ...}}");
  CHECK(web::detail::schema_maker{}.schema_of(*wire::detail::description_of(date{}))["format"]
        == "date");
}

TEST_CASE("JSON with a date that does not exist is refused, and the error names the field") {
  CHECK(refusal_of<booking>(R"({"day": "2027-02-30"})")
        == R"('day' must be a date that exists, in the form "2027-01-10", but is "2027-02-30")");
  CHECK(refusal_of<booking>(R"({"guests": {"2027-02-29": "ann"}})")
            .starts_with("'guests.2027-02-29' must be a date"));
  for (const std::string day : {R"("")",
                                R"("+")",
                                R"("-")",
                                R"("2027")",
                                R"("2027-01-")",
                                R"("2027-1-10")",
                                R"("2027-13-01")",
                                R"("2027-01-00")",
                                R"("2027-01-266")",
                                R"("2027--1-10")",
                                R"("+2027-01-10")",
                                R"("-0000-01-10")",
                                R"("10000-01-10")",
                                R"("-32768-01-01")",
                                R"("99999999999999999999-01-10")",
                                R"(" 2027-01-10")",
                                R"("2027-01-10T00:00:00Z")",
                                R"("2027-01-10\u0000")",
                                R"("2027/01/10")",
                                "20270110",
                                "true",
                                "[]",
                                "{}"}) {
    CAPTURE(day);
    CHECK(refusal_of<booking>(R"({"day": )" + day + '}').starts_with("'day' must be a date"));
  }
}

TEST_CASE("a stored date that does not exist keeps its value, and appears in JSON") {
  const booking odd{2027y / 2 / 30, {{std::chrono::year{-32768} / 255 / 255, ""}}};
  CHECK(wire::decode<booking>(wire::encode(odd).view()).value() == odd);
  CHECK(encode_json(odd).value() == R"({"day":"2027-02-30","guests":{"-32768-255-255":""}})");
  CHECK(decode_json<booking>("{}").value() == booking{});
}

TEST_CASE("the keys of an entry_map have the order of their dates") {
  std::string previous;
  for (const date day : {-1y / 12 / 31, date{}, 2027y / 1 / 31, 2027y / 2 / 1, 2048y / 1 / 1}) {
    std::string key;
    detail::append_key(key, day);
    CHECK(std::exchange(previous, key) < key);
    std::string_view stored = key;
    date back{};
    detail::read_key(stored, back);
    CHECK(back == day);
  }
}

template <class T> struct box {
  T item = {};
  int count = 0;
};

struct outcomes {
  expected<std::int32_t> good = 7;
  expected<std::string> bad = fail(errc::busy, "why");
  std::variant<box<expected<std::int32_t>>> boxed = {}; // a layout has the full name of this type
};

TEST_CASE("an expected keeps the bytes and the layout that it had as a tl::expected") {
  CHECK(testing::to_hex(wire::encode(outcomes{}))
        == "0x0107000000001803776879000000000000000000000000010000000000000000");
  CHECK(build<outcomes>().record_in(1).digest == 11'303'117'233'230'594'013U);
  CHECK(layout_text<outcomes>()
        == "{expected<i32>, expected<string>, variant<{expected<i32>, i32}>}");
}

enum class snag : std::uint8_t { full, closed };

struct verdicts {
  std::expected<int, snag> seat;
  std::expected<void, booking> free;
  std::expected<std::string, std::string> text;
  bool operator==(const verdicts&) const = default;
};

TEST_CASE("an expected can have any error, and a void value") {
  check_round_trip(verdicts{4, {}, "a"},
                   R"({"seat":{"value":4},"free":{"value":{}},"text":{"value":"a"}})");
  check_round_trip(verdicts{std::unexpected{snag::closed}, std::unexpected{booking{2027y / 1 / 10}},
                            std::unexpected{"a"}},
                   R"({"seat":{"error":"closed"},"free":{"error":{"day":"2027-01-10",)"
                   R"("guests":{}}},"text":{"error":"a"}})");
  check_round_trip(expected<void>{}, R"({"value":{}})");
  CHECK(testing::to_hex(wire::encode(expected<void>{})) == "0x01");
  CHECK(refusal_of<verdicts>(R"({"seat": {"error": "late"}})").starts_with("'seat.error' must"));
}

TEST_CASE("the checks of layouts notice another type of error in an expected") {
  using released = std::expected<int, snag>;
  const auto record = build<released>().record_in(1);
  CHECK(build<released>().check(record) == "");
  CHECK_FALSE(build<std::expected<int, std::string>>().check(record));
  CHECK_FALSE(build<std::variant<int, snag>>().check(record));
  CHECK(layout_text<released>() == "expected<i32, u8>");
}

} // namespace standard_types_test
