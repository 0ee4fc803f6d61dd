// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Hides the type of a kind of named actors from the code that runs its queries.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>

#include <cstdint>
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

/// The state of a name, as `mailboxes` has it.
struct stored_state {
  const bytes* data = nullptr;    ///< null: the name has no state
  std::uint32_t version = 1;      ///< as in `mail::payload`
  std::uint32_t struct_since = 0; ///< as in `kind_outline`. 0: the first struct, or not known
  std::shared_ptr<const entry_source> entries = nullptr;
};

/// One decoded state of a kind.
struct opened_state {
  std::function<expected<bytes>(const bytes& query, const asked_by&)> answer = {};
  bool reads_caller = false;
};

/// Decodes the state of a kind.
using state_answerer = expected<opened_state> (*)(const stored_state&);

} // namespace understudy::detail
