// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares each peer message and each notice to CAF. Only the typed actors of applications need
/// this, because the node's own actors exchange variants (actors/shell/mail.hpp).

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/parts/part_port.hpp>

UNDERSTUDY_LIBRARY_MESSAGES(
    understudy::member_id, understudy::outbound, understudy::store_write, understudy::store_written,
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
    understudy::peer_connected, understudy::enter_again, understudy::compare_digests,
    understudy::digests_compared, understudy::entries_stored, understudy::read_stored,
    understudy::stored_read, understudy::store_chunk, understudy::drop_chunks,
    understudy::chunk_stored, understudy::discard_later, understudy::relay_chosen,
    understudy::keep_fresh, understudy::stop_announced, understudy::entries_awaited,
    understudy::state_judged, understudy::digest_state, understudy::state_digested,
    understudy::mark_state, understudy::verdict_taken)

UNDERSTUDY_MESSAGES_IN(understudy::peer_message_types)
