// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Hides the type of a kind of named actors from the code that runs its queries.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>

#include <functional>
#include <memory>
#include <string>

namespace understudy {

/// The optional second parameter of a kind's `query`.
struct asked_by {
  std::string caller = {}; ///< as `named::caller` for a message: empty unless the hook has named it
};

} // namespace understudy

namespace understudy::detail {

class entry_source;

/// One decoded state of a kind.
struct opened_state {
  std::function<expected<bytes>(const bytes& query, const asked_by&)> answer = {};
  bool reads_caller = false;
  /// Takes the entries of the state. It is null for a kind without an `entry_map`.
  std::function<void(const std::shared_ptr<const entry_source>&)> attach = {};
};

/// Decodes the state of a kind. `state` is null for a name without a state.
using state_answerer = expected<opened_state> (*)(const bytes* state);

} // namespace understudy::detail
