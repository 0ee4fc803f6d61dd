// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the leader tell its state machine how log time relates to the calendar.
///
/// A state machine names a `calendar_command` for that, with a static function
/// `of(calendar_report)`.

#include <understudy/core/bytes.hpp>
#include <understudy/core/time.hpp>

#include <cstdint>
#include <vector>

namespace understudy::detail {

/// Bounds the *offset*: the time from 1970 to the log time 0. Both bounds are equal if all voters
/// have reported their clocks, and their number is odd.
struct calendar_report {
  bool is_known = false; ///< false: the leader's clock has jumped, so it asks the voters again
  interval least{0};     ///< the clocks of a majority have reached it
  interval most{0};      ///< the clocks of a majority have not passed it
};

/// Returns the encoded commands for a report that exist in the versions of a cluster.
using calendar_encoder = std::vector<bytes> (*)(const calendar_report& what, std::uint32_t version,
                                                std::uint32_t protocol);

} // namespace understudy::detail
