// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A cluster of whole nodes to play a scenario on.

#include <understudy/detail/testing/simulator/membership_rules.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include <doctest/doctest.h>

#include "drivers/rest.hpp"
#include "drivers/typed_cluster.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace test_support {

using namespace understudy;
using namespace understudy::testing;

/// A settled cluster of the nodes a, b, c and so on, which entered in that order. `a` leads.
struct scripted_cluster {
  explicit scripted_cluster(std::size_t nodes, simulation_options options = {},
                            std::uint64_t seed = 5)
      : run{std::move(options), seed} {
    const std::array all{&a, &b, &c, &d, &e, &f, &g};
    for (std::size_t i = 0; i < nodes; ++i) {
      const std::string name(1, static_cast<char>('a' + i));
      *all.at(i) = i == 0 ? run.found(name) : run.enter(name);
      rest();
    }
    REQUIRE(run.leader() == a);
  }

  // -- time -------------------------------------------------------------------------------------

  template <class Condition>
  void wait(Condition condition, interval limit = std::chrono::seconds{10}) {
    const bool came = run.run_until(condition, limit);
    if (!came)
      MESSAGE(standing_of_all());
    REQUIRE(came);
  }

  /// Waits until the cluster has one leader, equal data and settled seats.
  void rest() {
    wait([this] { return unrest(run).empty(); }, std::chrono::seconds{60});
  }

  /// Waits until a node outside `others` leads, and returns it.
  member_id wait_for_leader_besides(std::vector<member_id> others) {
    wait([&] { return run.leader() && !std::ranges::contains(others, run.leader()); });
    return run.leader();
  }

  /// Increments the count of `who` through node `at`, waits for the reply, and returns the new
  /// count.
  std::uint64_t bump(member_id at, std::uint64_t who = 1) {
    const auto asked = run.submit(at, tally::bump{who});
    wait([&] { return run.answer(asked).has_value(); }, std::chrono::seconds{20});
    const auto count = run.result<tally::bump>(asked);
    REQUIRE_MESSAGE(count, count.error());
    return *count;
  }

  /// Submits `times` increments at once, and waits for all replies.
  void bump_often(member_id at, std::size_t times, std::uint64_t who = 1) {
    for (std::size_t i = 0; i < times; ++i)
      run.submit(at, tally::bump{who});
    wait([this] { return run.open_calls() == 0; }, std::chrono::seconds{60});
    REQUIRE(run.machine(at).query(tally::count{who}) >= times);
  }

  /// Returns the count of `who`, by a linearizable read at `at`.
  std::uint64_t count(member_id at, std::uint64_t who = 1) {
    const auto asked = run.ask(at, tally::count{who});
    wait([&] { return run.answer(asked).has_value(); }, std::chrono::seconds{20});
    const auto seen = run.result<tally::count>(asked);
    REQUIRE_MESSAGE(seen, seen.error());
    return *seen;
  }

  /// Returns the state of each node, for a failure report.
  [[nodiscard]] std::string standing_of_all() {
    std::string text = unrest(run);
    for (const auto& row : run.status())
      text += "\n  " + row;
    if (const auto lead = run.leader(); lead && place(lead).plan)
      text += "\n  plan: " + std::string{to_string(place(lead).plan->reason)} + ": "
              + place(lead).plan->detail;
    return text;
  }

  // -- the network ------------------------------------------------------------------------------

  /// Calls `see` for every `Message` that is sent from now on, and lets it pass.
  template <class Message, class See> void watch(See see) {
    run.net().drop([see](member_id from, member_id to, const peer_message& what) mutable {
      if (const auto* m = what.as<Message>())
        see(from, to, *m);
      return false;
    });
  }

  /// Drops every `Message` for which `about(from, to, message)` holds.
  template <class Message, class About> network::rule_id drop(About about) {
    return run.net().drop([about](member_id from, member_id to, const peer_message& what) {
      const auto* m = what.as<Message>();
      return m && about(from, to, *m);
    });
  }

  /// Waits for two more pull replies at `at`, so that it knows as much about the leader as its
  /// sources.
  void let_pull(member_id at) {
    const auto answers = [this, at] {
      const auto& pulls = run.part<puller>(at).counters();
      return pulls.from_leader + pulls.from_followers;
    };
    wait([&, before = answers()] { return answers() >= before + 2; });
  }

  // -- inspection -------------------------------------------------------------------------------

  [[nodiscard]] const configuration& newest(member_id at) { return *run.look(at).newest.content; }
  [[nodiscard]] bool is_joint(member_id at) { return newest(at).joint(); }
  [[nodiscard]] log_index end(member_id at) { return run.look(at).log.last().index; }
  [[nodiscard]] log_index base(member_id at) { return run.look(at).log.base().index; }
  [[nodiscard]] log_index commit(member_id at) { return run.look(at).commit; }
  [[nodiscard]] bool leads(member_id at) { return run.runs(at) && run.look(at).leads; }

  /// Returns the voters at `at`, or nothing if its newest configuration is uncommitted or joint.
  [[nodiscard]] std::vector<member_id> voters(member_id at) {
    const auto seen = run.look(at);
    const bool certain = seen.newest.index == seen.committed.index && !is_joint(at);
    return certain ? newest(at).voters : std::vector<member_id>{};
  }

  /// The mark of `who` as the newest configuration at `at` shows it; none once it is dropped.
  [[nodiscard]] std::optional<standing> mark(member_id at, member_id who) {
    const auto* m = testing::detail::look_up(newest(at), who);
    return m ? std::optional{m->status} : std::nullopt;
  }

  [[nodiscard]] membership_status place(member_id at) { return run.part<monitor>(at).status(); }

  /// All configurations that were ever committed, oldest first.
  [[nodiscard]] const std::vector<committed_configuration>& history() const {
    return run.rules().past(run.rules().clusters().front()).configurations();
  }

  [[nodiscard]] bool ever_voted(member_id who) const {
    return std::ranges::any_of(history(), [&](const auto& past) {
      return std::ranges::contains(past.content->voters, who);
    });
  }

  typed_cluster<tally> run;
  member_id a = {};
  member_id b = {};
  member_id c = {};
  member_id d = {};
  member_id e = {};
  member_id f = {};
  member_id g = {};
};

/// Returns true if one of the entries changes the voters.
[[nodiscard]] inline bool carries_joint(const append_entries& m) {
  return std::ranges::any_of(m.entries, [](const entry& e) {
    const auto* in = e.as<configuration_ptr>();
    return in && (*in)->joint();
  });
}

} // namespace test_support
