// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/config.hpp>
#include <understudy/api/machine_type_ids.hpp>
#include <understudy/core/cow_map.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <expected>
#include <flat_map>
#include <flat_set>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#if !UNDERSTUDY_CAF_1

namespace caf_fallback_test {

/// The application already sends it with CAF.
template <bool IsListed> struct order {
  std::string article = {};
  int count = 0;
  template <class Archive> void serialize(Archive& archive) { archive(count, article); }
  template <class Inspector> friend auto inspect(Inspector& f, order& x) {
    return f(x.article, x.count);
  }
};

struct derived_order : order<false> {};

struct offer {
  std::optional<int> price = {};
  template <class Inspector> friend auto inspect(Inspector& f, offer& x) { return f(x.price); }
};

struct first_parcel {
  int grams = 0;
  template <class Archive> void serialize(Archive& archive) { archive(grams); }
};

struct second_parcel {
  int grams = 0;
  std::string note = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(grams, understudy::added_in<2>(note));
  }
};

/// Its `serialize` is a free function, as CAF's oldest interface has it.
template <bool IsListed> struct label {
  int number = 0;
  std::string text = {};
};

template <class Archive, bool IsListed> void serialize(Archive& archive, label<IsListed>& x) {
  static_assert(!IsListed || requires { typename Archive::is_loading; });
  archive(x.number, understudy::added_in<2>(x.text));
}

struct local_only {
  std::function<void()> call = {};
};

} // namespace caf_fallback_test

UNDERSTUDY_MESSAGES_OF(caf_fallback_test, caf_fallback_test::order<true>,
                       caf_fallback_test::label<true>, caf_fallback_test::local_only,
                       std::optional<caf::actor>, std::vector<std::function<void()>>)

namespace caf_fallback_test {

namespace {

using buffer = std::vector<char>;
constexpr caf::execution_unit* no_system = nullptr;

template <class T> caf::error write(buffer& to, T value) {
  caf::binary_serializer sink{no_system, to};
  return static_cast<caf::serializer&>(sink)(value);
}

template <class T> caf::error read(const buffer& from, T& value) {
  caf::binary_deserializer source{no_system, from};
  return static_cast<caf::deserializer&>(source)(value);
}

template <class T> buffer written(T value) {
  static_cast<void>(caf::make_message(value));
  buffer data;
  REQUIRE_FALSE(write(data, std::move(value)));
  return data;
}

template <class To, class From> To received_as(From value) {
  To result;
  REQUIRE_FALSE(read(written(std::move(value)), result));
  return result;
}

template <class T> T received(T value) {
  return received_as<T>(std::move(value));
}

} // namespace

TEST_CASE("a type that CAF can serialize keeps its bytes, listed or not") {
  const auto plain = written(std::pair{std::string{"apple"}, 3});
  CHECK(written(order<true>{"apple", 3}) == plain);
  CHECK(written(order<false>{"apple", 3}) == plain);
  CHECK(written(derived_order{{"apple", 3}}) == plain);
  CHECK(received(order<true>{"apple", 3}).article == "apple");
}

TEST_CASE("a type that only understudy can encode arrives complete, also as a field or an item") {
  CHECK(received(offer{7}).price == 7);
  CHECK(received(first_parcel{5}).grams == 5);
  CHECK(received(std::vector{second_parcel{5, "glass"}}).at(0).note == "glass");
  CHECK(received(understudy::expected<int>{4}) == 4);
  CHECK(received(label<true>{1, "up"}).text == "up");
  CHECK(received(label<false>{1, "up"}).text == "up");
  understudy::cow_map<int, int> one;
  one.insert_or_assign(1, 2);
  CHECK(received(one).size() == 1);
}

TEST_CASE("flat containers, dates and any expected arrive complete") {
  const auto day = std::chrono::year{2027} / 1 / 10;
  CHECK(received(day) == day);
  CHECK(received(std::flat_map<std::string, int>{{"a", 1}}).at("a") == 1);
  CHECK(received(std::flat_set{day}).contains(day));
  CHECK(received(std::expected<void, int>{std::unexpect, 3}).error() == 3);
}

TEST_CASE("processes with and without an added field read each other's messages") {
  CHECK(received_as<first_parcel>(second_parcel{5, "glass"}).grams == 5);
  CHECK(received_as<second_parcel>(first_parcel{5}).grams == 5);
}

TEST_CASE("bytes of another type are an error") {
  second_parcel parcel;
  CHECK(read(written(std::string{"\xff"}), parcel));
}

TEST_CASE("a listed type that cannot be serialized is a message, but cannot leave its process") {
  const auto refusal = [](auto value) {
    static_cast<void>(caf::make_message(value));
    buffer data;
    return caf::to_string(write(data, value));
  };
  CHECK(refusal(local_only{}).find("cannot leave its process") != std::string::npos);
  CHECK(refusal(std::optional<caf::actor>{}) == refusal(local_only{}));
  CHECK(refusal(std::vector<std::function<void()>>{}) == refusal(local_only{}));
}

} // namespace caf_fallback_test

#endif
