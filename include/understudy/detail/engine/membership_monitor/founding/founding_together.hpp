// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Founds a cluster together with other nodes that were started with the same `expect` (B1, B3).
///
/// Nodes with `expect` report to their seeds what they have stored. When exactly that many nodes
/// reply, and none of them knows a cluster, the one with the smallest name is the founder. It asks
/// all nodes for their vote in a new term. Then it makes the first configuration, with all of them
/// as members, and each node stores it. No leader is elected before all have stored it.
///
/// Reports contain only durable state, so they may be repeated, lost or delayed. If a node loses
/// its data meanwhile, the founder makes another configuration in a newer term. If too many nodes
/// lose their data, a committed write may be lost. Then the remaining nodes wait for an operator.
/// docs/model/founding_together.pml checks these rules.
///
/// A node that awaits its bootstrap neither votes nor asks for votes. An operator's request at any
/// node reaches the other nodes in its reports. A stored configuration proves an earlier request.

#include <understudy/core/errors.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/entering/entering.hpp>
#include <understudy/detail/engine/membership_monitor/founding/bootstrap_advice.hpp>
#include <understudy/detail/engine/membership_monitor/founding/first_roster.hpp>
#include <understudy/detail/engine/membership_monitor/founding/founder_list.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// One node's part in founding a cluster together. Does nothing without `expect`, or once a leader
/// has written to the node's log.
class founding_together {
public:
  explicit founding_together(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)}, others_{options_} {}

  void forget(member_id ended) { others_.forget(ended); }

  /// Takes the report of another founder. An older report of the same node has no effect.
  void heard(member_id from, founding_report& what, instant now) {
    if (const auto* last = others_.find(from)) {
      if (what.vote.term < last->vote.term || what.stored < last->stored)
        return;
      if (what.stored == last->stored && !what.first.content)
        what.first = last->first;
    }
    others_.record(from, std::move(what), now);
  }

  /// Takes the next step, unless the node can enter a cluster. `rival` is a node with `found` that
  /// has asked this node recently.
  void pump(const core_view& view, const seeds& seed_list, entering& entering, member_id rival,
            instant now, random_source& random, outbox& out) {
    const auto& stored = view.newest.content;
    const auto* self = stored ? find(*stored, options_->self.id) : nullptr;
    expect_ = stored ? stored->members.size() : options_->expect;
    active_
        = view.founding.possible && expect_ > 0 && (stored ? self != nullptr : !entering.cluster());
    own_.bootstraps = own_.bootstraps && active_;
    if (!active_)
      return;
    if (self && !entering.accepted()) // its place is in its log, as after a restart
      entering.returned(*self, stored->cluster);
    others_.expire(now);
    obstacle_ = what_is_missing(seed_list, self != nullptr);
    own_.bootstraps = own_.bootstraps || stored
                      || !others_.all([](const founding_report& r) { return !r.bootstraps; });
    if (options_->awaits_bootstrap && !own_.bootstraps)
      obstacle_ = detail::awaited_bootstrap(obstacle_);
    else
      follow(view, out);
    if (obstacle_.code == errc::none) {
      obstacle_ = {errc::no_leader,
                   "all " + of_expected() + " expected nodes are here, and found their cluster"};
      proceed(view, rival, random, out);
    }
    report(view, seed_list, now, out);
    entering.refused(obstacle_);
    complain(self != nullptr, now, out);
    out.wake(next_);
  }

  /// Takes an operator's request. Fails unless exactly the expected nodes are here.
  [[nodiscard]] expected<void> release(const seeds& seed_list) {
    if (auto why = what_is_missing(seed_list, false); why.code != errc::none)
      return std::unexpected{std::move(why)};
    own_.bootstraps = true;
    return {};
  }

  /// Returns true while the node waits for the first leader of its cluster.
  [[nodiscard]] bool active() const { return active_; }

  /// Returns the reason why the node waits, for status.
  [[nodiscard]] const failure& obstacle() const { return obstacle_; }

private:
  // -- nodes in contact ---------------------------------------------------------------------------

  /// Returns why the nodes cannot found a cluster; no error if exactly the expected nodes are here.
  /// A node that has stored a configuration need not ask again whether a seed knows a cluster.
  [[nodiscard]] failure what_is_missing(const seeds& seed_list, bool has_stored) const {
    if (auto why = others_.what_is_missing(seed_list, expect_, !has_stored); why.code != errc::none)
      return why;
    for (const auto& [id, one] : others_)
      if (one.last.seen != expect_)
        return {errc::no_seed_answers, formatted("{} has contact with {} of {} expected nodes",
                                                 one.last.self.name, one.last.seen, of_expected())};
    return {};
  }

  [[nodiscard]] std::string of_expected() const { return std::to_string(expect_); }

  /// Emits an event with the reason for the wait, each time it has lasted long. For a node without
  /// a place, `entering` emits the event.
  void complain(bool has_place, instant now, outbox& out) {
    if (!has_place || complain_at_ == instant{})
      complain_at_ = now + options_->entering_patience;
    if (now < complain_at_)
      return;
    complain_at_ = now + options_->entering_patience;
    out.tell(keeps_asking(options_->self.id, obstacle_));
  }

  // -- as a member --------------------------------------------------------------------------------

  /// Votes for the founder, and stores its configuration.
  void follow(const core_view& view, outbox& out) const {
    const auto* first = &options_->self.name;
    const founding_report* leads = nullptr;
    for (const auto& [id, one] : others_)
      if (one.last.self.name < *first)
        first = &one.last.self.name, leads = &one.last;
    if (!leads || !leads->claims)
      return;
    if (leads->vote.term > view.term)
      return out.tell(found_together{.vote = leads->vote});
    const auto& offered = leads->first.content;
    const auto* self = offered ? find(*offered, options_->self.id) : nullptr;
    if (leads->vote == own_vote(view) && leads->stored == view.term && view.last.term < view.term
        && self && self->start == options_->self.start)
      out.tell(found_together{.vote = leads->vote, .first = offered});
  }

  [[nodiscard]] static ballot own_vote(const core_view& view) {
    return {view.term, view.founding.voted};
  }

  // -- as the founder -----------------------------------------------------------------------------

  /// Takes the next step, once all expected nodes are in contact.
  void proceed(const core_view& view, member_id rival, random_source& random, outbox& out) {
    const auto own = own_vote(view);
    const auto& stored = view.newest.content;
    const bool is_newest = stored && view.last.term == view.term;
    const bool same = stored && others_.all([&](const founding_report& r) {
      return find(*stored, r.self.id) != nullptr;
    });
    if (is_newest && same && view.founding.stored && others_.all([&](const founding_report& r) {
          return r.vote == own && r.stored == view.last.term;
        })) {
      started_ = view.last.term;
      return out.tell(found_together{.vote = own, .all_stored = true});
    }
    const bool goes_first
        = others_.all([&](const founding_report& r) { return options_->self.name < r.self.name; });
    if (!goes_first || claim_ > view.term || (same && started_ == view.last.term))
      return;
    const bool outdated = !others_.all(
        [&](const founding_report& r) { return r.vote.term < own.term || r.vote == own; });
    const bool leads = own.vote == options_->self.id;
    if (leads && is_newest)
      claim_ = view.term; // this node has made the configuration, maybe before a restart
    if (!leads || claim_ != view.term || outdated || (is_newest && !same))
      return claim(view, out);
    if (!is_newest && view.founding.stored
        && others_.all([&](const founding_report& r) { return r.vote == own; }))
      make(view, rival, random, out);
  }

  /// Asks for the votes of all nodes in a new term.
  void claim(const core_view& view, outbox& out) {
    claim_ = view.term;
    for (const auto& [id, one] : others_)
      claim_ = std::max(claim_, one.last.vote.term);
    ++claim_;
    out.tell(found_together{.vote = {claim_, options_->self.id}});
  }

  /// Makes the first configuration, once all nodes have voted for this node.
  void make(const core_view& view, member_id rival, random_source& random, outbox& out) {
    founding_report self{.self = options_->self, .stored = view.last.term, .first = view.newest};
    std::vector<const founding_report*> all{&self};
    for (const auto& [id, one] : others_)
      all.push_back(&one.last);
    auto made = first_roster(all, *options_, random);
    if (made && made->is_new && rival)
      obstacle_ = yielding_to(rival);
    else if (made)
      out.tell(found_together{.vote = own_vote(view), .first = std::move(made->content)});
    else
      obstacle_ = std::move(made.error());
  }

  // -- reports ------------------------------------------------------------------------------------

  /// Reports this node's state to all seeds and founders: immediately if it has changed, and again
  /// from time to time.
  void report(const core_view& view, const seeds& seed_list, instant now, outbox& out) {
    if (view.founding.stored) {
      const auto vote = own_vote(view);
      const bool claims = claim_ == view.term && vote.vote == options_->self.id;
      if (own_.vote != vote || own_.stored != view.last.term || own_.claims != claims)
        next_ = {};
      own_.claims = claims;
      own_.vote = vote;
      own_.stored = view.last.term;
      first_ = view.newest;
    }
    const auto seen = static_cast<std::uint32_t>(others_.size() + 1);
    if (now < next_ && own_.seen == seen)
      return;
    next_ = now + founder_report_every;
    own_.seen = seen;
    own_.expect = static_cast<std::uint32_t>(expect_);
    own_.self = options_->self;
    for (const auto& [id, one] : others_)
      send_to(id, one.last.stored, out);
    for (const auto place : others_.silent_seeds(seed_list))
      send_to(place, {}, out);
  }

  /// Sends the report, with the first configuration if the receiver has `stored` another one.
  void send_to(member_id to, term_number stored, outbox& out) const {
    auto what = own_;
    if (stored != own_.stored)
      what.first = first_;
    out.send(to, std::move(what));
  }

  std::shared_ptr<const monitor_inputs> options_;
  founder_list<founding_report> others_;
  std::size_t expect_ = 0;
  bool active_ = false;
  failure obstacle_ = {};
  term_number claim_ = {};          ///< the term in which this node asks for votes
  term_number started_ = {};        ///< term of the configuration that all nodes have stored
  founding_report own_ = {};        ///< this node's durable state
  placed_configuration first_ = {}; ///< the configuration of `own_.stored`
  instant next_ = {};
  instant complain_at_ = {};
};

} // namespace understudy
