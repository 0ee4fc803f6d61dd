// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Classifies the errors of calls, for all clients of the structures.

#include <understudy/core/errors.hpp>

#include <cstdint>

namespace understudy::detail {

enum class error_cause : std::uint8_t {
  passing, ///< a repetition can succeed
  request, ///< the same state refuses the same request again
  node,    ///< this incarnation of the node, or this client, serves no further call
};

[[nodiscard]] constexpr error_cause cause_of_error(errc code) {
  switch (code) {
  case errc::rejected:
  case errc::too_large:
  case errc::undecodable:
  case errc::version_not_in_use:
    return error_cause::request;
  case errc::stopped:
  case errc::machine_stopped:
    return error_cause::node;
  default:
    return error_cause::passing;
  }
}

[[nodiscard]] constexpr bool is_lasting_error(errc code) {
  return cause_of_error(code) != error_cause::passing;
}

} // namespace understudy::detail
