// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the rules that need only one node's current and previous state, and the committed log.

#include <understudy/core/messages.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/testing/simulator/history.hpp>
#include <understudy/detail/testing/simulator/log_mirror.hpp>
#include <understudy/detail/testing/simulator/observation.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

namespace understudy::testing {

/// A node's state at the last check. Its pointers are only compared, never dereferenced.
struct node_state {
  ballot vote = {};
  stored_state stored = {}; ///< only the ballot if the node has no store
  log_position base = {};
  log_position last = {};
  const payload* end = nullptr; ///< the payload of the last entry
  log_index durable = {};
  log_index commit = {};
  log_index handed = {};
  log_index applied = {};
  snapshot_key image = {};
  seen_configuration newest = {};
  seen_configuration committed = {};
  bool leads = false;
  std::uint64_t lease_reads = 0;

  friend bool operator==(const node_state&, const node_state&) = default;
};

/// Returns the last index that both the node and its store, if any, report as stored.
[[nodiscard]] inline log_index durable_of(const observation& o) {
  return o.stored ? std::min(o.durable, o.stored->last.index) : o.durable;
}

[[nodiscard]] inline node_state state_of(const observation& o) {
  return {.vote = o.vote,
          .stored = o.stored.value_or(stored_state{.vote = o.vote}),
          .base = o.log.base(),
          .last = o.log.last(),
          .end = o.log.last() == o.log.base() ? nullptr : o.log.at(o.log.last().index).what.get(),
          .durable = durable_of(o),
          .commit = o.commit,
          .handed = o.handed,
          .applied = o.applied,
          .image = o.image ? o.image->key() : snapshot_key{},
          .newest = o.newest,
          .committed = o.committed,
          .leads = o.leads,
          .lease_reads = o.lease_reads};
}

/// The log that a node had stored when its process ended.
struct promise {
  log_index through = {};
  std::uint64_t chain = 0; ///< the chain of the log at `through`
  confirmed_state confirmed = {};
};

/// I9: a restarted node still has everything that it had stored. Its ballot is checked as if the
/// process had never ended.
inline void check_promise(const promise& made, const log_mirror& now, const observation& o) {
  if (made.through > o.log.base().index && now.chain(made.through) != made.chain)
    throw invariant_violated{
        "I9", o.id,
        formatted("the restarted node lacks the stored entry {}, or has another one",
                  made.through.value)};
  if (!includes(state_at(o.vote, o.log.last()), made.confirmed))
    throw invariant_violated{"I9", o.id,
                             "other nodes would take the directory of the restarted node for an "
                             "old copy"};
}

/// I1b: term and vote never go back.
inline void check_ballot(const node_state& before, const observation& o) {
  if (o.vote.term < before.vote.term)
    throw invariant_violated{"I1b", o.id, "the term went back"};
  if (o.vote.term == before.vote.term && before.vote.vote && o.vote.vote != before.vote.vote)
    throw invariant_violated{"I1b", o.id,
                             formatted("the node voted twice in term {}", o.vote.term.value)};
}

/// I13: a node's terms and indexes are consistent, and its commit and applied index never go back.
inline void check_order(const node_state& before, const observation& o) {
  const auto require = [&](bool holds, const char* otherwise) {
    if (!holds)
      throw invariant_violated{"I13", o.id, otherwise};
  };
  require(o.vote.term >= o.log.last().term, "the last entry has a later term than the node");
  require(o.commit <= o.log.last().index, "the commit index is after the end of the log");
  require(o.log.base().index <= o.commit, "the start of the log is after the commit index");
  require(o.handed <= o.commit, "the replica received uncommitted entries");
  require(o.applied <= o.handed, "the replica applied entries that it had not received");
  require(o.durable <= o.log.last().index, "more entries are stored than the log has");
  require(o.commit >= before.commit, "the commit index went back");
  require(o.applied >= before.applied, "the applied index went back");
  const auto oldest = o.in_files != log_index{} ? o.in_files.previous() : o.log.base().index;
  require(!o.image || oldest <= o.image->at.index,
          "entries are missing between the newest snapshot and the log");
  require(!o.image || o.image->at.index <= o.handed,
          "a snapshot covers entries that the replica has not received");
  require(!o.stored || o.stored->vote.term >= o.stored->last.term,
          "the last stored entry has a later term than the stored ballot");
}

/// I4, I5, I6 and I13: a snapshot has the committed state and configuration of its index, and is
/// newer than the previous snapshot.
inline void check_image(const observation& o, log_index before, history& past, bool may_differ) {
  const auto& image = *o.image;
  if (image.at.index <= before)
    throw invariant_violated{"I13", o.id, "a snapshot replaces a newer one"};
  if (image.at.index > past.committed_through()
      || past.committed(image.at.index).term != image.at.term)
    throw invariant_violated{"I5", o.id, "a snapshot covers uncommitted entries"};
  if (!may_differ)
    past.applied(o.id, image.at.index, image.digest);
  const auto* members = past.configuration_at(image.at.index);
  if (!members || members->index != image.members.index || !image.members.content
      || *members->content != *image.members.content)
    throw invariant_violated{"I6", o.id,
                             "a snapshot contains another configuration than the log at its index"};
}

/// I4b: a node never applies entries under a state machine version that it does not support.
inline void check_version(const observation& o, const history& past) {
  const auto* members = past.configuration_at(o.applied);
  if (members && members->content->machine_version > o.machine_version)
    throw invariant_violated{
        "I4b", o.id,
        formatted("the node applies entries of state machine version {}, but knows only {}",
                  members->content->machine_version, o.machine_version)};
}

/// I6: the configurations in force match the log.
inline void check_in_force(const observation& o, const log_mirror& log, const history& past) {
  const auto in_force = [&](log_index at) {
    const auto& all = log.configurations();
    for (auto c = all.rbegin(); c != all.rend(); ++c)
      if (c->index <= at)
        return seen_configuration{c->index, c->content.get()};
    const auto* base = past.configuration_at(log.base().index);
    return base ? seen_configuration{base->index, base->content.get()} : seen_configuration{};
  };
  const auto same = [](const seen_configuration& a, const seen_configuration& b) {
    return a.index == b.index && b.content && a.content
           && (a.content == b.content || *a.content == *b.content);
  };
  if (!same(in_force(log.last().index), o.newest))
    throw invariant_violated{"I6", o.id,
                             "the node does not use the newest configuration in its log"};
  const auto committed = in_force(o.commit);
  if (committed.content && !same(committed, o.committed))
    throw invariant_violated{"I6", o.id,
                             "the committed configuration differs from the one in the log"};
}

/// I14: a follower confirms only entries that it has stored and that match the leader's log.
/// `leader` is the log of the leader of the reply's term, or null if that node no longer leads.
inline void check_confirmed(const observation& o, const append_reply& m, const log_mirror& own,
                            const log_mirror* leader) {
  if (!m.accepted)
    return;
  const auto wrong = [&](const char* what) {
    throw invariant_violated{"I14", o.id,
                             formatted("entry {} is confirmed, but {}", m.match.value, what)};
  };
  if (m.match > durable_of(o))
    wrong("it is not stored");
  const auto here = own.chain(m.match);
  const auto there = leader ? leader->chain(m.match) : std::nullopt;
  if (here && there && *here != *there)
    wrong("the leader has another one at this index");
}

/// I14: a follower confirms a complete snapshot only after storing it.
inline void check_confirmed(const observation& o, const snapshot_reply& m) {
  if (m.done && m.key.at.index > durable_of(o))
    throw invariant_violated{
        "I14", o.id,
        formatted("a snapshot at {} is confirmed before it is stored", m.key.at.index.value)};
}

/// I14: a puller has stored its log up to the position in its request.
inline void check_asked(const observation& o, log_position from) {
  if (from.index > durable_of(o))
    throw invariant_violated{
        "I14", o.id,
        formatted("a puller reports entry {} as stored, but has not stored it", from.index.value)};
}

/// I7: only the leader of the newest term holds a read lease or reads under it. Returns the number
/// of lease reads since the last check.
inline std::uint64_t check_lease(const node_state& before, const observation& o,
                                 const history& past) {
  const auto reads = o.lease_reads - std::min(o.lease_reads, before.lease_reads);
  if ((o.leased || reads > 0) && !past.leaders().empty()
      && past.leaders().rbegin()->first > o.vote.term)
    throw invariant_violated{"I7", o.id,
                             "the node reads under a lease after the election of another leader"};
  return reads;
}

/// I11: a source sends only committed data.
inline void check_pulled(const observation& o, const history& past, const pull_reply& m) {
  const auto committed = [&](log_position where) {
    return where.index <= past.committed_through()
           && (where.index.value == 0 || past.committed(where.index).term == where.term);
  };
  for (const auto& e : m.entries)
    if (!committed(e.position()))
      throw invariant_violated{"I11", o.id,
                               "entry " + history::text(e.index, e.term)
                                   + " is sent to a puller before it is committed"};
  if (m.chunk && !committed(m.chunk->key.at))
    throw invariant_violated{"I11", o.id, "a snapshot of uncommitted entries is sent to a puller"};
  if (m.commit > past.committed_through())
    throw invariant_violated{"I11", o.id, "a puller receives a commit index that no node has"};
}

} // namespace understudy::testing
