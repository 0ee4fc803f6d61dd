// SPDX-License-Identifier: BSL-1.0
#include <understudy/wire/plain_struct.hpp>
#include <understudy/wire/versioned.hpp>

#include <cereal/types/base_class.hpp>
#include <doctest/doctest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace plain_struct_test {

using namespace understudy;

namespace {

struct item {
  int count = 0;
  std::string supplier = "unknown";
  std::optional<int> price = {};
  short sizes[2] = {};
  std::vector<item> parts = {};
  bool is_gift = false;
  using added = added_fields<2, &item::supplier, &item::price, 3, &item::is_gift>;
};

struct item_by_hand {
  int count = 0;
  std::string supplier = "unknown";
  std::optional<int> price = {};
  short sizes[2] = {};
  std::vector<item_by_hand> parts = {};
  bool is_gift = false;
  template <class Archive> void serialize(Archive& archive) {
    archive(count, added_in<2>(supplier, price), sizes, parts, added_in<3>(is_gift));
  }
};

struct point {
  char x = 0;
  char y = 0;
};

struct spot : point {
  point end;
  template <class Archive> void serialize(Archive& archive) {
    archive& cereal::base_class<point>(this) & end;
  }
};

struct reversed {
  char x = 0;
  char y = 0;
};
template <class Archive> void serialize(Archive& archive, reversed& one) {
  archive(one.y, one.x);
}

struct with_union {
  bool is_real = false;
  union {
    int whole = 0;
    float real;
  };
  template <class Archive> void serialize(Archive& archive) { archive(is_real, whole); }
};

struct with_bits {
  volatile int seen = 0;
  int flags : 3 = 0;
  char mark = 'x';
  template <class Archive> void serialize(Archive& archive) { archive(mark); }
};

struct label {
  label() = default;
  template <class T> label(const T& value) : text{std::to_string(value)} {}
  template <class Archive> void serialize(Archive& archive) { archive(text); }
  std::string text;
};

struct labeled {
  label first;
  int count = 0;
  label more[2];
};

struct derived_label : label {
  int count = 0;
};

} // namespace

TEST_CASE("a field or a base may have a constructor that takes any value") {
  const auto stored = wire::encode(labeled{1, 2, {3, 4}});
  const auto read = wire::decode<labeled>(stored.view()).value();
  CHECK(read.first.text == "1");
  CHECK(read.count == 2);
  CHECK(read.more[1].text == "4");
  CHECK(wire::detail::derived_aggregate<derived_label>);
}

TEST_CASE("a plain struct has the bytes of a serialize with all its fields, in each version") {
  const item plain{3, "acme", 7, {1, 2}, {{4, "other"}}, true};
  const item_by_hand written{3, "acme", 7, {1, 2}, {{4, "other"}}, true};
  for (const std::uint32_t version : {1U, 2U, 3U}) {
    CHECK(wire::encode_in({version}, plain) == wire::encode_in({version}, written));
    const auto stored = wire::encode_layered(written, {version});
    CHECK(wire::encode_layered(plain, {version}) == stored);
    const auto read = wire::decode_layered<item>(stored.view(), "item").value();
    CHECK(read.parts.at(0).supplier == (version >= 2 ? "other" : "unknown"));
    CHECK(read.is_gift == (version == 3));
  }
}

TEST_CASE("a plain struct can be the base or a field of a type with a serialize") {
  const auto stored = wire::encode(spot{{'a', 'b'}, {'c', 'd'}});
  CHECK(stored.text() == "abcd");
  CHECK(wire::decode<spot>(stored.view())->y == 'b');
}

TEST_CASE("a struct with a function for cereal keeps its bytes") {
  CHECK(wire::encode(reversed{'a', 'b'}).text() == "ba");
  CHECK(wire::encode(with_union{}).size() == 5);
  CHECK(wire::encode(with_bits{}).text() == "x");
}

} // namespace plain_struct_test
