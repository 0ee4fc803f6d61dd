// SPDX-License-Identifier: BSL-1.0

#include <understudy/detail/service/json/converter.hpp>
#include <understudy/json/json_codec.hpp>

#include <doctest/doctest.h>

#include "unit/service/json/support/samples.hpp"

#include <cmath>
#include <cstring>
#include <random>
#include <string>

namespace converter_test {

using namespace json_samples;
using namespace std::chrono_literals;
using understudy::errc;
using understudy::web::detail::bytes_from_json;
using understudy::web::detail::json_field;
namespace wire = understudy::wire;

/// Fills values at random, without their descriptions.
class filler {
public:
  explicit filler(std::uint64_t seed) : random_{seed} {}

  template <class... Ts> void operator()(Ts&&... values) { (fill(values), ...); }

  template <class T> T make() {
    T value{};
    fill(value);
    return value;
  }

private:
  void fill(bool& to) { to = random_() % 2 == 0; }
  void fill(std::monostate&) {}
  void fill(numbered& to) { fill(to.value); }
  void fill(understudy::log_time& to) { fill(to.since_founding); }
  void fill(understudy::bytes& to) { to = understudy::bytes{make<std::string>()}; }
  void fill(std::string& to) {
    constexpr std::array letters{"a", ",", "\"", "\\", "\n", "\x1b", "\u009b", "ü", "😀", "\xc2"};
    for (to.assign(random_() % 2, '\0'); make<bool>();)
      to += letters.at(random_() % letters.size());
  }
  template <class T> void fill(std::optional<T>& to) {
    if (make<bool>())
      fill(to.emplace());
  }
  template <class T> void fill(understudy::expected<T>& to) {
    make<bool>() ? to = make<T>() : to = std::unexpected{make<understudy::failure>()};
  }
  template <class... Ts> void fill(std::variant<Ts...>& to) {
    ((make<bool>() ? fill(to.template emplace<Ts>()) : void()), ...);
  }

  template <class T> void fill(T& to) {
    if constexpr (requires { to.serialize(*this); }) {
      to.serialize(*this);
    } else if constexpr (requires { std::tuple_size<T>::value; }) {
      std::apply(*this, to);
    } else if constexpr (requires { to.clear(); }) {
      for (to.clear(); random_() % 5 < 2;)
        add_to(to);
    } else {
      do {
        const std::array<std::uint64_t, 5> bits{random_(), random_() % 3, ~0ULL, 1ULL << 63,
                                                ~0ULL >> 1};
        std::memcpy(static_cast<void*>(&to), &bits.at(random_() % 8 % bits.size()), sizeof to);
      } while (!std::equal_to{}(to, to)); // JSON has only one NaN
    }
  }

  template <class T> void add_to(T& to) {
    if constexpr (requires { typename T::mapped_type; })
      to.insert({make<typename T::key_type>(), make<typename T::mapped_type>()});
    else if constexpr (requires { typename T::key_type; })
      to.insert(make<typename T::key_type>());
    else
      to.push_back(make<typename T::value_type>());
  }

  std::mt19937_64 random_;
};

template <class T> std::string refusal_of(const std::string& text) {
  const auto made = bytes_from_json(described<T>(), text);
  return made ? "accepted" : made.error().detail;
}

TEST_CASE("random values of all kinds return unchanged from JSON") {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const auto value = filler{seed}.make<everything>();
    const auto text = as_json(value);
    const auto back = from_json<everything>(text);
    INFO("seed ", seed, ": ", text, back ? "" : back.error().detail);
    REQUIRE(text.starts_with('{'));
    REQUIRE(back.has_value());
    REQUIRE(wire::encode_in({}, *back).text() == wire::encode_in({}, value).text());
  }
}

TEST_CASE("each kind of value has its documented form") {
  CHECK(as_json(line{"tea", 2}) == R"({"sku":"tea","count":2,"note":"none"})");
  CHECK(as_json(longer{}) == R"({"sku":"","count":1,"note":"none","3":false})");
  CHECK(as_json(std::tuple{1'500ms, -2h, understudy::log_index{7}, stage::paid, stage{-3}})
        == R"([1.5,-7200,"7","paid","-3"])");
  CHECK(as_json(std::pair{UINT64_MAX, understudy::interval::min()})
        == "[18446744073709551615,-9223372036.854775808]");
  CHECK(as_json(std::vector{0.1, -0.0, HUGE_VAL, std::nan("")})
        == R"([0.1,-0.0,"Infinity","NaN"])");
  CHECK(as_json(decltype(everything::either){line{}}).starts_with(R"({"line":{"sku")"));
  CHECK(as_json(decltype(everything::index){{"a", {"b"}}}) == R"({"a":["b"]})");
  CHECK(as_json(sealed{}) == R"("AAEAAAAEbm9uZQ==")");
}

TEST_CASE("text that is not UTF-8 is in base64, and control characters are escaped") {
  CHECK(as_json(line{"\xff", 1, "\x1b\u009b\x7f"})
        == R"({"sku_base64":"/w==","count":1,"note":"\u001b\u009b\u007f"})");
  CHECK(as_field(std::vector<std::string>{"a", "\xff"}) == R"("v_base64":["YQ==","/w=="])");
  CHECK(refusal_of<line>(R"({"sku":"a","sku_base64":"YQ=="})")
        == "the body has the field 'sku' twice");
}

struct forest {
  tree first = {"root", {}};
  template <class Archive> void serialize(Archive& archive) { archive(first); }
};

TEST_CASE("a missing field has its initial value") {
  CHECK(as_json(from_json<forest>(R"({"first":{"children":[{}]}})").value().first)
        == as_json(tree{"root", {tree{}}}));
  CHECK(as_json(from_json<everything>("{}").value()) == as_json(everything{}));
  CHECK(from_json<line>(R"({"count":null})").value().count == 1);
  const auto older = wire::encode_layered(line{"a", 2, "lost"}, {.used = 1});
  CHECK(json_field("v", described<line>(), older.view()).value().ends_with(R"("note":"none"})"));
}

TEST_CASE("a value has the oldest version with all its given fields") {
  const auto version_of = [](const std::string& text) {
    const auto made = bytes_from_json(described<everything>(), text).value();
    return std::to_string(made.version) + ' ' + made.newest;
  };
  CHECK(version_of(R"({"lines":[{}],"secret":)" + as_json(sealed{}) + '}') == "1 ");
  CHECK(version_of(R"({"lines":[{},{"note":""}]})") == "2 lines[1].note");
  CHECK(version_of(R"({"secret":)" + as_json(sealed{{.sku = "", .note = "set"}}) + '}')
        == "2 secret");
  CHECK(version_of(R"({"later":[{"note":""}]})") == "3 later");
}

TEST_CASE("an added field with its initial value needs no version") {
  const auto made = bytes_from_json(described<line>(), R"({"sku":"a","note":"none"})").value();
  CHECK(made.version == 1);
  CHECK(made.data == bytes_from_json(described<line>(), R"({"sku":"a"})").value().data);
  CHECK(refusal_of<line>(R"({"note":1})").starts_with("'note' must be a string"));
}

TEST_CASE("JSON can leave out the fields of a later version, but never a value that is set") {
  using understudy::web::detail::hidden_fields;
  const auto shown = [](const line& value, std::uint32_t stored, hidden_fields hidden) {
    const auto data = wire::encode_layered(value, {.used = stored});
    return json_field("v", described<line>(), data.view(), {}, hidden).value();
  };
  const std::string older = R"("v":{"sku":"a","count":1})";
  const std::string newer = R"("v":{"sku":"a","count":1,"note":"none"})";
  CHECK(shown({"a"}, 1, {.if_absent = true}) == older);
  CHECK(shown({"a"}, 2, {.if_absent = true}) == newer);
  CHECK(shown({"a"}, 2, {.after = 1}) == older);
  CHECK(shown({"a"}, 2, {.after = 2}) == newer);
  CHECK(shown({"a", 1, "\xff"}, 2, {.after = 1}).ends_with(R"("note_base64":"/w=="})"));
  const std::vector<line> lines{{"a"}};
  CHECK(understudy::encode_json(lines, 1) == R"([{"sku":"a","count":1}])");
  CHECK(understudy::encode_json(lines, understudy::json_form::readable, 1)
        == R"([{"sku":"a","count":1}])");
}

TEST_CASE("an error names the path of its value") {
  for (const auto& [text, why] : std::initializer_list<std::pair<const char*, const char*>>{
           {R"({"lines":[{"cuont":1}]})",
            "'lines[0].cuont' is an unknown field; did you mean count?"},
           {R"({"lines":[{"count":2147483648}]})", "'lines[0].count' must be an integer from -2"},
           {R"({"later":[{"count":1.5}]})", "'later[0].count' must be an integer"},
           {R"({"id":-1})", "'id' must be an integer from 0"},
           {R"({"id":18446744073709551616})", "'id' must be an integer from 0"},
           {R"({"id":1e18})", "'id' must be an integer from 0"},
           {R"({"id":true})", "'id' must be an integer from 0"},
           {R"({"stamp":1e-12})", "'stamp' must be a number of seconds"},
           {R"({"times":[0,1800,0,0,0]})",
            "'times[1]' must be a number of seconds, in steps of 3600"},
           {R"({"numbers":[true,0,0,0,0,0,1e39,0]})", "'numbers[6]' must be a number that fits 32"},
           {R"({"reached":"sent"})", "'reached' must be one of placed, paid"},
           {R"({"triple":[1]})", "'triple' must have 3 items"},
           {R"({"either":{}})", "'either' must be an object with one field"},
           {R"({"index":{"a":[1]}})", "'index.a[0]' must be a string, but is 1"},
           {R"({"secret":"AA=="})", "'secret' has invalid bytes"},
           {R"({"id":1,"id":1})", "the field 'id' is given twice"},
           {"[]", "the body must be an object"},
           {"{", "line 1"}})
    CHECK(refusal_of<everything>(text).substr(0, std::strlen(why)) == why);
}

struct padded {
  std::string text = std::string(10'000, 'x');
  template <class Archive> void serialize(Archive& archive) { archive(text); }
};

struct wide {
  std::array<line, 50> lines;
  template <class Archive> void serialize(Archive& archive) { archive(lines); }
};

TEST_CASE("depth, values and both results have limits") {
  const auto repeated = [](const std::string& part, int count) {
    std::string text;
    while (count-- > 0)
      text += part;
    return text;
  };
  CHECK(refusal_of<tree>(repeated("[", 5'000) + repeated("]", 5'000)).ends_with("levels deep"));
  using many = std::vector<padded>;
  CHECK(refusal_of<many>('[' + repeated("{},", 10'000) + "{}]").ends_with("10000 values"));
  CHECK(refusal_of<many>('[' + repeated("{},", 2'000) + "{}]").ends_with("16777216 bytes"));
  CHECK(refusal_of<std::vector<wide>>('[' + repeated("{},", 1'000) + "{}]")
            .ends_with("100000 values"));
  const auto huge = wire::encode(std::string(17 << 20, 'x'));
  CHECK(json_field("v", described<padded>(), huge.view()).error().code == errc::too_large);
}

struct conditional {
  bool has_more = false;
  std::uint8_t more = 0;
  template <class Archive> void serialize(Archive& archive) {
    archive(has_more);
    if (has_more)
      archive(more);
  }
};

TEST_CASE("a value that contradicts its description travels as its bytes") {
  CHECK(as_field(conditional{true, 7}) == R"("v_bytes":"AQc=")");
  CHECK(from_json<conditional>(R"("AQc=")").value().more == 7);
}

} // namespace converter_test
