// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adapts a failure to its caller, in that caller's process. Only the cause decides how.
///
/// The source of an error cannot do that. A refusal of `apply` is stored, so its bytes never
/// change, and a released node keeps its texts.

#include <understudy/core/errors.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace understudy::detail {

/// Replaces a part of the library's own sentence, in both texts.
inline void reword(failure& why, std::string_view from, std::string_view to) {
  for (auto* text : {&why.detail, &why.public_text})
    if (const auto at = text->find(from); at != text->npos)
      text->replace(at, from.size(), to);
}

/// Makes an error name the version of the service in place of `raise_version` and the version of
/// the kinds. `common_from` is the first version that counts for the whole service, or 0.
inline void use_service_terms(failure& why, std::uint32_t common_from) {
  if (common_from == 0 || why.version < common_from || why.cause == cause::host_too_old)
    return;
  reword(why, " of the kinds", " of the service");
  why.version = 0;
  if (why.cause != cause::needs_kinds)
    return;
  reword(why, "all hosts, and submit raise_version",
         "all nodes and hosts, and run nodectl finish-update");
  why.cause = cause::needs_switch;
}

/// Explains the error for a query that an older build does not have.
inline void explain_unknown_query(failure& why) {
  if (why.cause == cause::unknown_query)
    why = public_failure(why.code, "the node that ran the query has an older build, so update "
                                   "that node ("
                                       + why.detail + ')');
}

/// Reports a command that has met a full mailbox as `overloaded`.
///
/// The request forwarder takes `overloaded` for a command that has not used its number. So that
/// refusal is `rejected` until it has passed the forwarder.
inline void mark_if_passing(failure& why) {
  if (why.code != errc::rejected || !is_lack_of_space(why.cause))
    return;
  why.code = errc::overloaded;
  append_public(why, "; in a session, a retry needs a new number");
}

} // namespace understudy::detail
