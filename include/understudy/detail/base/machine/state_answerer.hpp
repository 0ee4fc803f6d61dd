// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Hides the type of a kind of named actors from the code that runs its queries.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>

#include <functional>

namespace understudy::detail {

/// Returns the encoded reply to a query of a kind, from one decoded state.
using opened_state = std::function<expected<bytes>(const bytes& query)>;

/// Decodes the state of a kind. `state` is null for a name without a state.
using state_answerer = expected<opened_state> (*)(const bytes* state);

} // namespace understudy::detail
