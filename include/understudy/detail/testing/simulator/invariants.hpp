// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the rules of docs/internals/simulator-rules.md that hold after every event, whatever
/// faults have occurred.
///
/// The checker keeps its own history and compares the nodes with it. It reads only the data of a
/// node, never the conclusions that the node draws from them.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/testing/simulator/eviction_book.hpp>
#include <understudy/detail/testing/simulator/history.hpp>
#include <understudy/detail/testing/simulator/log_mirror.hpp>
#include <understudy/detail/testing/simulator/membership_rules.hpp>
#include <understudy/detail/testing/simulator/node_record.hpp>
#include <understudy/detail/testing/simulator/node_rules.hpp>
#include <understudy/detail/testing/simulator/observation.hpp>
#include <understudy/detail/testing/simulator/peer_rules.hpp>
#include <understudy/detail/testing/simulator/seen_counters.hpp>
#include <understudy/detail/testing/simulator/size_rules.hpp>
#include <understudy/detail/testing/simulator/vote_ledger.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Watches all nodes of a run.
class invariants {
public:
  bool allows_differences = false; ///< as in `simulation_options`

  /// Checks a node after an event in which it sent `sent`. Throws `invariant_violated`.
  void check(const observation& o, std::span<const letter> sent = {}) {
    auto& n = nodes_[o.id];
    const auto now = state_of(o);
    const bool changed = now != n.before || n.promised;
    if (changed) {
      check_ballot(n.before, o);
      check_order(n.before, o);
    }
    if (o.newest.content) {
      auto& home = home_of(n, o);
      if (changed)
        check_state(n, o, home);
      counters_.lease_reads += check_lease(n.before, o, home.past);
      check_sizes(o, n, counters_);
      if (o.peers)
        check_peers(n, o, nodes_, counters_);
      if (++n.looks % verified_every == 0)
        n.log.verify_some(o.id, o.log, verified_at_once, home.past);
      for (const auto& l : sent)
        check_sent(n, o, home, l);
    } else if (o.log.last().index.value != 0 || o.commit.value != 0) {
      throw invariant_violated{"I6", o.id, "the log contains no configuration"};
    } else {
      hold_to_promise(n, o);
    }
    if (changed)
      n.before = now;
  }

  /// Records that a node restarts under its id. It must still have everything that it had stored,
  /// and may have lost the rest (I9).
  void returned(member_id who) {
    if (auto& n = nodes_[who]; n.cluster)
      n.returned(homes_.at(n.cluster).past);
    else
      n.returned({});
  }

  /// Records a cluster that is recovered from the data of a lost one, and begins with `first`.
  void recovered(const snapshot& first) {
    const auto& in = first.members.content;
    homes_[in->cluster] = {.past = {first.at, in}, .members = {in->members.front().id}};
    clusters_.insert(clusters_.begin(), in->cluster);
    ++recoveries_;
  }

  /// Returns how many of the `clusters` were recovered from lost ones.
  [[nodiscard]] std::size_t recoveries() const { return recoveries_; }

  /// Returns the record of intended evictions, which is used when an eviction reaches the log.
  [[nodiscard]] eviction_book& evictions() { return evictions_; }

  /// Compares a node's whole log with the checker's copy.
  void verify(const observation& o) {
    if (auto& n = nodes_[o.id]; n.cluster)
      n.log.verify(o.id, o.log, homes_[n.cluster].past);
  }

  /// Compares a node's state with that of all other nodes at the same applied index.
  void compare_states(const observation& o) {
    if (auto& n = nodes_[o.id]; n.cluster && o.applied_digest)
      homes_[n.cluster].past.applied(o.id, o.applied, *o.applied_digest);
  }

  /// Returns the history of a cluster.
  [[nodiscard]] const history& past(cluster_id of) const { return homes_.at(of).past; }

  /// Returns all clusters that have committed an entry, in the order of their first commit. A
  /// recovered cluster goes to the front.
  [[nodiscard]] const std::vector<cluster_id>& clusters() const { return clusters_; }

  [[nodiscard]] const seen_counters& counters() const { return counters_; }

private:
  struct cluster_record {
    history past = {};
    vote_ledger votes = {};
    std::set<member_id> members = {}; ///< the members of all committed rosters
    std::map<term_number, std::set<member_id>> candidates = {};
  };

  /// Every `verified_every`-th check compares the next `verified_at_once` entries. This soon finds
  /// a change in the middle of a log.
  static constexpr std::uint64_t verified_every = 64;
  static constexpr std::size_t verified_at_once = 16;

  using placed = placed_configuration;

  /// Checks the rules that depend on a node's state. Most calls of a component leave that state
  /// unchanged, and need no such check.
  void check_state(node_record& n, const observation& o, cluster_record& home) {
    const auto change = n.look(o, home.past);
    hold_to_promise(n, o);
    check_truncation(n, o, change);
    check_appended(n, o, change);
    check_leadership(n, o, home);
    check_commit(n, o, home);
    check_in_force(o, n.log, home.past);
    if (o.applied != n.before.applied) {
      check_version(o, home.past);
      if (o.applied_digest)
        home.past.applied(o.id, o.applied, *o.applied_digest);
    }
    if (o.image && o.image->key() != n.before.image)
      check_image(o, n.before.image.at.index, home.past, allows_differences);
    note_newest(n, home.past);
  }

  cluster_record& home_of(node_record& n, const observation& o) {
    const auto cluster = o.newest.content->cluster;
    if (n.cluster && n.cluster != cluster)
      throw invariant_violated{"I10", o.id, "the node changed to another cluster"};
    n.cluster = cluster;
    return homes_[cluster];
  }

  /// Saves the configuration in force for the next check.
  static void note_newest(node_record& n, const history& past) {
    const auto keep = [&](const auto& in) {
      if (n.newest.index != in.index || n.newest.content != in.content)
        n.newest = {in.index, in.content};
    };
    if (!n.log.configurations().empty())
      keep(n.log.configurations().back());
    else if (const auto* base = past.configuration_at(n.log.base().index))
      keep(*base);
  }

  static void hold_to_promise(node_record& n, const observation& o) {
    if (const auto made = std::exchange(n.promised, std::nullopt))
      check_promise(*made, n.log, o);
  }

  void check_truncation(const node_record& n, const observation& o, const log_change& change) {
    counters_.truncations += change.truncated && !change.installed ? 1 : 0;
    counters_.installs += change.installed ? 1 : 0;
    if (change.truncated && change.kept < n.before.commit && !change.installed)
      throw invariant_violated{
          "I5", o.id,
          formatted("the node dropped the committed entry {}", change.kept.next().value)};
    if ((change.truncated || change.installed) && n.before.leads && o.leads
        && n.before.vote.term == o.vote.term)
      throw invariant_violated{"I5b", o.id, "the leader truncated its own log"};
  }

  /// Checks I6 for every appended configuration, and I2b and I12 if this leader created it.
  void check_appended(const node_record& n, const observation& o, const log_change& change) const {
    const auto& all = n.log.configurations();
    const auto first = std::ranges::upper_bound(all, change.kept, {}, &placed::index);
    for (auto at = first; at != all.end(); ++at) {
      if (const auto wrong = wrong_by_itself(*at->content))
        throw invariant_violated{"I6", o.id, *wrong};
      if (!o.leads || n.log.term(at->index) != o.vote.term)
        continue;
      const auto before = at == all.begin()
                              ? homes_.at(n.cluster).past.configuration_at(n.log.base().index)
                              : nullptr;
      if (at != all.begin())
        check_change(n, o, *std::prev(at), *at);
      else if (before)
        check_change(n, o, {before->index, before->content}, *at);
    }
  }

  /// Checks I2b and I12 for the leader `o`, which appended `to` after `from`.
  void check_change(const node_record& n, const observation& o, const placed& from,
                    const placed& to) const {
    const auto holds_data = [&](member_id id) { return is_ready(n, o.id, id); };
    if (const auto wrong = wrong_marks(*from.content, *to.content, evictions_, holds_data))
      throw invariant_violated{"I12", o.id, *wrong};
    if (same_voters(*from.content, *to.content))
      return;
    if (const auto wrong = wrong_voter_change(*from.content, *to.content);
        wrong
        && wrong_voter_change(evictions_.with_relayed_marked(*from.content, *to.content),
                              *to.content))
      throw invariant_violated{"I12", o.id, *wrong};
    for (const auto id : to.content->voters)
      if (!detail::votes_in(*from.content, id) && !holds_data(id))
        throw invariant_violated{"I12", o.id, "a new voter has not caught up"};
    // Entries that only change the roster copy the voters, so find the entry that set them.
    const auto since = voters_since(n, from);
    const bool own_committed = n.log.term(o.commit) == o.vote.term;
    const bool taken_back = from.content->joint() && to.content->voters == from.content->outgoing
                            && n.log.term(since) == o.vote.term;
    if (!taken_back && (since > o.commit || !own_committed))
      throw invariant_violated{"I2b", o.id,
                               formatted("the voters changed at entry {} before entry {} and an "
                                         "entry of the leader's term were committed",
                                         to.index.value, since.value)};
  }

  /// Returns true if node `id` has stored the log of leader `by` through its term's first entry.
  bool is_ready(const node_record& n, member_id by, member_id id) const {
    const auto found = nodes_.find(id);
    return id == by || (found != nodes_.end() && has_stored(found->second, n.log, n.led_from));
  }

  /// Returns the index of the first of the consecutive configurations up to `from` that have its
  /// voters. The configuration at the log's base counts too.
  log_index voters_since(const node_record& n, const placed& from) const {
    auto since = from.index;
    const auto& all = n.log.configurations();
    for (auto c = all.rbegin(); c != all.rend(); ++c) {
      if (c->index >= from.index)
        continue;
      if (!same_voters(*c->content, *from.content))
        return since;
      since = c->index;
    }
    const auto* base = homes_.at(n.cluster).past.configuration_at(n.log.base().index);
    return base && same_voters(*base->content, *from.content) ? base->index : since;
  }

  void check_leadership(node_record& n, const observation& o, cluster_record& home) {
    if (!o.leads)
      return;
    home.past.led(o.vote.term, o.id);
    if (n.before.leads && n.before.vote.term == o.vote.term)
      return;
    if (o.vote.term <= n.led)
      throw invariant_violated{"I1", o.id, "the node leads twice in one term"};
    n.led = o.vote.term;
    n.begin_term();
    ++counters_.elections;
    const auto& in = n.newest.content ? *n.newest.content : *o.newest.content;
    const auto voted = [&](member_id id) {
      return id == o.id ? o.vote.vote == o.id : home.votes.has(id, o.id, o.vote.term);
    };
    if (!quorum_among(in, voted))
      throw invariant_violated{
          "I2", o.id,
          formatted("the node leads in term {} without a quorum of votes", o.vote.term.value)};
    check_complete(n, o.id, home.past, home.past.committed_before(o.vote.term));
    counters_.listener_elections += detail::votes_in(in, o.id) ? 0 : 1;
  }

  /// I3: a leader has everything that was committed in earlier terms, configurations included.
  static void check_complete(const node_record& n, member_id who, const history& past,
                             log_index through) {
    if (n.log.base().index > through)
      return;
    if (n.log.chain(through) != past.committed_chain(through))
      throw invariant_violated{
          "I3", who,
          formatted("the leader lacks the committed entry {} or an earlier one", through.value)};
  }

  void check_commit(const node_record& n, const observation& o, cluster_record& home) {
    auto& past = home.past;
    if (o.commit == n.before.commit && o.log.base().index <= past.committed_through())
      return;
    const bool leads = o.leads || n.before.leads;
    if (o.commit > past.committed_through()) {
      if (!leads)
        throw invariant_violated{
            "I11", o.id,
            formatted("entry {} counts as committed, but no leader has committed it",
                      o.commit.value)};
      // A leader may learn of earlier commits by a pull. Its own commit must end in its own term.
      if (n.before.leads && o.leads && n.log.term(o.commit) != o.vote.term)
        throw invariant_violated{
            "I3b", o.id, "the leader committed an entry of an older term by counting copies"};
      check_copies(n, o);
      extend(n, o, home);
    }
    const auto known = n.log.chain(o.commit);
    if (!known || *known != past.committed_chain(o.commit))
      throw invariant_violated{
          "I5", o.id,
          formatted("entry {} is committed here, but another node committed a different one",
                    o.commit.value)};
  }

  /// I3b: a quorum of the configuration in force has stored the entry.
  void check_copies(const node_record& n, const observation& o) const {
    const auto stored = [&](member_id id) {
      if (id == o.id)
        return durable_of(o) >= o.commit;
      const auto other = nodes_.find(id);
      return other != nodes_.end() && has_stored(other->second, n.log, o.commit);
    };
    if (n.newest.content && quorum_among(*n.newest.content, stored))
      return;
    for (const auto& c : n.log.configurations())
      if (c.index > n.newest.index && quorum_among(*c.content, stored))
        return;
    throw invariant_violated{
        "I3b", o.id,
        formatted("entry {} counts as committed, but no quorum has stored it", o.commit.value)};
  }

  /// Adds the newly committed entries to the history. They must never change again.
  void extend(const node_record& n, const observation& o, cluster_record& home) {
    auto& past = home.past;
    const auto first = past.committed_through().next();
    if (first == log_index{1})
      clusters_.push_back(n.cluster);
    if (first.value > 1 && n.log.chain(first.previous()) != past.committed_chain(first.previous()))
      throw invariant_violated{
          "I5", o.id,
          formatted("the log differs from the committed one at entry {}", first.previous().value)};
    for (auto i = first; i <= o.commit; ++i)
      past.commit(committed_entry{*n.log.term(i), *n.log.chain(i), o.vote.term});
    for (const auto& c : n.log.configurations())
      if (c.index >= first && c.index <= o.commit)
        commit_configuration(c, o, home);
    for (const auto& [id, other] : nodes_)
      if (other.before.leads && other.cluster == n.cluster && other.before.vote.term > o.vote.term)
        check_complete(other, id, past, past.committed_before(other.before.vote.term));
  }

  void commit_configuration(const placed& what, const observation& o, cluster_record& home) {
    auto& past = home.past;
    if (!past.configurations().empty()) {
      const auto& before = *past.configurations().back().content;
      if (const auto wrong = wrong_roster_change(before, *what.content, home.members))
        throw invariant_violated{"I12", o.id, *wrong};
    }
    if (!past.configurations().empty())
      counters_.count_change(*past.configurations().back().content, *what.content, o.id);
    for (const auto& m : what.content->members)
      home.members.insert(m.id);
    past.commit(committed_configuration{what.index, what.content, o.vote.term});
  }

  /// Checks that a message reports only true state that was stored before sending (I1b, I11, I14).
  void check_sent(const node_record& n, const observation& o, cluster_record& home,
                  const letter& sent) {
    check_size(o, sent);
    counters_.count_sent(sent.what, o.log.base().index, o.image);
    if (const auto* m = sent.what.as<vote_reply>()) {
      if (m->verdict == verdict::granted && m->round == round::vote)
        home.votes.granted(o.id, sent.to, m->asked, o.stored ? o.stored->vote : o.vote);
    } else if (const auto* ask = sent.what.as<request_vote>()) {
      note_candidate(o, home, *ask);
    } else if (const auto* ok = sent.what.as<append_reply>()) {
      check_confirmed(o, *ok, n.log, log_of_leader(home.past, ok->term));
    } else if (const auto* got = sent.what.as<snapshot_reply>()) {
      check_confirmed(o, *got);
    } else if (const auto* question = sent.what.as<pull_request>()) {
      check_asked(o, question->from);
    } else if (const auto* more = sent.what.as<pull_more>()) {
      check_asked(o, more->stored);
    } else if (const auto* news = sent.what.as<pull_reply>()) {
      check_pulled(o, home.past, *news);
    } else if (const auto* detour = sent.what.as<relayed>()) {
      if (detour->is_last_hop && std::holds_alternative<census_request>(detour->what))
        evictions_.relayed(detour->peer);
    }
  }

  /// Returns the log of the leader of `term`, or null if it is unknown or no longer leads.
  const log_mirror* log_of_leader(const history& past, term_number term) const {
    const auto known = past.leaders().find(term);
    if (known == past.leaders().end())
      return nullptr;
    const auto& n = nodes_.at(known->second);
    return n.before.leads && n.before.vote.term == term ? &n.log : nullptr;
  }

  void note_candidate(const observation& o, cluster_record& home, const request_vote& ask) {
    if (ask.round != round::vote)
      return;
    if (o.stored && o.stored->vote != ballot{ask.term, o.id})
      throw invariant_violated{"I14", o.id,
                               "the candidate asks for votes before it has stored its own"};
    auto& here = home.candidates[ask.term];
    if (!here.insert(o.id).second)
      return;
    counters_.contested += here.size() == 2 ? 1 : 0;
    counters_.listener_campaigns += detail::votes_in(*o.newest.content, o.id) ? 0 : 1;
  }

  std::map<member_id, node_record> nodes_;
  std::map<cluster_id, cluster_record> homes_;
  std::vector<cluster_id> clusters_;
  std::size_t recoveries_ = 0;
  eviction_book evictions_;
  seen_counters counters_;
};

} // namespace understudy::testing
