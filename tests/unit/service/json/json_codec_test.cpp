// SPDX-License-Identifier: BSL-1.0

#include <understudy/detail/service/json/obscure_parts.hpp>
#include <understudy/json/json_codec.hpp>

#include <doctest/doctest.h>

#include "unit/service/json/support/cereal_forms.hpp"

#include <chrono>
#include <set>
#include <stdexcept>
#include <string>
#include <variant>
#include <vector>

namespace json_codec_test {

using namespace cereal_forms;
using understudy::decode_json;
using understudy::encode_json;
using understudy::detail::json_description;
namespace wire = understudy::wire;

template <class T> std::string refusal_of(const std::string& text) {
  const auto made = decode_json<T>(text);
  return made ? "accepted" : made.error().detail;
}

template <class T> void check_json(const T& value, const std::string& text) {
  CHECK(encode_json(value).value() == text);
  CHECK(wire::encode(decode_json<T>(text).value()) == wire::encode(value));
}

TEST_CASE("JSON has the names and the values of a type in each form of cereal") {
  check_json(id<int>{7}, "7");
  check_json(id<std::string>{"AmFi"}, R"("AmFi")");
  check_json(std::variant<int, id<int>>{id<int>{7}}, R"({"id":7})");
  check_json(std::vector{point{3}}, R"([{"x":3}])");
  check_json(trader{{"ann"}, 2}, R"({"name":"ann","desk":2})");
  check_json(guest{{"a"}, 2}, R"({"room":2,"name":"a"})");
  check_json(sale{"\xff", money{5}},
             R"({"article_base64":"/w==","price":{"cents":5},"tax":{"cents":0}})");
}

TEST_CASE("a position or base64 does not stand for a known name or value") {
  CHECK(refusal_of<sale>(R"({"0":"a"})").starts_with("'0' is an unknown field"));
  CHECK(refusal_of<id<int>>(R"("BwAAAA==")").starts_with("the body must be an integer"));
}

TEST_CASE("the argument json_form::readable changes nothing") {
  constexpr auto readable = understudy::json_form::readable;
  CHECK(encode_json(id<int>{7}, readable).value() == "7");
  CHECK(decode_json<id<int>>("7", readable).value().value == 7);
}

struct owned {
  trader owner;
  int year = 0;
  template <class Archive> void serialize(Archive& archive) { archive(owner, year); }
};

struct stall : owned, point {
  template <class Archive> void serialize(Archive& archive) { archive(owner, year, x); }
};

} // namespace json_codec_test

CEREAL_SPECIALIZE_FOR_ALL_ARCHIVES(json_codec_test::stall, cereal::specialization::member_serialize)

namespace json_codec_test {

struct kiosk : owned {
  template <class Archive> void serialize(Archive& archive) { owned::serialize(archive); }
};

TEST_CASE("each base keeps its names") {
  CHECK(encode_json(stall{}).value() == R"({"owner":{"name":"","desk":0},"year":0,"x":0})");
  CHECK(encode_json(kiosk{}).value() == R"({"owner":{"name":"","desk":0},"year":0})");
}

TEST_CASE("an enum with save_minimal arrives as it was named") {
  check_json(side::buy, R"("buy")");
  check_json(tier::gold, R"("gold")");
  check_json(tier::secret, R"("S")");
  CHECK(decode_json<side>("1").value() == side::buy);
  CHECK(refusal_of<side>("0").starts_with("the body must be one of buy, sell"));
  CHECK(refusal_of<side>(R"("count")").starts_with("the body must be a value that its enum can"));
  CHECK(refusal_of<tier>(R"("glod")").starts_with("the body must be one of basic, gold"));
}

struct place {
  int floor = 0;
};

struct reading {
  static constexpr bool ignores_unknown_fields = true;
  int degrees = 0;
  place at = {};
  std::variant<int, place> source = {};
  std::vector<reading> earlier = {};
};

struct upload {
  static constexpr bool ignores_unknown_fields = false;
  reading last = {};
};

TEST_CASE("a type that ignores unknown fields reads its other fields") {
  const auto got = decode_json<upload>(
      R"({"last":{"battery":{"volts":[3]},"degrees":21,"earlier":[{"rssi":null,"degrees":20}]}})");
  REQUIRE(got);
  CHECK(got->last.degrees == 21);
  CHECK(got->last.earlier.at(0).degrees == 20);
  CHECK(refusal_of<reading>(R"({"battery":3,"degrees":"warm"})").starts_with("'degrees' must be"));
}

TEST_CASE("the types around and inside a type that ignores unknown fields stay strict") {
  CHECK(refusal_of<upload>(R"({"battery":3})").starts_with("'battery' is an unknown field"));
  CHECK(refusal_of<reading>(R"({"at":{"room":3}})").starts_with("'at.room' is an unknown field"));
  CHECK(refusal_of<reading>(R"({"source":{"gps":3}})").starts_with("'source.gps' is an unknown"));
}

struct overloaded {
  std::uint8_t low = 1;
  template <class Archive> void serialize(Archive& archive) { archive(low); }
  void serialize(wire::output_archive& to) { to(low, low); }
  void serialize(wire::input_archive& from) { from(low, low); }
};

struct wall_clock : std::chrono::system_clock {};
using moment = std::chrono::time_point<wall_clock, std::chrono::milliseconds>;

template <class Archive> void save(Archive& archive, const moment& at) {
  archive(std::chrono::floor<std::chrono::seconds>(at.time_since_epoch()));
}
template <class Archive> void load(Archive& archive, moment& at) {
  std::chrono::seconds since{};
  archive(since);
  at = moment{since};
}

TEST_CASE("a type is opaque if cereal calls a function that the description has not seen") {
  CHECK(encode_json(overloaded{}).value() == R"("AQE=")");
  CHECK(encode_json(moment{std::chrono::seconds{1}}).value() == R"("AQAAAAAAAAA=")");
}

class till {
public:
  template <class Archive> void serialize(Archive& archive) { archive(cents_); }

private:
  int cents_ = 0;
};

TEST_CASE("the parts without names or values are listed with their paths") {
  using understudy::web::detail::obscure_parts;
  CHECK(obscure_parts(json_description<till>(), "body") == "body.0 has no name");
  CHECK(obscure_parts(json_description<owned>(), "body").empty());
  CHECK(obscure_parts(json_description<vault>(), "reply") == "reply is opaque");
}

int drawn = 0;

struct ticket {
  int number = ++drawn;
  int twin = number;
  int seats = 1;
  template <class Archive> void serialize(Archive& archive) { archive(number, twin, seats); }
};

struct booking {
  ticket first = {.seats = 4};
  std::vector<ticket> more;
  template <class Archive> void serialize(Archive& archive) { archive(first, more); }
};

TEST_CASE("each object takes its missing fields from one fresh value") {
  std::set<int> numbers;
  for (const char* text : {R"({"more":[{},{}]})", R"({"first":{},"more":[{},{"seats":1}]})"}) {
    const auto got = decode_json<booking>(text).value();
    CHECK(got.first.seats == 4);
    for (const auto& one : {got.first, got.more.at(0), got.more.at(1)}) {
      CHECK(numbers.insert(one.number).second);
      CHECK(one.twin == one.number);
    }
  }
}

TEST_CASE("a body is repeatable if it has each field whose initial value varies") {
  const auto checked = [](const char* text) {
    return understudy::web::detail::bytes_from_json(json_description<booking>(), text)
        .value()
        .check_repeatable();
  };
  CHECK(checked(R"({"first":{"number":1,"twin":1}})"));
  CHECK(checked(R"({"first":{"twin":1}})").error().detail.starts_with("'first.number' is missing"));
}

struct throwing {
  int value = 0;
  template <class Archive> void serialize(Archive&) { throw std::runtime_error{"on purpose"}; }
};

TEST_CASE("both functions return errors instead of wrong values and exceptions") {
  CHECK(refusal_of<std::set<int>>("[1,1]") == "the body: a set or map contains a key twice");
  CHECK(refusal_of<person>("") == "accepted");
  CHECK(refusal_of<throwing>("{}").ends_with("on purpose"));
  CHECK_FALSE(encode_json(throwing{}));
  CHECK_FALSE(encode_json(std::string{"\xff"}));
}

} // namespace json_codec_test
