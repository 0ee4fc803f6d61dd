// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compares the types of this build with those that the cluster has recorded, and declares them.

#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/cluster/roster/layout_votes.hpp>
#include <understudy/detail/engine/membership_monitor/administration/orders.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/options/monitor_options.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy::detail {

class layout_watch {
public:
  /// The committed configuration must list this node. A member that leaves has no vote on the
  /// layout, so the others must not stop it with theirs.
  void pump(const monitor_inputs& options, monitor_context s, admin_sender& requests) {
    const auto* own = find(*s.view.newest.content, s.self);
    if (!options.types.list || !own || own->status != standing::present)
      return order_.withdraw(requests);
    if (!std::exchange(has_begun_, true))
      for (const auto& lines : {options.types.omitted_fields(),
                                options.types.marked_keys(s.view.newest.content->machine_version)})
        for (const auto& line : lines)
          warn(line, s);
    compare(options, s);
    const auto& in = *s.view.committed.content;
    if (in.machine_version > options.self.machine_version || in.layout.digest != compared_)
      return order_.withdraw(requests);
    const auto drafts = own_drafts(options, in);
    const bool lacks_drafts = drafts != drafts_of(in, s.self);
    const bool votes = has_to_vote(options, in) || (lacks_drafts && drafts.empty());
    if (std::exchange(was_voting_, votes) != votes)
      order_.withdraw(requests);
    if (!votes && !lacks_drafts)
      return order_.withdraw(requests);
    const declare_versions what{
        .who = s.self,
        .protocol_version = declare_versions::of_layout,
        .layout = votes ? vote_ : declaration_of(drafts, options.self.machine_version)};
    static_cast<void>(
        order_.pump(what, s.now + options.order_patience, options.seat_retry, requests, s));
  }

private:
  static void warn(std::string text, monitor_context& s) {
    s.out.tell(node_event{.what = node_event::kind::types_doubtful, .detail = std::move(text)});
  }

  /// The start and the admission have checked the layout that they found. This stops a node that
  /// has missed the newest one.
  void compare(const monitor_inputs& options, monitor_context& s) {
    const auto& recorded = s.view.newest.content->layout;
    if (recorded.version > options.self.machine_version
        || std::exchange(compared_, recorded.digest) == recorded.digest)
      return;
    const auto doubt = options.types.check(recorded);
    if (!doubt && recorded.digest != vote_.digest) // otherwise only the queries differ
      throw invariant_broken{doubt.error().detail};
    if (!doubt || !doubt->empty())
      warn(doubt ? *doubt : doubt.error().detail, s);
  }

  /// Returns the record itself if this member needs no vote.
  [[nodiscard]] static recorded_layout choose(const wire::detail::build_types& types,
                                              const configuration& in) {
    auto own = types.record_in(in.machine_version);
    if (in.layout.version < in.machine_version)
      return own;
    if (own.types == in.layout.types)
      return in.layout;
    if (types.overrides) // an operator can also accept other queries
      return {own.version, digest_of(own.types.view(), own.version), own.types};
    if (own.digest != in.layout.digest && types.extends(in.layout))
      return own;
    own.digest = 0;
    return wire::detail::commands_in(own) == recorded_commands(in) ? in.layout : own;
  }

  /// Returns no drafts once the version of this build is in use, or if an operator accepts all
  /// types.
  [[nodiscard]] std::vector<std::uint64_t> own_drafts(const monitor_inputs& options,
                                                      const configuration& in) {
    if (declared_version(options.self, options.types.structures, in) == in.machine_version
        || options.types.overrides)
      return {};
    if (draft_ == 0)
      draft_ = layout_draft::of(0, options.types.digest_in(options.self.machine_version));
    auto all = options.kind_drafts ? options.kind_drafts() : std::vector<std::uint64_t>{};
    all.insert(all.begin(), draft_);
    return all;
  }

  /// A member votes again if the last member that disagreed has left.
  [[nodiscard]] bool has_to_vote(const monitor_inputs& options, const configuration& in) {
    if (const std::tuple now{in.protocol_version, in.machine_version, in.layout.digest};
        std::exchange(chosen_for_, now) != now) {
      vote_ = choose(options.types, in);
      wanted_.reset();
      if (vote_ != in.layout)
        wanted_ = {options.self.id, vote_.digest, wire::detail::commands_in(vote_)};
    }
    if (!wanted_)
      return layout_vote_of(in, options.self.id).has_value();
    return !std::ranges::contains(in.layout_votes, *wanted_) || all_vote_for(in, vote_);
  }

  bool has_begun_ = false;
  std::uint64_t compared_ = 0; ///< the digest of the last layout that was compared
  std::tuple<std::uint32_t, std::uint32_t, std::uint64_t> chosen_for_;
  recorded_layout vote_;
  std::optional<layout_vote> wanted_; ///< in the configuration
  std::uint64_t draft_ = 0;
  bool was_voting_ = false; ///< `order_` has a vote, and not the drafts
  own_order order_;
};

} // namespace understudy::detail
