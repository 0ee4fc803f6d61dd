// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Repeats and limits the reads of a node's history.

#include <understudy/core/errors.hpp>

#include "service.hpp"

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

namespace node_program {

/// Returns a reader that repeats a read after `timed_out`. So a node that stalls for a few seconds
/// keeps its streams, and a stuck node still ends them.
[[nodiscard]] inline change_reader with_repeats(change_reader read, int repeats = 3) {
  if (repeats == 0)
    return read;
  return [read = std::move(read), repeats](const changes_wanted& what, changes_taker then) {
    read(what, [=, then = std::move(then)](understudy::expected<table_changes> batch) {
      if (!batch && batch.error().code == understudy::errc::timed_out)
        with_repeats(read, repeats - 1)(what, then);
      else
        then(std::move(batch));
    });
  };
}

/// Lets the watchers that are behind read in turn, because each open read holds a batch.
class read_queue : public std::enable_shared_from_this<read_queue> {
public:
  static constexpr std::size_t open_max = 16;

  explicit read_queue(change_reader source) : source_{std::move(source)} {}

  /// The shared reader, which takes the whole backlog, never waits.
  void read(const changes_wanted& what, changes_taker then) {
    if (what.is_whole)
      return source_(what, std::move(then));
    waiting_.emplace_back(what, std::move(then));
    advance();
  }

private:
  void advance() {
    while (open_ < open_max && !waiting_.empty()) {
      auto next = std::move(waiting_.front());
      waiting_.pop_front();
      ++open_;
      source_(next.first, [self = shared_from_this(), then = std::move(next.second)](auto batch) {
        self->finish(std::move(batch), then);
      });
    }
  }

  void finish(understudy::expected<table_changes> batch, const changes_taker& then) {
    if (!batch && batch.error().code == understudy::errc::timed_out) // the node is stuck
      for (const auto& other : std::exchange(waiting_, {}))
        other.second(batch);
    then(std::move(batch));
    --open_;
    advance();
  }

  change_reader source_;
  std::deque<std::pair<changes_wanted, changes_taker>> waiting_; ///< at most one for each stream
  std::size_t open_ = 0;
};

} // namespace node_program
