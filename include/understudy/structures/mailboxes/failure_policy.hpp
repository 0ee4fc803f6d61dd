// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides for one kind which results are failed attempts, and when their messages run again.

#include <understudy/structures/mailboxes/host_requests.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace understudy::structures::detail {

[[nodiscard]] inline bool is_failure(const mail::timed_result& what) {
  return what.how == mail::ending::crashed && !what.again.is_deferral;
}

/// Returns true for an error that no caller receives.
[[nodiscard]] inline bool is_unheard_error(const mail::result& what, const mail::work& of) {
  return what.how == mail::ending::refused && !of.has_caller;
}

/// See `kind_options`.
struct failure_policy {
  std::uint32_t attempts = mail::attempts_max;
  std::vector<interval> pauses = {};
  bool retries_errors = false;

  /// Prepares the result of an actor for the version `format` of `mailboxes`.
  void complete(mail::timed_result& what, const mail::timed_work& of, std::uint32_t format) const {
    if (format < 2 && (!what.timers.empty() || what.again.is_deferral)) {
      const std::string feature = what.again.is_deferral ? "retry_later" : "a timer";
      what = {{what.of, mail::ending::too_large, bytes{feature + " needs version 2 of mailboxes"}}};
    }
    if (what.how != mail::ending::handled)
      what.reply = what.reply.part(0, mail::reason_bytes_max);
    if (retries_errors && is_unheard_error(what, of))
      what.how = mail::ending::crashed;
    if (is_failure(what))
      what.again = {pause_after(of.failures), attempts};
  }

  [[nodiscard]] interval pause_after(std::size_t earlier_failures) const {
    return pauses.empty() ? interval{0} : pauses[std::min(earlier_failures, pauses.size() - 1)];
  }
};

} // namespace understudy::structures::detail
