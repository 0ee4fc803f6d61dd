// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides whether a node that has lost its place enters the cluster again, and when.
///
/// The node first settles its open calls in its old session. Then the driver replaces it with a new
/// incarnation, which has a new id and a new session. No call passes from one to the other.

#include <understudy/core/configuration.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/options/monitor_options.hpp>

#include <memory>
#include <optional>
#include <utility>

namespace understudy {

class reentry {
public:
  explicit reentry(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)}, was_away_{options_->returning.has_value()} {}

  /// A node that resumes counts as away until it is up to date, and in the roster without a mark.
  void update(const core_view& view, instant now) {
    disk_fails_since_
        = view.disk_fails ? disk_fails_since_.value_or(now) : std::optional<instant>{};
    has_bad_disk_ = disk_fails_since_ && now - *disk_fails_since_ >= options_->suspect_after;
    if (view.has_lasting_pin)
      is_pinned_ = *view.has_lasting_pin;
    if (const auto& newest = view.newest.content; newest && was_away_) // the commit index may trail
      if (const auto* own = find(*newest, options_->self.id))
        is_pinned_ = has_lasting_pin(*newest, *own);
    if (was_away_ && is_back(view)) {
      was_away_ = false;
      returning_until_ = now + view.committed.content->rules.evict_after();
    }
    has_just_returned_ = now < returning_until_;
  }

  /// Returns true if the node enters again. `admitted` is false if it never learned of its entry.
  bool decide(const core_view& view, bool admitted) {
    if (options_->rejoin == rejoin_rule::never || view.unfit || has_bad_disk_)
      return false;
    const bool may_rejoin = options_->rejoin == rejoin_rule::always || has_just_returned_;
    is_wanted_ = was_away_ || !admitted || (may_rejoin && !view.evicted_by_operator);
    return is_wanted_;
  }

  /// Records that all calls of this node are answered.
  void drained() { is_drained_ = true; }

  /// Waits up to `leave_limit` for the open calls, and then asks for the next incarnation.
  void pump(monitor_context s, cluster_id cluster) {
    if (!is_wanted_)
      return;
    if (!until_) {
      until_ = s.now + options_->leave_limit;
      s.out.tell(drain_calls{});
    }
    if (!is_drained_ && s.now < *until_)
      return s.out.wake(*until_);
    is_wanted_ = false;
    s.out.tell(
        enter_again{.cluster = cluster, .roster = s.view.newest.content, .pinned = is_pinned_});
  }

private:
  [[nodiscard]] bool is_back(const core_view& view) const {
    const bool is_current = view.leads ? view.term_committed : view.fresh_at != instant{};
    const auto is_present = [&](const placed_configuration& in) {
      const auto* own = in.content ? find(*in.content, options_->self.id) : nullptr;
      return own && own->status == standing::present;
    };
    return is_current && is_present(view.committed) && is_present(view.newest);
  }

  std::shared_ptr<const monitor_inputs> options_;
  bool was_away_;
  /// A listener sees only committed entries. On slow disks, an eviction for its absence may commit
  /// seconds after its return. A new silence would take `evict_after_ms`.
  bool has_just_returned_ = false;
  instant returning_until_ = {};
  bool is_pinned_ = options_->self.pinned;
  /// After a pause of the process, an open write looks like a hanging disk for a moment. So a
  /// failure counts only if it lasts for `suspect_after`.
  bool has_bad_disk_ = false;
  std::optional<instant> disk_fails_since_ = {};
  bool is_wanted_ = false;
  bool is_drained_ = false;
  std::optional<instant> until_ = {};
};

} // namespace understudy
