// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Schedules the attempts to connect to one node, and holds its frames until then.
///
/// A route is active while there are frames to send, and becomes idle a while after the last frame.
/// So it needs no member list.

#include <understudy/core/random.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/backoff.hpp>
#include <understudy/detail/cluster/protocol/connection_options.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>

#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// The route to one node. Frames wait only for the first connection, and are dropped if the attempt
/// fails. After a connection broke, the route drops frames immediately. So a request only reaches
/// the process that ran when it was sent (see `outbox::send`). Senders retry lost requests.
class route {
public:
  explicit route(const dialing_options& options)
      : rest_after_{options.rest_after}, backoff_{options.retry, options.retry_max} {}

  /// Requests a connection. Before the first connection, also holds `what` if there is space.
  void want(frame what, instant now) {
    wanted_ = now;
    if (was_connected_ || held_bytes_ + what.body.size() > held_bytes_max
        || held_.size() == held_frames_max)
      return;
    held_bytes_ += what.body.size();
    held_.push_back(std::move(what));
  }

  /// Returns true if an attempt to connect is due. If it is due later, lowers `wake` to that time.
  [[nodiscard]] bool is_due(instant now, std::optional<instant>& wake) const {
    if (is_dialing_ || is_connected_ || !wanted_ || now - *wanted_ >= rest_after_)
      return false;
    if (now >= next_try_)
      return true;
    wake = wake ? std::min(*wake, next_try_) : next_try_;
    return false;
  }

  /// Begins an attempt, which lasts until `succeeded` or `failed`.
  void begin() { is_dialing_ = true; }
  void succeeded() { is_dialing_ = false; }
  [[nodiscard]] bool is_dialing() const { return is_dialing_; }

  /// Records a new connection, whichever side opened it. Returns the frames that waited for it.
  [[nodiscard]] std::vector<frame> connected() {
    is_connected_ = was_connected_ = true;
    backoff_.reset();
    next_try_ = {};
    return take_held();
  }

  /// Records that the attempt failed, or that another node answered.
  void failed(instant now, random_source& random) {
    is_dialing_ = false;
    next_try_ = now + backoff_.next(random);
    static_cast<void>(take_held());
  }

  /// Records that the connection broke, whichever side opened it. Reconnects even without frames to
  /// send, because a refused connection shows other components that the peer's process has ended. A
  /// random delay keeps both sides from reconnecting at the same moment.
  void broken(instant now, random_source& random) {
    is_connected_ = false;
    was_connected_ = true;
    wanted_ = now;
    next_try_ = now + random.between(interval{0}, crossing);
  }

  /// Returns true if the route is unconnected and has been idle for `rest_after`.
  [[nodiscard]] bool rests(instant now) const {
    return !is_dialing_ && !is_connected_ && (!wanted_ || now - *wanted_ >= rest_after_);
  }

  [[nodiscard]] bool was_connected() const { return was_connected_; }

private:
  static constexpr std::size_t held_frames_max = 256;
  static constexpr std::size_t held_bytes_max = std::size_t{4} << 20;
  static constexpr interval crossing = std::chrono::milliseconds{2};

  std::vector<frame> take_held() {
    held_bytes_ = 0;
    return std::exchange(held_, {});
  }

  interval rest_after_;
  backoff backoff_;
  std::optional<instant> wanted_;
  instant next_try_ = {};
  std::vector<frame> held_;
  std::size_t held_bytes_ = 0;
  bool is_dialing_ = false;
  bool is_connected_ = false;
  bool was_connected_ = false;
};

} // namespace understudy::protocol
