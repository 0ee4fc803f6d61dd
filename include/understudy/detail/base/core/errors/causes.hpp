// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Gives the cause of a failure, of a stored reason or of a remark. Only errors/public_text.hpp
/// reads their words too.
///
/// Sessions, digests and the nodes of 0.10.0 carry only a text. So each cause that code acts on has
/// a fixed form in that text. These forms are a format, and never change. A sentence for a reader
/// is written from the cause, at the caller.

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string_view>
#include <utility>

namespace understudy::detail {

enum class cause : std::uint8_t {
  none,

  // Refusals.
  mailbox_full,
  mailboxes_full,
  key_reused,
  unknown_query,
  unmet_condition, ///< of a command that a handler has submitted
  needs_switch,    ///< the request needs a version that the cluster does not use yet
  needs_kinds,     ///< its data needs a version of the kinds that is not in use yet
  old_host_runs,   ///< a host lacks the version to which the kinds should rise
  no_host_knows,   ///< no host runs that could have that version
  host_too_old,    ///< a host that joins lacks the version in use

  // Reasons for which a message is set aside.
  two_deaths,    ///< its trial was open at the death of a host
  shared_deaths, ///< a later trial was open too

  // Remarks.
  slow_disk,
  members_differ,
  host_waits,
  actors_paused,
  trials_wait,
};

namespace cause_text {
inline constexpr auto mailboxes_full = "the mailboxes are full: ";
inline constexpr auto mailbox_of = "the mailbox of ";
inline constexpr auto is_full = " is full: mailbox_max is ";
inline constexpr auto needs_new_number = "; in a session, a retry needs a new number";
inline constexpr auto is_paused = " is paused";
inline constexpr auto is_aside = " is set aside, because ";
inline constexpr auto before_entry = "before entry ";
inline constexpr auto key_reused = "the idempotency key belongs to another message to ";
inline constexpr auto unmet_condition = "a bound or a condition is not met in ";
inline constexpr auto unknown_query = "query: tag ";
inline constexpr auto newer_command = "it needs a newer version of the state machine than ";
inline constexpr auto request_for = "the request for ";
inline constexpr auto needs = " needs version ";
inline constexpr auto receiver_uses = " of the state machine, but its receiver uses version ";
inline constexpr auto needs_protocol
    = " needs a newer version of its structure: update all nodes, and run nodectl finish-update";
inline constexpr auto of_kinds = " of the kinds";
inline constexpr auto needs_raise = " of the kinds: update all hosts, and submit raise_version";
inline constexpr auto of_service = " of the service";
inline constexpr auto needs_finish
    = " of the service: update all nodes and hosts, and run nodectl finish-update";
inline constexpr auto old_host_runs = "a host knows only version ";
inline constexpr auto no_host_knows = "no host runs that knows version ";
inline constexpr auto kinds_use = " of the kinds, but version ";
inline constexpr auto two_deaths = "two hosts have died with it";
inline constexpr auto slow_disk = "its disk is slow";
inline constexpr auto hanging_disk = "its disk hangs";
inline constexpr auto members_differ = "it differs from ";
inline constexpr auto host_waits = "the host of named actors waits";
inline constexpr auto actors_paused = "named actors are paused";
inline constexpr auto trials_wait = "messages that may have crashed a node wait";
} // namespace cause_text

/// The parts of a text with a cause. The views point into that text.
struct found_cause {
  cause is = cause::none;
  std::uint32_t version = 0;    ///< of the kinds, or 0. With `host_too_old`, the version in use
  std::string_view before = {}; ///< the text through that version
  std::string_view after = {};  ///< the text after the fixed form that follows the version
};

/// Returns `is`, with the version that precedes `form` in the text. Without one, it returns none.
[[nodiscard]] inline found_cause cause_with_version(cause is, std::string_view text,
                                                    std::string_view form) {
  const auto at = std::min(text.find(form), text.size());
  found_cause found{is, 0, text.substr(0, at),
                    text.substr(std::min(at + form.size(), text.size()))};
  const auto digits = found.before.substr(found.before.find_last_not_of("0123456789") + 1);
  std::from_chars(digits.data(), digits.data() + digits.size(), found.version);
  return at < text.size() && found.version > 0 ? found : found_cause{};
}

[[nodiscard]] inline found_cause cause_in(std::string_view text) {
  namespace form = cause_text;
  const auto has = [&](std::string_view part) { return text.find(part) != std::string_view::npos; };
  for (const auto& [start, is] : {std::pair{form::mailboxes_full, cause::mailboxes_full},
                                  {form::key_reused, cause::key_reused},
                                  {form::unmet_condition, cause::unmet_condition},
                                  {form::unknown_query, cause::unknown_query},
                                  {form::newer_command, cause::needs_switch},
                                  {form::slow_disk, cause::slow_disk},
                                  {form::hanging_disk, cause::slow_disk},
                                  {form::members_differ, cause::members_differ},
                                  {form::host_waits, cause::host_waits},
                                  {form::actors_paused, cause::actors_paused},
                                  {form::trials_wait, cause::trials_wait}})
    if (text.starts_with(start))
      return {is};
  if (text.starts_with(form::mailbox_of) && has(form::is_full))
    return {cause::mailbox_full};
  if (text.starts_with(form::two_deaths))
    return {text == form::two_deaths ? cause::two_deaths : cause::shared_deaths};
  if (has(form::needs_finish)
      || (text.starts_with(form::request_for)
          && (has(form::receiver_uses) || has(form::needs_protocol))))
    return {cause::needs_switch};
  if (auto found = cause_with_version(cause::host_too_old, text, form::kinds_use);
      found.version > 0) {
    std::from_chars(found.after.data(), found.after.data() + found.after.size(), found.version);
    return found;
  }
  if (has(form::old_host_runs) && has(form::of_service))
    return {cause::old_host_runs};
  return has(form::old_host_runs) ? cause_with_version(cause::old_host_runs, text, form::of_kinds)
         : has(form::no_host_knows)
             ? cause_with_version(cause::no_host_knows, text, form::of_kinds)
             : cause_with_version(cause::needs_kinds, text, form::needs_raise);
}

[[nodiscard]] inline cause cause_of(std::string_view text) {
  return cause_in(text).is;
}

[[nodiscard]] inline bool is_lack_of_space(cause what) {
  return what == cause::mailbox_full || what == cause::mailboxes_full;
}

[[nodiscard]] inline bool is_second_death(cause what) {
  return what == cause::two_deaths || what == cause::shared_deaths;
}

} // namespace understudy::detail
