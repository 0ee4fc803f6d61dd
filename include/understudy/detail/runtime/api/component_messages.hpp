// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares each peer message and each notice to CAF. Only the typed actors of applications need
/// this, because the node's own actors exchange variants (actors/shell/mail.hpp).

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/parts/part_port.hpp>

#include <cstddef>
#include <cstdint>
#include <type_traits>

namespace understudy::detail {

inline constexpr std::uint16_t component_message_ids = public_message_ids + 200;

} // namespace understudy::detail

UNDERSTUDY_MESSAGES_FROM(
    understudy_components, ::understudy::detail::component_message_ids, understudy::member_id,
    understudy::outbound, understudy::store_write, understudy::store_written,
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

// The macro needs the name of each type. So these templates declare the rows of `message_table`.
#if UNDERSTUDY_CAF_1

namespace understudy::detail {

/// The block of type ids for peer messages.
struct peer_message_ids {
  static constexpr std::size_t first = public_message_ids + 400;
  static constexpr auto begin = static_cast<caf::type_id_t>(first);
  static constexpr auto end = static_cast<caf::type_id_t>(first + message_table.size());
};

template <caf::type_id_t Id>
concept is_peer_message_id = (Id >= peer_message_ids::begin && Id < peer_message_ids::end);

} // namespace understudy::detail

namespace caf {

template <understudy::is_peer_message M> struct allowed_unsafe_message_type<M> : std::true_type {};

template <understudy::is_peer_message M> struct type_id<M> {
  static constexpr auto value = static_cast<type_id_t>(understudy::detail::peer_message_ids::first
                                                       + understudy::message_index_of<M>);
};

template <understudy::is_peer_message M> struct type_name<M> {
  static constexpr auto value = understudy::message_table[understudy::message_index_of<M>].name;
};

template <type_id_t Id>
  requires understudy::detail::is_peer_message_id<Id>
struct type_by_id<Id> {
  using type = understudy::type_at<static_cast<std::size_t>(Id)
                                       - understudy::detail::peer_message_ids::first,
                                   understudy::peer_message_types>;
};

template <type_id_t Id>
  requires understudy::detail::is_peer_message_id<Id>
struct type_name_by_id<Id> : type_name<type_by_id_t<Id>> {};

} // namespace caf

namespace understudy::detail {

inline const bool peer_messages_declared
    = (caf::init_global_meta_objects<peer_message_ids>(), true);

} // namespace understudy::detail

#else

namespace understudy_messages {

template <understudy::is_peer_message M> std::true_type listed(type_tag<M>);

} // namespace understudy_messages

#endif
