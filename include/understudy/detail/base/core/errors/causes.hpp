// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists the causes of failures on which the library acts, where the error code is not enough.

#include <cstdint>

namespace understudy::detail {

/// The numbers are stored and sent, and are never reused.
enum class cause : std::uint8_t {
  none = 0,

  // Refusals.
  mailbox_full = 1,
  mailboxes_full = 2,
  key_reused = 3,
  unknown_query = 4,
  unmet_condition = 5, ///< of a command that a handler has submitted
  needs_switch = 6,    ///< the request needs a version that the cluster does not use yet

  // Refusals with a version of the kinds.
  needs_kinds = 7,   ///< the request's data needs that version, which is not in use yet
  old_host_runs = 8, ///< the kinds cannot rise, because a host knows only that version
  no_host_knows = 9, ///< no host runs that could have that version
  host_too_old = 10, ///< a host that joins lacks that version, which is in use

  // Reasons for which a message is set aside.
  two_deaths = 11,    ///< its trial was open at the death of a host
  shared_deaths = 12, ///< a later trial was open too

  // Ends of handlers.
  declined = 13,     ///< see `mail::outcome`
  early_end = 14,    ///< the handler has returned `retry_later` or `decline` in place of its reply
  beyond_limit = 15, ///< its result has exceeded a limit
};

[[nodiscard]] inline bool is_lack_of_space(cause what) {
  return what == cause::mailbox_full || what == cause::mailboxes_full;
}

[[nodiscard]] inline bool is_second_death(cause what) {
  return what == cause::two_deaths || what == cause::shared_deaths;
}

} // namespace understudy::detail
