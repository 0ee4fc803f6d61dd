// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the leader report a silent member to its state machine.
///
/// A state machine names the command for that as `silence_command`. The command has a static
/// function `of(member_silent)`.

#include <understudy/core/bytes.hpp>
#include <understudy/core/ids.hpp>

#include <cstdint>
#include <vector>

namespace understudy::detail {

/// A member from which the leader has received nothing for a while. Its process may still run.
struct member_silent {
  member_id who = {};
  log_index through = {};  ///< the member was already silent when this was the last entry
  bool risks_data = false; ///< the end of one more process can cost the majority for good
};

/// Returns the encoded commands for a silence that exist in `version` of the state machine.
using silence_encoder = std::vector<bytes> (*)(const member_silent& what, std::uint32_t version);

} // namespace understudy::detail
