// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Counts errors by their code.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace understudy {

/// Stores only the codes that have occurred, so a copy costs little. Not thread-safe.
class error_counts {
public:
  struct row {
    errc code = errc::none;
    std::uint64_t count = 0;
  };

  void add(errc code, std::uint64_t times = 1);
  [[nodiscard]] std::uint64_t of(errc code) const;
  [[nodiscard]] const std::vector<row>& rows() const { return rows_; }

private:
  std::vector<row> rows_;
};

/// Counts errors from any thread, without a lock.
class shared_error_counts {
public:
  void add(errc code, std::uint64_t times = 1) {
    counts_[static_cast<std::uint8_t>(code)].fetch_add(times, std::memory_order_relaxed);
  }

  void add_to(error_counts& sum) const {
    for (std::size_t code = 0; code < counts_.size(); ++code)
      if (const auto count = counts_[code].load(std::memory_order_relaxed))
        sum.add(static_cast<errc>(code), count);
  }

private:
  std::array<std::atomic<std::uint64_t>, UINT8_MAX + 1> counts_ = {};
};

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/core/errors/error_counts.ipp>
#endif
