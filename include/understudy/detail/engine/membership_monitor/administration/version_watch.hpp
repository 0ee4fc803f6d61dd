// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/structure_check.hpp>
#include <understudy/detail/engine/membership_monitor/administration/orders.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/options/monitor_options.hpp>

#include <memory>
#include <utility>

namespace understudy {

/// Updates the roster with the versions that this node's build supports, and with its zone. A
/// durable node may restart with another build or zone. Until the roster shows that, the cluster
/// relies on wrong values.
class version_watch {
public:
  explicit version_watch(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  /// Declares the values that differ. The committed configuration must list this node.
  void pump(monitor_context s, admin_sender& requests) {
    const auto& known = *s.view.committed.content;
    declare_build(known, requests, s);
    declare_own_zone(known, requests, s);
    ask_for_pin(known, requests, s);
  }

private:
  /// A build that is too old for the version in use sends nothing, because the leader would always
  /// refuse.
  void declare_build(const configuration& known, admin_sender& requests, monitor_context& s) {
    const auto& own = options_->self;
    const auto& shown = *find(known, s.self);
    const auto version = detail::declared_version(own, options_->types.structures, known);
    if (own.machine_version < known.machine_version
        || (shown.protocol_version == own.protocol_version && shown.machine_version == version)
        || own.protocol_version < known.protocol_version)
      return order_.withdraw(requests);
    repeat(order_, declare_versions{own.id, own.protocol_version, version}, requests, s);
  }

  void declare_own_zone(const configuration& known, admin_sender& requests, monitor_context& s) {
    const auto& own = options_->self;
    if (zone_of(known, own.id) == own.zone)
      return zone_order_.withdraw(requests);
    repeat(zone_order_, declare_zone{own.id, own.zone}, requests, s);
  }

  /// A member that resumes as a listener asks only until it is pinned. An operator may unpin it.
  void ask_for_pin(const configuration& known, admin_sender& requests, monitor_context& s) {
    wants_pin_ = wants_pin_ && !find(known, s.self)->pinned;
    if (wants_pin_ && seats(known).count > 1)
      repeat(pin_order_, pin_member{s.self}, requests, s);
    else
      pin_order_.withdraw(requests);
  }

  void repeat(own_order& slot, order what, admin_sender& requests, monitor_context& s) const {
    static_cast<void>(slot.pump(std::move(what), s.now + options_->order_patience,
                                options_->seat_retry, requests, s));
  }

  std::shared_ptr<const monitor_inputs> options_;
  own_order order_ = {};
  own_order zone_order_ = {};
  own_order pin_order_ = {};
  bool wants_pin_ = options_->returning && options_->self.pinned;
};

} // namespace understudy
