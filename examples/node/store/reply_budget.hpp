// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the replies to a node's open commands within the space of its session.
///
/// All callers without a session of their own share the node's session. It stores each reply until
/// the node has received it. A command whose reply does not fit ends with `reply_too_large`.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

namespace node_program {

/// Begins commands in their order, as soon as there is space for their largest possible replies.
class reply_budget {
public:
  enum class place : std::uint64_t {};

  explicit reply_budget(std::size_t bytes) : free_{bytes} {}

  /// Adds a command to the line. Call `advance` next. `bytes` must not exceed the whole budget.
  [[nodiscard]] place add(std::size_t bytes, std::function<void()> begin) {
    line_.emplace(place{++added_}, command{bytes, std::move(begin)});
    return place{added_};
  }

  /// Removes a command from the line. Returns false if it has already begun.
  bool withdraw(place which) {
    const bool was_waiting = line_.erase(which) > 0;
    advance();
    return was_waiting;
  }

  /// Returns the space of a command that has its reply.
  void release(std::size_t bytes) {
    free_ += bytes;
    advance();
  }

  /// Begins the first commands of the line, as far as they fit.
  void advance() {
    while (!line_.empty() && line_.begin()->second.bytes <= free_) {
      const auto first = std::move(line_.extract(line_.begin()).mapped());
      free_ -= first.bytes;
      first.begin();
    }
  }

private:
  struct command {
    std::size_t bytes;
    std::function<void()> begin;
  };

  std::size_t free_;
  std::uint64_t added_ = 0;
  std::map<place, command> line_;
};

} // namespace node_program
