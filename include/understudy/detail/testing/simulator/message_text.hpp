// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Summarizes messages in human-readable form: a name and a few key numbers.

#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <variant>

namespace understudy::testing {

/// A name, and up to four numbers with labels. Cheap to make: text is only built when it is read.
struct summary {
  std::string_view name = {};
  std::array<std::string_view, 4> labels = {};
  std::array<std::uint64_t, 4> values = {};
};

namespace detail {

/// Selects the fields that a trace shows for a message. An empty name stands for the name in
/// `message_table`.
struct peer_summaries {
  summary operator()(const auto&) const { return {}; }
  summary operator()(const request_vote& m) const {
    return {m.round == round::pre_vote ? "request_pre_vote" : "",
            {"term", "last", "of"},
            {m.term.value, m.last.index.value, m.last.term.value}};
  }
  summary operator()(const vote_reply& m) const {
    return {m.round == round::pre_vote ? "pre_vote_reply" : "",
            {"term", "asked", "verdict"},
            {m.term.value, m.asked.value, static_cast<std::uint64_t>(m.verdict)}};
  }
  summary operator()(const append_entries& m) const {
    return {.labels = {"term", "behind", "count", "commit"},
            .values = {m.term.value, m.previous.index.value, m.entries.size(), m.commit.value}};
  }
  summary operator()(const append_reply& m) const {
    if (m.accepted)
      return {.labels = {"term", "match"}, .values = {m.term.value, m.match.value}};
    return {"append_refused", {"term", "hint"}, {m.term.value, m.hint.index.value}};
  }
  summary operator()(const install_snapshot& m) const {
    return {.labels = {"term", "at", "offset", "size"},
            .values = {m.term.value, m.chunk.key.at.index.value, m.chunk.offset, m.chunk.size}};
  }
  summary operator()(const snapshot_reply& m) const {
    return {.labels = {"term", "at", "received", "done"},
            .values = {m.term.value, m.key.at.index.value, m.received, m.done ? 1u : 0u}};
  }
  summary operator()(const timeout_now& m) const {
    return {.labels = {"term"}, .values = {m.term.value}};
  }
  summary operator()(const pull_request& m) const {
    return {.labels = {"ask", "behind", "of"},
            .values = {m.ask.value, m.from.index.value, m.from.term.value}};
  }
  summary operator()(const pull_more& m) const {
    return {.labels = {"ask", "replies", "stored"},
            .values = {m.ask.value, m.replies, m.stored.index.value}};
  }
  summary operator()(const turn_request& m) const {
    return {.labels = {"term"}, .values = {m.term.value}};
  }
  summary operator()(const turn_reply& m) const {
    return {.labels = {"term", "granted"}, .values = {m.term.value, m.granted ? 1u : 0u}};
  }
  summary operator()(const pull_reply& m) const {
    return {.labels = {"ask", "verdict", "count", "commit"},
            .values = {m.ask.value, static_cast<std::uint64_t>(m.verdict), m.entries.size(),
                       m.commit.value}};
  }
  summary operator()(const census_request& m) const {
    return {.labels = {"founding"}, .values = {m.founding ? 1u : 0u}};
  }
  summary operator()(const census_reply& m) const {
    return {.labels = {"members", "founding"}, .values = {m.members, m.founding ? 1u : 0u}};
  }
  summary operator()(const enter_reply& m) const {
    return {.labels = {"code", "roster"},
            .values = {static_cast<std::uint64_t>(m.code), m.roster.index.value}};
  }
  summary operator()(const seat_request& m) const {
    return {.labels = {"last"}, .values = {m.last.index.value}};
  }
  summary operator()(const order_request& m) const {
    return {.labels = {"kind"}, .values = {m.what.index()}};
  }
  summary operator()(const order_reply& m) const {
    return {.labels = {"ok"}, .values = {m.result ? 1u : 0u}};
  }
  summary operator()(const requests& m) const {
    return {.labels = {"count", "forwarded"}, .values = {m.batch.size(), m.forwarded ? 1u : 0u}};
  }
  summary operator()(const relayed& m) const {
    return {.labels = {"kind", "last_hop"}, .values = {m.what.index(), m.is_last_hop ? 1u : 0u}};
  }
  summary operator()(const relayed_requests& m) const {
    return {.labels = {"count", "forwarded"}, .values = {m.batch.size(), m.forwarded ? 1u : 0u}};
  }
  summary operator()(const answers& m) const {
    const bool failed = !m.batch.empty() && !m.batch.front().result;
    return {.labels = {"count", "first"},
            .values
            = {m.batch.size(),
               failed ? static_cast<std::uint64_t>(m.batch.front().result.error().code) : 0u}};
  }
  summary operator()(const members_request& m) const {
    return {.labels = {"known"}, .values = {m.known.value}};
  }
  summary operator()(const members_reply& m) const {
    return {.labels = {"index", "members"}, .values = {m.index.value, m.members.size()}};
  }
  summary operator()(const survey_request& m) const {
    return {.labels = {"id"}, .values = {m.id.value}};
  }
  summary operator()(const survey_reply& m) const {
    return {.labels = {"id"}, .values = {m.id.value}};
  }
  summary operator()(const founding_report& m) const {
    return {.labels = {"term", "claims", "stored", "seen"},
            .values = {m.vote.term.value, m.claims ? 1u : 0u, m.stored.value, m.seen}};
  }
  summary operator()(const stop_report& m) const {
    return {.labels = {"step", "roster"},
            .values = {static_cast<std::uint64_t>(m.step), m.roster.value}};
  }
  summary operator()(const restore_report& m) const {
    return {.labels = {"number", "votes", "echo"},
            .values = {m.number, m.choice ? 1u : 0u, m.echo}};
  }
};

/// The names of notices, in the order of `sibling_message`.
inline constexpr std::array<std::string_view, notice_types::size> notice_names{
    "store_write",      "store_written",     "store_failed",        "apply_entries",
    "restore_snapshot", "take_snapshot",     "applied_through",     "snapshot_taken",
    "write_down",       "not_written",       "stage_snapshot",      "snapshot_staged",
    "machine_failed",   "rebuild_state",     "core_view",           "pulled_entries",
    "pulled_chunk",     "pulled_divergence", "stored_through",      "leader_hint",
    "found_cluster",    "entered_cluster",   "track_members",       "change_roster",
    "change_voters",    "change_taken",      "transfer_leadership", "propose",
    "proposed",         "read_request",      "read_ready",          "applied_outcomes",
    "ask_replica",      "replica_answer",    "peer_lost",           "local_call",
    "local_answer",     "node_event",        "nodes_known",         "seed_met",
    "local_order",      "order_snapshot",    "order_done",          "leave_cluster",
    "leave_ended",      "sent_away",         "drain_calls",         "calls_drained",
    "members_heard",    "seed_places",       "cluster_met",         "lead_alone",
    "seed_refused",     "peer_reached",      "found_together",      "peer_connected",
    "enter_again",      "compare_digests",   "digests_compared",    "entries_stored",
    "read_stored",      "stored_read",       "store_chunk",         "drop_chunks",
    "chunk_stored",     "discard_later",     "relay_chosen",        "keep_fresh",
    "stop_announced",   "entries_awaited",   "state_judged",        "digest_state",
    "state_digested",   "mark_state",        "verdict_taken"};

} // namespace detail

[[nodiscard]] inline summary summary_of(const peer_message& what) {
  auto result = what.visit(detail::peer_summaries{});
  if (result.name.empty())
    result.name = info_of(what).name;
  return result;
}

[[nodiscard]] inline summary summary_of(const sibling_message& what) {
  return {detail::notice_names[what.index()], {}, {}};
}

} // namespace understudy::testing
