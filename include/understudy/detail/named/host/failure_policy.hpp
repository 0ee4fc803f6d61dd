// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides for one kind which results are failed attempts, and when their messages run again.

#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/named/mailboxes/host_requests.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

[[nodiscard]] inline bool is_failure(const mail::timed_result& what) {
  return what.how == mail::ending::crashed && !what.again.is_deferral;
}

/// Returns true for an error that no caller receives.
[[nodiscard]] inline bool is_unheard_error(const mail::result& what, const mail::work& of) {
  return what.how == mail::ending::refused && !of.has_caller;
}

/// Returns the reason for an attempt whose submitted command is refused.
[[nodiscard]] inline std::string command_refusal(const std::string& why) {
  return "its command was refused: " + why;
}

enum class attempt_outcome : std::uint8_t {
  handled,
  refused, ///< the handler has returned an error
  deferred,
  failed,
  set_aside,
  discarded, ///< the name has moved or was erased, or the verdict is lost
  declined,
};

inline constexpr std::array<std::string_view, 7> attempt_outcome_names{
    "handled", "refused", "deferred", "failed", "set_aside", "discarded", "declined"};

[[nodiscard]] inline attempt_outcome outcome_of(const mail::timed_result& what, mail::verdict got) {
  using enum attempt_outcome;
  if (what.how == mail::ending::converted
      && (got == mail::verdict::done || got == mail::verdict::repeated))
    return !what.reply.empty() ? failed : got == mail::verdict::done ? handled : deferred;
  if (got == mail::verdict::done)
    return what.declines() ? declined : what.how == mail::ending::handled ? handled : refused;
  if (got == mail::verdict::repeated)
    return what.again.is_deferral ? deferred : failed;
  return got == mail::verdict::set_aside ? set_aside : discarded;
}

/// One attempt, for the metrics and the log.
struct attempt_record {
  attempt_outcome outcome = {};
  interval waited{0};    ///< from the arrival in the mailbox until the handler began
  interval handled{0};   ///< until the result
  interval committed{0}; ///< until the verdict
};

/// See `kind_options`.
struct failure_policy {
  std::uint32_t attempts = mail::attempts_max;
  std::vector<interval> pauses = {};
  bool retries_errors = false;
  bool runs_ahead = false;
  mail::name_limits limits = {};
  /// The versions of the structs that replace another, ascending.
  std::vector<std::uint32_t> structs = {};
  std::uint32_t oldest_struct = 0; ///< that is not retired

  /// Returns the item of `structs` that applies to a version, or 0 for the first struct.
  [[nodiscard]] std::uint32_t struct_in(std::uint32_t version) const {
    const auto next = std::ranges::upper_bound(structs, version);
    return next == structs.begin() ? 0 : *std::prev(next);
  }

  /// Returns the newest version up to `in_use` that has this struct.
  [[nodiscard]] std::uint32_t version_for(std::uint32_t of_struct, std::uint32_t in_use) const {
    const auto next = std::ranges::upper_bound(structs, of_struct);
    return next == structs.end() ? in_use : std::min(*next - 1, in_use);
  }

  [[nodiscard]] bool retries(const mail::timed_result& what, const mail::timed_work& of) const {
    return retries_errors && is_unheard_error(what, of);
  }

  /// Prepares the result of an actor for `mailboxes`.
  void complete(mail::timed_result& what, const mail::timed_work& of) const {
    if (!what.reason.empty() && (of.format < mail::reasons_since || retries(what, of))) {
      const auto why = wire::decode_reason(errc::rejected, std::exchange(what.reason, {}));
      what.reply = bytes{understudy::detail::old_texts::write(why)};
    }
    if (what.how != mail::ending::handled)
      what.reply = bytes{understudy::detail::cut_text(what.reply.text(), mail::reason_bytes_max)};
    if (retries(what, of))
      what.how = mail::ending::crashed;
    if (of.format >= 7 && limits != mail::name_limits{}
        && (!what.timers.empty() || !what.entries.empty()))
      what.limits = limits;
    if (is_failure(what))
      what.again = {pause_after(of.failures), attempts};
  }

  [[nodiscard]] interval pause_after(std::size_t earlier_failures) const {
    return pauses.empty() ? interval{0} : pauses[std::min(earlier_failures, pauses.size() - 1)];
  }
};

} // namespace understudy::structures::detail
