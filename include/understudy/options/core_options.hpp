// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/log/calendar_report.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <cstddef>
#include <string>
#include <vector>

namespace understudy {

/// Times and limits of one node's raft core. Different times on different nodes are safe, but may
/// slow down failover.
struct core_options {
  /// Time between the leader's heartbeats. It must be less than `suspect_after`.
  ///
  /// It must be positive.
  interval heartbeat = std::chrono::milliseconds{50};
  /// Time after which a silent leader is replaced, at most `election_timeout_min`.
  ///
  /// The campaign schedule starts then. Until then a voter refuses candidates. Read leases extend
  /// this time, see abstention.hpp.
  interval suspect_after = std::chrono::milliseconds{300};
  /// Minimum of the random election timeout.
  ///
  /// That timeout is the fallback for the campaign schedule.
  interval election_timeout_min = std::chrono::milliseconds{300};
  /// Maximum of the random election timeout.
  ///
  /// That timeout is drawn again for each wait.
  interval election_timeout_max = std::chrono::milliseconds{600};
  /// Advanced: time between the campaigns of two nodes after the loss of a leader; > 0.
  interval campaign_step = std::chrono::milliseconds{5};
  /// Advanced: maximum time for which proposals wait during a leadership transfer; > 0. If commits
  /// are slower, the leader allows the time of two commits, up to `suspect_after`.
  interval transfer_limit = std::chrono::milliseconds{50};
  /// Maximum time for which a busy leader holds back a commit index, so that followers apply in
  /// batches. 0 turns this off.
  ///
  /// If proposals follow each other within this time, the leader sends a new commit index with the
  /// next entries, or with a heartbeat. Commands and linearizable queries never wait for it.
  interval commit_delay = std::chrono::milliseconds{1};

  /// Advanced: maximum entries in one message; > 0.
  std::size_t append_entries_max = 1'024;
  /// Advanced: maximum bytes of entries in one message; > 0. A single entry may exceed it.
  std::size_t append_bytes_max = 1 << 20;
  /// Advanced: maximum entries in flight to a peer; > 0.
  std::size_t window_entries = 16'384;
  /// Maximum size of the entries in flight to one peer.
  ///
  /// It must be positive.
  std::size_t window_bytes = 16 << 20;
  /// Size of the uncommitted entries beyond which commands fail with `overloaded`.
  ///
  /// It must be positive.
  std::size_t uncommitted_bytes_max = 64 << 20;
  /// Advanced: maximum number of entries queued for the state machine; > 0.
  std::size_t apply_window = 16'384;
  /// Advanced: maximum lag in entries that counts as caught up.
  std::size_t catch_up_gap = 1'024;
  /// Advanced: maximum number of waiting pull requests; > 0.
  std::size_t pullers_max = 1'024;

  /// The node takes a snapshot when its log has grown by this size, or by the last snapshot's size
  /// if that is larger.
  ///
  /// It must be positive.
  std::size_t snapshot_after_bytes = 4 << 20;
  /// Advanced: maximum size of one piece of a snapshot transfer; > 0.
  std::size_t snapshot_chunk_bytes = 1 << 20;
  /// Maximum size of a snapshot that a node receives into memory. A file has no limit.
  ///
  /// It must be positive.
  std::size_t snapshot_bytes_max = std::size_t{4} << 30;
  /// Number of entries before a snapshot that a node keeps for lagging nodes.
  std::size_t retain_entries = 4'096;
  /// Maximum size of the entries that a node keeps in memory for lagging nodes.
  std::size_t retain_bytes_max = 32 << 20;

  /// Size of the log that a node keeps in memory if it can read older entries from its files.
  std::size_t tail_bytes = 16 << 20;

  /// Advanced: size of the last snapshot from which voters take turns to write the next one.
  /// Applies only if the state machine has no `freeze()`.
  std::size_t snapshot_turn_bytes = 8 << 20;
  /// Advanced: maximum time for which the turn of one voter delays the snapshots of the others; >
  /// 0.
  interval snapshot_turn_limit = std::chrono::seconds{30};

  /// Size of the log at which the leader refuses commands while snapshots fail. See
  /// `docs/operating/storage.md#snapshots-fail`.
  ///
  /// It counts from the last snapshot, and must be positive. The log may also reach twice the size
  /// of that snapshot.
  std::size_t log_bytes_max = 256 << 20;
};

/// The options of a raft core, and what its driver knows about the node.
struct core_inputs : core_options {
  bool volatile_log = true; ///< the log is only in memory, so entries count as stored at once
  bool asks_to_lead_alone = false; ///< a node that resumes as the only voter awaits `lead_alone`
  bool machine_freezes = false;    ///< the state machine continues while its snapshot is written
  /// Reads this node's wall clock. Null: the state machine has no calendar.
  calendar_time (*read_calendar)(instant now) = nullptr;
  detail::calendar_encoder encode_calendar = nullptr; ///< as in `machine_kind`
};

/// Time after which a node no longer keeps a replaced snapshot for a silent receiver.
inline constexpr interval transfer_patience = std::chrono::seconds{30};

/// Returns the errors in the options, each with names and values; empty if they are valid.
[[nodiscard]] inline std::vector<std::string> complaints(const core_options& o) {
  std::vector<std::string> found;
  const auto ms = [](interval t) {
    return formatted("{} ms", std::chrono::duration_cast<std::chrono::milliseconds>(t).count());
  };
  const auto positive_time = [&](const char* name, interval value) {
    if (value <= interval{0})
      found.push_back(formatted("{} must be positive, and is {}", name, ms(value)));
  };
  const auto positive_size = [&](const char* name, std::size_t value) {
    if (value == 0)
      found.push_back(std::string{name} + " must not be 0");
  };
  const auto ordered = [&](const char* less, interval a, const char* more, interval b) {
    if (a > b)
      found.push_back(formatted("{} ({}) must not exceed {} ({})", less, ms(a), more, ms(b)));
  };
  positive_time("heartbeat", o.heartbeat);
  positive_time("suspect_after", o.suspect_after);
  positive_time("election_timeout_min", o.election_timeout_min);
  positive_time("campaign_step", o.campaign_step);
  positive_time("transfer_limit", o.transfer_limit);
  positive_time("snapshot_turn_limit", o.snapshot_turn_limit);
  if (o.commit_delay < interval{0})
    found.push_back("commit_delay must not be negative, and is " + ms(o.commit_delay));
  if (o.heartbeat >= o.suspect_after)
    found.push_back(formatted("heartbeat ({}) must be less than suspect_after ({})",
                              ms(o.heartbeat), ms(o.suspect_after)));
  if (o.heartbeat >= o.election_timeout_min)
    found.push_back(formatted("heartbeat ({}) must be less than election_timeout_min ({})",
                              ms(o.heartbeat), ms(o.election_timeout_min)));
  ordered("suspect_after", o.suspect_after, "election_timeout_min", o.election_timeout_min);
  ordered("election_timeout_min", o.election_timeout_min, "election_timeout_max",
          o.election_timeout_max);
  positive_size("append_entries_max", o.append_entries_max);
  positive_size("append_bytes_max", o.append_bytes_max);
  positive_size("window_entries", o.window_entries);
  positive_size("window_bytes", o.window_bytes);
  positive_size("uncommitted_bytes_max", o.uncommitted_bytes_max);
  positive_size("apply_window", o.apply_window);
  positive_size("pullers_max", o.pullers_max);
  positive_size("snapshot_after_bytes", o.snapshot_after_bytes);
  positive_size("snapshot_chunk_bytes", o.snapshot_chunk_bytes);
  positive_size("snapshot_bytes_max", o.snapshot_bytes_max);
  positive_size("log_bytes_max", o.log_bytes_max);
  return found;
}

} // namespace understudy
