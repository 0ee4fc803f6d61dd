// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reports a command that has met a full mailbox as `overloaded`.
///
/// A session stores only the text of a refusal, and the request forwarder takes `overloaded` for a
/// command that has not used its number. So the code changes after the forwarder, at the caller.

#include <understudy/core/errors.hpp>

#include <string_view>

namespace understudy::detail {

/// Returns true if `mailboxes` has refused a message for lack of space. Stored refusals have these
/// texts, so they never change.
[[nodiscard]] inline bool reports_full_mailbox(std::string_view reason) {
  return reason.starts_with("the mailboxes are full: ")
         || (reason.starts_with("the mailbox of ")
             && reason.find(" is full: mailbox_max is ") != std::string_view::npos);
}

/// Takes the error of a command, and changes it if the refusal will pass.
inline void mark_if_passing(failure& why) {
  if (why.code != errc::rejected || !reports_full_mailbox(why.detail))
    return;
  why.code = errc::overloaded;
  why.detail += "; in a session, a retry needs a new number";
}

} // namespace understudy::detail
