// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/membership/monitor_context.hpp>
#include <understudy/membership/options.hpp>
#include <understudy/membership/orders.hpp>
#include <understudy/roster/roster.hpp>

#include <memory>
#include <utility>

namespace understudy {

/// Updates the roster with the versions that this node's build supports. A durable node may restart
/// with a newer or older build. Until the roster shows that, the cluster relies on wrong versions.
class version_watch {
public:
  explicit version_watch(std::shared_ptr<const monitor_options> options)
      : options_{std::move(options)} {}

  /// Declares the versions if they differ. The committed configuration must list this node. A build
  /// that is too old for the version in use sends nothing, because the leader would always refuse.
  void pump(monitor_context s, admin_sender& requests) {
    const auto& own = options_->self;
    const auto& known = *s.view.committed.content;
    const auto& shown = *find(known, s.self);
    if (own.machine_version < known.machine_version
        || (shown.protocol_version == own.protocol_version
            && shown.machine_version == own.machine_version)
        || own.protocol_version < known.protocol_version)
      return order_.withdraw(requests);
    static_cast<void>(
        order_.pump(declare_versions{own.id, own.protocol_version, own.machine_version},
                    s.now + options_->order_patience, options_->seat_retry, requests, s));
  }

private:
  std::shared_ptr<const monitor_options> options_;
  own_order order_ = {};
};

} // namespace understudy
