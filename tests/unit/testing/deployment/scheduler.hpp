// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Starts and stops simulated nodes as a scheduler does, which knows only readiness and signals.

#include <understudy/detail/runtime/status/report.hpp>
#include <understudy/detail/runtime/status/status_board.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include "drivers/typed_cluster.hpp"
#include "unit/testing/deployment/earlier_release.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace understudy::testing::detail {

/// Knows each node by its name. Callers write through the nodes that are ready and not stopping.
class scheduler {
public:
  using names = std::vector<std::string>;

  /// Each node serves for `drain` after its signal.
  scheduler(typed_cluster<tally>& run, random_stream random, interval drain)
      : run_{run}, random_{random}, drain_{drain} {
    run_.replace = [this](member_id id) {
      const auto own = std::ranges::find(nodes_, id, [](const auto& one) { return one.second.id; });
      started(own->first, run_.restart(id));
    };
    write();
  }

  scheduler(const scheduler&) = delete;
  scheduler& operator=(const scheduler&) = delete;

  /// Called when a node that was started is ready.
  std::function<void(const std::string&)> on_ready = {};

  /// Makes half of the processes that start from now on run `release`, and also the founder.
  void mix_in(const earlier_release& release) {
    release_ = release;
    mixes_ = true;
    run_.protocol = [this](const member&) {
      starts_earlier_ = mixes_ && (nodes_.empty() || random_.chance(0.5));
      return starts_earlier_ ? release_.protocol : protocol_newest;
    };
    run_.adapt = [this](simulation_options& o) {
      if (starts_earlier_)
        o.parts.push_back(release_.monitor);
    };
  }

  /// Makes all later processes run this release.
  void end_mixing() { mixes_ = false; }

  [[nodiscard]] bool runs_earlier_release(const std::string& name) const {
    return nodes_.at(name).is_earlier;
  }

  /// Starts a new node, or restarts a stopped one. The first node founds the cluster.
  void start(const std::string& name) {
    const auto known = nodes_.find(name);
    started(name, nodes_.empty()          ? run_.found(name)
                  : known == nodes_.end() ? run_.enter(name)
                                          : run_.restart(known->second.id));
  }

  /// Sends the signal after `delay`.
  void signal(const std::string& name, interval delay) {
    serving_.erase(name);
    const auto id = id_of(name);
    run_.schedule(delay, [this, id] { run_.announce_stop(id); });
    run_.schedule(delay + drain_, [this, id] { run_.step_aside(id); });
  }

  /// Sends the signal after `delay`, and kills the node during its drain, `grace` later.
  void signal_and_kill(const std::string& name, interval delay, interval grace) {
    serving_.erase(name);
    const auto id = id_of(name);
    run_.schedule(delay, [this, id] { run_.announce_stop(id); });
    run_.schedule(delay + grace, [this, id] { crash(id); });
  }

  /// Pauses a node after `delay`, for `length`.
  void pause(const std::string& name, interval delay, interval length) {
    const auto id = id_of(name);
    run_.schedule(delay, [this, id] { run_.pause(id); });
    run_.schedule(delay + length, [this, id] { run_.resume(id); });
  }

  void kill(const std::string& name) {
    serving_.erase(name);
    crash(id_of(name));
  }

  void remove_disk(const std::string& name) { run_.wipe(id_of(name)); }

  /// Returns true if all of these nodes are ready within `limit`.
  [[nodiscard]] bool await_ready(const names& all, interval limit) {
    const auto probe = [&] {
      for (const auto& name : all)
        if (!serving_.contains(name) && is_ready(name)) {
          serving_.insert(name);
          if (on_ready)
            on_ready(name);
        }
      return std::ranges::all_of(all, [&](const auto& name) { return serving_.contains(name); });
    };
    return await(probe, limit);
  }

  /// Returns true if the processes of all of these nodes end within `limit` after their drain.
  [[nodiscard]] bool await_end(const names& all, interval limit) {
    const auto runs = [&](const std::string& name) { return run_.runs(id_of(name)); };
    return await([&] { return std::ranges::none_of(all, runs); }, drain_ + limit);
  }

  /// Polls `holds`, for at most `limit`.
  [[nodiscard]] bool await(const std::function<bool()>& holds, interval limit) {
    for (const auto end = run_.now() + limit; !holds(); run_.run_for(probe_pause))
      if (run_.now() > end)
        return false;
    return true;
  }

  /// Excuses the writes that are open, and takes all nodes out of service until they are probed.
  void expect_outage() {
    serving_.clear();
    ++outages_;
  }

  void end_writes() { writes_ = false; }

  [[nodiscard]] member_id id_of(const std::string& name) const { return nodes_.at(name).id; }
  [[nodiscard]] names serving() const { return {serving_.begin(), serving_.end()}; }
  [[nodiscard]] std::uint64_t acknowledged() const { return acknowledged_; }
  /// Returns the error of a write through a node that was in service; empty if there is none.
  [[nodiscard]] const std::string& failed_write() const { return failed_write_; }

private:
  static constexpr interval probe_pause = std::chrono::milliseconds{10};
  static constexpr interval write_pause = std::chrono::milliseconds{250};

  struct node {
    member_id id;
    instant begun; ///< on its own clock
    bool is_earlier;
  };

  /// The connections to a host that vanishes time out after a second.
  void crash(member_id id) {
    run_.crash(id);
    if (run_.options().crash_noticed < 1)
      run_.schedule(std::chrono::seconds{1}, [this, id] {
        if (!run_.runs(id) && timed_out_.insert(id).second)
          tell_others(id, peer_lost{.who = id, .timed_out = true});
      });
  }

  void tell_others(member_id about, const sibling_message& what) {
    for (const auto other : run_.nodes())
      if (other != about)
        run_.tell(other, what);
  }

  void started(const std::string& name, member_id id) {
    if (timed_out_.erase(id) > 0)
      tell_others(id, peer_connected{id});
    serving_.erase(name);
    nodes_.insert_or_assign(name, node{id, run_.clock_of(id), starts_earlier_});
  }

  /// Builds the status that `/readyz` reads.
  [[nodiscard]] bool is_ready(const std::string& name) {
    const auto& own = nodes_.at(name);
    const auto& seats = run_.part<monitor>(own.id);
    status_board board{own.id, own.begun};
    report(seats, board);
    report(run_.part<replica>(own.id), board);
    board.update([&](status_notes& notes) {
      notes.core = seats.view();
      notes.obstacle = seats.status().obstacle;
      if (own.is_earlier)
        release_.report(own.id, notes);
    });
    return board.read().ready;
  }

  void write() {
    if (!writes_)
      return;
    run_.schedule(random_.between(interval{0}, 2 * write_pause), [this] { write(); });
    if (serving_.empty())
      return;
    const auto all = serving();
    const auto name = random_.pick(all);
    const auto id = id_of(name);
    run_.submit(id, tally::bump{1}, [=, this, outages = outages_](const expected<reply>& result) {
      if (result)
        ++acknowledged_;
      else if (outages == outages_ && serving_.contains(name) && id_of(name) == id)
        failed_write_ = "a write through " + name + " fails with "
                        + std::string{to_string(result.error().code)};
    });
  }

  typed_cluster<tally>& run_;
  std::set<member_id> timed_out_;
  random_stream random_;
  interval drain_;
  std::map<std::string, node> nodes_;
  std::set<std::string> serving_;
  std::uint64_t acknowledged_ = 0;
  std::uint64_t outages_ = 0;
  std::string failed_write_;
  bool writes_ = true;
  earlier_release release_;
  bool mixes_ = false;
  bool starts_earlier_ = false; ///< the newest process runs `release_`
};

} // namespace understudy::testing::detail
