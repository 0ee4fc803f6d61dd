// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides which errors end a call, and which only end an attempt (C4, C6).
///
/// A caller never receives "not applied" unless that is certain. An error describes only one
/// attempt. An earlier attempt that ended without a reply may have applied the request.

#include <understudy/core/errors.hpp>
#include <understudy/detail/engine/request_forwarder/call.hpp>

#include <cstdint>
#include <string>
#include <utility>
#include <variant>

namespace understudy {

/// The meaning of an error for the attempt that received it.
enum class attempt_meaning : std::uint8_t {
  final_word,   ///< decided by the log, the state machine or the call's own conditions
  refused,      ///< the request was refused, and a retry would be refused too
  crowded,      ///< temporarily refused for lack of space
  elsewhere,    ///< this node could not serve the request, but another node can
  unknown,      ///< the request may have been applied
  session_gone, ///< the session is not open, so this attempt applied nothing
  early, ///< the leader lacks an earlier command, which only the owner of the session can send
};

/// Classifies an error code.
[[nodiscard]] constexpr attempt_meaning meaning_of(errc code) {
  switch (code) {
  case errc::overloaded:
  case errc::storage_full:
    return attempt_meaning::crowded;
  case errc::too_large:
  case errc::rejected:
  case errc::undecodable:
  case errc::version_not_in_use:
    return attempt_meaning::refused;
  case errc::removed:
  case errc::no_leader:
  case errc::not_leader:
  case errc::stopped:
  case errc::machine_stopped:
  case errc::busy:
  case errc::timed_out:
  case errc::version_unsupported:
  case errc::node_broken:
    return attempt_meaning::elsewhere;
  case errc::outcome_unknown:
    return attempt_meaning::unknown;
  case errc::session_unknown:
    return attempt_meaning::session_gone;
  case errc::out_of_order:
    return attempt_meaning::early;
  case errc::none:
  case errc::invalid_option:
  case errc::cluster_exists:
  case errc::another_founder:
  case errc::cluster_mismatch:
  case errc::service_mismatch:
  case errc::directory_copied:
  case errc::directory_outdated:
  case errc::history_lost:
  case errc::duplicate_id:
  case errc::no_seed_answers:
  case errc::not_admitted:
  case errc::too_many_sessions:
  case errc::sequence_reused:
  case errc::already_answered:
  case errc::not_applied:
  case errc::reply_too_large:
  case errc::reply_purged:
  case errc::declined:
  case errc::stale:
  case errc::settings_differ:
  case errc::storage_missing:
  case errc::storage_in_use:
  case errc::storage_foreign:
  case errc::storage_damaged:
  case errc::storage_failed:
  case errc::format_unsupported:
  case errc::quorum_intact:
  case errc::not_trusted:
    return attempt_meaning::final_word;
  }
  return attempt_meaning::final_word;
}

/// The step that follows a failed attempt.
enum class next_step : std::uint8_t {
  answer,  ///< hand the result to the caller
  again,   ///< retry soon
  later,   ///< retry when there may be space
  renew,   ///< certainly not applied in its session, which has ended: use a new session
  settle,  ///< determine the outcome through the log
  give_up, ///< fail with `outcome_unknown`
};

/// Returns the next step for `c` after its latest attempt has failed with `code`.
[[nodiscard]] inline next_step step_after(const call& c, errc code) {
  switch (meaning_of(code)) {
  case attempt_meaning::final_word:
    if (c.settling && code == errc::not_applied)
      return c.refusal ? next_step::answer : next_step::renew;
    return c.settling && code == errc::already_answered ? next_step::give_up : next_step::answer;
  case attempt_meaning::refused:
    if (!c.doubtful)
      return next_step::answer;
    return c.from.is_own() && !c.settling ? next_step::settle : next_step::give_up;
  case attempt_meaning::crowded:
    return c.doubtful || c.from.is_internal() ? next_step::later : next_step::answer;
  case attempt_meaning::elsewhere:
    // A leader returns this error if its state machine has stopped and no voter can replace it.
    if (code == errc::machine_stopped && is_write(c.body))
      return c.doubtful ? next_step::give_up : next_step::answer;
    return next_step::again;
  case attempt_meaning::unknown:
    return next_step::again;
  case attempt_meaning::early:
    if (c.from.is_own())
      return next_step::again;
    return c.doubtful ? next_step::give_up : next_step::answer;
  case attempt_meaning::session_gone:
    if (c.settling)
      return next_step::give_up;
    if (!std::holds_alternative<command>(c.body))
      return next_step::answer;
    if (!c.doubtful)
      return c.from.is_own() ? next_step::renew : next_step::answer;
    return c.from.is_own() ? next_step::settle : next_step::give_up;
  }
  return next_step::give_up;
}

/// Returns the error of a call that an earlier attempt may have applied. `last` is the error of the
/// latest one.
[[nodiscard]] inline failure in_doubt_after(const failure& last) {
  if (last.code == errc::machine_stopped)
    return detail::wrapped(errc::outcome_unknown, {}, last);
  return public_failure(errc::outcome_unknown, "an earlier attempt may have been applied");
}

/// Returns the error of a call whose deadline has passed.
[[nodiscard]] inline failure at_deadline(const call& c) {
  if (in_doubt(c))
    return public_failure(errc::outcome_unknown, "the deadline passed with the request in flight");
  if (c.refusal && !is_write(c.body))
    return detail::partly_public(errc::timed_out, "the deadline passed at a stopped state machine",
                                 ": " + c.refusal->detail);
  if (c.phase != call_phase::held && c.phase != call_phase::paused && c.phase != call_phase::parked
      && c.phase != call_phase::waiting)
    return public_failure(errc::timed_out, "the deadline passed before a reply arrived");
  if (c.crowded && !std::get<command>(c.body).session)
    return public_failure(errc::overloaded,
                          "earlier commands have filled session_window until the deadline");
  return public_failure(errc::no_leader, "the deadline passed before a leader was available");
}

namespace detail {

/// Returns the error of a command that a burst has kept in its line for too long.
[[nodiscard]] inline failure crowded_out(errc code = errc::overloaded) {
  return public_failure(code,
                        "the cluster cannot complete the earlier commands before the deadline");
}

/// Returns true if an attempt has ended in the line of a healthy node. That node knows only the
/// time of the attempt, so its error must let the senders of all releases continue.
[[nodiscard]] inline bool was_crowded_out(errc code, interval retry_after) {
  return code == errc::busy && retry_after > interval{0};
}

/// Returns the error of a command that has expired while `obstacle` held up its session.
[[nodiscard]] inline failure explained(failure expired, const failure& obstacle) {
  const auto meaning = meaning_of(obstacle.code);
  if (meaning == attempt_meaning::crowded && !is_uncertain(expired.code))
    return obstacle;
  if (obstacle.code == expired.code)
    return expired;
  append_public(expired, "; the last attempt failed with " + std::string{to_string(obstacle.code)});
  if (obstacle.detail != obstacle.public_text)
    expired.detail += ": " + obstacle.detail;
  else if (!obstacle.detail.empty())
    append_public(expired, ": " + obstacle.detail);
  return expired;
}

} // namespace detail

} // namespace understudy
