// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Derives the age of a node's data from the raft core's view.

#include <understudy/core/notices.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/calls/freshness.hpp>

#include <algorithm>
#include <optional>

namespace understudy {

/// Returns the time since the data was last up to date with the leader, or the maximum if it never
/// was. A leader that has lost the majority may be unaware of its successor for an election
/// timeout. A new leader is up to date once it has `applied` the entries of its predecessors.
[[nodiscard]] inline interval data_age(const core_view& view, instant now, log_index applied = {}) {
  if (view.leads && std::max(applied, view.applied) >= view.led_from)
    return now - std::min(now, view.fresh_until);
  const auto fresh_at = view.leads ? view.fresh_before : view.fresh_at;
  return fresh_at == instant{} ? interval::max() : std::max<interval>(interval{0}, now - fresh_at);
}

/// Returns true if `asked` is a local query and `age` exceeds its `age_max`.
[[nodiscard]] inline bool is_too_old(const query& asked, interval age) {
  return asked.consistency == consistency::local && asked.age_max > interval{0}
         && age > asked.age_max;
}

/// Returns none for a new leader, which does not know the commit index yet.
[[nodiscard]] inline std::optional<commit_report> commit_report_of(const core_view& view) {
  if (view.leads && !view.term_committed)
    return std::nullopt;
  return commit_report{view.leads ? view.commit : view.applied, view.fresh_at};
}

} // namespace understudy
