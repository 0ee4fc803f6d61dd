// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the replies to a node's open commands within the space of its session.
///
/// All callers without a session of their own share the node's session. It stores each reply until
/// the node has received it. A command whose reply does not fit ends with `reply_too_large`.
///
/// Reads have budgets too, because their replies use memory before the server can count them.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

namespace node_program {

/// Begins commands as soon as there is space for their largest possible replies. The commands of
/// one lane keep their order, and the lanes take turns.
class reply_budget {
public:
  enum class lane : std::uint8_t { transactions, claims, reads };
  using time_point = std::chrono::steady_clock::time_point;

  explicit reply_budget(std::size_t bytes) : free_{bytes} {}

  [[nodiscard]] bool has_waiters() const { return !line_.empty(); }

  /// Takes space at once, unless it is missing or others wait for it.
  [[nodiscard]] bool try_take(std::size_t bytes) {
    const bool fits = line_.empty() && bytes <= free_;
    free_ -= fits ? bytes : 0;
    return fits;
  }

  /// Adds a command to the line. `bytes` must not exceed the whole budget. `then` receives true
  /// when the command has its space, or false after `until`.
  void add(lane in, std::size_t bytes, time_point until, std::function<void(bool)> then) {
    auto& turn = last_turns_[in];
    turn = std::max(turn, served_turn_) + 1;
    line_.emplace_hint(line_.end(), place{turn, in}, command{bytes, until, std::move(then)});
  }

  /// Returns the space of a command that has its reply.
  void release(std::size_t bytes) { free_ += bytes; }

  /// Ends the waits whose time is up.
  void expire(time_point now) {
    for (auto next = line_.begin(); next != line_.end();)
      if (const auto one = next++; one->second.until <= now)
        line_.extract(one).mapped().then(false);
  }

  /// Begins the first commands of the line, as far as they fit. Call it after other changes.
  void advance() {
    while (!line_.empty() && line_.begin()->second.bytes <= free_) {
      served_turn_ = line_.begin()->first.first;
      free_ -= line_.begin()->second.bytes;
      line_.extract(line_.begin()).mapped().then(true);
    }
  }

private:
  using place = std::pair<std::uint64_t, lane>; ///< ordered by the turn

  struct command {
    std::size_t bytes;
    time_point until;
    std::function<void(bool)> then;
  };

  std::size_t free_;
  std::uint64_t served_turn_ = 0;
  std::map<lane, std::uint64_t> last_turns_;
  std::map<place, command> line_;
};

} // namespace node_program
