// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Fills a state machine with many keys.

#include <understudy/core/random.hpp>

#include "checked.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace benchmarks {

/// Returns a key of 15 characters. Neighbors in a map are not neighbors in time or in memory.
[[nodiscard]] inline std::string scattered_key(std::uint64_t number) {
  std::string key(15, '0');
  auto bits = understudy::random_source{number}.next();
  for (auto& digit : key)
    digit = "0123456789abcdef"[std::exchange(bits, bits / 16) % 16];
  return key;
}

/// Submits a `Put` for each key from `first` to before `last`, in batches. Throws if one fails.
template <class Put, class Caller>
void put_keys(const Caller& at, std::uint64_t first, std::uint64_t last, std::size_t value_bytes) {
  constexpr std::size_t batch_size = 500;
  const std::string value(value_bytes, 'v');
  for (std::vector<Put> batch; first < last; batch.clear()) {
    while (first < last && batch.size() < batch_size)
      batch.push_back({scattered_key(first++), value});
    for (auto& result : at.submit_all(batch, std::chrono::seconds{60}).get())
      static_cast<void>(checked(std::move(result)));
  }
}

} // namespace benchmarks
