// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The messages between the components of one node.
///
/// Raft core, log writer, replica, listener puller, membership monitor and request forwarder share
/// only these messages. Messages between two components arrive in order. An application's actor
/// that handles them can replace any built-in component.

#include <understudy/core/messages.hpp>
#include <understudy/core/node_event.hpp>
#include <understudy/core/node_state.hpp>
#include <understudy/detail/base/core/calls/http_caller.hpp>
#include <understudy/detail/base/core/log/backup_id.hpp>
#include <understudy/detail/base/core/log/ballot.hpp>
#include <understudy/detail/base/core/log/snapshot_draft.hpp>
#include <understudy/detail/base/core/log/state_mark.hpp>
#include <understudy/detail/base/core/log/store_write.hpp>
#include <understudy/detail/base/core/log/stored_run.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/base/core/tools/flat_variant.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace understudy {

namespace wire {
class output_archive;
} // namespace wire

// -- raft core <-> log writer --------------------------------------------------------------------

/// Confirms that all writes up to `write` are durable. It names a generation, because after a
/// truncation the same index may hold another entry (R3).
struct store_written {
  generation write = {};
  generation ballots = {}; ///< if beyond `write`: the disk is full, but these ballots are durable
  log_index left_out = {}; ///< a snapshot up to here did not fit, so the log that it covers stays
  std::uint64_t free_bytes = 0; ///< the space that is left on the disk; 0 if that is unknown
  log_space space = log_space::ample;
  log_index files_after{UINT64_MAX}; ///< the files of the log have only later entries
};

/// A write failed. The node stops immediately, because a retry's result cannot be trusted (D4).
struct store_failed {
  std::string why;
};

/// The store can read these entries back, so the core may drop them from its memory. Each run
/// continues the previous one, unless a snapshot has replaced the entries in between.
struct entries_stored {
  std::vector<stored_run> runs = {};
};

// -- raft core <-> store reader ------------------------------------------------------------------

/// Requests the piece of `image` at `offset`. Without an image, requests the entries of `run`.
struct read_stored {
  ticket id = {};
  stored_run run = {};
  std::shared_ptr<const snapshot> image = nullptr;
  std::uint64_t offset = 0;
};

/// The reply to `read_stored`.
struct stored_read {
  ticket id = {};
  std::vector<entry> entries = {};
  bytes piece = {};
};

// -- raft core <-> replica -----------------------------------------------------------------------

/// Committed entries to apply, in order and without a gap.
struct apply_entries {
  entry_run entries = {};
  bool answer = false;      ///< this node leads: callers wait here for the outcomes
  std::uint32_t copies = 1; ///< number of nodes that have stored the entries
};

/// Replaces all state with `image`.
struct restore_snapshot {
  std::shared_ptr<const snapshot> image;
};

/// Requests a snapshot of the state after all entries that the replica has received so far.
struct take_snapshot {
  placed_configuration members = {}; ///< in force after those entries
  bool can_wait = false;             ///< the replica may reply with `not_written::waits_for`
};

/// Everything up to here is applied.
struct applied_through {
  log_index index = {};
  std::optional<log_time> tick_at = {}; ///< the state machine needs a `no_op` with this time
  log_index purged_at = {};             ///< the newest purge that this process has applied
};

/// The serialized state at `at`, as in a `snapshot`.
struct snapshot_taken {
  log_position at = {};
  log_time stamp = {};
  bytes image = {};
  std::uint64_t digest = 0;
  std::shared_ptr<const image_file> file = nullptr;
  errc code = errc::none; ///< `storage_full`: the image did not fit on the disk
};

/// The state machine threw, or could not decode its input. It stays at the state before `index`.
/// The node keeps its log and its vote, and gives up leadership.
struct machine_failed {
  log_index index = {};
  std::string why = {};
  bool torn = false; ///< it threw halfway, so its state is wrong until it gets a `rebuild_state`
  bool is_wrong = false; ///< it has given wrong replies, so its snapshot may be wrong too
};

/// The snapshot and entries that restore the state before the entry that threw.
struct rebuild_state {
  std::shared_ptr<const snapshot> base = {};
  entry_run entries = {};
  std::vector<stored_run> older = {}; ///< has the entries between `base` and `entries`
};

// -- snapshot writer <-> replica and raft core ---------------------------------------------------

/// A state whose snapshot the snapshot writer completes. A `snapshot_taken` follows.
struct write_down {
  snapshot_head head = {};
  /// Serializes the frozen state on any thread, and may throw. Empty if `draft` has the image.
  std::function<void(wire::output_archive&)> write = {};
  std::shared_ptr<snapshot_draft> draft = nullptr; ///< null: the image stays in memory
};

/// Serializing a frozen state threw an exception.
struct not_written {
  std::string why = {};
  log_index waits_for = {}; ///< if set, nothing has failed: the snapshot should wait for this entry
};

/// Stores a snapshot of this node's own log for the log writer, which keeps running meanwhile.
struct stage_snapshot {
  std::shared_ptr<const snapshot> what;
};

/// The snapshot is staged, unless `code` is an error.
struct snapshot_staged {
  snapshot_key what = {};
  errc code = errc::none;
};

/// The next chunk of a snapshot from another node. A `chunk_stored` follows. The first chunk of
/// an `attempt` has offset 0, and ends the previous attempt.
struct store_chunk {
  generation attempt = {};
  snapshot_chunk chunk = {};
};

/// Ends the attempt to receive a snapshot, and frees its chunks.
struct drop_chunks {};

/// The reply to `store_chunk`. A `whole` snapshot or an error ends the attempt.
struct chunk_stored {
  generation attempt = {};
  std::uint64_t received = 0; ///< bytes of the image so far
  std::shared_ptr<const snapshot> whole = nullptr;
  failure why = {};
};

/// An object whose destruction may take long, such as a large image or the last handle of a removed
/// file. The snapshot writer destroys it once no other owner is left.
struct discard_later {
  std::shared_ptr<const void> what = nullptr;
};

// -- raft core -> all components -----------------------------------------------------------------

/// The leader's view of one peer.
struct peer_progress {
  member_id id = {};
  log_index match = {};    ///< the peer has confirmed the log up to here
  bool caught_up = false;  ///< has this term's entries, lags little, is fit and replies
  bool in_contact = false; ///< answered within `suspect_after`
  bool unfit = false;      ///< its state machine has stopped
  bool loading = false;    ///< it is still loading its data
  bool busy = false;       ///< it loads or writes a snapshot, and must not receive the leadership
  std::uint64_t snapshot_bytes = 0; ///< that the leader has sent of its newest transfer
  interval sync_time{0};      ///< of its disk (roster/sync_time.hpp); 0: it is quick or unknown
  state_verdict verdict = {}; ///< only the monitor knows and sets it
};

/// A voter whose wall clock differs from the time that a majority has reached.
struct wrong_clock {
  member_id of = {};
  interval ahead{0}; ///< negative: it is behind
};

/// The state of a node during a common founding, before a leader has written to its log.
struct founding_view {
  bool possible = false; ///< no leader has written to the log
  member_id voted = {};  ///< has this node's vote in its term
  bool stored = false;   ///< term, vote and log are durable

  friend bool operator==(const founding_view&, const founding_view&) = default;
};

/// The progress of a snapshot that a node receives.
struct incoming_snapshot {
  std::uint64_t received = 0; ///< bytes
  std::uint64_t size = 0;     ///< 0: the node receives no snapshot
  failure obstacle = {};      ///< the reason why the node could not take the last one
};

/// The raft core's state, for the other components. The core sends it after each change that they
/// act on. Indexes may trail by a heartbeat.
struct core_view {
  term_number term = {};
  member_id leader = {};     ///< none: not known
  instant leader_heard = {}; ///< time of this node's last direct contact with the leader
  instant leader_known = {}; ///< time of the last contact with the leader, also second-hand
  instant fresh_at = {};     ///< all commits that a leader reported as of this time are applied
  bool leads = false;
  bool campaigning = false;
  bool term_committed = false;    ///< this node leads, and has committed an entry of its term
  bool unfit = false;             ///< this node's state machine has stopped, or serves nothing
  confirmed_state confirmed = {}; ///< durable: other nodes may count on it
  log_index led_from = {};        ///< the first entry of this node's term; 0: it does not lead
  log_position last = {};
  log_index commit = {};
  log_index applied = {};
  log_index leader_commit = {};          ///< commit index received directly from a leader
  placed_configuration committed = {};   ///< the newest committed one: ranks and claims
  placed_configuration newest = {};      ///< the newest in the log: quorums
  std::vector<peer_progress> peers = {}; ///< leading: voters and tracked claimants
  std::uint32_t copies = 1;              ///< number of nodes that store a write before its reply
  founding_view founding = {};
  bool disk_fails = false;          ///< this node's disk is full or hangs
  bool evicted_by_operator = false; ///< by the last committed roster that lists this node
  incoming_snapshot incoming = {};
  instant founded_at = {};   ///< leading: the time on this node's clock at which log time was 0
  instant fresh_before = {}; ///< leading: the `fresh_at` from before this leadership
  /// The last committed roster that lists this node shows a lasting pin; none: the log has none.
  std::optional<bool> has_lasting_pin = {};
  bool replica_pauses = false; ///< the state machine loads or writes a snapshot
  /// Leading: the data ages from this time on, unless a quorum confirms the leadership again.
  instant fresh_until = instant::max();
  interval slow_sync_time{0}; ///< of this node's disk, if it is reported as slow
  bool needs_pull = false;    ///< the process was paused, so only a pull shows the age of the data
  interval open_sync_time{0}; ///< of this node's disk while a write is open, and otherwise 0
  log_time led_after = {};    ///< leading: the stamp of the last entry of the earlier terms
  state_verdict verdict = {};
  bool has_large_state = false; ///< a digest of the state would pause the replica for long
  std::vector<wrong_clock> wrong_clocks = {}; ///< leading
};

// -- listener puller <-> raft core ---------------------------------------------------------------

/// Committed entries from a source. They follow `previous` without a gap.
struct pulled_entries {
  log_position previous = {};
  entry_run entries = {};
  log_index commit = {};
  term_number term = {}; ///< the source's: they were committed in this term or before
};

/// A piece of a snapshot that a source sent.
struct pulled_chunk {
  snapshot_chunk chunk = {};
  term_number term = {}; ///< the source's: the snapshot's entries were committed in it or before
};

/// A source has a different entry at a committed index. The core emits `protocol_violation`.
struct pulled_divergence {};

/// The last committed entry after a pull. The next pull starts here.
struct stored_through {
  log_position last = {}; ///< stored and durable
  log_index commit = {};
  snapshot_key resume = {}; ///< a partly received snapshot
  std::uint64_t received = 0;
  std::uint32_t pieces = 1; ///< number of `pulled_entries` and `pulled_chunk` that this confirms
};

/// The leader that a source reported. It is only a hint.
struct leader_hint {
  member_id leader = {};
  term_number term = {};
  instant heard = {};    ///< time of the source's last contact with that leader
  log_index commit = {}; ///< the source's commit index
  interval pause{0};  ///< time for which the source may hold the next request of an idle listener
  interval trails{0}; ///< as in `pull_reply`
  interval waited{0}; ///< `heard` is too late by at most this time, if the reply was delayed
};

// -- membership monitor <-> raft core ------------------------------------------------------------

/// Founds a cluster with this node as its only member.
struct found_cluster {
  configuration first = {};
};

/// A step of a cluster that several nodes found together. Without effect once a leader has written
/// to the log.
struct found_together {
  ballot vote = {};                  ///< vote for this founder
  configuration_ptr first = nullptr; ///< its configuration, to store in place of an older one
  bool all_stored = false;           ///< every member has stored it, so a leader can be elected
};

/// Reports the entry that admitted this node. The node campaigns only once its log has that entry.
struct entered_cluster {
  cluster_id cluster = {};
  log_index entered = {};
  placed_configuration roster = {}; ///< from the reply; it provides the first sources to pull from
};

/// Makes the leader also replicate to these listeners, which may get a seat.
struct track_members {
  std::vector<member_id> claimants = {};
  std::vector<member_id> asking = {}; ///< the claimants that have sent a `seat_request`
  /// A time limit runs for some member. A new leader would restart it, so the leader should stay.
  bool times_a_member = false;
};

/// Appends a configuration with another roster or other settings, and the same voters.
///
/// The eviction of a voter may name a `successor`, together with `base`. The core then also seats
/// the successor and drops the voter (raft_core/replacement.hpp). It reports each of these two
/// steps with a further `change_taken`, or `busy` if the voter stores its mark. Other cancellations
/// appear only in the `core_view`.
struct change_roster {
  roster_change what = {};
  ticket id = {};
  member_id if_ready = {};  ///< if set, the change requires that this member is ready for a seat
  log_index base = {};      ///< if set, the change requires that this configuration is the newest
  member_id successor = {}; ///< the listener that gets the seat of an evicted voter
};

/// Makes `voters` the raft group by joint consensus. `base` must be committed and still be the
/// newest configuration. An entry of the leader's term must be committed (M1).
struct change_voters {
  log_index base = {};
  std::vector<member_id> voters = {};
  ticket id = {};
  std::optional<std::string> failed_zone = {}; ///< loses a seat by this change, for a fault
  log_time failed_at = {};
};

/// The result of a change: its log index, or the reason why the core refused it.
struct change_taken {
  ticket id = {};
  expected<log_index> index = {};
  bool replaces = false; ///< the core has begun a replacement, and reports its later steps
};

// -- membership monitor <-> replica --------------------------------------------------------------

/// Compares the digests of `peer` with the replica's. Without digests, requests a sample for
/// `peer`.
struct compare_digests {
  member_id peer = {};
  digest_report theirs = {};
  bool repeats = false; ///< requests a sample even if another peer has compared the last entry
};

/// The result of `compare_digests`.
struct digests_compared {
  member_id peer = {};
  digest_report own = {}; ///< for `peer`, unless it is empty
  std::optional<divergence> difference = {};
  std::vector<detail::sum_pair> proofs = {}; ///< by index; empty before `proofs_since`
  detail::witness sender = {};               ///< of the peer's report
  log_index copied_at = {};                  ///< of this node
};

/// The monitor's new verdict on this node's state.
struct state_judged {
  detail::verdict_record record = {};
};

/// The replica acts on that verdict. Only then does the raft core follow it, and report it.
struct verdict_taken {
  detail::verdict_record record = {};
};

/// Asks the replica for the digest of its present state. It may drop `then` without a call.
struct mark_state {
  std::function<void(detail::state_mark)> then = {};
};

/// Asks the snapshot writer for the `state_digested` of a frozen state.
struct digest_state {
  log_index at = {};
  std::function<void(wire::output_archive&)> write = {};
  log_index copied_at = {};
  std::function<void(digest_sum)> then = {}; ///< if set, it receives the digest instead
};

/// The digest of the state at an entry `compare_states`.
struct state_digested {
  digest_sum state = {};
  log_index copied_at = {}; ///< as in `detail::witness`
};

// -- membership monitor -> request forwarder -> listener puller ----------------------------------

/// The node reaches the leader only through the voter `via`. None: it needs or has no relay.
struct relay_chosen {
  member_id via = {};
};

/// The node gets queries with `age_max`, so it must not pull less often before `until`.
struct keep_fresh {
  instant until = {};
};

// -- request forwarder <-> raft core -------------------------------------------------------------

/// Payloads to append, in order.
struct propose {
  generation batch = {};
  std::vector<std::shared_ptr<const payload>> what = {};
  bool urgent = true; ///< a caller at another node may read its write next: see `commit_delay`
  std::vector<request_number> follows = {}; ///< as in `request`, for each payload or for none
};

/// The core appended the first `count` payloads from index `first`, except for those in `early`. It
/// refused the rest with `why`.
struct proposed {
  generation batch = {};
  log_index first = {};
  std::size_t count = 0;
  failure why = {};
  std::vector<std::size_t> early = {}; ///< the positions of commands that are out of order, rising
};

/// Requests the index that a linearizable read must wait for. The core replies once it has
/// confirmed its leadership.
struct read_request {
  generation ask = {};
};

/// Allows all reads up to `ask` on a state that has applied `index`, unless `code` is an error.
struct read_ready {
  generation ask = {};
  log_index index = {};
  errc code = errc::none;
};

/// A query waits for the committed entries up to `through`, so they must skip `commit_delay`.
struct entries_awaited {
  log_index through = {};
};

// -- request forwarder <-> replica ---------------------------------------------------------------

/// The result of the entry at `index`.
struct outcome {
  log_index index = {};
  expected<bytes> result = {};
  log_index applied_by = {}; ///< the entry that applied the command; 0: unknown
};

/// The outcomes of applied entries, in index order. Sent if `apply_entries::answer` was set.
struct applied_outcomes {
  std::vector<outcome> batch = {};
  std::uint32_t copies = 1;
};

/// A query for the replica, to be answered once it has applied `at_least`.
struct ask_replica {
  ticket id = {};
  bytes body = {};
  log_index at_least = {};
  instant until = {};
  bool is_local = false; ///< the caller is in this process, so the reply need not fit into a frame
  interval quiet_for{0}; ///< maximum time to hold back a reply that `lacks_news`
  instant expires = instant::max(); ///< the caller stops waiting, so the query need not run
  detail::http_caller http = {};
  query_kind kind = query_kind::application;
  wire::watch_request watch = {};
};

/// The reply to `ask_replica`, with the index that the replica had applied.
struct replica_answer {
  ticket id = {};
  expected<bytes> result = {};
  log_index applied = {};
};

// -- connections -> components -------------------------------------------------------------------

/// The connection to a peer broke, or its actors ended.
struct peer_lost {
  member_id who = {};
  bool gone = false;      ///< its process is known to have ended, not only out of reach
  bool timed_out = false; ///< it has not closed the connection, but was silent
};

/// A new connection to a peer is open, so its process runs.
struct peer_connected {
  member_id who = {};
};

/// The node `who` answered at `contact`, which is a seed or one of its addresses. If the address is
/// this node's, `who` is its own id.
struct seed_met {
  member_id contact = {};
  member_id who = {};
};

/// The name of the seed `contact` stands for these addresses, each a contact of its own. Sent after
/// the first look-up, and after each that gives other addresses. A name that does not resolve has
/// no places. A seed that is given as an address is its own place, and is not reported.
struct seed_places {
  member_id contact = {};
  std::vector<member_id> places = {};
};

/// The node at `contact`, a seed or one of its addresses, belongs to another service or has no
/// common protocol version. With the second reason, `contact` can also be a member. The next
/// message to it opens a new connection.
struct seed_refused {
  member_id contact = {};
  failure why = {};
};

/// The node `who` answers at `address`, which is not its address in the roster.
struct peer_reached {
  member_id who = {};
  std::string address = {};
};

/// A node of another cluster with the same service answered at `address`. The address is empty if
/// that node opened the connection.
struct cluster_met {
  cluster_id cluster = {};
  std::string address = {};
};

// -- driver -> components ------------------------------------------------------------------------

/// A call from inside this process; answered with a `local_answer` for the same ticket.
struct local_call {
  ticket id = {};         ///< 0: the monitor's own call, whose answer has no receiver
  request_body body = {}; ///< a command with no session is given the node's own
  instant deadline = {};
  bool urgent = false; ///< other nodes wait for the command, so its commit skips `commit_delay`
  detail::call_lane lane = {};
  detail::http_caller http = {};
};

/// The outcome of a local call.
struct local_answer {
  ticket id = {};
  expected<reply> result = {};
  interval retry_after{0};
};

/// The nodes that a client may call from now on, the preferred one first.
struct nodes_known {
  std::vector<member_id> nodes = {};
};

/// An admin request made at this node. An `order_done` with the same ticket follows once it is
/// committed or refused.
struct local_order {
  ticket id = {};
  order what = {};
  instant deadline = {}; ///< a sent request then fails with `outcome_unknown`; none: the default
};

/// Requests a snapshot of all applied entries. An `order_done` with the same ticket follows once
/// the snapshot is stored.
struct order_snapshot {
  ticket id = {};
};

/// The result of an admin request: the index of the configuration with the change, or of the last
/// entry that the snapshot covers.
struct order_done {
  ticket id = {};
  expected<log_index> result = {};
};

/// The node is about to stop, but still serves. A `leave_cluster` follows.
struct stop_announced {};

/// Makes the node leave the cluster within `limit`. A `leave_ended` follows.
struct leave_cluster {
  interval limit{0};      ///< 0: the monitor's `leave_limit`
  bool keep_seat = false; ///< only stop: hand over leadership and answer the open calls
  /// With `keep_seat`: a durable node first offers its seat to the others. Any other node leaves.
  bool steps_aside = false;
};

/// The leave has ended, complete or not. The driver can now stop the node.
struct leave_ended {
  leave_outcome how = leave_outcome::left;
  std::string detail = {};
  bool without_seat = false; ///< as in `leave_result`
  std::string warning = {};  ///< as in `leave_result`
};

/// This node is no longer a member, even if its copy of the roster still lists it.
struct sent_away {
  member_id leader = {}; ///< of the cluster that this node belonged to
};

/// The node has lost its place and its calls have ended, or it was chosen to restore a backup. The
/// driver now replaces it with a new incarnation, which enters `cluster` or founds one.
struct enter_again {
  cluster_id cluster = {};
  configuration_ptr roster = nullptr; ///< the newest in the log, if any; its members are seeds
  backup_id restore = {};             ///< if set, the incarnation founds a cluster with this backup
  bool pinned = false;                ///< the last pin that the node knew was a lasting pin
};

/// Allows or forbids this node to lead a group in which it is the only voter. A node that resumes
/// such a group does not lead until it receives this notice.
struct lead_alone {
  bool allowed = true;
};

/// Makes the forwarder reject new calls, and send `calls_drained` once the open calls are answered.
struct drain_calls {};

/// All open calls are answered.
struct calls_drained {};

/// The members and their addresses, as a client has received them from its node.
struct members_heard {
  std::vector<member_place> members = {};
};

struct notice_types
    : type_list<store_write, store_written, store_failed, apply_entries, restore_snapshot,
                take_snapshot, applied_through, snapshot_taken, write_down, not_written,
                stage_snapshot, snapshot_staged, machine_failed, rebuild_state, core_view,
                pulled_entries, pulled_chunk, pulled_divergence, stored_through, leader_hint,
                found_cluster, entered_cluster, track_members, change_roster, change_voters,
                change_taken, transfer_leadership, propose, proposed, read_request, read_ready,
                applied_outcomes, ask_replica, replica_answer, peer_lost, local_call, local_answer,
                node_event, nodes_known, seed_met, local_order, order_snapshot, order_done,
                leave_cluster, leave_ended, sent_away, drain_calls, calls_drained, members_heard,
                seed_places, cluster_met, lead_alone, seed_refused, peer_reached, found_together,
                peer_connected, enter_again, compare_digests, digests_compared, entries_stored,
                read_stored, stored_read, store_chunk, drop_chunks, chunk_stored, discard_later,
                relay_chosen, keep_fresh, stop_announced, entries_awaited, state_judged,
                digest_state, state_digested, mark_state, verdict_taken> {};

/// Any notice between the components of a node.
using sibling_message = flat_variant<notice_types>;

} // namespace understudy
