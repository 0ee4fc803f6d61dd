// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Draws the numbers of tokens, jobs, messages and events.

#include <understudy/core/machine_port.hpp>

#include <algorithm>
#include <cstdint>

namespace understudy::structures::detail {

/// Numbers that rise, also after a restore. A number is at least the index of its entry, and a
/// restored log skips more indexes than the lost log can have had.
class rising_numbers {
public:
  [[nodiscard]] std::uint64_t draw(const applied_at& at) {
    return last_ = std::max(last_ + 1, at.index.value);
  }

  [[nodiscard]] std::uint64_t last() const { return last_; }

  template <class Archive> void serialize(Archive& archive) { archive(last_); }

private:
  std::uint64_t last_ = 0;
};

} // namespace understudy::structures::detail
