// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the kinds of a build against old data, before a node raises its protocol version.

#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/core/log/recovered_members.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/tools/deep_stack.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/cluster/replica/state_checks.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/runtime/recovery/replay.hpp>
#include <understudy/storage/load_progress.hpp>

namespace understudy::detail {

/// Fails if `stored` awaits its raise, and its state fails one of `checks`. A running node would
/// find that only after the raise, when the previous build may be unable to open the data.
///
/// The state exists only after a replay, so such a start replays its log twice. Errors of this
/// replay are left to the second one, which reports them with their remedies.
[[nodiscard]] inline expected<void> check_before_raise(const recovered_state& stored,
                                                       const machine_port& blank,
                                                       const state_checks& checks,
                                                       const load_hook& on_loading = {}) {
  const auto newest = newest_configuration(stored).content;
  expected<void> good;
  if (!newest || !newest->awaits_raise() || checks.empty())
    return good;
  const auto check = [&] {
    replica state{blank.copy()};
    if (replay({.kept = stored}, state, on_loading) && !state.stopped())
      good = checks.run(state.machine());
  };
  static_cast<void>(thrown_by([&] { deep_stack::run(check); }));
  return good;
}

} // namespace understudy::detail
