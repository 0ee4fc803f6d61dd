// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reports a command that has met a full mailbox as `overloaded`.
///
/// A session stores only the text of a refusal, and the request forwarder takes `overloaded` for a
/// command that has not used its number. So the code changes after the forwarder, at the caller.
///
/// A text of the application can look like such a refusal. It then travels with a further space at
/// its beginning, which the caller removes.

#include <understudy/core/errors.hpp>
#include <understudy/core/refusal.hpp>

#include <algorithm>
#include <string_view>
#include <utility>

namespace understudy::detail {

/// The refusal of a message for which `mailboxes` lacks space.
class passing_refusal : public refusal {
public:
  using refusal::refusal;
};

/// Returns true for the text of a `passing_refusal`, after any spaces.
[[nodiscard]] inline bool reports_full_mailbox(std::string_view reason) {
  reason.remove_prefix(std::min(reason.find_first_not_of(' '), reason.size()));
  return reason.starts_with(space_refusal::of_all)
         || (reason.starts_with(space_refusal::of_mailbox)
             && reason.find(space_refusal::is_full) != std::string_view::npos);
}

/// Takes an error by which the application refuses a command, so that it keeps its code.
[[nodiscard]] inline failure as_lasting(failure why) {
  if (why.code == errc::rejected && reports_full_mailbox(why.detail))
    why.detail.insert(0, 1, ' ');
  return why;
}

/// Returns the error of a command that `apply` has refused.
[[nodiscard]] inline tl::unexpected<failure> error_of(const refusal& cause) {
  failure why{errc::rejected, cause.what()};
  const bool passes = dynamic_cast<const passing_refusal*>(&cause) != nullptr;
  return tl::unexpected{passes ? std::move(why) : as_lasting(std::move(why))};
}

/// Takes the error of a command at its caller, and changes its code if the refusal will pass.
inline void mark_if_passing(failure& why) {
  if (why.code != errc::rejected || !reports_full_mailbox(why.detail))
    return;
  if (why.detail.starts_with(' ')) {
    why.detail.erase(0, 1);
    return;
  }
  why.code = errc::overloaded;
  why.detail += "; in a session, a retry needs a new number";
}

} // namespace understudy::detail
