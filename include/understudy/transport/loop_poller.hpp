// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps an event loop awake between the steps of a dense stream of work.
///
/// CAF's loop sleeps only if no task is queued. So a task that queues itself makes the loop poll.

#include <understudy/actors/shell/on_loop.hpp>
#include <understudy/core/polling_rule.hpp>
#include <understudy/core/time.hpp>

#include <caf/io/network/multiplexer.hpp>

#include <chrono>
#include <memory>
#include <thread>
#include <utility>

namespace understudy {

/// Polls for all nodes and clients of one event loop. Use it only in the thread of that loop.
class loop_poller : public std::enable_shared_from_this<loop_poller> {
public:
  using loop = caf::io::network::multiplexer;

  /// Returns the poller of the calling thread. The first of its current users sets the limit.
  [[nodiscard]] static std::shared_ptr<loop_poller> of(loop& current, interval limit) {
    thread_local std::weak_ptr<loop_poller> known;
    auto poller = known.lock();
    if (!poller || &poller->loop_ != &current)
      known = poller = std::make_shared<loop_poller>(current, limit);
    return poller;
  }

  loop_poller(loop& current, interval limit, instant (*now)() = std::chrono::steady_clock::now)
      : loop_{current}, now_{now}, rule_{limit} {}

  /// Call this for each event of the sockets.
  void worked() {
    loop_has_worked = true;
    rule_.found_work(now_());
    if (!std::exchange(is_queued_, true))
      queue();
  }

private:
  void queue() {
    loop_.post([weak = weak_from_this()] {
      if (const auto self = weak.lock())
        self->end_round();
    });
  }

  void end_round() {
    const auto now = now_();
    if (std::exchange(loop_has_worked, false))
      rule_.found_work(now);
    else if (rule_.polls(now))
      std::this_thread::yield();
    else
      is_queued_ = false;
    if (is_queued_)
      queue();
  }

  loop& loop_;
  instant (*now_)();
  polling_rule rule_;
  bool is_queued_ = false;
};

} // namespace understudy
