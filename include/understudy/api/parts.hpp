// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares the function that `node_options::parts` needs to start its actors.

#include <understudy/api/node_parts.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/parts/call_gate.hpp>
#include <understudy/parts/make_part.hpp>

namespace understudy {

/// Returns the code that starts the actors for parts.
[[nodiscard]] UNDERSTUDY_SEAM const part_spawner& spawner_of(const node_part&);

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/actors/parts/parts.ipp>
#endif
