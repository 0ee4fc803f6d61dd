// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a few raft cores under the control of a test.
///
/// Time passes only when the test advances it, and messages travel only in `exchange`. A test can
/// stall disks, and controls the network with `part`, `hold`, `release` and `drop`.

#include <understudy/core/digest.hpp>
#include <understudy/detail/cluster/storage/snapshot_writer.hpp>
#include <understudy/detail/engine/raft_core/core.hpp>
#include <understudy/detail/runtime/parts/routing.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace support {

using namespace understudy;
using namespace std::chrono_literals;

/// A message on its way.
struct mail {
  member_id from;
  member_id to;
  peer_message what;

  template <class M> [[nodiscard]] const M* as() const { return what.as<M>(); }
};

/// The cores, the mail between them, and the clock.
class group {
public:
  /// Every member of `first` starts with only `first`, as the committed entry 1 of term 1.
  explicit group(const configuration& first, const core_inputs& options = {}) : options_{options} {
    for (const auto& m : first.members) {
      add(m.id.value);
      know(m.id.value, {entry_of(1, 1, first)}, 1);
    }
  }

  /// Adds a node with an empty log.
  void add(std::uint64_t id) {
    nodes_.emplace(member_id{id}, std::make_unique<node>(node{{{id}, options_, id}}));
    act(id, [&](raft_core& core, outbox& out) { core.wake(now, out); });
  }

  // -- a node's side ------------------------------------------------------------------------

  raft_core& operator[](std::uint64_t id) { return at({id}).core; }

  /// Calls a core, and processes its outbox.
  void act(std::uint64_t id, const std::function<void(raft_core&, outbox&)>& call) {
    auto& n = at({id});
    outbox out;
    call(n.core, out);
    n.core.settle(now, out);
    carry_out({id}, n, out);
  }

  /// Hands a notice, or a message that claims to be from `from`, to a core.
  template <class N> void tell(std::uint64_t id, N notice) {
    act(id, [&](raft_core& core, outbox& out) { core.on(notice, now, out); });
  }
  template <class M> void receive(std::uint64_t id, std::uint64_t from, M message) {
    act(id, [&](raft_core& core, outbox& out) { core.on({from}, message, now, out); });
  }

  /// Pulls by hand: `entries` from the beginning, of which `commit` is committed.
  void know(std::uint64_t id, entry_run entries, std::uint64_t commit) {
    tell(id, pulled_entries{{}, std::move(entries), {commit}});
  }

  void propose(std::uint64_t id, const char* body) {
    tell(id, understudy::propose{.what = {entry_of(0, 0, body).what}});
  }

  /// Has leader `id` catch up those of `others` that reply.
  void catch_up(std::uint64_t id, std::initializer_list<std::uint64_t> others) {
    tell(id, track_members{ids(others)});
    pass_time(std::chrono::milliseconds{60});
  }

  /// Requests a voter change on top of the leader's newest configuration. Returns its reply.
  change_taken change_voters(std::uint64_t id, std::initializer_list<std::uint64_t> voters) {
    tell(id, understudy::change_voters{.base = (*this)[id].newest().index, .voters = ids(voters)});
    return told<change_taken>(id).back();
  }

  /// Returns a node's notices of type `N`, newest last.
  template <class N> std::vector<N> told(std::uint64_t id) {
    std::vector<N> all;
    for (const auto& n : at({id}).told)
      if (const auto* one = n.as<N>())
        all.push_back(*one);
    return all;
  }
  void forget_told() {
    for (auto& [id, n] : nodes_)
      n->told.clear();
  }

  /// The bodies of all commands that a node has applied, one after the other.
  std::string applied(std::uint64_t id) { return at({id}).state; }

  /// From now on the state machine reports no progress, like one that loads or writes a large
  /// snapshot.
  void stall_machine(std::uint64_t id) { at({id}).machine_stalled = true; }

  /// Sets whether the state machine throws in place of writing a snapshot.
  void fail_snapshots(std::uint64_t id, bool fails = true) { at({id}).snapshots_fail = fails; }

  void finish_machine(std::uint64_t id) {
    at({id}).machine_stalled = false;
    if (std::exchange(at({id}).owes_snapshot, false))
      attend({id}, at({id}), take_snapshot{});
    report_applied({id}, at({id}));
  }

  // -- the disk (`volatile_log = false`) ----------------------------------------------------

  void stall_disk(std::uint64_t id) { at({id}).disk_stalled = true; }

  /// From now on the disk has space only for ballots.
  void fill_disk(std::uint64_t id) { at({id}).disk_full = true; }

  /// Completes all pending writes.
  void finish_disk(std::uint64_t id) {
    at({id}).disk_stalled = at({id}).disk_full = false;
    if (const auto newest = std::exchange(at({id}).unwritten, {}); newest != generation{}) {
      at({id}).written = newest;
      tell(id, store_written{newest});
    }
  }

  // -- the network --------------------------------------------------------------------------

  /// Delivers messages until none is left.
  void exchange() {
    for (int spent = 0; !mail_.empty(); ++spent) {
      REQUIRE_MESSAGE(spent < 100'000, "the nodes never stop talking");
      auto m = std::move(mail_.front());
      mail_.pop_front();
      if (cut_.contains({m.from, m.to}) || !nodes_.contains(m.to))
        continue;
      if (holds_ && holds_(m)) {
        held.push_back(std::move(m));
        continue;
      }
      pass(std::move(m));
    }
  }

  /// Delivers one message immediately.
  void pass(mail m) {
    act(m.to.value, [&](raft_core& core, outbox& out) { deliver(core, m.from, m.what, now, out); });
  }

  void cut(std::uint64_t from, std::uint64_t to) { cut_.insert({{from}, {to}}); }
  void part(std::initializer_list<std::uint64_t> some) {
    const auto side = ids(some);
    const auto here = [&](member_id id) { return std::ranges::find(side, id) != side.end(); };
    for (const auto& [a, n] : nodes_)
      for (const auto& [b, m] : nodes_)
        if (here(a) != here(b))
          cut_.insert({a, b});
  }
  void heal() { cut_.clear(); }

  /// From now on keeps messages that match `like` in `held`.
  void hold(std::function<bool(const mail&)> like) { holds_ = std::move(like); }
  template <class M> void hold(std::uint64_t from, std::uint64_t to) {
    hold([=](const mail& m) { return m.as<M>() && m.from.value == from && m.to.value == to; });
  }
  void release() {
    holds_ = nullptr;
    for (auto& m : std::exchange(held, {}))
      mail_.push_back(std::move(m));
    exchange();
  }
  void drop() {
    holds_ = nullptr;
    held.clear();
  }

  // -- time ---------------------------------------------------------------------------------

  /// Advances time, wakes the cores that are due, and delivers messages.
  void pass_time(interval length) {
    for (const auto end = now + length; now < end;) {
      now += 1ms;
      for (auto& [id, n] : nodes_)
        if (n->wake_at && *n->wake_at <= now)
          wake(id.value);
      exchange();
    }
  }

  void wake(std::uint64_t id) {
    at({id}).wake_at.reset();
    act(id, [&](raft_core& core, outbox& out) { core.wake(now, out); });
  }

  // -- leaders ------------------------------------------------------------------------------

  /// Lets only `id` time out, so that it campaigns.
  void stand(std::uint64_t id) {
    auto& core = (*this)[id];
    const auto term = core.vote().term;
    now += options_.election_timeout_max + 1ms;
    for (int tries = 0; !core.campaigning_now() && core.vote().term == term; ++tries) {
      REQUIRE_MESSAGE(tries < 100, "the node does not stand for election");
      now += options_.election_timeout_max / 10;
      wake(id);
    }
  }
  void elect(std::uint64_t id) {
    stand(id);
    exchange();
    REQUIRE((*this)[id].leads());
  }

  /// Returns the leader of the highest term, or 0 without a leader.
  std::uint64_t leader() {
    std::uint64_t who = 0;
    term_number newest;
    for (auto& [id, n] : nodes_)
      if (n->core.leads() && n->core.vote().term >= newest) {
        who = id.value;
        newest = n->core.vote().term;
      }
    return who;
  }

  /// Returns true if all of `some` have the same, fully committed log.
  bool agree(std::initializer_list<std::uint64_t> some) {
    const auto& first = (*this)[*some.begin()];
    for (auto id : some) {
      auto& core = (*this)[id];
      if (core.log().last() != first.log().last() || core.commit() != core.log().last().index)
        return false;
    }
    return true;
  }

  instant now = instant{} + 1h;
  std::deque<mail> held;

private:
  struct node {
    raft_core core;
    std::optional<instant> wake_at = {};
    std::vector<sibling_message> told = {};
    bool machine_stalled = false;
    bool disk_stalled = false;
    bool disk_full = false;
    generation written = {};
    generation unwritten = {};
    std::string state = {};
    log_position applied = {};
    std::unique_ptr<snapshot_writer> writer = std::make_unique<snapshot_writer>();
    bool owes_snapshot = false;
    bool snapshots_fail = false;
  };

  node& at(member_id id) { return *nodes_.at(id); }

  void carry_out(member_id id, node& n, outbox& out) {
    for (auto& l : out.letters)
      mail_.push_back({id, l.to, std::move(l.what)});
    if (out.wake_at && (!n.wake_at || *out.wake_at < *n.wake_at))
      n.wake_at = out.wake_at;
    for (auto& notice : out.notices) {
      n.told.push_back(notice);
      notices_.push_back({id, std::move(notice)});
    }
    if (std::exchange(attending_, true))
      return; // an outer call handles the notices in order
    for (; !notices_.empty(); notices_.pop_front()) {
      const auto who = notices_.front().first;
      notices_.front().second.visit([&](auto& one) { attend(who, at(who), one); });
    }
    attending_ = false;
  }

  void report_applied(member_id id, const node& n) {
    if (!n.machine_stalled)
      tell(id.value, applied_through{n.applied.index});
  }

  /// Simulates the node's other components. The disk writes at once unless it is stalled. The state
  /// machine concatenates commands.
  template <class N> void attend(member_id, node&, const N&) {}
  void attend(member_id id, node& n, const store_write& w) {
    if (n.disk_stalled || n.disk_full)
      n.unwritten = w.write;
    else
      n.written = w.write;
    if (!n.disk_stalled)
      tell(id.value, store_written{n.written, n.disk_full ? w.write : generation{}});
  }
  void attend(member_id id, node& n, const apply_entries& a) {
    for (const auto& e : a.entries) {
      REQUIRE(e.index == n.applied.index.next());
      n.applied = e.position();
      if (const auto* c = e.as<command>())
        n.state += c->body.text();
    }
    report_applied(id, n);
  }
  void attend(member_id id, node& n, const restore_snapshot& r) {
    n.state = std::string{r.image->image.text()};
    n.applied = r.image->at;
    report_applied(id, n);
  }
  void attend(member_id id, node& n, const take_snapshot&) {
    if (n.snapshots_fail)
      return tell(id.value, not_written{"no ink"});
    const bytes image{n.state};
    n.owes_snapshot = n.machine_stalled;
    if (!n.owes_snapshot)
      tell(id.value, snapshot_taken{n.applied, {}, image, digest_of(image.view())});
  }
  void attend(member_id id, node& n, store_chunk c) {
    outbox out;
    n.writer->on(c, now, out);
    tell(id.value, out.notices.front().get<chunk_stored>());
  }
  void attend(member_id id, node&, const stage_snapshot& s) {
    tell(id.value, snapshot_staged{s.what->key()});
  }

  core_inputs options_;
  std::map<member_id, std::unique_ptr<node>> nodes_;
  std::deque<mail> mail_;
  std::deque<std::pair<member_id, sibling_message>> notices_; ///< pending
  bool attending_ = false;
  std::set<std::pair<member_id, member_id>> cut_;
  std::function<bool(const mail&)> holds_;
};

} // namespace support
