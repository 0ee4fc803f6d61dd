// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Follows the replies to one pull request.

#include <understudy/core/messages.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/engine/listener_puller/answer_size.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>

namespace understudy {

/// A request has one reply at first. `allow` adds more, each of which must continue the last one.
class pull_stream {
public:
  pull_stream(member_id source, generation ask, log_position from, instant now)
      : source_{source}, ask_{ask}, end_{from}, allowed_at_{now}, heard_at_{now} {}

  [[nodiscard]] member_id source() const { return source_; }
  [[nodiscard]] generation ask() const { return ask_; }
  /// Returns the position that the next entries must follow.
  [[nodiscard]] log_position end() const { return end_; }
  /// Returns the snapshot that the replies carry; empty if they carry entries.
  [[nodiscard]] const snapshot_key& image() const { return image_; }
  /// Returns true until the first reply has arrived.
  [[nodiscard]] bool is_new() const { return received_ == 0; }
  /// Returns the number of allowed replies that have not arrived.
  [[nodiscard]] std::size_t awaited() const { return allowed_at_.size(); }

  /// Returns true if `m` belongs to another request, or has arrived before.
  [[nodiscard]] bool is_late(member_id from, const pull_reply& m) const {
    if (from != source_ || m.ask != ask_)
      return true;
    if (is_new())
      return false;
    return m.chunk ? m.chunk->key == image_ && m.chunk->offset < offset_
                   : m.verdict == pull_verdict::entries && m.previous.index < end_.index;
  }

  /// Returns true if `m` is the next reply.
  [[nodiscard]] bool is_next(const pull_reply& m) const {
    if (is_new() || awaited() == 0)
      return is_new();
    return m.chunk ? m.chunk->key == image_ && m.chunk->offset == offset_
                   : m.verdict == pull_verdict::entries && m.previous == end_;
  }

  /// Takes the next reply.
  reply_time take(const pull_reply& m, instant now) {
    const reply_time took{now - allowed_at_.front(), now - waits_since()};
    ++received_;
    heard_at_ = now;
    if (m.chunk) {
      image_ = m.chunk->key;
      offset_ = m.chunk->offset + m.chunk->data.size();
    } else if (!m.entries.empty()) {
      end_ = m.entries.back().position();
    }
    allowed_at_.pop_front();
    return took;
  }

  /// Allows `more` replies. Returns the number of all replies that are allowed now.
  std::uint32_t allow(std::size_t more, instant now) {
    allowed_at_.insert(allowed_at_.end(), more, now);
    return received_ + static_cast<std::uint32_t>(awaited());
  }

  /// Returns the time at which the next reply was allowed. A reply must be awaited.
  [[nodiscard]] instant allowed_at() const { return allowed_at_.front(); }

  /// Returns the start of the wait for the next reply. A reply must be awaited.
  [[nodiscard]] instant waits_since() const { return std::max(allowed_at_.front(), heard_at_); }

private:
  member_id source_;
  generation ask_;
  log_position end_;
  snapshot_key image_;
  std::uint64_t offset_ = 0; ///< of the next chunk
  std::uint32_t received_ = 0;
  std::deque<instant> allowed_at_; ///< for each awaited reply
  instant heard_at_;
};

} // namespace understudy
