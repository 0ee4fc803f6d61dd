// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/tools/flat_variant.hpp>

#include <doctest/doctest.h>

#include <memory>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

namespace flat_variant_test {

using namespace understudy;

struct owner {
  std::shared_ptr<int> count;
};
struct alignas(64) wide {
  int value = 0;
};
struct uncopyable {
  uncopyable() = default;
  uncopyable(const uncopyable&) { throw std::runtime_error{"no copy"}; }
  uncopyable(uncopyable&&) noexcept = default;
};
struct types : type_list<int, std::string, owner, wide, uncopyable> {};
using any = flat_variant<types>;

static_assert(!std::is_constructible_v<any, long>, "only listed types convert");
static_assert(alignof(any) == alignof(wide));
static_assert(std::is_same_v<type_at<2, types>, owner> && index_in<owner, types> == 2);

TEST_CASE("a flat variant starts with a zero of its first type") {
  const any value;
  CHECK(value.index() == 0);
  CHECK(value.get<int>() == 0);
}

TEST_CASE("a flat variant gives access only to the type that it holds") {
  any value = std::string{"text"};
  CHECK(value.is<std::string>());
  CHECK(*value.as<std::string>() == "text");
  CHECK(value.as<int>() == nullptr);
  CHECK_THROWS(static_cast<void>(value.get<int>()));
}

TEST_CASE("a flat variant destroys each copy of a value once") {
  const auto count = std::make_shared<int>();
  {
    any first = owner{count};
    any second = first;
    CHECK(count.use_count() == 3);
    const any third = std::move(second);
    CHECK(count.use_count() == 3);
    first = 7;
    CHECK(count.use_count() == 2);
    second = third;
    CHECK(count.use_count() == 3);
  }
  CHECK(count.use_count() == 1);
}

TEST_CASE("a flat variant that takes a value destroys its previous value") {
  const auto count = std::make_shared<int>();
  any value = owner{count};
  value.take(wide{7});
  CHECK(count.use_count() == 1);
  CHECK(any{value}.get<wide>().value == 7);
  value.take(owner{count});
  CHECK(count.use_count() == 2);
}

TEST_CASE("a flat variant can be assigned its own value") {
  const std::string text(100, 'x');
  any value = text;
  value = value.get<std::string>();
  any& same = value;
  value = std::move(same);
  CHECK(value.get<std::string>() == text);
}

TEST_CASE("a flat variant keeps its value if a copy throws") {
  any value = std::string{"kept"};
  const any other = uncopyable{};
  CHECK_THROWS_AS(value = other, std::runtime_error);
  CHECK(value.get<std::string>() == "kept");
}

TEST_CASE("a visitor gets the value with the constness of the flat variant") {
  any value = wide{};
  CHECK(value.visit([]<class T>(T&) { return std::is_same_v<T, wide>; }));
  CHECK(std::as_const(value).visit([]<class T>(T&) { return std::is_same_v<T, const wide>; }));
}

TEST_CASE("a temporary flat variant moves its value out") {
  const auto count = std::make_shared<int>();
  const auto& taken = any{owner{count}}.get<owner>();
  CHECK(taken.count.use_count() == 2);
  any source = owner{count};
  const auto moved = std::move(source).get<owner>();
  CHECK(moved.count.use_count() == 3); // a copy would leave a fourth in `source`
}

} // namespace flat_variant_test
