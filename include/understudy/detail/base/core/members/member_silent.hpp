// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the leader report a silent or ended member to its state machine.
///
/// A state machine names two commands for that: `silence_command` and `end_command`. Each has a
/// static function `of(member_silent)`. Both need the version that has `silence_command`. An end
/// with `reached` uses `timed_end_command`, once the protocol has switched that command on.

#include <understudy/core/bytes.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>

#include <cstdint>
#include <optional>
#include <vector>

namespace understudy::detail {

/// A member from which the leader receives nothing. Its process may still run.
struct member_silent {
  member_id who = {};      ///< none: the report only repeats or ends `risks_data`
  log_index through = {};  ///< the member was already silent or gone at this entry
  bool risks_data = false; ///< the end of one more process can cost the majority for good
  bool has_ended = false;  ///< it refuses connections, as in the event `process_ended`
  /// With an end that risks the data: the member has received no entry with a later stamp.
  std::optional<log_time> reached = {};
};

/// Returns the encoded commands for a silence that exist in the versions of a cluster.
using silence_encoder = std::vector<bytes> (*)(const member_silent& what, std::uint32_t version,
                                               std::uint32_t protocol);

} // namespace understudy::detail
