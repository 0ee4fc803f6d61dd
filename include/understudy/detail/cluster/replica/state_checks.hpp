// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides whether this build may store the state that it has made of the log.
///
/// A build with refused kinds has encoded the messages of its transactions wrongly. The log still
/// has the right commands, so the damage lasts only if a snapshot stores it.

#include <understudy/core/bytes.hpp>
#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/machine/state_check.hpp>
#include <understudy/detail/cluster/roster/layout_votes.hpp>

#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Thread-safe.
class state_checks {
public:
  explicit state_checks(state_check first = {}) : first_{std::move(first)} {}

  /// `added` counts while it exists.
  void add(std::weak_ptr<const state_check> added) {
    const std::lock_guard lock{mutex_};
    std::erase_if(added_, [](const auto& one) { return one.expired(); });
    added_.push_back(std::move(added));
  }

  /// Takes the draft of a kind. It outlasts its host, so that a stopped node still has it.
  void add_draft(std::uint64_t draft) {
    const std::lock_guard lock{drafts_mutex_};
    drafts_.insert(draft);
  }

  [[nodiscard]] std::vector<std::uint64_t> drafts() const {
    const std::lock_guard lock{drafts_mutex_};
    return {drafts_.begin(), drafts_.end()};
  }

  [[nodiscard]] bool empty() const {
    const std::lock_guard lock{mutex_};
    return !first_.judge && added_.empty();
  }

  /// Returns the first failure.
  [[nodiscard]] expected<void> run(const machine_port& on) const {
    const std::lock_guard lock{mutex_};
    auto good = first_.run(on);
    for (const auto& weak : added_)
      if (const auto one = weak.lock(); one && good)
        good = one->run(on);
    return good;
  }

private:
  const state_check first_;
  mutable std::mutex mutex_;
  std::vector<std::weak_ptr<const state_check>> added_;
  mutable std::mutex drafts_mutex_; ///< the monitor must not wait for a check
  std::set<std::uint64_t> drafts_;
};

/// Fails if a node could not load a snapshot of this build, because it lacks a member machine.
[[nodiscard]] inline expected<void> check_members(const machine_kind& own,
                                                  const configuration& in) {
  if (!own.commands.counts_in)
    return {};
  const auto lists = own.commands.counts_in(in.machine_version).size();
  if (lists > 2 && any_has_fewer(in, lists)) // no build has fewer than two
    return fail_publicly(
        errc::version_not_in_use,
        "other builds lack its last member: write `adds_member<N, TAG>` in `versions`");
  return {};
}

} // namespace understudy::detail
