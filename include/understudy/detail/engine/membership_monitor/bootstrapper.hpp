// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Gives a node its cluster: the node bootstraps one, restores one, joins one or resumes its own.
///
/// The ways overlap, because a node that is about to bootstrap joins as soon as it finds a cluster.
/// They share one list of seeds.

#include <understudy/detail/base/core/text/enum_text.hpp>
#include <understudy/detail/cluster/roster/layout_votes.hpp>
#include <understudy/detail/engine/membership_monitor/administration/protocol_raise.hpp>
#include <understudy/detail/engine/membership_monitor/entering/admission.hpp>
#include <understudy/detail/engine/membership_monitor/entering/entering.hpp>
#include <understudy/detail/engine/membership_monitor/founding/alone.hpp>
#include <understudy/detail/engine/membership_monitor/founding/founding.hpp>
#include <understudy/detail/engine/membership_monitor/founding/founding_together.hpp>
#include <understudy/detail/engine/membership_monitor/founding/restoring_together.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

namespace understudy {

/// The membership state of a node.
enum class membership : std::uint8_t {
  founding = 0, ///< started with `found` set, and has not founded a cluster yet
  entering = 1, ///< asks for admission, or catches up to the entry that admitted it
  member = 2,   ///< is in a committed roster
  failed = 3,   ///< cannot found or enter, or was evicted; a restart may succeed
};

[[nodiscard]] constexpr const char* enumerators(membership) {
  return "founding entering member failed";
}

/// The monitor's task that bootstraps and joins. A node that `is_leaving` does neither.
class bootstrapper {
public:
  explicit bootstrapper(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {
    if (const auto& own = options_->returning)
      entering_.returned(own->self, own->cluster);
  }

  /// Returns the reply to a `census_request`.
  ///
  /// A cluster whose first entry is not committed may still vanish, if its founder restarts and
  /// founds another cluster. Only founders receive its id, with `founding` set, and they wait.
  [[nodiscard]] census_reply census(bool for_founder, bool is_member, monitor_context s) {
    const bool may_vanish
        = !s.view.committed.content && (founded_ || (together_.active() && s.view.newest.content));
    census_reply reply{.cluster = !may_vanish || for_founder ? known_cluster(s.view) : cluster_id{},
                       .founding = (undecided() && !founding_.is_held())
                                   || (may_vanish && (founded_ || for_founder))};
    if (is_member)
      describe_cluster(s.view, reply);
    else if (!reply.cluster)
      reply.leader = founding_.rival(s.now);
    else if (state_ == membership::entering)
      reply.leader = entering_.leader();
    return reply;
  }

  /// Takes a node's reply about its cluster. Returns an error that ends all attempts, if any.
  [[nodiscard]] std::optional<failure> heard(member_id from, const census_reply& what,
                                             bool is_leaving, monitor_context s) {
    if (options_->returning || founded_)
      alone_.heard(from, what, s.view, s.now, s.out);
    entering_.saw(from, what, seeds_);
    if (what.founding || (undecided() && !is_from_member(what))) // the cluster may be lost
      founding_.heard(from, what, seeds_, s.now);
    else if (undecided())
      state_ = membership::entering; // a member replied, so the cluster exists
    else if (may_ask_seeds(is_leaving))
      return entering_.heard(from, what);
    return std::nullopt;
  }

  /// Takes a reply to the request for admission. Returns an error that ends all attempts, if any.
  [[nodiscard]] std::optional<failure> heard(member_id from, const enter_reply& what, instant now,
                                             outbox& out) {
    if (state_ == membership::entering && what.code == errc::none && what.roster.content) {
      const auto& in = *what.roster.content;
      if (in.awaits_raise()) { // only an older leader admits a node before the raise
        const auto leader = what.leader ? what.leader : from;
        out.send(leader, order_request{{1}, mark_member{options_->self.id, standing::leaving}});
        return detail::older_member_runs(in, leader);
      }
      if (const auto good
          = detail::check_build(options_->types, options_->self.machine_version, in);
          !good)
        return good.error();
    }
    return entering_.heard(from, what, now, out);
  }

  void heard(member_id from, founding_report& m, instant now) { together_.heard(from, m, now); }
  void heard(member_id from, restore_report& m, instant now) { restoring_.heard(from, m, now); }
  void met_founder(member_id rival, instant now) { founding_.met(rival, now); }
  void met(const cluster_met& m, const core_view& view, outbox& out) { alone_.met(m, view, out); }
  void has_moved() { alone_.has_moved(); }
  void refused(const failure& why) { entering_.refused(why); }
  void learn(const seed_places& m) { seeds_.learn(m), entering_.hurry(); }

  /// Records the process at a seed. An earlier process there no longer counts.
  void met(const seed_met& m) {
    if (const auto before = seeds_.met(m))
      forget(before), founding_.replaced(m.contact);
  }

  void lost(const peer_lost& what) {
    founding_.lost(what.who, seeds_);
    entering_.lost(what.who);
    if (what.gone)
      forget(what.who);
  }

  /// Takes an operator's request: see `monitor::bootstrap`.
  [[nodiscard]] expected<void> release(const core_view& view, instant now) {
    if (known_cluster(view) || options_->cluster || (options_->found && !undecided()))
      return fail(errc::cluster_exists, "a cluster exists already");
    if (undecided())
      return founding_.release(seeds_, now);
    if (restoring_.active())
      return restoring_.release(seeds_);
    if (options_->expect == 0)
      return fail(errc::rejected, "this node only joins; ask a node with --found or --expect");
    return together_.active() ? together_.release(seeds_)
                              : fail(errc::no_seed_answers, "the node is starting");
  }

  void pump(monitor_context s, bool is_member, bool is_leaving, random_source& random) {
    if (undecided() && !is_leaving && founding_.ready(seeds_, s.now, s.out)) {
      auto first = first_configuration(*options_, random);
      founded_ = first.cluster;
      s.out.tell(found_cluster{std::move(first)});
    }
    const auto rival = founding_.rival(s.now);
    restoring_.pump(s.view, seeds_, entering_, rival, s.now, s.out);
    if (!restoring_.active())
      together_.pump(s.view, seeds_, entering_, rival, s.now, random, s.out);
    alone_.pump(s.view, seeds_, s.now, s.out);
    if (founded_ && is_member && s.view.leads && !options_->contacts.empty())
      founding_.announce(*s.view.committed.content, census(false, true, s), seeds_, s.now, s.out);
    if (may_ask_seeds(is_leaving)) {
      entering_.in_touch(s.view.leader_known);
      entering_.pump(seeds_, s.now, random, s.view.newest.content.get(), s.out);
    }
  }

  void remind_through_voters(interval pause, instant now, outbox& out) {
    entering_.remind_through_voters(pause, now, out);
  }

  /// Records that the committed `roster` lists this node, as `self`.
  void arrived(const member& self, const placed_configuration& roster, outbox& out) {
    const auto cluster = roster.content->cluster;
    if (state_ == membership::entering && !entering_.accepted()) // the reply was lost
      out.tell(entered_cluster{.cluster = cluster, .entered = self.entered, .roster = roster});
    entering_.arrived(self, cluster);
    state_ = membership::member;
  }

  void give_up(const failure& why) { state_ = membership::failed, failure_ = why; }

  [[nodiscard]] membership state() const { return state_; }
  /// Returns the reason for the state `failed`.
  [[nodiscard]] const failure& reason() const { return failure_; }
  [[nodiscard]] const entering& newcomer() const { return entering_; }
  /// Returns true if this node is about to appear in a roster, or has appeared in one.
  [[nodiscard]] bool is_expected() const { return founded_ || entering_.accepted(); }

  /// Returns true for a newcomer, and for a member, which may lose contact with its cluster.
  [[nodiscard]] bool may_ask_seeds(bool is_leaving) const {
    return !is_leaving && (state_ == membership::entering || state_ == membership::member);
  }

  /// Returns any cluster that this node knows. A founder must learn of it, even if this node is not
  /// a member yet.
  [[nodiscard]] cluster_id known_cluster(const core_view& view) const {
    for (const auto& known : {view.committed.content, view.newest.content})
      if (known)
        return known->cluster;
    return founded_ ? founded_ : entering_.cluster();
  }

  /// Returns the reason why the node has failed or still waits. The most specific reason is first.
  [[nodiscard]] failure obstacle(bool is_leaving) const {
    if (auto why = alone_.obstacle(); why.code != errc::none)
      return why;
    if (restoring_.active())
      return restoring_.obstacle();
    if (together_.active())
      return together_.obstacle();
    if (may_ask_seeds(is_leaving) && entering_.is_kept_out())
      return entering_.obstacle();
    return undecided() ? founding_.obstacle() : failure_;
  }

private:
  /// Returns true if the node was started with `found` set, and has neither founded nor given up.
  [[nodiscard]] bool undecided() const { return state_ == membership::founding && !founded_; }

  void forget(member_id who) {
    founding_.forget(who), together_.forget(who), restoring_.forget(who);
  }

  std::shared_ptr<const monitor_inputs> options_;
  seeds seeds_{options_->self.id, options_->contacts};
  founding founding_{options_};
  founding_together together_{options_};
  restoring_together restoring_{options_};
  lone_voter alone_{options_};
  entering entering_{options_};
  membership state_ = options_->returning ? membership::member
                      : options_->found   ? membership::founding
                                          : membership::entering;
  failure failure_ = {};
  cluster_id founded_ = {}; ///< the cluster that this node founded
};

} // namespace understudy
