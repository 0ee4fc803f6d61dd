// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Randomness that a test can repeat.
///
/// Every draw in a run comes from one seed. Each part of a run draws from a named fork, so an extra
/// draw in one part leaves the other parts unchanged. A failing run thus stays similar during
/// debugging.

#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>

#include <concepts>
#include <cstdint>
#include <iterator>
#include <ranges>
#include <string_view>

namespace understudy::testing {

/// Hashes two numbers into one.
[[nodiscard]] constexpr std::uint64_t mixed(std::uint64_t a, std::uint64_t b) {
  auto z = (a ^ (b + 0x9e3779b97f4a7c15u + (a << 6) + (a >> 2))) * 0xff51afd7ed558ccdu;
  z = (z ^ (z >> 33)) * 0xc4ceb9fe1a85ec53u;
  return z ^ (z >> 29);
}

/// A stream of random numbers that is identical on every platform.
class random_stream {
public:
  explicit random_stream(std::uint64_t seed) : seed_{seed}, source_{seed} {}

  /// Returns 64 random bits.
  std::uint64_t next() { return source_.next(); }

  /// Returns a number in [0, `limit`), or 0 if `limit` is 0.
  std::uint64_t below(std::uint64_t limit) { return source_.below(limit); }

  /// Returns true with this probability: never at 0, always at 1.
  bool chance(double probability) {
    return static_cast<double>(next() >> 11) * 0x1.0p-53 < probability;
  }

  /// Returns a number from `least` to `most`, both included.
  template <std::integral T> T between(T least, T most) {
    UNDERSTUDY_ASSERT(least <= most, "a range has its smaller end first");
    const auto width = static_cast<std::uint64_t>(most) - static_cast<std::uint64_t>(least) + 1;
    return static_cast<T>(static_cast<std::uint64_t>(least) + below(width));
  }

  /// Returns a duration from `least` to `most`, both included.
  interval between(interval least, interval most) { return source_.between(least, most); }

  /// Returns a uniformly chosen element.
  template <std::ranges::random_access_range R>
    requires std::ranges::borrowed_range<R>
  decltype(auto) pick(R&& from) {
    const auto size = static_cast<std::uint64_t>(std::ranges::size(from));
    UNDERSTUDY_ASSERT(size != 0, "nothing can be picked from nothing");
    return *std::next(std::ranges::begin(from), static_cast<std::ptrdiff_t>(below(size)));
  }

  /// Returns a separate stream for the part called `name`. It depends only on the seed, `name` and
  /// `number`, not on earlier draws.
  [[nodiscard]] random_stream fork(std::string_view name, std::uint64_t number = 0) const {
    auto hash = mixed(seed_, number);
    for (const char c : name)
      hash = mixed(hash, static_cast<unsigned char>(c));
    return random_stream{hash};
  }

private:
  std::uint64_t seed_;
  random_source source_;
};

} // namespace understudy::testing
