// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Selects the added fields that JSON leaves out, because an old build would refuse them.

#include <cstdint>

namespace understudy::web::detail {

/// The default selects none. A field stays unless it has its initial value.
struct hidden_fields {
  std::uint32_t after = UINT32_MAX; ///< the fields of all later versions
  bool if_absent = false;           ///< the fields that the bytes do not have
};

} // namespace understudy::web::detail
