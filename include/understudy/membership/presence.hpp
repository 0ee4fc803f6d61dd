// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/membership/options.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

namespace understudy {

/// Sends heartbeats to the leader, which may otherwise receive nothing from a listener.
class presence_sender {
public:
  explicit presence_sender(std::shared_ptr<const monitor_options> options)
      : options_{std::move(options)} {}

  /// Sends to a new leader immediately, and then every `presence_every`. The pause is at most a
  /// quarter of the cluster's `evict_after_ms`.
  void pump(member_id leader, const configuration_ptr& known, instant now, outbox& out) {
    if (!leader || leader == options_->self.id) {
      told_ = {};
      return;
    }
    if (leader != told_ || now >= last_ + pause(known)) {
      told_ = leader;
      last_ = now;
      out.send(leader, presence{});
    }
    out.wake(last_ + pause(known));
  }

private:
  [[nodiscard]] interval pause(const configuration_ptr& known) const {
    if (!known)
      return options_->presence_every;
    const std::chrono::milliseconds evict_after{known->rules.evict_after_ms};
    return std::min<interval>(options_->presence_every, evict_after / 4);
  }

  std::shared_ptr<const monitor_options> options_;
  member_id told_ = {}; ///< receiver of the last heartbeat
  instant last_ = {};   ///< time of the last heartbeat
};

} // namespace understudy
