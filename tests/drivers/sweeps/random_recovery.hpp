// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Destroys the cluster of a random run, and founds a new one with its data (I19). The data comes
/// from the survivors or from a backup.

#include <understudy/detail/base/core/log/recovered_members.hpp>
#include <understudy/detail/engine/membership_monitor/founding/recovery_plan.hpp>
#include <understudy/detail/runtime/recovery/backup.hpp>
#include <understudy/detail/runtime/recovery/core_remains.hpp>
#include <understudy/detail/runtime/recovery/refounding.hpp>
#include <understudy/detail/runtime/recovery/replay.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/storage/remains_image.hpp>
#include <understudy/storage/survivors.hpp>

#include "drivers/sweeps/random_cluster.hpp"
#include "drivers/sweeps/recovery_counters.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Acts as the operator of a cluster that is lost for good. Fails the run on a wrong result.
class random_recovery {
public:
  random_recovery(random_cluster& run, random_stream random) : run_{run}, random_{random} {}

  random_recovery(const random_recovery&) = delete;
  random_recovery& operator=(const random_recovery&) = delete;

  /// Takes a backup at a random node, unless that node has no data yet.
  void back_up() {
    const auto nodes = run_.nodes();
    if (nodes.empty())
      return;
    const auto at = random_.pick(nodes);
    const auto applied = run_.look(at).applied;
    const auto made = backup_of(data_of(at), applied);
    require(made.has_value(), "a node cannot back up the entries that it has applied");
    if (!is_ours(*made))
      return;
    require(committed_in(*made) == made->last().index, "a backup has uncommitted entries");
    require(made->last().index >= applied, "a backup lacks entries that its node has applied");
    backup_ = source_from(*made);
  }

  /// Chooses the data to continue with. Returns false if there is none.
  [[nodiscard]] bool choose() {
    chosen_ = backup_ && random_.chance(0.5) ? std::nullopt : best_survivor();
    return chosen_ || backup_;
  }

  /// Ends all nodes, and starts the founder of a new cluster with the chosen data.
  void recover() {
    const auto& from = chosen_ ? *chosen_ : *backup_;
    ++(chosen_ ? done_.recoveries : done_.restores);
    done_.uncommitted_kept += from.has_uncommitted ? 1 : 0;
    const auto data = decoded(from.image);
    const auto highest = run_.past().committed_through();
    for (const auto id : run_.nodes())
      run_.crash(id);
    const auto old = run_.sleepers();
    check_directories(old, data);

    const auto plan = draw_founder(data);
    const auto first = refound(data, plan.founder, plan.cluster,
                               run_.spare_machine(plan.founder.machine_version), system_time());
    if (!first)
      run_.fail_run("I19", "the data cannot be recovered: " + first.error().detail);
    origin_ = {.node = plan.founder.id, .kept = *first};
    require(origin_.last().index > highest, "a recovered cluster uses an index again");
    check_state(from);
    run_.changes().begin_after(origin_.last().index);
    if (run_.guest())
      run_.guest()->begin_after(origin_.last().index);
    run_.refound(plan.founder, *first);
    if (!old.empty() && random_.chance(0.5))
      restart_beside(random_.pick(old), plan.founder.id);
    for (const auto id : run_.sleepers())
      run_.wipe(id);
  }

  [[nodiscard]] const recovery_counters& done() const { return done_; }

private:
  using counts = std::map<std::uint64_t, std::uint64_t>;

  /// Data to recover, and the state that it must lead to.
  struct source {
    bytes image = {};
    counts expected = {};
    bool has_uncommitted = false;
  };

  [[nodiscard]] remains data_of(member_id node) const {
    auto all = remains_of(run_.part<raft_core>(node), node).read();
    require(all.has_value(), "a node cannot read its log back");
    return std::move(*all);
  }

  [[nodiscard]] bool is_ours(const remains& one) const {
    const auto in = one.members().content;
    return in && !run_.rules().clusters().empty() && in->cluster == run_.rules().clusters().front();
  }

  /// Returns the last index up to which a log has the committed entries.
  [[nodiscard]] log_index committed_in(const remains& one) const {
    const auto& past = run_.past();
    auto through = one.kept.base ? one.kept.base->at.index : log_index{};
    for (const auto& e : one.kept.entries)
      if (e.index <= past.committed_through() && past.committed(e.index).term == e.term)
        through = e.index;
    return through;
  }

  /// Loses random nodes until the others have no quorum. Returns the data that `inherit` selects.
  [[nodiscard]] std::optional<source> best_survivor() {
    std::vector<remains> left;
    for (const auto id : run_.nodes())
      left.push_back(data_of(id));
    for (const auto id : run_.sleepers())
      left.push_back({.node = id, .kept = run_.life_of(id).disk->recover()});
    std::erase_if(left, [this](const remains& one) { return !is_ours(one); });
    const auto lose_one = [&] {
      left.erase(left.begin() + static_cast<std::ptrdiff_t>(random_.below(left.size())));
    };
    for (; !left.empty(); lose_one()) {
      const auto choice = inherit(left);
      require(choice || choice.error().code == errc::quorum_intact, "the survivors are refused");
      if (!choice)
        continue;
      for (const auto& other : left)
        require(committed_in(other) <= committed_in(left[choice->from]),
                "the chosen survivor lacks a committed entry that another one has");
      return source_from(left[choice->from]);
    }
    return std::nullopt;
  }

  /// Computes the expected state from the checker's history, without the snapshot in `data`.
  [[nodiscard]] source source_from(const remains& data) const {
    const auto committed = committed_in(data);
    auto whole = origin_;
    for (auto i = origin_.last().index.next(); i <= committed; ++i)
      whole.kept.entries.push_back(run_.past().entry_at(i));
    for (const auto& e : data.kept.entries)
      if (e.index > committed)
        whole.kept.entries.push_back(e);
    return {encode_remains(data), run_.tally_in(replayed(whole).machine()).counts,
            committed < data.last().index};
  }

  [[nodiscard]] replica replayed(const remains& data) const {
    replica state{run_.spare_machine(newest_lock_machine::machine_version)};
    static_cast<void>(replay(data, state));
    require(!state.stopped(), "a log cannot be applied again");
    return state;
  }

  [[nodiscard]] remains decoded(const bytes& image) const {
    auto data = decode_remains(image.view());
    require(data.has_value(), "saved data cannot be decoded");
    return std::move(*data);
  }

  /// The founder may use a directory of the cluster that `data` names, and of no other cluster.
  void check_directories(const std::vector<member_id>& owners, const remains& data) {
    for (const auto id : owners) {
      const auto& owner = run_.life_of(id);
      const bool fits = check_recovery_store(owner.disk->recover(), data.kept).has_value();
      require(fits == (owner.returns_as->cluster == data.members().content->cluster),
              "the founder misjudges the directory of an old node");
      done_.repeated += fits ? 0 : 1;
    }
  }

  /// Sometimes draws the survivor's id first, as a node with a fixed seed does.
  [[nodiscard]] recovery_plan draw_founder(const remains& data) {
    random_source random{random_.next()};
    const member drawn{.id = random_.chance(0.5) ? data.node : member_id{random.next()},
                       .name = "founder",
                       .address = "founder",
                       .start = random.next(),
                       .durable = random_.chance(run_.options().durable)};
    auto plan = plan_recovery(drawn, data.node, data.kept, random);
    run_.choose_build(plan.founder, data.kept);
    return plan;
  }

  /// The first state has all commands of the old log, and the founder's session as its only one.
  void check_state(const source& from) const {
    const auto state = replayed(origin_);
    require(run_.tally_in(state.machine()).counts == from.expected,
            "the recovered state differs from that of the old log");
    require(state.sessions().open_count() == 1, "a session of the lost cluster is still open");
    require(!run_.has_locks() || random_cluster::locks_in(state.machine()).locks.empty(),
            "a lock of the lost cluster is still held");
  }

  /// Restarts a node of the lost cluster with its data. The founder must stay alone (I10).
  void restart_beside(member_id old, member_id founder) {
    run_.restart(old);
    run_.run_for(run_.options().core.election_timeout_max * 4);
    if (run_.look(founder).newest.content->members.size() != 1)
      run_.fail_run("I10", run_.name_of(old) + " has entered the recovered cluster");
    for (const auto id : run_.nodes())
      if (id != founder)
        run_.crash(id);
    ++done_.fenced;
  }

  [[nodiscard]] std::chrono::system_clock::time_point system_time() const {
    constexpr std::chrono::sys_days first_day = std::chrono::year{2027} / 1 / 1;
    return first_day + std::chrono::floor<std::chrono::microseconds>(run_.now() - instant{});
  }

  void require(bool holds, const char* otherwise) const {
    if (!holds)
      run_.fail_run("I19", otherwise);
  }

  random_cluster& run_;
  random_stream random_;
  remains origin_ = {}; ///< the first state of the present cluster
  std::optional<source> backup_;
  std::optional<source> chosen_; ///< none: the backup
  recovery_counters done_;
};

} // namespace understudy::testing
