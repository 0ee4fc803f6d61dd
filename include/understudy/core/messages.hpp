// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Every message between nodes, by the component that sends it.
///
/// A message is a struct and a row of the table at the end of this file. Its `fields` lists the
/// fields in the order of their encoding, which the files in tests/unit/cluster/protocol/golden
/// pin. A new field goes into `added_in_protocol` (versions/protocol_fields.hpp).
///
/// The driver identifies the sender by the connection, whatever a message claims (T6). No message
/// contains a reading of the sender's clock. A deadline travels as the time that is left.

#include <understudy/core/configuration.hpp>
#include <understudy/core/divergence.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/member_report.hpp>
#include <understudy/core/node_state.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/core/state_verdict.hpp>
#include <understudy/detail/base/core/log/backup_id.hpp>
#include <understudy/detail/base/core/log/ballot.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/entry_run.hpp>
#include <understudy/detail/base/core/log/log_space.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/members/member_place.hpp>
#include <understudy/detail/base/core/tools/flat_variant.hpp>
#include <understudy/detail/base/core/versions/protocol_fields.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/base/core/versions/recorded_layout.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace understudy {

// -- raft core to raft core ---------------------------------------------------------------------

/// The round of an election. A pre-vote raises no term (thesis §9.6), so a node that was cut off
/// does not disturb a healthy group when it returns.
enum class round : std::uint8_t { pre_vote = 0, vote = 1 };

/// RequestVote (§5.2).
struct request_vote {
  term_number term; ///< the term the candidate has, or in a pre-vote would have
  enum round round = round::vote;
  log_position last = {};   ///< the end of the candidate's log
  log_index entered = {};   ///< the entry that admitted the candidate: tells removed from new
  bool by_transfer = false; ///< the leader asked the candidate to campaign

  void fields(auto visit) { visit(term, round, last, entered, by_transfer); }
};

/// The result of a vote request.
enum class verdict : std::uint8_t {
  granted = 0,
  refused = 1,      ///< the voter chose another candidate, or the request is out of date
  newer_log = 2,    ///< the voter's own log is newer
  hears_leader = 3, ///< not now: the voter has a leader (thesis §4.2.3), or is storing a vote
  removed = 4,      ///< a committed configuration shows that the candidate was removed
};

/// The reply to `request_vote`. It counts only for the same term and round (E15).
struct vote_reply {
  term_number term; ///< the voter's own term, also in a pre-vote (E7, E9)
  enum round round = round::vote;
  term_number asked = {}; ///< the term that was asked for
  enum verdict verdict = verdict::refused;

  void fields(auto visit) { visit(term, round, asked, verdict); }
};

/// AppendEntries (§5.3); heartbeat and commit notice when it is empty.
struct append_entries {
  term_number term;
  log_position previous = {};
  entry_run entries = {};
  log_index commit = {};
  generation stream = {};     ///< echoed: identifies the leader's progress record of the peer (R4)
  generation attempt = {};    ///< echoed: numbers the attempts to find where the logs agree
  generation read_round = {}; ///< echoed: proves that the leader led when the round was sent

  void fields(auto visit) { visit(term, previous, entries, commit, stream, attempt, read_round); }
};

/// The reply to `append_entries`. A node sends it only when the state that it confirms is durable.
/// With a slow disk, an early reply that confirms less comes first.
struct append_reply {
  term_number term;
  bool accepted = false;
  log_index match = {}; ///< accepted: the log equals the leader's up to here, durably
  /// If refused: a position at which the logs may agree. If accepted: the position up to which the
  /// logs are equal, which is beyond `match` if the disk is full.
  log_position hint = {};
  generation stream = {};
  generation attempt = {};
  generation read_round = {};
  bool unfit = false; ///< the sender's state machine has stopped: it should not lead or get a seat
  bool loading = false;  ///< the sender is loading its data, and so should not lead yet
  bool busy = false;     ///< the sender is loading because it reads or writes a snapshot
  interval sync_time{0}; ///< of a slow disk. A sender that is loading leaves it out
  log_space space = log_space::ample; ///< a sender that is loading or slow leaves it out
  interval calendar{0}; ///< the sender's wall clock as the time since 1970; 0: it is not needed

  void fields(auto visit) {
    visit(term, accepted, match, hint, stream, attempt, read_round, unfit);
    detail::added_in_protocol<13>(visit, loading, busy, sync_time, space, calendar);
  }
};

/// InstallSnapshot (§7) with one chunk.
struct install_snapshot {
  term_number term;
  snapshot_chunk chunk = {};
  generation stream = {};

  void fields(auto visit) { visit(term, chunk, stream); }
};

/// Reports the received bytes of a snapshot. `done` is set once it is durable and installed.
struct snapshot_reply {
  term_number term;
  snapshot_key key = {};
  std::uint64_t received = 0;
  bool done = false;
  generation stream = {};

  void fields(auto visit) { visit(term, key, received, done, stream); }
};

/// Asks the receiver to campaign immediately, to transfer leadership (thesis §3.10).
struct timeout_now {
  term_number term;

  void fields(auto visit) { visit(term); }
};

/// Asks the leader for the turn to write a large snapshot (raft_core/snapshot_turn.hpp).
struct turn_request {
  term_number term;

  void fields(auto visit) { visit(term); }
};

/// The reply to `turn_request`. A voter without the turn asks again.
struct turn_reply {
  term_number term;
  bool granted = false;

  void fields(auto visit) { visit(term, granted); }
};

// -- listener puller to any raft core, and back --------------------------------------------------

/// Requests the committed entries after `from`. The source holds it until it has something to send.
struct pull_request {
  cluster_id cluster;
  generation ask = {};    ///< echoed, so that the puller can drop late replies
  log_position from = {}; ///< the puller has stored all entries up to here
  interval wait{0};       ///< maximum time for which the source may hold the request
  std::uint32_t bytes_max = 1 << 20;
  snapshot_key resume = {}; ///< a partly received snapshot
  std::uint64_t received = 0;

  void fields(auto visit) { visit(cluster, ask, from, wait, bytes_max, resume, received); }
};

/// Lets a source send further replies to the request `ask`. Each continues the previous reply, for
/// as long as that reply `has_more`. A source that has forgotten the request refuses.
struct pull_more {
  generation ask = {};
  std::uint32_t replies = 1; ///< in all, including those that were sent already
  std::uint32_t bytes_max = 1 << 20;
  log_position stored = {}; ///< the puller has stored all entries up to here

  void fields(auto visit) { visit(ask, replies, bytes_max, stored); }
};

/// The kind of a `pull_reply`.
enum class pull_verdict : std::uint8_t {
  entries = 0,  ///< entries, perhaps none, that follow `from`
  snapshot = 1, ///< a snapshot chunk, because the source's log begins after `from`
  behind = 2,   ///< the source has not committed up to `from` itself
  diverged = 3, ///< the source has another term at `from`
  refused = 4,  ///< wrong cluster, not a voter, or too many waiting pulls: try another source
};

/// The entries after `from`, without a gap. It never contains uncommitted entries (M19).
struct pull_reply {
  generation ask = {};
  pull_verdict verdict = pull_verdict::entries;
  log_position previous = {};
  entry_run entries = {};
  log_index commit = {};
  std::optional<snapshot_chunk> chunk = {};
  term_number term = {};     ///< the source's term; a hint, with no authority
  member_id leader = {};     ///< the leader, as far as the source knows
  interval leader_silent{0}; ///< time since the source's last contact with that leader
  /// Time before that contact at which `commit` last covered all that the leader had committed.
  interval trails{0};

  /// Returns true if the source has further committed entries, or further chunks of this snapshot.
  [[nodiscard]] bool has_more() const {
    return chunk ? !chunk->last() : !entries.empty() && entries.back().index < commit;
  }

  void fields(auto visit) {
    visit(ask, verdict, previous, entries, commit, chunk, term, leader, leader_silent);
    detail::added_in_protocol<13>(visit, trails);
  }
};

// -- membership monitor to membership monitor ----------------------------------------------------

/// Asks a seed for its cluster and the number of members, before founding or entering (S8).
struct census_request {
  bool founding = false;

  void fields(auto visit) { visit(founding); }
};

/// The reply to `census_request`. `cluster` is none if the sender knows no cluster.
struct census_reply {
  cluster_id cluster = {};
  std::uint32_t members = 0;
  member_id leader = {};
  std::string leader_address = {};
  bool founding = false;    ///< the sender is still founding a cluster
  log_index committed = {}; ///< index of the sender's committed configuration; 0: none yet
  log_index applied = {};   ///< the last entry that the sender has applied; 0: it does not lead

  void fields(auto visit) {
    visit(cluster, members, leader, leader_address, founding, committed);
    detail::added_in_protocol<13>(visit, applied);
  }
};

/// Asks the leader to append a new incarnation to the roster. Idempotent (B12).
struct enter_request {
  cluster_id cluster = {}; ///< set if the node may enter only this cluster
  member newcomer = {};
  /// Index of a configuration committed before the newcomer's first request. A cluster that has
  /// forgotten later departures cannot tell a new request from a departed member's delayed request.
  log_index since = {};

  void fields(auto visit) {
    visit(cluster, newcomer, since);
    detail::added_in_protocol<13>(visit, newcomer.zone);
  }
};

/// The reply to `enter_request`. On success the roster shows the count and the newcomer's rank.
struct enter_reply {
  errc code = errc::none;
  std::string detail = {};
  placed_configuration roster = {}; ///< committed, with the newcomer in it
  member_id leader = {};
  std::string leader_address = {};

  void fields(auto visit) { visit(code, detail, roster, leader, leader_address); }
};

/// The state of a node that founds a cluster together with others.
struct founding_report {
  std::uint32_t expect = 0;        ///< number of founders, the sender included
  std::uint32_t seen = 0;          ///< number of founders that the sender has contact with
  member self = {};                ///< as the roster is to show it
  bool claims = false;             ///< the sender asks for votes in the term of `vote`
  ballot vote = {};                ///< durable, like all that follows
  term_number stored = {};         ///< term of the first configuration in the log
  placed_configuration first = {}; ///< that configuration, unless the receiver has it
  bool bootstraps = false;         ///< an operator has requested the bootstrap; not durable

  void fields(auto visit) {
    visit(expect, seen, self, claims, vote, stored, first);
    detail::added_in_protocol<13>(visit, self.zone, bootstraps);
  }
};

/// The state of a node that knows no cluster, and waits for a node to restore a backup.
struct restore_report {
  std::uint32_t expect = 0; ///< number of nodes that take part, the sender included
  member self = {};
  bool restores = false; ///< the sender was started with `restore`
  backup_offer offer = {};
  std::uint64_t number = 0; ///< counts the sender's reports, from 1
  member_id choice = {};    ///< the node that should restore; none: no node may yet
  std::uint64_t echo = 0;   ///< `number` of the newest report that the sender has from `choice`
  bool bootstraps = false;  ///< as in `founding_report`

  void fields(auto visit) {
    visit(expect, self, restores, offer.backup.cluster, offer.backup.last, offer.trouble, number,
          choice, echo);
    detail::added_in_protocol<13>(visit, bootstraps);
  }
};

/// Asks the leader for a seat. The sender has a claim to vote, and holds the data (S4, S9).
struct seat_request {
  log_position last = {};

  void fields(auto visit) { visit(last); }
};

/// A heartbeat from every member to the leader, which can then tell failed from idle members.
/// Voters in zones also send it to each other (membership_monitor/seats/voter_links.hpp).
struct presence {
  std::vector<member_id> unheard = {}; ///< the voters from which this voter receives nothing

  void fields(auto visit) { detail::added_in_protocol<13>(visit, unheard); }
};

/// An admin request from a member's monitor to the leader.
struct order_request {
  ticket id = {};
  order what = {};

  void fields(auto visit) { visit(id, what); }
};

/// The result of an admin request. The leader sends it on commit, or as soon as it refuses.
struct order_reply {
  ticket id = {};
  expected<log_index> result = {};

  void fields(auto visit) { visit(id, result); }
};

/// Digests of applied entries, from a member to the leader and back.
struct digest_report {
  bool is_reply = false;
  std::vector<digest_sum> sums = {}; ///< by index
  digest_sum state = {};             ///< in place of the sums: see `state_digested`
  detail::witness sender = {};

  void fields(auto visit) {
    visit(is_reply, sums);
    detail::added_in_protocol<13>(visit, state, sender.verdict, sender.is_trusted,
                                  sender.copied_at);
  }
};

/// A message between the leader and a member that cannot reach it
/// (membership_monitor/entering/relaying.hpp).
struct relayed {
  /// On the first hop, the receiver; none: the relay's leader. On the last hop, the origin.
  member_id peer = {};
  bool is_last_hop = false;
  std::variant<census_request, census_reply, order_request, order_reply, enter_request, enter_reply>
      what = {};

  void fields(auto visit) { visit(peer, is_last_hop, what); }
};

/// The progress of a member's stop.
enum class stop_step : std::uint8_t {
  none = 0,      ///< the member continues
  announced = 1, ///< it still serves, but is about to stop
  due = 2,       ///< it waits only for the leader's decision on its seat
};

/// Reports to the leader how the sender stops, and whether it has begun to.
struct stop_report {
  stop_kind kind = stop_kind::leave;
  stop_step step = stop_step::none;
  log_index roster = {}; ///< the sender's newest committed configuration

  friend bool operator==(const stop_report&, const stop_report&) = default;

  void fields(auto visit) { visit(kind, step, roster); }
};

/// Replies to a stop that is due. The configuration at `roster` has the leader's decision.
struct stop_decided {
  log_index roster = {};

  void fields(auto visit) { visit(roster); }
};

struct member_silence {
  member_id who = {};
  interval length{0};

  template <class Archive> void serialize(Archive& archive) { archive(who, length); }
};

/// The members whose messages the leader misses. Its successor continues to count their silence.
struct silence_report {
  std::vector<member_silence> members = {};

  void fields(auto visit) { visit(members); }
};

namespace detail {

/// Reports that the sender is about to shut down, and keeps its seat. The receiver confirms it.
struct shutdown_report {
  bool is_reply = false;

  template <class Archive> void serialize(Archive& archive) { archive(is_reply); }
};

} // namespace detail

// -- surveyor to surveyor ------------------------------------------------------------------------

/// Asks a member for its report.
struct survey_request {
  ticket id = {};
  member_id without = {}; ///< the leader adds a forecast for the failure of this member

  void fields(auto visit) { visit(id, without); }
};

struct survey_reply {
  ticket id = {};
  std::shared_ptr<const member_report> report = {}; ///< a pointer keeps all messages small

  void fields(auto visit) { visit(id, report); }
};

// -- clients and request forwarders --------------------------------------------------------------

/// One request in transit. The sender chooses `id`, and the reply echoes it.
struct request {
  ticket id = {};
  request_body body = {};
  interval time_left{0}; ///< until the caller stops waiting
  /// A command must follow all numbers of its session below this number; 0: it has no order.
  request_number follows = {};
};

/// A batch of requests. The receiver never forwards a batch that is already `forwarded` (C5).
struct requests {
  bool forwarded = false;
  std::vector<request> batch = {};

  void fields(auto visit) { visit(forwarded, batch); }
};

/// The requests of a member that cannot reach the leader, on their way to or from its relay. The
/// relay checks that they use no other member's session, and sets `forwarded`.
struct relayed_requests {
  bool forwarded = false;
  std::vector<request> batch = {};

  void fields(auto visit) { visit(forwarded, batch); }
};

/// The outcome of one request.
struct answer {
  ticket id = {};
  expected<reply> result = {};
  interval retry_after{0}; ///< with `overloaded`: time to wait before a retry
};

/// Replies to `requests`, in any order.
struct answers {
  std::vector<answer> batch = {};

  void fields(auto visit) { visit(batch); }
};

/// Requests the member list. The node holds the request until it has a newer list than the sender.
struct members_request {
  cluster_id cluster = {}; ///< the cluster that the sender knows, if any
  log_index known = {};    ///< index of the newest configuration that the sender has

  void fields(auto visit) { visit(cluster, known); }
};

/// All members of a committed configuration, in join order.
struct members_reply {
  cluster_id cluster = {};
  log_index index = {}; ///< of that configuration
  std::vector<member_place> members = {};
  detail::struct_marks marks = {}; ///< of that configuration's layout

  void fields(auto visit) {
    visit(cluster, index, members);
    detail::added_in_protocol<13>(visit, marks.version, marks.newest);
  }
};

// -- the table -----------------------------------------------------------------------------------

/// The actors of a node that exchange messages with other nodes. A client has only `forwarder`.
enum class actor_kind : std::uint8_t { core, puller, monitor, forwarder };
inline constexpr std::size_t actor_kind_count = 4;

/// The properties of one type of message.
struct message_info {
  enum flag : std::uint8_t {
    by_clients = 1,    ///< clients may send it, as well as nodes
    by_operators = 2,  ///< operators may send it, as well as nodes
    never_dropped = 4, ///< a full send queue keeps it
    promise = 8,       ///< a restarted node withholds it at first (protocol/first_contacts.hpp)
  };

  std::string_view name;
  std::uint8_t kind = 0;   ///< the number in the frame header, from 16 on; never reused
  std::uint32_t since = 0; ///< the first protocol version that has the message
  actor_kind sender = {};
  actor_kind receiver = {};
  std::uint8_t flags = 0;
};

namespace detail::message_rows {

template <class M> struct row : message_info {};

template <class... Ms> struct table {
  using types = type_list<Ms...>;

  constexpr explicit table(row<Ms>... all) : rows{all...} {}

  std::array<message_info, sizeof...(Ms)> rows;
};

using enum actor_kind;
using enum message_info::flag;

/// The table of messages. A new row goes to the end.
inline constexpr table messages{
    // name, kind, since, sender, receiver, flags
    row<request_vote>{{"request_vote", 16, 1, core, core, promise}},
    row<vote_reply>{{"vote_reply", 17, 1, core, core, promise}},
    row<append_entries>{{"append_entries", 18, 1, core, core}},
    row<append_reply>{{"append_reply", 19, 1, core, core, promise}},
    row<install_snapshot>{{"install_snapshot", 20, 1, core, core}},
    row<snapshot_reply>{{"snapshot_reply", 21, 1, core, core, promise}},
    row<timeout_now>{{"timeout_now", 22, 1, core, core}},
    row<pull_request>{{"pull_request", 23, 1, puller, core}},
    row<pull_reply>{{"pull_reply", 24, 1, core, puller}},
    row<census_request>{{"census_request", 25, 1, monitor, monitor, by_operators}},
    row<census_reply>{{"census_reply", 26, 1, monitor, monitor}},
    row<enter_request>{{"enter_request", 27, 1, monitor, monitor}},
    row<enter_reply>{{"enter_reply", 28, 1, monitor, monitor}},
    row<seat_request>{{"seat_request", 29, 1, monitor, monitor}},
    row<presence>{{"presence", 30, 1, monitor, monitor}},
    row<order_request>{{"order_request", 31, 1, monitor, monitor, by_operators}},
    row<order_reply>{{"order_reply", 32, 1, monitor, monitor, never_dropped}},
    row<requests>{{"requests", 33, 1, forwarder, forwarder, by_clients | by_operators}},
    row<answers>{{"answers", 34, 1, forwarder, forwarder, never_dropped}},
    row<members_request>{{"members_request", 35, 2, forwarder, forwarder, by_clients}},
    row<members_reply>{{"members_reply", 36, 2, forwarder, forwarder}},
    row<founding_report>{{"founding_report", 40, 4, monitor, monitor}},
    row<survey_request>{{"survey_request", 41, 5, monitor, monitor}},
    row<survey_reply>{{"survey_reply", 42, 5, monitor, monitor}},
    row<digest_report>{{"digest_report", 43, 6, monitor, monitor}},
    row<pull_more>{{"pull_more", 44, 6, puller, core}},
    row<turn_request>{{"turn_request", 45, 6, core, core}},
    row<turn_reply>{{"turn_reply", 46, 6, core, core}},
    row<restore_report>{{"restore_report", 47, 6, monitor, monitor}},
    row<relayed>{{"relayed", 48, 6, monitor, monitor}},
    row<relayed_requests>{{"relayed_requests", 49, 6, forwarder, forwarder}},
    row<stop_report>{{"stop_report", 50, 8, monitor, monitor}},
    row<stop_decided>{{"stop_decided", 51, 8, monitor, monitor}},
    row<silence_report>{{"silence_report", 52, 8, monitor, monitor}},
    row<shutdown_report>{{"shutdown_report", 53, 10, monitor, monitor}},
};

} // namespace detail::message_rows

struct peer_message_types : decltype(detail::message_rows::messages)::types {};

/// Any message between nodes.
using peer_message = flat_variant<peer_message_types>;

/// The properties of all messages, in the order of `peer_message`.
inline constexpr const auto& message_table = detail::message_rows::messages.rows;

/// The index of `M` in `peer_message` and `message_table`. For other types it is the table's size.
template <class M> inline constexpr std::size_t message_index_of = index_in<M, peer_message_types>;

template <class M>
concept is_peer_message = (message_index_of<M> < message_table.size());

/// Returns the row of `what`.
[[nodiscard]] inline const message_info& info_of(const peer_message& what) {
  return message_table[what.index()];
}

} // namespace understudy
