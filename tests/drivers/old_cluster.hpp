// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes the logs that a cluster of an earlier release has left, and checks how they are opened.

#include <understudy/core/configuration.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// The durable members n1, n2 and so on of a `tally`, after a power cut. n1 was the leader. All
/// members have the acknowledged commands, and each has a random part of the later entries.
class old_cluster {
public:
  struct shape {
    std::uint32_t protocol = 1;
    std::size_t members = 3;
    bool is_joint = false;       ///< the log of n1 has an unfinished change of the voters
    bool has_dead_voter = false; ///< the last of three or more voters never returns
  };

  static constexpr std::uint64_t caller = tally::noted_versions - 3; ///< of the old commands
  static constexpr std::uint64_t acknowledged = 5;
  static constexpr std::uint64_t in_doubt = 3;

  old_cluster(const shape& how, const settings& rules, random_stream random)
      : roster_{.cluster = {random.next() | 1U}, .rules = rules, .protocol_version = how.protocol} {
    for (std::uint64_t i = 1; i <= how.members; ++i) {
      const auto name = "n" + std::to_string(i);
      roster_.members.push_back({.id = {random.next() | 1U},
                                 .name = name,
                                 .address = name,
                                 .start = random.next(),
                                 .entered = {i},
                                 .durable = true,
                                 .protocol_version = how.protocol});
    }
    for (const auto& seated : seats(roster_).members)
      if (seated.claim == claim::voter)
        roster_.voters.push_back(seated.id);
    if (how.has_dead_voter && roster_.voters.size() >= 3)
      dead_ = roster_.voters.back();
    write_log(how.is_joint && how.members > 1);
    for (std::size_t i = 0; i < how.members; ++i)
      stored_.push_back(i == 0 ? log_.size() : random.between(committed_, log_.size()));
  }

  /// Starts all members that are not dead. `marks` are as in `replica::compare_replay`.
  void start_in(simulated_cluster& run, const std::vector<digest_sum>& marks = {}) const {
    for (std::size_t i = 0; i < stored_.size(); ++i) {
      const auto end = log_.begin() + static_cast<std::ptrdiff_t>(stored_[i]);
      run.resume_from(roster_.members[i],
                      {.vote = {term, roster_.voters.front()}, .entries = {log_.begin(), end}},
                      marks);
    }
    if (dead_) {
      run.crash(dead_);
      run.wipe(dead_);
    }
  }

  /// Fails the run if a new leader has committed a request before the raise (I29).
  void check_log(simulated_cluster& run) const {
    if (std::ranges::count(run.rules().clusters(), roster_.cluster) == 0)
      return;
    const auto& past = run.rules().past(roster_.cluster);
    for (log_index at{1}; at <= past.committed_through(); ++at) {
      const auto e = past.entry_at(at);
      const auto* in = past.configuration_at(at)->content.get();
      if (!in->awaits_raise())
        return;
      const bool is_request = e.as<no_op>() == nullptr && e.as<expire_sessions>() == nullptr
                              && e.as<configuration_ptr>() == nullptr;
      if (e.term != term && (is_request || in->members.size() != roster_.members.size()))
        run.fail_run("I29", "entry " + std::to_string(at.value) + " precedes the raise");
    }
  }

  /// Fails the run unless `state` has each acknowledged command of the old log once (I8).
  static void check_state(simulated_cluster& run, const tally& state) {
    const auto count = state.query(tally::count{caller});
    if (count < acknowledged || count > acknowledged + in_doubt)
      run.fail_run("I8", std::to_string(count) + " commands of the old log are applied");
  }

  /// Returns the configuration that the old leader has aimed at.
  [[nodiscard]] const configuration& roster() const { return roster_; }
  [[nodiscard]] member_id dead() const { return dead_; }

  /// Returns the index of the last acknowledged command.
  [[nodiscard]] log_index committed() const { return {committed_}; }

private:
  static constexpr term_number term{1};

  /// Returns the voters from before the unfinished change. The last member had the last seat, or
  /// n1 was the only voter.
  [[nodiscard]] std::vector<member_id> earlier_voters() const {
    auto voters = roster_.voters;
    if (voters.size() == roster_.members.size())
      return {voters.front()};
    voters.back() = roster_.members.back().id;
    return voters;
  }

  void write_log(bool is_joint) {
    auto first = roster_;
    if (is_joint && roster_.voters.size() > 1)
      first.voters = earlier_voters();
    add(std::make_shared<const configuration>(first));
    while (log_.size() < roster_.members.size())
      add(no_op{});
    add(open_session{});
    const session_id session{log_.size()};
    for (std::uint64_t number = 1; number <= acknowledged + in_doubt; ++number) {
      add(command{session, {number}, {number}, encode_command<tally>(tally::bump{caller})});
      if (number != acknowledged)
        continue;
      committed_ = log_.size();
      if (first.voters != roster_.voters)
        add(std::make_shared<const configuration>(begin_joint(first, roster_.voters).value()));
    }
  }

  void add(payload what) {
    const log_time stamp{std::chrono::milliseconds{log_.size()}};
    log_.push_back({{log_.size() + 1}, term, stamp, share(std::move(what))});
  }

  configuration roster_;
  member_id dead_ = {};
  std::vector<entry> log_;
  std::size_t committed_ = 0;
  std::vector<std::size_t> stored_; ///< the number of entries that each member has
};

} // namespace understudy::testing
