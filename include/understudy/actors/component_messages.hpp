// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares each peer message and each notice to CAF. Only the typed actors of applications need
/// this, because the node's own actors exchange variants (actors/mail.hpp).

#include <understudy/actors/caf_version.hpp>
#include <understudy/actors/public_messages.hpp>
#include <understudy/parts/part_port.hpp>

#include <cstdint>

namespace understudy::detail {

inline constexpr std::uint16_t component_message_ids = public_message_ids + 200;

} // namespace understudy::detail

UNDERSTUDY_MESSAGES_FROM(
    understudy_components, ::understudy::detail::component_message_ids, understudy::member_id,
    understudy::outbound, understudy::request_vote, understudy::vote_reply,
    understudy::append_entries, understudy::append_reply, understudy::install_snapshot,
    understudy::snapshot_reply, understudy::timeout_now, understudy::pull_request,
    understudy::pull_reply, understudy::census_request, understudy::census_reply,
    understudy::enter_request, understudy::enter_reply, understudy::seat_request,
    understudy::presence, understudy::order_request, understudy::order_reply, understudy::requests,
    understudy::answers, understudy::members_request, understudy::members_reply,
    understudy::founding_report, understudy::store_write, understudy::store_written,
    understudy::store_failed, understudy::apply_entries, understudy::restore_snapshot,
    understudy::take_snapshot, understudy::applied_through, understudy::snapshot_taken,
    understudy::write_down, understudy::not_written, understudy::stage_snapshot,
    understudy::snapshot_staged, understudy::machine_failed, understudy::rebuild_state,
    understudy::core_view, understudy::pulled_entries, understudy::pulled_chunk,
    understudy::pulled_divergence, understudy::stored_through, understudy::leader_hint,
    understudy::found_cluster, understudy::entered_cluster, understudy::track_members,
    understudy::change_roster, understudy::change_voters, understudy::change_taken,
    understudy::transfer_leadership, understudy::propose, understudy::proposed,
    understudy::read_request, understudy::read_ready, understudy::applied_outcomes,
    understudy::ask_replica, understudy::replica_answer, understudy::peer_lost,
    understudy::local_call, understudy::local_answer, understudy::nodes_known, understudy::seed_met,
    understudy::local_order, understudy::order_snapshot, understudy::order_done,
    understudy::leave_cluster, understudy::leave_ended, understudy::sent_away,
    understudy::drain_calls, understudy::calls_drained, understudy::members_heard,
    understudy::seed_places, understudy::cluster_met, understudy::lead_alone,
    understudy::seed_refused, understudy::peer_reached, understudy::found_together,
    understudy::survey_request, understudy::survey_reply)
