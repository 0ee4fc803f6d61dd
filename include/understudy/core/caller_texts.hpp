// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Rewords errors in the process of their caller.
///
/// The source of an error cannot do that. A refusal of `apply` is stored, so its bytes never
/// change, and a released node keeps its texts.

#include <understudy/core/errors.hpp>
#include <understudy/core/refusal.hpp>

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

namespace understudy::detail {

inline constexpr std::string_view kinds_version_suffix = " of the kinds";

/// Returns the number with which `text` ends, or 0.
[[nodiscard]] inline std::uint32_t number_at_end(std::string_view text) {
  text.remove_prefix(text.find_last_not_of("0123456789") + 1);
  std::uint32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

/// Makes an error name the version of the service in place of `raise_version` and the version of
/// the kinds. `common_from` is the first version that counts for the whole service, or 0.
///
/// It keeps the parts of `version_refusal` that a host looks for.
[[nodiscard]] inline std::string in_service_terms(std::string text, std::uint32_t common_from) {
  const auto at = text.find(kinds_version_suffix);
  if (common_from == 0 || at == std::string::npos
      || number_at_end(std::string_view{text}.substr(0, at)) < common_from)
    return text;
  const auto rest = std::string_view{text}.substr(at);
  if (const std::string_view raise = version_refusal::needs_raise; rest.starts_with(raise))
    text.replace(at, raise.size(),
                 " of the service: update all nodes and hosts, and run nodectl finish-update");
  else if (!rest.starts_with(version_refusal::kinds_use))
    text.replace(at, kinds_version_suffix.size(), " of the service");
  return text;
}

/// Adds the cause and the fix to the error for a query that an older build does not have.
inline void explain_unknown_query(failure& why) {
  constexpr std::string_view fix
      = ": the node that ran the query has an older build, so update that node";
  if (why.code == errc::undecodable && why.detail.starts_with("query: tag ")
      && !why.detail.ends_with(fix))
    why.detail += fix;
}

} // namespace understudy::detail
