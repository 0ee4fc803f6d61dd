// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compares the types of this build with those that the cluster has recorded, and declares them.

#include <understudy/core/assert.hpp>
#include <understudy/membership/administration/orders.hpp>
#include <understudy/membership/monitor_context.hpp>
#include <understudy/membership/options.hpp>
#include <understudy/roster/layout_votes.hpp>

#include <cstdint>
#include <string>
#include <utility>

namespace understudy::detail {

class layout_watch {
public:
  /// The committed configuration must list this node. A member that leaves has no vote on the
  /// layout, so the others must not stop it with theirs.
  void pump(const monitor_options& options, monitor_context s, admin_sender& requests) {
    const auto* own = find(*s.view.newest.content, s.self);
    if (!options.types.list || !own || own->status != standing::present)
      return order_.withdraw(requests);
    if (!std::exchange(has_begun_, true))
      for (auto& line : options.types.omitted_fields())
        warn(std::move(line), s);
    compare(options, s);
    if (!has_to_vote(options, *s.view.committed.content)
        || s.view.committed.content->layout.digest != compared_)
      return order_.withdraw(requests);
    const declare_versions vote{
        .who = s.self, .protocol_version = declare_versions::of_layout, .layout = own_};
    static_cast<void>(
        order_.pump(vote, s.now + options.order_patience, options.seat_retry, requests, s));
  }

private:
  static void warn(std::string text, monitor_context& s) {
    s.out.tell(node_event{.what = node_event::kind::types_doubtful, .detail = std::move(text)});
  }

  /// The start and the admission have checked the layout that they found. This stops a node that
  /// has missed the newest one.
  void compare(const monitor_options& options, monitor_context& s) {
    const auto& recorded = s.view.newest.content->layout;
    if (recorded.version > options.self.machine_version
        || std::exchange(compared_, recorded.digest) == recorded.digest)
      return;
    auto doubt = options.types.check(recorded);
    if (!doubt)
      throw invariant_broken{doubt.error().detail};
    if (!doubt->empty())
      warn(std::move(*doubt), s);
  }

  /// A member votes again if the last member that disagreed has left.
  [[nodiscard]] bool has_to_vote(const monitor_options& options, const configuration& in) {
    const auto vote = layout_vote_of(in, options.self.id);
    const bool is_open = in.layout.version < in.machine_version || options.types.overrides;
    if (in.protocol_version < layouts_since || in.machine_version > options.self.machine_version
        || (!is_open && !vote))
      return false;
    if (own_.version != in.machine_version)
      own_ = options.types.layout_in(in.machine_version);
    if (own_.digest == in.layout.digest)
      return vote.has_value();
    return vote != own_.digest || all_vote_for(in, own_);
  }

  bool has_begun_ = false;
  std::uint64_t compared_ = 0; ///< the digest of the last layout that was compared
  recorded_layout own_;
  own_order order_;
};

} // namespace understudy::detail
