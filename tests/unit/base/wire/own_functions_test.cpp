// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/base/wire/layout.hpp>
#include <understudy/wire/codec.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <expected>
#include <flat_set>
#include <string>
#include <variant>
#include <vector>

namespace own_functions_test {

using namespace understudy;

enum class code : std::uint8_t { low = 1, high = 2 };

template <class Archive, class T> void save(Archive& to, const std::expected<T, code>& what) {
  to(what ? code{} : what.error(), what.value_or(T{}));
}
template <class Archive, class T> void load(Archive& from, std::expected<T, code>& what) {
  code why{};
  T value{};
  from(why, value);
  what = why == code{} ? std::expected<T, code>{value} : std::unexpected{why};
}

template <class Archive, class Less> void save(Archive& to, const std::flat_set<code, Less>& all) {
  to(all.contains(code::low), all.contains(code::high));
}
template <class Archive, class Less> void load(Archive& from, std::flat_set<code, Less>& all) {
  for (const auto one : {code::low, code::high}) {
    bool is_there = false;
    from(is_there);
    if (is_there)
      all.insert(one);
  }
}

template <class T> struct box {
  T item = {};
};

struct state {
  std::expected<std::uint8_t, code> result = 7;
  std::flat_set<code> seen = {code::high};
  std::variant<box<std::expected<std::uint8_t, code>>> boxed = {};
  bool operator==(const state& other) const { return result == other.result && seen == other.seen; }
};

// The bytes and the digest are those of release 0.11.0.
TEST_CASE("an application's functions for an expected or a flat set keep their bytes and layout") {
  const auto encoded = wire::encode(state{});
  CHECK(encoded.text() == std::string{0, 7, 0, 1, 0, 0, 0, 0, 0, 0});
  CHECK((wire::decode<state>(encoded.view()).value() == state{}));
  const wire::detail::build_types types{[](wire::detail::layout_writer& to, std::uint32_t version) {
    to.select({version});
    to.add_stored(state{});
  }};
  CHECK(types.record_in(1).digest == 11'552'005'190'068'616'811U);
}

TEST_CASE("only an expected with a failure has its former name") {
  CHECK(detail::readable_name(typeid(std::expected<expected<std::vector<int>>, code>))
        == "std::expected<tl::expected<std::vector<int, std::allocator<int> >, "
           "understudy::failure>, own_functions_test::code>");
}

} // namespace own_functions_test
