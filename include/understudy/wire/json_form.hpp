// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the optional argument of `describe`, `encode_json` and `decode_json`.

#include <cstdint>

namespace understudy {

/// JSON has one form, with all names and values that are known. So the argument has no effect.
enum class json_form : std::uint8_t { readable };

} // namespace understudy
