// SPDX-License-Identifier: BSL-1.0

#include <understudy/detail/base/wire/describe.hpp>

#include <doctest/doctest.h>

#include <any>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace describe_test {

using namespace understudy;
using wire::detail::description_of;
using wire::detail::form;
using wire::detail::naming;
using texts = std::vector<std::string>;

template <class T> std::string fields_of(naming how = naming::json) {
  const auto type = description_of(T{}, {}, how);
  std::string names;
  for (const auto& part : type->parts)
    names += " " + part.name;
  return type->form == form::opaque ? "opaque" : names.erase(0, 1);
}

namespace {

enum class stage : std::uint8_t { placed, paid = 2 };

struct purchase {
  std::optional<int> count;
  std::string article = "tea";
  std::map<std::string, int> parts;
  expected<int> result;
  std::variant<int, std::string> either;
  std::tuple<int> single;
  bytes data;
  interval time{0};
  stage reached = {};
  std::string note;
  int cents = 0;
  int cache = 0;
  template <class Archive> void serialize(Archive& archive) {
    archive(article, count, cereal::make_nvp("pieces", parts), result, either, single, data, time,
            reached, added_in<2>(note), not_stored(cache));
  }
};

} // namespace

TEST_CASE("the fields of an aggregate have their names, initial values and versions") {
  CHECK(fields_of<purchase>()
        == "article count pieces result either single data time reached note");
  const auto type = description_of(purchase{});
  CHECK(type->parts.front().initial == wire::encode(std::string{"tea"}));
  CHECK(type->parts.front().since == 1);
  CHECK(type->parts.back().since == 2);
}

TEST_CASE("a field that serialize leaves out is listed, unless it is marked") {
  CHECK(description_of(purchase{})->omitted == texts{"cents"});
}

enum class letter : char { comma = ',', last = 'z' };
enum unbounded { low, high };

TEST_CASE("the values of an enum with a fixed type have names") {
  CHECK(description_of(stage{})->values == texts{"placed", "", "paid"});
  const auto letters = description_of(letter{})->values;
  CHECK(letters.size() == 'z' + 1);
  CHECK(letters.at(',') == "comma");
  CHECK(letters.at('n').empty());
  CHECK(description_of(std::byte{})->values.empty());
  CHECK(description_of(low)->values.empty());
}

template <class A, class B> struct couple {
  A left = {};
  B right = {};
  template <class Archive> void serialize(Archive& archive) { archive(left, right); }
};

struct derived : couple<int, int> {
  int more = 0;
  int most = 0;
  template <class Archive> void serialize(Archive& archive) {
    archive(static_cast<couple&>(*this), more, CEREAL_NVP(most));
  }
};

struct with_bits {
  int whole = 0;
  unsigned flag : 1 = 0;
  template <class Archive> void serialize(Archive& archive) { archive(whole); }
};

struct with_array {
  int whole = 0;
  int scratch[3] = {};
  template <class Archive> void serialize(Archive& archive) { archive(whole); }
};

struct tagged : std::monostate {
  couple<int, int> from;
  template <class Archive> void serialize(Archive& archive) { archive(from); }
};

class hidden {
public:
  template <class Archive> void serialize(Archive& archive) { archive(first_, second_); }

private:
  int first_ = 0;
  int second_ = 0;
};

TEST_CASE("fields that no binding reaches go by position") {
  CHECK(fields_of<couple<couple<int, bool>, std::vector<int>>>() == "left right");
  CHECK(fields_of<couple<derived, int>>() == "left right");
  CHECK(fields_of<derived>() == "left right 2 most");
  CHECK(fields_of<tagged>() == "0");
  CHECK(fields_of<with_bits>() == "0");
  CHECK(fields_of<hidden>() == "0 1");
}

struct strict {
  explicit strict(int = 0, int = 0) {}
  int value = 0;
};

struct mixed {
  char code[40] = {};
  strict one = strict{};
  strict two[2] = {strict{}, strict{}};
  couple<int, int> grid[2][3] = {};
  std::optional<int> maybe;
  std::any anything;
  int last = 0;
  template <class Archive> void serialize(Archive& archive) { archive(code, grid, last); }
};

struct with_anything : couple<int, int> {
  std::any anything;
};

TEST_CASE("arrays and explicit constructors leave the names of the other fields alone") {
  CHECK(fields_of<mixed>() == "code grid last");
  CHECK(description_of(mixed{})->omitted == texts{"one", "two", "maybe", "anything"});
  CHECK(fields_of<with_anything>() == "left right");
  CHECK(fields_of<with_array>() == "whole");
}

TEST_CASE("the files of releases keep positions for such fields") {
  CHECK(fields_of<mixed>(naming::recorded) == "0 1 2");
  CHECK(fields_of<with_anything>(naming::recorded) == "0 1");
  CHECK(fields_of<with_array>(naming::recorded) == "0");
}

struct counted {
  std::vector<int> items;
  template <class Archive> void serialize(Archive& archive) {
    auto count = static_cast<std::uint8_t>(items.size());
    archive(count);
    items.resize(count);
    for (auto& item : items)
      archive(item);
  }
};

struct declared_opaque : couple<int, int> {
  static constexpr bool is_opaque = true;
};

struct booking {
  bool is_refund = false;
  int credit = 0;
  int charge = 0;
  template <class Archive> void serialize(Archive& archive) {
    archive(is_refund);
    archive(is_refund ? credit : charge);
  }
};

TEST_CASE("a type whose fields may depend on its value is opaque") {
  CHECK(fields_of<booking>() == "opaque");
  CHECK(fields_of<counted>() == "opaque");
  CHECK(fields_of<declared_opaque>() == "opaque");
}

TEST_CASE("the plain name of a type has no scopes and no template arguments") {
  CHECK(wire::detail::plain_name(typeid(purchase)) == "purchase");
  CHECK(wire::detail::plain_name(typeid(couple<std::string, purchase>)) == "couple");
}

} // namespace describe_test
