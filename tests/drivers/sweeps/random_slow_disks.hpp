// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Slows down the disks of any set of durable nodes, kills the leader, and heals the disks. Checks
/// the rules L17 to L19.

#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include "drivers/typed_cluster.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing::detail {

struct slow_disks_plan {
  std::uint64_t seed = 1;
  std::uint32_t voters = 3;
  std::vector<bool> is_slow = {}; ///< for the leader, then the followers, and then the listeners
  interval sync_min = std::chrono::milliseconds{700};
  interval sync_max = sync_min;
  interval write_pause = std::chrono::milliseconds{100};
  bool crash_noticed = true;
};

[[nodiscard]] inline slow_disks_plan draw_slow_disks(std::uint64_t seed) {
  using namespace std::chrono_literals;
  auto random = random_stream{seed}.fork("slow disks");
  slow_disks_plan plan{.seed = seed, .voters = random.chance(0.7) ? 3U : 5U};
  const auto share = random.chance(0.25) ? 1 : 0.55;
  for (auto left = plan.voters + random.below(3); left > 0; --left)
    plan.is_slow.push_back(random.chance(share));
  plan.sync_max = random.between(700ms, 3'000ms);
  plan.sync_min = random.chance(0.5) ? plan.sync_max : 700ms;
  plan.write_pause = random.between(50ms, 700ms);
  plan.crash_noticed = random.chance(0.5);
  return plan;
}

class slow_disks_run {
public:
  explicit slow_disks_run(slow_disks_plan plan)
      : plan_{std::move(plan)}, run_{options_of(plan_), plan_.seed} {
    using namespace std::chrono_literals;
    for (std::size_t i = 0; i < plan_.is_slow.size(); ++i) {
      const auto id = i == 0 ? run_.found("n0") : run_.enter("n" + std::to_string(i));
      if (plan_.is_slow[i])
        slow_.push_back(id);
      run_.run_for(300ms);
    }
    write();
    run_.run_for(1s);
  }

  /// Throws `run_failed`.
  void execute() {
    slow_down();
    const auto lost = replace_leader("L17", 10 * plan_.sync_max);
    heal(lost);
    replace_leader("L19", std::chrono::milliseconds{450});
    run_.check_all();
  }

private:
  [[nodiscard]] static simulation_options options_of(const slow_disks_plan& plan) {
    using namespace std::chrono_literals;
    simulation_options o{.rules = {.max_voters = plan.voters}, .durable = 1};
    o.links = {.delay_min = 100us, .delay_max = 500us, .in_order = true};
    o.election_timeout = o.core.election_timeout_max;
    o.forwarder.calls.deadline_default = 1min;
    o.crash_noticed = plan.crash_noticed ? 1 : 0;
    return o;
  }

  [[nodiscard]] bool is_slow(member_id id) const { return std::ranges::contains(slow_, id); }
  [[nodiscard]] const core_view& view_of(member_id id) { return run_.part<monitor>(id).view(); }
  [[nodiscard]] std::uint64_t changes() const { return run_.rules().counters().joint; }

  [[nodiscard]] std::size_t slow_voters() {
    const auto& voters = run_.look(run_.leader()).newest.content->voters;
    return static_cast<std::size_t>(
        std::ranges::count_if(voters, [this](member_id id) { return is_slow(id); }));
  }

  /// Has one write at a time at the newest node.
  void write() {
    const auto at = run_.nodes().back();
    run_.submit(at, tally::bump{1}, [this, began = run_.now()](const expected<reply>& got) {
      failures_ += got ? 0 : 1;
      written_ += got ? 1 : 0;
      last_wait_ = run_.now() - began;
      longest_wait_ = std::max(longest_wait_, last_wait_);
      run_.schedule(plan_.write_pause, [this] { write(); });
    });
  }

  void slow_down() {
    using namespace std::chrono_literals;
    const auto term = view_of(run_.leader()).term;
    const auto changes_before = changes();
    const auto slow_before = slow_voters();
    const auto healthy = plan_.is_slow.size() - slow_.size();
    const auto seats_to_pass = std::min(slow_before, healthy - (plan_.voters - slow_before));
    const bool can_be_quick = 2 * healthy > plan_.voters;
    const bool may_hand_over = can_be_quick && is_slow(run_.leader());
    for (const auto id : slow_)
      run_.set_rates(id, {.sync_min = plan_.sync_min, .sync_max = plan_.sync_max});
    for (const auto end = run_.now() + 30s; run_.now() < end; run_.run_for(50ms))
      for (const auto id : run_.nodes())
        require("L18", may_hand_over || (view_of(id).leader && !view_of(id).campaigning),
                run_.name_of(id) + " has lost the leader");

    const auto before = written_;
    run_.run_until([&] { return written_ > before; }, 6 * plan_.sync_max);
    require("L17", written_ > before && failures_ == 0, "writes fail");
    require("L17", longest_wait_ <= (may_hand_over ? 6 : 4) * plan_.sync_max,
            "a write took " + in_ms(longest_wait_));
    require("L17", !can_be_quick || last_wait_ < 100ms, "the slow voters keep the majority");
    require("L18", run_.leader() && view_of(run_.leader()).term - term <= (may_hand_over ? 1 : 0),
            "an election was needless");
    require("L18", changes() - changes_before <= seats_to_pass, "a change of voters was needless");
    for (const auto id : run_.nodes())
      require("L19", is_slow(id) == (view_of(id).slow_sync_time > 0s),
              run_.name_of(id) + " reports its disk wrongly");
  }

  /// Kills the leader, and returns it once another node has won an election.
  member_id replace_leader(const std::string& rule, interval limit) {
    const auto lost = run_.leader();
    run_.crash(lost);
    require(rule, run_.run_until([this] { return static_cast<bool>(run_.leader()); }, limit),
            "no node leads after " + in_ms(limit));
    const auto commits = [this] { return run_.leader() && view_of(run_.leader()).term_committed; };
    require("L17", run_.run_until(commits, 6 * plan_.sync_max), "the new leader commits nothing");
    return lost;
  }

  void heal(member_id lost) {
    using namespace std::chrono_literals;
    for (const auto id : run_.nodes())
      run_.set_rates(id, {});
    run_.restart(lost);
    run_.run_for(4 * plan_.sync_max + 7s);
    for (const auto id : run_.nodes())
      require("L19", view_of(id).slow_sync_time == 0s,
              run_.name_of(id) + " still reports its disk");
    require("L17", run_.leader() && last_wait_ < 100ms, "writes are slow on healthy disks");
  }

  void require(const std::string& rule, bool holds, const std::string& otherwise) {
    if (!holds)
      run_.fail_run(rule, "with syncs of up to " + in_ms(plan_.sync_max) + ", " + otherwise);
  }

  slow_disks_plan plan_;
  typed_cluster<tally> run_;
  std::vector<member_id> slow_;
  std::uint64_t written_ = 0;
  std::uint64_t failures_ = 0;
  interval last_wait_{0};
  interval longest_wait_{0};
};

} // namespace understudy::testing::detail
