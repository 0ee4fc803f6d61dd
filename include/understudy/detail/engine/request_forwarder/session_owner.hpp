// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Detects requests that use another member's session.
///
/// A member's session id is the index of its enter entry, which is public. Another sender in that
/// session would use up the member's request numbers. The member's own commands would then be
/// skipped as duplicates, or fail with `sequence_reused`.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>

#include <algorithm>
#include <variant>

namespace understudy {

/// Returns the session of a request, or none.
[[nodiscard]] inline session_id named_session(const request_body& body) {
  return std::visit(
      [](const auto& what) {
        if constexpr (requires { what.session; })
          return session_id{what.session};
        else
          return session_id{};
      },
      body);
}

/// Returns true if a request from `from` uses the session of another member of `roster`. `from` is
/// none for this node's application.
[[nodiscard]] inline bool uses_anothers_session(const configuration& roster, member_id from,
                                                const request_body& body) {
  const auto session = named_session(body);
  return session && std::ranges::any_of(roster.members, [&](const member& m) {
           return m.id != from && m.entered.value == session.value;
         });
}

} // namespace understudy
