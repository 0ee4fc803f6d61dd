// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Turns the chunks of a snapshot from another node into a file, or into an image in memory.

#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/base/core/log/snapshot_draft.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/memory_draft.hpp>

#include <cstdint>
#include <memory>
#include <new>
#include <string>
#include <utility>

namespace understudy::storage {

/// Receives one snapshot at a time, whose chunks arrive in order.
class chunk_receiver {
public:
  /// Without `drafts`, images stay in memory and may have at most `memory_bytes_max`.
  chunk_receiver(draft_maker drafts, std::uint64_t memory_bytes_max)
      : drafts_{std::move(drafts)}, memory_bytes_max_{memory_bytes_max} {}

  [[nodiscard]] chunk_stored take(const store_chunk& m) {
    if (std::exchange(attempt_, m.attempt) != m.attempt)
      state_ = begin(m.chunk);
    chunk_stored result{.attempt = m.attempt, .received = m.chunk.offset + m.chunk.data.size()};
    try {
      if (state_)
        state_ = draft_->append(m.chunk.data.view());
      if (state_ && m.chunk.last())
        state_ = finish(m.chunk.key, result.whole);
    } catch (const std::bad_alloc&) {
      state_ = fail(errc::overloaded, "the node has not enough memory for it");
    }
    if (!state_)
      result.why = state_.error();
    if (!state_ || result.whole)
      drop();
    return result;
  }

  /// Frees the partial snapshot.
  void drop() { draft_.reset(); }

private:
  expected<void> begin(const snapshot_chunk& first) {
    drop();
    const snapshot_head head{first.key.at, first.stamp, first.members};
    if (!drafts_ && first.size > memory_bytes_max_)
      return fail(errc::invalid_option,
                  formatted("core.snapshot_bytes_max is {}: raise it, or give the node a directory",
                            memory_bytes_max_));
    draft_ = drafts_ ? drafts_(head) : std::make_unique<memory_draft>(head);
    return {};
  }

  expected<void> finish(const snapshot_key& announced, std::shared_ptr<const snapshot>& whole) {
    auto made = draft_->finish();
    if (!made)
      return std::unexpected<failure>{std::move(made.error())};
    if (made->key() != announced) // it must be sent again (D11)
      return fail(errc::undecodable, "it does not match its checksum");
    whole = std::make_shared<const snapshot>(std::move(*made));
    return {};
  }

  draft_maker drafts_;
  std::uint64_t memory_bytes_max_;
  generation attempt_;
  std::unique_ptr<snapshot_draft> draft_;
  expected<void> state_; ///< of the attempt
};

} // namespace understudy::storage
