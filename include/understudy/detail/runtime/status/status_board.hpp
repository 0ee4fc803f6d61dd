// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Collects the reports of a node's actors, and builds a `node_status` from them.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/errors/error_counts.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/detail/cluster/protocol/connection_counters.hpp>
#include <understudy/detail/cluster/roster/role_of.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/cluster/roster/survival.hpp>
#include <understudy/detail/engine/listener_puller/counters.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/leave_step.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/replaced.hpp>
#include <understudy/detail/engine/membership_monitor/seats/plan_result.hpp>
#include <understudy/detail/engine/request_forwarder/counters.hpp>
#include <understudy/detail/runtime/status/open_steps.hpp>
#include <understudy/status/status.hpp>

#include <algorithm>
#include <chrono>
#include <concepts>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// The reports of a node's actors. Each actor writes its own fields.
struct status_notes {
  instant begun = {}; ///< the node's start time
  std::string name = {};
  core_view core = {};
  /// The last term in which this node, as leader, committed an entry of its own term. `led_through`
  /// is the commit index when it first did so.
  term_number led = {};
  log_index led_through = {};
  log_index last = {};
  log_index commit = {};
  log_index applied = {};
  log_index covered = {};          ///< the last entry in the newest snapshot
  std::uint64_t covered_bytes = 0; ///< the size of that snapshot
  std::size_t sessions = 0;
  member_id source = {};
  std::uint64_t pull_lag = 0;
  puller_counters pulls = {};
  std::size_t open_calls = 0;
  std::uint64_t retries = 0;
  reconcile_counters reconciled = {};
  std::optional<plan_result> plan = {};
  leave_step leaving = {};
  std::vector<divergence> divergences = {};
  member_id relay = {};
  bool cut_off = false;   ///< the monitor's probes have no reply
  bool is_served = false; ///< the forwarder receives results from the leader
  std::uint64_t unexpected_messages = 0;
  connection_counters connections = {};
  bool stopped = false;
  failure obstacle = {};
  failure trouble = {};
  node_measures measures = {};
  page_urls pages = {};
  /// A function, because the application reloads certificates without notifying the node.
  std::function<void(node_status&)> add_certificates = {};
  std::string zone = {};
  bool trails = false;            ///< as in `membership_status`
  bool heeds_predecessor = false; ///< as in `membership_status`
  bool disk_full = false;
  bool draining = false;
  failure application_problem = {};
  bool announced_stop = false;               ///< as in `membership_status`
  std::vector<member_id> silent_voters = {}; ///< as in `membership_status`
  std::string lost_files = {};
  std::map<const void*, std::vector<std::string>> host_remarks = {};
  bool host_has_one_version = false; ///< the version of the kinds is that of the service
  cluster_id called_cluster = {};    ///< of a client
  std::uint32_t applied_version = 0; ///< of the state machine, at the last applied entry
  bool sees_election = false;        ///< as in `puller`
  std::size_t named_slots = 0;       ///< of all hosts of named actors at this node
  failure refusal = {};              ///< as in `membership_status`
  std::string token_problem = {};
  std::map<member_id, member> former = {}; ///< those in `departed` that this process has known

  void take(const core_view& next) {
    if (const auto &before = core.committed.content, &now = next.committed.content;
        before && now && before != now && before->departed != now->departed) {
      auto known = std::exchange(former, {});
      for (const auto& one : before->members)
        known[one.id] = one;
      for (const auto& one : now->departed)
        former.insert(known.extract(one.who));
    }
    core = next;
  }
};

namespace detail {

inline void add_members(node_status& s, const core_view& core) {
  const auto& roster = *core.committed.content;
  const auto seating = seats(roster);
  for (const auto& m : roster.members) {
    member_status row{.id = m.id,
                      .name = m.name,
                      .address = m.address,
                      .rank = seating.rank_of(m.id),
                      .role = role_of(core, m.id, m.id == s.id),
                      .status = m.status,
                      .pinned = m.pinned,
                      .protocol_version = m.protocol_version,
                      .machine_version = m.machine_version,
                      .zone = m.zone,
                      .stopping = m.stopping,
                      .durable = m.durable};
    if (const auto peer = std::ranges::find(core.peers, m.id, &peer_progress::id);
        peer != core.peers.end()) {
      row.match = peer->match;
      row.in_contact = peer->in_contact;
      row.lag = core.last.index - peer->match;
    }
    s.members.push_back(std::move(row));
  }
}

/// Adds the effect of the loss of a zone. The members must have been added.
inline void add_zones(node_status& s, const core_view& core) {
  const auto& roster = *core.committed.content;
  s.leader_zone = roster.leader_zone;
  s.zones = survival_of(
      roster, [&](member_id id) { return !core.leads || id == s.id || s.member(id)->in_contact; });
}

/// Records the commit index at the time when a leader first commits an entry of its own term.
inline void note_leadership(status_notes& notes) {
  if (!notes.core.term_committed || notes.led == notes.core.term)
    return;
  notes.led = notes.core.term;
  notes.led_through = notes.core.commit;
}

/// Returns true if the node has applied all entries committed before it started or began to lead.
[[nodiscard]] inline bool has_caught_up(const status_notes& notes) {
  const auto& core = notes.core;
  return core.leads ? notes.led == core.term && notes.applied >= notes.led_through
                    : core.fresh_at > notes.begun;
}

/// Adds the voters of the newest configuration. A restarted node may not know that it is committed.
inline void add_voters(node_status& s, const status_notes& notes) {
  const auto& core = notes.core;
  const auto& in = *core.newest.content;
  s.voters = in.voters;
  if (s.leader || core.founding.possible || !find(in, s.id)
      || (in.voters == std::vector{s.id} && !in.joint()))
    return;
  s.electing = notes.sees_election;
  if (s.electing)
    return;
  s.awaited_voters = names_among(in.members, in.voters);
  if (in.joint())
    s.awaited_voters += " and of " + names_among(in.members, in.outgoing);
}

/// A write that waits for space, or for lost files, shows no slow disk.
inline void add_slow_disk(node_status& s, const status_notes& notes) {
  const auto time = notes.core.slow_sync_time;
  if (time == interval{0} || notes.disk_full || !notes.lost_files.empty())
    return;
  s.slow_sync_time = std::chrono::duration_cast<std::chrono::milliseconds>(time);
  s.remarks.push_back(disk_remark(s));
}

/// Returns the version in use of a service with one version, or else 0.
[[nodiscard]] inline std::uint32_t service_version_in(const status_notes& notes) {
  if (const auto& roster = notes.core.committed.content; notes.measures.replica.has_one_version)
    return std::max(notes.applied_version, roster ? roster->machine_version : 0);
  std::uint32_t version = 0;
  for (const auto& one : notes.measures.usage)
    if (notes.host_has_one_version && one.resource == "kinds_version")
      version = static_cast<std::uint32_t>(one.used);
  return version;
}

/// Adds the state of an update. The members must have been added.
inline void add_update(node_status& s, const status_notes& notes) {
  const auto& roster = *notes.core.committed.content;
  const bool has_one_version = notes.measures.replica.has_one_version;
  s.update_steps = update_steps(roster);
  add_kinds_steps(notes.measures.usage, s.update_steps, has_one_version);
  s.service_version = has_one_version ? roster.machine_version : service_version_in(notes);
  for (const auto& one : notes.divergences)
    s.remarks.push_back(
        formatted("it differs from {} in {}", name_among(s.members, one.peer), entries_of(one)));
  if (s.verdict == state_verdict::disputed)
    s.remarks.emplace_back(dispute_text);
  if (lacks_record(roster, s))
    s.remarks.push_back(formatted(
        "version {} has no record of its types, until all members run with the same types",
        roster.machine_version));
  for (const auto& [host, some] : notes.host_remarks)
    s.remarks.insert(s.remarks.end(), some.begin(), some.end());
}

/// Adds the newest former members that may have left a directory behind.
inline void add_former_members(node_status& s, const status_notes& notes) {
  constexpr std::size_t listed_max = 20;
  const auto& roster = *notes.core.committed.content;
  for (const auto& one : roster.departed | std::views::reverse | std::views::take(listed_max))
    if (const auto found = notes.former.find(one.who); found == notes.former.end())
      s.former_members.push_back(display_name(one.who, {}, false));
    else if (found->second.durable)
      s.former_members.push_back(name_among(s.members, one.who, found->second.name));
}

/// Adds the values that follow from the committed configuration.
inline void add_roster(node_status& s, const status_notes& notes) {
  const auto& core = notes.core;
  const auto& roster = *core.committed.content;
  s.cluster = roster.cluster;
  s.named_slots = notes.named_slots;
  s.rules = roster.rules;
  s.machine_version = roster.machine_version;
  s.protocol_version = roster.protocol_version;
  s.rank = seats(roster).rank_of(s.id);
  if (!has_vote(core.newest.content ? *core.newest.content : roster, s.id))
    s.why_not_voter = why_not_voter(roster, s.id);
  add_members(s, core);
  add_former_members(s, notes);
  add_zones(s, core);
  s.unmet_wishes = unmet_wishes(s);
  add_update(s, notes);
  for (const auto& [of, ahead] : core.wrong_clocks)
    s.remarks.push_back(
        formatted("the clock of {} is {}{} the time that a majority of the voters has reached",
                  name_among(s.members, of), std::chrono::abs(ahead) / std::chrono::seconds{1},
                  ahead > interval{0} ? " s ahead of" : " s behind"));
  add_actor_remarks(notes.measures.usage, s.remarks);
  add_refusal_remarks(notes.measures.usage, s.remarks);
  s.trails = notes.trails && !core.leads;
  if (const auto* old
      = notes.heeds_predecessor ? voting_predecessor(roster, s.id, notes.silent_voters) : nullptr)
    s.predecessor = old->id;
}

/// Builds a status from the notes. Values that follow from the roster are computed on each call.
[[nodiscard]] inline failure obstacle_in(const status_notes& notes, member_id leader) {
  const auto& roster = notes.core.committed.content;
  const auto& usual
      = !leader && notes.refusal.code != errc::none ? notes.refusal : notes.core.incoming.obstacle;
  if (!roster)
    return usual.code == errc::none ? notes.obstacle : usual;
  if (!notes.lost_files.empty())
    return {errc::storage_missing, notes.lost_files};
  if (notes.obstacle.code == errc::removed || notes.obstacle.code == errc::cluster_mismatch)
    return notes.obstacle;
  return roster->awaits_raise() && leader && has_caught_up(notes) ? awaited_raise(*roster) : usual;
}

[[nodiscard]] inline node_status as_status(member_id self, const status_notes& notes) {
  const auto& core = notes.core;
  node_status s{.id = self, .name = notes.name, .zone = notes.zone};
  s.role = role_of(core, self, true);
  s.term = core.term;
  s.leader = core.leads ? self : core.leader;
  s.last = notes.last;
  s.commit = notes.commit;
  s.applied = notes.applied;
  s.lag = std::max(notes.pull_lag, s.commit - s.applied);
  s.catch_up = {.incoming = core.incoming.size,
                .received = core.incoming.received,
                .loading = notes.applied < notes.covered ? notes.covered_bytes : 0};
  s.copies = core.leads ? core.copies : 0;
  s.sessions = notes.sessions;
  s.source = notes.source;
  s.pulls = notes.pulls;
  s.open_calls = notes.open_calls;
  s.retries = notes.retries;
  s.reconciled = notes.reconciled;
  s.leaving = notes.leaving;
  s.divergences = notes.divergences;
  s.verdict = core.verdict;
  s.relay = notes.relay;
  s.disk_full = notes.disk_full;
  add_slow_disk(s, notes);
  s.draining = notes.draining || notes.announced_stop;
  s.token_problem = notes.token_problem;
  s.application_problem = notes.application_problem.detail;
  s.public_application_problem = notes.application_problem.public_text;
  s.cut_off = notes.cut_off && !notes.is_served && !core.leads;
  s.unexpected_messages = notes.unexpected_messages;
  s.connections = notes.connections;
  s.measures = notes.measures;
  s.pages = notes.pages;
  if (notes.add_certificates)
    notes.add_certificates(s);
  if (core.newest.content)
    s.changing = core.newest.content->joint() || core.newest.index != core.committed.index;
  if (notes.plan && core.leads) {
    s.plan = notes.plan->detail;
    s.plan_settled = !s.changing && is_at_rest(notes.plan->reason);
  }
  s.stopped = notes.stopped;
  s.trouble = notes.trouble;
  if (core.newest.content)
    add_voters(s, notes);
  s.obstacle = published(obstacle_in(notes, s.leader));
  if (!core.committed.content) {
    s.why_not_voter = "has not entered a cluster";
    if (s.obstacle.code != errc::none)
      s.why_not_voter += ": " + s.obstacle.public_text;
    return s;
  }
  const auto& roster = *core.committed.content;
  add_roster(s, notes);
  const auto* own = find(roster, self);
  s.ready = !s.trails && !s.predecessor && own && own->status == standing::present
            && (!own->stopping || notes.announced_stop) && s.leader && !s.cut_off
            && s.applied >= own->entered && has_caught_up(notes) && s.obstacle.code != errc::removed
            && s.leaving == leave_step{} && !s.stopped && s.trouble.code == errc::none
            && !s.has_lost_files() && !roster.awaits_raise();
  return s;
}

} // namespace detail

/// Holds the status that a node's actors write and its handles read. Thread-safe.
class status_board {
public:
  /// `begun` is when the node started, by the clock of its actors.
  explicit status_board(member_id self, instant begun = {}) : self_{self} { notes_.begun = begun; }

  /// Calls `change(status_notes&)` under the lock, and wakes all waiting threads.
  template <std::invocable<status_notes&> Change> void update(Change change) {
    {
      const std::lock_guard lock{mutex_};
      change(notes_);
      detail::note_leadership(notes_);
      ++version_;
      if (waiting_ == 0)
        return;
    }
    changed_.notify_all();
  }

  /// Replaces all notes with those of a new incarnation.
  void begin(member_id self, status_notes first) {
    update([&](status_notes& notes) {
      self_ = self;
      notes = std::move(first);
    });
  }

  /// Counts calls that were refused before they reached the request forwarder. Takes no lock.
  void count_refused(errc why, std::uint64_t calls = 1) { refused_early_.add(why, calls); }

  /// Returns the state that the node has confirmed to other members, and `core_view::led_from`.
  [[nodiscard]] std::pair<confirmed_state, log_index> confirmed() const {
    const std::lock_guard lock{mutex_};
    return {notes_.core.confirmed, notes_.core.led_from};
  }

  /// The status lacks this id, because a client's connections would then refuse a new cluster.
  [[nodiscard]] cluster_id called_cluster() const {
    const std::lock_guard lock{mutex_};
    return notes_.called_cluster;
  }

  [[nodiscard]] std::uint32_t service_version() const {
    const std::lock_guard lock{mutex_};
    return detail::service_version_in(notes_);
  }

  [[nodiscard]] node_status read() const {
    std::uint64_t version = 0;
    return read(version);
  }

  /// Waits until `condition` holds. Fails with `timed_out` after `limit` of real time, or with
  /// `stopped` if the node stops first. The error text is the last status.
  template <std::predicate<const node_status&> Condition>
  [[nodiscard]] expected<node_status> wait_until(Condition condition, interval limit) const {
    const auto end = end_of_wait(std::chrono::steady_clock::now(), limit);
    while (true) {
      std::uint64_t seen = 0;
      auto now = read(seen);
      if (condition(std::as_const(now)))
        return now;
      if (!now.stopped && news_after(seen, end))
        continue;
      return fail(now.stopped ? errc::stopped : errc::timed_out, detail::plainly_printed(now));
    }
  }

private:
  [[nodiscard]] node_status read(std::uint64_t& version) const {
    std::unique_lock lock{mutex_};
    version = version_;
    const auto self = self_;
    auto notes = notes_;
    lock.unlock();
    refused_early_.add_to(notes.measures.calls.refused);
    return detail::as_status(self, notes);
  }

  /// Waits for a version other than `seen`. Returns true if it appears before `end`.
  [[nodiscard]] bool news_after(std::uint64_t seen, instant end) const {
    std::unique_lock lock{mutex_};
    ++waiting_;
    const bool news = changed_.wait_until(lock, end, [&] { return version_ != seen; });
    --waiting_;
    return news;
  }

  member_id self_;
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  mutable std::size_t waiting_ = 0;
  std::uint64_t version_ = 0;
  status_notes notes_;
  shared_error_counts refused_early_;
};

} // namespace understudy
