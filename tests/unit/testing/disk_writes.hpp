// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Builds writes and formats recovered state for the tests of disks.

#include <understudy/core/notices.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>

#include "unit/engine/raft_core/support/entries.hpp"

#include <cstdint>
#include <string>

namespace disk_writes {

/// Entries of one term, and a vote in it.
inline understudy::store_write entries(std::uint64_t write, std::uint64_t from, std::uint64_t to,
                                       std::uint64_t term) {
  understudy::store_write w{.write = {write}, .vote = understudy::ballot{{term}, {}}};
  for (auto i = from; i <= to; ++i)
    w.entries.push_back(support::entry_of(i, term));
  return w;
}

/// Returns the term and the indexes, such as "t2: 1 2 3".
inline std::string text(const understudy::recovered_state& found) {
  auto all = "t" + std::to_string(found.vote.term.value) + ":";
  for (const auto& e : found.entries)
    all += " " + std::to_string(e.index.value);
  return all;
}

} // namespace disk_writes
