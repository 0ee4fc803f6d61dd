// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Assigns and tracks the request numbers of one session (C6).
///
/// A command keeps its number in every attempt. So it is applied once, however often and to
/// whichever node it is sent. It also carries `answered_below`, which lets the session table drop
/// older replies.
///
/// `answered_below` may pass a command whose caller gave up with an unknown outcome. That command
/// is never resent. A late copy is refused once a higher `answered_below` is applied. Until then
/// the table still detects duplicates, so the command is never applied twice.

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace understudy {

/// The next number and the open numbers of one session.
class call_window {
public:
  /// Starts numbering in the unused session `id`.
  void opened(session_id id) {
    session_ = id;
    base_ = request_number{1};
    numbers_.clear();
  }

  /// Drops the current session if it is `id`.
  void lost(session_id id) {
    if (id == session_)
      opened({});
  }

  [[nodiscard]] bool open() const { return static_cast<bool>(session_); }
  [[nodiscard]] session_id session() const { return session_; }

  /// Returns true if the next number would be `limit` or more above the oldest open number.
  [[nodiscard]] bool full(std::uint32_t limit) const { return numbers_.size() >= limit; }

  /// Returns the number below which all numbers are closed.
  [[nodiscard]] request_number answered_below() const { return base_; }

  /// Assigns the session and the next number to `c`.
  void number(command& c) {
    UNDERSTUDY_ASSERT(open() && !c.session, "a command is numbered once, in an open session");
    c.session = session_;
    c.number = base_ + numbers_.size();
    numbers_.push_back(fate::open);
  }

  /// Updates `answered_below` in an open command, for its next attempt.
  void refresh(command& c) const {
    if (c.session == session_)
      c.answered_below = base_;
  }

  /// Returns the number after the last predecessor of `c` that may still be applied.
  [[nodiscard]] request_number follows(const command& c) const {
    auto first = c.number;
    while (c.session == session_ && first > base_ && numbers_[first - base_ - 1] == fate::final)
      first = first.previous();
    return first;
  }

  /// Returns the closed numbers that may still be applied, and so block their successors.
  [[nodiscard]] std::vector<request_number> gaps() const {
    std::vector<request_number> found;
    for (std::size_t i = 0; i < std::min(numbers_.size(), gaps_max); ++i)
      if (numbers_[i] == fate::in_doubt)
        found.push_back(base_ + i);
    return found;
  }

  /// Closes the number of `c`, because its caller no longer waits for a reply.
  void close(const command& c, bool is_in_doubt = false) {
    if (!c.session || c.session != session_ || c.number < base_)
      return;
    const auto position = static_cast<std::size_t>(c.number - base_);
    UNDERSTUDY_ASSERT(position < numbers_.size(), "only assigned numbers are closed");
    numbers_[position] = is_in_doubt ? fate::in_doubt : fate::final;
    for (; !numbers_.empty() && numbers_.front() != fate::open; ++base_)
      numbers_.pop_front();
  }

private:
  static constexpr std::size_t gaps_max = 1 << 16; ///< the widest window of any session

  enum class fate : std::uint8_t { open, in_doubt, final };

  session_id session_ = {};
  request_number base_{1};
  std::deque<fate> numbers_; ///< from `base_` on; the first is open
};

} // namespace understudy
