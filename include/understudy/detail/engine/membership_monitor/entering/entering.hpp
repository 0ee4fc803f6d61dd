// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Enters a new node into the cluster (S8). The node asks its seeds for the leader, and asks the
/// leader for admission, until it is admitted. It can repeat every step, so a lost reply only costs
/// a retry (B12). A node without a reply never continues alone (B3).
///
/// A node that has pulled a roster also asks the voters in it, because its seeds may be gone by
/// then.
///
/// If the leader does not reply, the node asks the members that do. A voter passes the request on,
/// and replies itself once it has committed the admission.
///
/// A member without contact to a leader asks in the same way, because the members that it knows may
/// have been replaced. It receives the current roster, or learns that it was evicted.

#include <understudy/core/errors.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/backoff.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/entering/seeds.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Returns true if the node that replied is a member of the cluster that it reports. A member that
/// is leaving does not count itself.
[[nodiscard]] inline bool is_from_member(const census_reply& reply) {
  return reply.members > 0 || reply.committed > log_index{};
}

/// The newcomer's side of entering.
class entering {
public:
  explicit entering(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)}, backoff_{options_->retry, options_->retry_max} {}

  /// Asks again when that is due, and reports a long wait. `known` is the newest configuration that
  /// the node has pulled, if any. Its voters may reply when no seed does.
  void pump(const seeds& seed_list, instant now, random_source& random, const configuration* known,
            outbox& out) {
    if (began_ == instant{})
      began_ = now;
    if (accepted_ && now < in_touch_ + options_->entering_patience)
      return out.wake(in_touch_ + options_->entering_patience);
    if (is_kept_out())
      complain(now, out);
    for (const auto via : std::exchange(detours_, {}))
      ask(via, out);
    if (now >= next_try_)
      hops_ = 0;
    if (now >= next_try_ || follows_) {
      attempt(seed_list, known, out);
      next_try_ = now + backoff_.next(random);
    }
    out.wake(next_try_);
  }

  /// Repeats the request through the voters, if a voter has reported the admission. The leader then
  /// knows that this node runs while it catches up.
  void remind_through_voters(interval pause, instant now, outbox& out) {
    if (!is_relayed_)
      return;
    if (now >= next_reminder_) {
      next_reminder_ = now + pause;
      for (const auto via : voters_)
        ask(via, out);
    }
    out.wake(next_reminder_);
  }

  /// Makes the next try due at once, because a seed has new addresses.
  void hurry() { next_try_ = {}; }

  /// Records a node's reply. If no seed is a member any more, the cluster is lost. Its members have
  /// restarted without their data before they admitted this node.
  void saw(member_id from, const census_reply& reply, const seeds& seed_list) {
    if (accepted_ || !cluster_ || is_from_member(reply))
      return outsiders_.clear();
    outsiders_.insert(from);
    if (seed_list.silent([&](member_id who) { return outsiders_.contains(who); }).empty())
      cluster_ = {}, leader_ = {}, since_ = {}, asked_ = false, detours_ = {};
  }

  /// Records why a seed refuses connections from this node.
  void refused(const failure& why) {
    if (!accepted_)
      obstacle_ = why;
  }

  /// Records that a committed configuration of `cluster` contains this node, as `self`.
  void arrived(const member& self, cluster_id cluster) {
    accepted_ = true;
    cluster_ = cluster;
    since_ = self.entered;
  }

  /// Resumes the place that this node's own log shows: `self`, in `cluster`. The cluster then
  /// reports whether the node is still a member. Every configuration from the node's own entry on
  /// can show that.
  void returned(const member& self, cluster_id cluster) {
    arrived(self, cluster);
    accepted_at_ = self.entered;
  }

  /// Records contact to a leader at `when`.
  void in_touch(instant when) {
    if (when <= in_touch_)
      return;
    in_touch_ = when;
    backoff_.reset();
    if (accepted_)
      obstacle_.reset();
  }

  /// Takes a node's reply about its cluster. Returns an error that ends all attempts, if any.
  [[nodiscard]] std::optional<failure> heard(member_id from, const census_reply& reply) {
    if (from == silent_)
      silent_ = {};
    if (!reply.cluster)
      return std::nullopt;
    const bool is_member = is_from_member(reply);
    if (!is_member && meant() != reply.cluster) { // a second-hand report: the leader has to confirm
      if (!meant())
        follow(reply.leader, false);
      return std::nullopt;
    }
    if (meant() && meant() != reply.cluster) {
      failure why{errc::cluster_mismatch,
                  formatted("member {} belongs to cluster {}, not {}", from.value,
                            reply.cluster.value, meant().value)};
      if (!accepted_)
        return why;
      obstacle_ = std::move(why); // temporary: another node may now use the address
      return std::nullopt;
    }
    cluster_ = reply.cluster;
    if (!accepted_ && reply.leader && reply.leader == silent_ && from != silent_
        && reply.committed != log_index{}) {
      since_ = asked_ ? since_ : std::max(since_, reply.committed);
      detours_.insert(from);
    }
    follow(reply.leader, learn_since(from, reply));
    return std::nullopt;
  }

  /// Takes a reply to the request for admission. Returns an error that ends all attempts, if any.
  [[nodiscard]] std::optional<failure> heard(member_id from, const enter_reply& reply, instant now,
                                             outbox& out) {
    switch (reply.code) {
    case errc::none:
      if (!accepted_)
        is_relayed_ = silent_ && from != reply.leader;
      accept(reply.roster, now, out);
      return std::nullopt;
    case errc::removed:
      if (!shows_removal(reply.roster, now))
        return std::nullopt;
      return failure{reply.code, reply.detail, reply.leader};
    case errc::cluster_mismatch:
    case errc::duplicate_id:
    case errc::invalid_option:
    case errc::not_admitted:
    case errc::version_unsupported:
      if (accepted_) // a member never gets these replies
        return std::nullopt;
      if (reply.code == errc::not_admitted) // the reason can be the text of an exception
        return failure{
            reply.code, reply.detail, reply.leader, {}, "the admission policy refuses it"};
      return failure{reply.code, reply.detail, reply.leader};
    case errc::not_leader:
      if (leader_ == from)
        leader_ = {};
      follow(reply.leader, false);
      return std::nullopt;
    default:
      obstacle_ = failure{reply.code, reply.detail, reply.leader};
      return std::nullopt;
    }
  }

  /// Returns true if the reply proves that this node has lost its place. The member that replied
  /// may lag behind the entry that admitted this node. Older releases send the same reply to a
  /// member that still votes, and without a roster. The node accepts such a reply only after a long
  /// time without a leader.
  [[nodiscard]] bool shows_removal(const placed_configuration& shown, instant now) const {
    if (!accepted_)
      return true;
    if (!shown.content)
      return now - std::max(in_touch_, began_) >= options_->entering_patience;
    return shown.content->cluster == cluster_ && shown.index > since_
           && !has_vote(*shown.content, options_->self.id);
  }

  /// Handles a broken connection to `who`. If `who` was the leader, the next try asks the seeds
  /// again.
  void lost(member_id who) {
    if (leader_ == who)
      silent_ = std::exchange(leader_, {});
  }

  /// Returns the cluster to enter, once a member of it has replied. The node reports no other
  /// cluster, because nodes would keep reporting a lost one to each other.
  [[nodiscard]] cluster_id cluster() const { return cluster_; }
  /// Returns the node that receives the requests for admission.
  [[nodiscard]] member_id leader() const { return leader_; }
  /// Returns true if the leader has admitted this node. The node then only has to catch up.
  [[nodiscard]] bool accepted() const { return accepted_; }
  /// Returns the index of the configuration with which the leader admitted this node.
  [[nodiscard]] log_index accepted_at() const { return accepted_at_; }

  /// Returns true if the node cannot enter. A member that has lost contact keeps asking, and only
  /// reports that it meets another cluster.
  [[nodiscard]] bool is_kept_out() const {
    return !accepted_ || (obstacle_ && obstacle_->code == errc::cluster_mismatch);
  }

  /// Returns the reason why the node cannot enter yet, for status.
  [[nodiscard]] failure obstacle() const {
    if (obstacle_)
      return *obstacle_;
    return {errc::no_seed_answers,
            formatted("none of the {} seeds has reported a cluster", options_->contacts.size())};
  }

private:
  static constexpr int hops_max = 3;  ///< maximum of hints to follow without a pause
  static constexpr int tries_max = 2; ///< maximum of tries at one leader, before the seeds

  /// Returns the cluster that the node must enter, or has begun to enter.
  [[nodiscard]] cluster_id meant() const { return cluster_ ? cluster_ : options_->cluster; }

  /// Emits an event with the reason for the wait, each time it has lasted long.
  void complain(instant now, outbox& out) {
    if (!complain_at_)
      complain_at_ = now + options_->entering_patience;
    if (now >= *complain_at_) {
      out.tell(keeps_asking(options_->self.id, obstacle()));
      complain_at_ = now + options_->entering_patience;
      if (!accepted_)
        obstacle_.reset();
    }
    out.wake(*complain_at_);
  }

  /// Updates `since_` from a leader's reply, and returns true if it is new. Other nodes may report
  /// an index that the leader has already forgotten. A dead leader would never accept the request
  /// that fixes the value.
  bool learn_since(member_id from, const census_reply& reply) {
    if (accepted_ || asked_ || reply.leader != from || reply.committed <= since_)
      return false;
    since_ = reply.committed;
    return true;
  }

  void ask(member_id whom, outbox& out) {
    asked_ = true;
    out.send(whom, enter_request{.cluster = meant(), .newcomer = options_->self, .since = since_});
  }

  void attempt(const seeds& seed_list, const configuration* known, outbox& out) {
    follows_ = false;
    if (leader_ && tries_ < tries_max) {
      ++tries_;
      if (since_ == log_index{})
        return out.send(leader_, census_request{});
      return ask(leader_, out);
    }
    if (leader_)
      silent_ = std::exchange(leader_, {});
    auto all = seed_list.places();
    if (known)
      for (const auto& m : known->members)
        if (has_vote(*known, m.id) && !std::ranges::contains(all, m.id))
          all.push_back(m.id);
    for (auto id : all)
      if (id != options_->self.id)
        out.send(id, census_request{});
  }

  /// Asks `leader` next, immediately unless hints lead in circles. `news` is true if the hint has
  /// new information about the current leader.
  void follow(member_id leader, bool news) {
    if (!leader || leader == options_->self.id) {
      obstacle_ = failure{errc::no_leader, "the cluster has no leader at the moment"};
      return;
    }
    if (leader == leader_ && !news)
      return;
    leader_ = leader;
    tries_ = 0;
    obstacle_ = failure{
        errc::timed_out,
        formatted("member {} was reported as the leader, but does not reply", leader.value),
        leader};
    follows_ = ++hops_ <= hops_max;
  }

  void accept(const placed_configuration& roster, instant now, outbox& out) {
    const auto* self = roster.content ? find(*roster.content, options_->self.id) : nullptr;
    if (!self || self->start != options_->self.start
        || (meant() && meant() != roster.content->cluster)) {
      obstacle_ = failure{errc::undecodable, "the reply contains a roster without this node"};
      return;
    }
    const bool news = !accepted_ || roster.index > accepted_at_;
    in_touch(now);
    if (!news)
      return;
    arrived(*self, roster.content->cluster);
    accepted_at_ = roster.index;
    voters_ = roster.content->voters;
    out.tell(entered_cluster{.cluster = cluster_, .entered = self->entered, .roster = roster});
  }

  std::shared_ptr<const monitor_inputs> options_;
  backoff backoff_;
  cluster_id cluster_ = {};
  std::set<member_id> outsiders_ = {}; ///< non-members that replied after the last member
  log_index since_ = {};               ///< see `enter_request`; a member uses its own entry
  bool asked_ = false;                 ///< has asked for admission, so `since_` stays
  member_id leader_ = {};
  member_id silent_ = {};              ///< a leader that has not replied
  std::set<member_id> detours_ = {};   ///< the members to ask instead of `silent_`
  bool is_relayed_ = false;            ///< a voter has reported the admission
  std::vector<member_id> voters_ = {}; ///< in the roster of `accepted_at_`
  instant next_reminder_ = {};
  int tries_ = 0;        ///< tries at this leader
  int hops_ = 0;         ///< hints followed since the last regular try
  bool follows_ = false; ///< the next try follows a hint without a pause
  bool accepted_ = false;
  log_index accepted_at_ = {};
  instant began_ = {};
  instant in_touch_ = {};
  instant next_try_ = {};
  std::optional<instant> complain_at_ = {};
  std::optional<failure> obstacle_ = {};
};

} // namespace understudy
