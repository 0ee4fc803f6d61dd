// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes the sentences for the causes of errors, in the process of their caller.
///
/// The source of an error cannot do that. A refusal of `apply` is stored, so its bytes never
/// change, and a released node keeps its texts.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/errors/causes.hpp>

#include <cstdint>
#include <string>

namespace understudy::detail {

/// Makes an error name the version of the service in place of `raise_version` and the version of
/// the kinds. `common_from` is the first version that counts for the whole service, or 0.
[[nodiscard]] inline std::string in_service_terms(const std::string& text,
                                                  std::uint32_t common_from) {
  const auto found = cause_in(text);
  if (common_from == 0 || found.version < common_from || found.is == cause::host_too_old)
    return text;
  return std::string{found.before}
         + (found.is == cause::needs_kinds ? cause_text::needs_finish : cause_text::of_service)
         + std::string{found.after};
}

/// Explains the error for a query that an older build does not have.
inline void explain_unknown_query(failure& why) {
  if (why.code == errc::undecodable && cause_of(why.detail) == cause::unknown_query)
    why.detail = "the node that ran the query has an older build, so update that node ("
                 + why.detail + ')';
}

} // namespace understudy::detail
