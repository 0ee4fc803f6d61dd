// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the replacement of an evicted voter, which the leader performs on one request.
///
/// The leader appends the mark, a joint change to the successor, and the removal from the roster.
/// Each step waits until the previous step is committed. Another change of the configuration, a
/// rollback or the end of the leadership cancels the remaining steps. The leader also cancels them
/// if the evicted voter stores its mark. The membership monitor then continues from the log.
///
/// The joint change also waits until the successor has asked for the seat (S4). A listener asks
/// only for a seat that is open in a committed configuration. So the monitor can first evict a
/// second dead voter.

#include <understudy/core/notices.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>

#include <algorithm>
#include <optional>
#include <variant>
#include <vector>

namespace understudy {

/// A replacement in progress.
struct replacement {
  ticket id = {}; ///< ticket of the request
  member_id voter = {};
  member_id successor = {};
  log_index marked_at = {}; ///< index of the configuration that evicts `voter`

  /// Returns the change that gives the seat to the successor.
  [[nodiscard]] change_voters seat_change(const configuration& marked) const {
    auto voters = marked.voters;
    std::ranges::replace(voters, voter, successor);
    return {.base = marked_at, .voters = voters, .id = id};
  }
};

/// Returns the replacement that starts when the leader appends `m` at index `at`. Returns none
/// unless `m` has a `base`, evicts a voter, and names a listener in line.
[[nodiscard]] inline std::optional<replacement>
replacement_in(const change_roster& m, const configuration& in, log_index at) {
  const auto* mark = std::get_if<mark_member>(&m.what);
  if (m.base == log_index{} || !mark || mark->status != standing::evicted
      || !has_vote(in, mark->who))
    return std::nullopt;
  const auto* successor = find(in, m.successor);
  if (!successor || !in_line(*successor) || has_vote(in, m.successor))
    return std::nullopt;
  return replacement{.id = m.id, .voter = mark->who, .successor = m.successor, .marked_at = at};
}

} // namespace understudy
