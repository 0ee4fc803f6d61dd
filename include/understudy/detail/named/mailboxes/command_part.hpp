// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a structure list the contents of its commands, for the history of a service.
///
/// The structure overloads `add_parts(command_parts&, const Command&)` in this namespace.

#include <understudy/core/bytes.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace understudy::detail {

struct command_part {
  enum class sort : std::uint8_t {
    message, ///< `body` goes to `actor`
    command, ///< `body` is a further command
    name,    ///< the whole command concerns `actor`
    prefix,  ///< the whole command concerns all actors that begin with `actor`
    // The results of a handler of `actor`:
    unchanged,
    stored, ///< `body` is the new state
    erased,
    refused, ///< `body` is the reason
    failed,  ///< `body` is the reason
    // Not a result:
    replaced, ///< the whole command replaces the state of `actor` with `body`
  };

  sort is = sort::message;
  std::string actor = {};
  bytes body = {};
  std::string sender = {};   ///< empty: the sender of the whole command
  std::uint64_t turn = 0;    ///< the attempt whose result has this part; 0: none
  std::uint64_t entries = 0; ///< number of the state's entries that it writes or erases
  std::uint32_t version = 1; ///< of the state
};

using command_parts = std::vector<command_part>;

/// Returns no parts if the command is unreadable.
using command_opener = command_parts (*)(const bytes& command);

} // namespace understudy::detail
