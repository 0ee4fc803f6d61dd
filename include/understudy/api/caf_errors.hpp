// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts between `failure` and `caf::error`, for callers that are actors.
///
/// \code
/// [](const caf::error& e) {
///   if (e == understudy::errc::overloaded)
///     ...
/// }
/// \endcode

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>

#include <cstdint>
#include <string>

namespace understudy {

#if !UNDERSTUDY_CAF_1
namespace detail {
inline constexpr caf::atom_value error_category = caf::atom("understudy");
} // namespace detail

/// Lets an `errc` convert to a `caf::error`. CAF finds this by argument-dependent lookup. CAF 0.17
/// prints only the number of a code, so the context has its name.
inline caf::error make_error(errc code) {
  return {static_cast<std::uint8_t>(code), detail::error_category,
          caf::make_message(std::string{to_string(code)})};
}
#endif

/// Returns the failure as a `caf::error`, from which `as_failure` restores all fields.
[[nodiscard]] UNDERSTUDY_SEAM caf::error as_caf_error(const failure& why);

/// Returns the error as a `failure`. CAF's own errors become `outcome_unknown`, because no reply
/// arrived and the request may have had an effect.
[[nodiscard]] UNDERSTUDY_SEAM failure as_failure(const caf::error& why);

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/api/caf_errors.ipp>
#endif
