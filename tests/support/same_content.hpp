// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/log/entry.hpp>

namespace test_support {

/// Returns true if two entries are equal, comparing their payloads by value.
[[nodiscard]] inline bool same_content(const understudy::entry& a, const understudy::entry& b) {
  if (a.index != b.index || a.term != b.term || a.stamp != b.stamp || !a.what || !b.what)
    return false;
  const auto* left = a.as<understudy::configuration_ptr>();
  const auto* right = b.as<understudy::configuration_ptr>();
  return left && right ? **left == **right : *a.what == *b.what;
}

} // namespace test_support
