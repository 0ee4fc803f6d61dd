// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Chooses which unsynced disk operations survive a power failure.
///
/// A choice is a function, so a test can add its own. It receives all unsynced operations in order,
/// and returns the surviving part of each. These parts take effect in order. An operation that
/// depends on a lost operation has no effect, such as renaming a file whose creation was lost.

#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/testing/disks/disk_operation.hpp>
#include <understudy/detail/testing/simulator/random.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Returns one remnant for each unsynced operation.
using crash_choice = std::function<std::vector<remnant>(std::span<const disk_operation>)>;

/// Loses all unsynced operations.
[[nodiscard]] inline crash_choice lose_unsynced() {
  return [](std::span<const disk_operation> unsynced) {
    return std::vector<remnant>(unsynced.size());
  };
}

/// Keeps all unsynced operations, except those that a failed sync has already lost.
[[nodiscard]] inline crash_choice keep_unsynced() {
  return [](std::span<const disk_operation> unsynced) {
    return std::vector<remnant>(unsynced.size(), remnant::all());
  };
}

namespace detail {

/// Keeps nothing, a prefix or some sectors of a write. The file may still grow to the write's end.
inline remnant any_part(const disk_operation& write, random_stream& random) {
  auto left = remnant::nothing();
  const auto kind = random.below(4);
  if (kind == 1)
    left = remnant::first(random.below(write.data.size() + 1));
  if (kind >= 2) {
    std::vector<bool> which(sectors_of(write));
    for (std::size_t i = 0; i < which.size(); ++i)
      which[i] = random.below(2) == 0;
    left = remnant::some_sectors(std::move(which));
  }
  left.sized = random.below(4) == 0;
  return left;
}

} // namespace detail

/// Keeps a random subset. The survival rate is drawn once per crash. Otherwise long journals would
/// never be almost completely kept or lost.
[[nodiscard]] inline crash_choice any_subset(random_stream& random) {
  return [&random](std::span<const disk_operation> unsynced) {
    std::vector<remnant> left;
    left.reserve(unsynced.size());
    const auto kept_of_8 = random.below(8);
    for (const auto& one : unsynced) {
      if (random.below(8) < kept_of_8)
        left.push_back(remnant::all());
      else
        left.push_back(one.is_write() ? detail::any_part(one, random) : remnant::nothing());
    }
    return left;
  };
}

/// Models a disk that writes in order and stops after the first `bytes` unsynced bytes. Later
/// writes and size changes are lost. All name changes survive.
[[nodiscard]] inline crash_choice torn_at(std::uint64_t bytes) {
  return [bytes](std::span<const disk_operation> unsynced) {
    std::vector<remnant> left;
    left.reserve(unsynced.size());
    auto rest = bytes;
    bool torn = false;
    for (const auto& one : unsynced) {
      if (one.is_metadata()) {
        left.push_back(remnant::all());
      } else if (torn) {
        left.push_back(remnant::nothing());
      } else if (!one.is_write() || one.data.size() <= rest) {
        rest -= one.data.size();
        left.push_back(remnant::all());
      } else {
        torn = true;
        left.push_back(remnant::first(rest));
      }
    }
    return left;
  };
}

/// The outcome for the operations that a choice does not select.
enum class the_others : std::uint8_t { kept, lost };

/// Keeps the part `left` of the unsynced operation with index `which`.
[[nodiscard]] inline crash_choice step_left(std::size_t which, remnant left, the_others others) {
  return [which, left = std::move(left), others](std::span<const disk_operation> unsynced) {
    UNDERSTUDY_ASSERT(which < unsynced.size(), "there are not as many un-synced steps");
    auto all = others == the_others::kept ? keep_unsynced()(unsynced) : lose_unsynced()(unsynced);
    all[which] = left;
    return all;
  };
}

/// Keeps the part `left` of the last operation, like a power failure in the middle of a write.
[[nodiscard]] inline crash_choice last_step_left(remnant left, the_others others) {
  return [left = std::move(left), others](std::span<const disk_operation> unsynced) {
    UNDERSTUDY_ASSERT(!unsynced.empty(), "there is no un-synced step");
    return step_left(unsynced.size() - 1, left, others)(unsynced);
  };
}

} // namespace understudy::testing
