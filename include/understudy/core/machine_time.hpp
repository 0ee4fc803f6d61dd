// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The optional members by which a state machine follows log time and sessions.
///
/// \code
///   std::optional<log_time> due() const;    // returns the earliest deadline
///   R expire(applied_at);                   // handles that deadline, and removes it
///   R end_session(session_id, applied_at);  // releases all that the session holds
///   static constexpr interval time_step = 100ms;
///   static constexpr bool idle_ticks = false; // queries need the time only before a deadline
///   bool needs_ticks() const noexcept;      // or while this returns true
///   static constexpr std::uint32_t sessions_since = 2; // the version that added `end_session`
/// \endcode
///
/// These functions must be deterministic, like `apply`, and cannot refuse. `R` is `void`, or a
/// value for watchers. docs/developing/state-machines.md has the guarantees.

#include <understudy/core/machine_port.hpp>
#include <understudy/core/time.hpp>

#include <concepts>
#include <cstddef>
#include <optional>
#include <type_traits>
#include <variant>

namespace understudy {

/// Maximum number of calls of `expire` for one entry. It never changes, because every release must
/// make the same state of a log.
inline constexpr std::size_t expiries_per_entry = 1'000;

/// A state machine with `expire(applied_at)` and a `due()`, which may lack its `const`.
template <class M>
concept names_deadlines
    = requires(M machine, std::remove_const_t<M> changing, const applied_at at) {
        changing.expire(at);
        { machine.due() } -> std::convertible_to<std::optional<log_time>>;
      };

/// A state machine with `due() const` and `expire(applied_at)`.
template <class M>
concept has_deadlines = names_deadlines<const M>;

/// A state machine with `end_session(session_id, applied_at)`.
template <class M>
concept follows_sessions
    = requires(M machine, session_id id, const applied_at at) { machine.end_session(id, at); };

namespace detail {

/// True unless the state machine or the query `M` declares `idle_ticks = false`.
template <class M>
inline constexpr bool ticks_when_idle = [] {
  if constexpr (requires { M::idle_ticks; })
    return static_cast<bool>(M::idle_ticks);
  else
    return true;
}();

/// The type in which watchers receive a result of `expire` or `end_session`.
template <class R>
using value_or_empty
    = std::conditional_t<std::is_void_v<R>, std::monostate, std::remove_cvref_t<R>>;

} // namespace detail

} // namespace understudy
