// SPDX-License-Identifier: BSL-1.0
//
// Nodes with the same options restore a backup in the simulator, under random faults.

#include <understudy/detail/engine/membership_monitor/founding/recovery_plan.hpp>
#include <understudy/detail/runtime/recovery/core_remains.hpp>
#include <understudy/detail/runtime/recovery/refounding.hpp>

#include <doctest/doctest.h>

#include "drivers/typed_cluster.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace restore_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

struct counter {
  struct add {
    using reply = int;
    int by = 0;
    template <class Archive> void serialize(Archive& archive) { archive(by); }
  };
  using commands = understudy::commands<add>;
  using queries = understudy::queries<>;

  int apply(const add& c) { return sum += c.by; }

  int sum = 0;
  template <class Archive> void serialize(Archive& archive) { archive(sum); }
};

void add(typed_cluster<counter>& run, int by) {
  const auto call = run.submit(run.leader(), counter::add{by});
  REQUIRE(run.run_until([&] { return run.answer(call) && run.settled(); }, 1min));
  REQUIRE(run.result<counter::add>(call));
}

/// Returns the data of a cluster whose sum is 40.
remains take_backup() {
  typed_cluster<counter> old{{}, 1};
  const auto only = old.found("old");
  REQUIRE(old.run_until([&] { return old.settled(); }, 5s));
  add(old, 40);
  return remains_of(old.part<raft_core>(only), only).read().value();
}

/// Hosts whose nodes have `expect` and `restore`. It acts as their driver.
class deployment {
public:
  deployment(const remains& backup, std::uint64_t seed)
      : run{{.links = {.drop = 0.02, .duplicate = 0.02, .straggle = 0.02},
             .durable = 1,
             .crash_noticed = 0.5},
            seed},
        backup_{backup}, random_{seed} {
    for (std::size_t i = 0; i < (seed % 2 == 0 ? 3U : 5U); ++i)
      names_.push_back("n" + std::to_string(i));
    for (const auto& name : names_)
      nodes_.push_back(run.restore(name, names_, draw_file()));
    run.replace = [this](member_id chosen) { begin_restore(chosen); };
  }

  /// Lets some time pass. Then it cuts a node off, heals the network, or restarts a node. A node
  /// without data may restart with another file.
  void strike() {
    run.run_for(random_.between(interval{0}, random_.chance(0.5) ? interval{20ms} : interval{1s}));
    const auto victim = random_.below(nodes_.size());
    if (restoring_ && random_.chance(0.3))
      finish_restore();
    else if (random_.chance(0.2))
      run.partition({{nodes_[victim]}});
    else if (random_.chance(0.5))
      run.heal();
    else
      restart(victim, draw_file());
  }

  /// Ends the faults, and gives one node the file if no node has restored it yet.
  void settle() {
    run.heal();
    if (restores == 0 && !restoring_) {
      restart(0, file());
      REQUIRE(run.run_until([this] { return restoring_.has_value(); }, 1min));
    }
    if (restoring_)
      finish_restore();
    REQUIRE(run.run_until([this] { return all_vote(); }, 5min));
  }

  /// Gives a node an empty disk and the file, first without contact to the other nodes.
  void replace_disk() {
    const auto victim = random_.below(nodes_.size());
    run.crash(nodes_[victim]);
    run.wipe(nodes_[victim]);
    nodes_[victim] = run.restore(names_[victim], names_, file());
    run.partition({{nodes_[victim]}});
    run.run_for(3s);
  }

  typed_cluster<counter> run;
  int restores = 0;
  int interrupted = 0;

private:
  [[nodiscard]] backup_offer file() const {
    return {{backup_.members().content->cluster, backup_.last()}};
  }
  [[nodiscard]] backup_offer draw_file() { return random_.chance(0.5) ? file() : backup_offer{}; }

  [[nodiscard]] bool all_vote() {
    return run.settled() && std::ranges::all_of(nodes_, [&](member_id id) {
             const auto roster = run.look(id).newest.content;
             return roster && !roster->joint() && has_vote(*roster, id)
                    && roster->members.size() == nodes_.size();
           });
  }

  void restart(std::size_t host, const backup_offer& with) {
    auto& node = nodes_[host];
    if (restoring_ == host)
      ++interrupted, restoring_.reset();
    if (run.runs(node))
      run.crash(node);
    node = run.sleeps(node) ? run.restart(node) : run.restore(names_[host], names_, with);
  }

  void begin_restore(member_id chosen) {
    auto& node = *std::ranges::find(nodes_, chosen);
    if (run.knows_others(chosen)) { // an evicted node enters again
      node = run.restart(chosen);
      return;
    }
    CHECK_MESSAGE(!restoring_, "two nodes restore at the same time");
    run.crash(chosen);
    restoring_ = static_cast<std::size_t>(&node - nodes_.data());
  }

  void finish_restore() {
    const auto host = std::exchange(restoring_, std::nullopt).value();
    random_source ids{random_.next()};
    member founder{.id = {}, .name = names_[host], .address = names_[host], .durable = true};
    run.choose_build(founder, backup_.kept);
    const auto plan = plan_recovery(founder, backup_.node, backup_.kept, ids);
    const auto first = refound(backup_, plan.founder, plan.cluster, make_port(counter{}),
                               std::chrono::sys_days{std::chrono::year{2027} / 1 / 1});
    auto later = expected_with(names_);
    later.restore = file();
    nodes_[host] = run.refound(plan.founder, first.value(), later);
    ++restores;
  }

  const remains& backup_;
  random_stream random_;
  std::vector<std::string> names_;
  std::vector<member_id> nodes_;         ///< by host
  std::optional<std::size_t> restoring_; ///< the host that is reading the backup
};

} // namespace

TEST_CASE("B1: nodes with the same options restore a backup once, and found one cluster") {
  const auto backup = take_backup();
  int interrupted = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    deployment all{backup, seed};
    for (int fault = 0; fault < 30; ++fault)
      all.strike();
    all.settle();
    add(all.run, 2);
    all.replace_disk();
    all.settle();
    all.run.check_all();
    CHECK(all.restores == 1);
    CHECK(all.run.rules().clusters().size() == 1);
    for (const auto id : all.run.nodes())
      CHECK(all.run.machine(id).sum == 42);
    interrupted += all.interrupted;
  }
  CHECK(interrupted > 0);
}

} // namespace restore_scenarios_test
