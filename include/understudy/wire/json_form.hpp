// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Chooses the JSON of the types that have two forms. docs/reference/types.md lists them.

#include <cstdint>

namespace understudy {

enum class json_form : std::uint8_t {
  compatible, ///< positions and base64 wherever callers of release 0.5.0 expect them
  readable,   ///< all names and values that are known
};

} // namespace understudy
