// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the rules that transactions, mailboxes and hosts share until a new version is in use.

#include <understudy/core/machine_version.hpp>
#include <understudy/core/refusal.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/wire/versioned.hpp>

#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>

namespace understudy::detail {

/// Returns true if a request in a transaction sets fields after the version `used`. `older`, a new
/// value, is then the request that an old build has made.
///
/// If two keys merge, that request is unknown: the old build may have kept either value, or their
/// sum. Each result and each refusal could diverge, so an exception stops the state machine.
template <wire::codable T>
[[nodiscard]] bool reset_request(std::uint32_t used, const T& request, T& older) {
  const wire::detail::trial_encoding trial;
  try {
    if (wire::oldest_version_for(request) <= used)
      return false;
    const auto copy = [&](std::uint32_t version, T& to) {
      return wire::detail::copy_as_of(version, wire::detail::view_of(request),
                                      wire::detail::value_reader{std::addressof(to)});
    };
    const auto reset = copy(used, older);
    if (T whole{}; reset || !copy(any_fields, whole))
      return reset.has_value();
    throw std::logic_error{formatted("the transaction cannot act as an old build: {}. Set an added "
                                     "field in a key only if `all.version() > {}`",
                                     reset.error().detail, used)};
  } catch (const wire::detail::too_deep&) {
    return false; // a caller can cause this in old builds too
  }
}

} // namespace understudy::detail
