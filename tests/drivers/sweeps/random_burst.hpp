// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Overloads a healthy cluster, and checks the rules F1 to F6.

#include <understudy/detail/testing/simulator/workload.hpp>

#include "drivers/sweeps/burst_crowd.hpp"
#include "drivers/sweeps/burst_plan.hpp"
#include "drivers/typed_cluster.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing::detail {

/// The cluster of a plan, with its callers. A further listener has a bystander with small writes.
/// The first overloaded node also renews a lease, and gets small writes on another route.
class burst_run {
public:
  explicit burst_run(const burst_plan& plan) : plan_{plan}, run_{plan.options(), plan.seed} {
    run_.found("n0");
    for (std::size_t i = 1; i < burst_plan::voters + plan.listeners + 1; ++i) {
      run_.run_for(std::chrono::milliseconds{300});
      bystander_.at = run_.enter("n" + std::to_string(i));
    }
    run_.run_for(std::chrono::seconds{1});
    choose_entrances();
    run_.net().drop([this](member_id, member_id, const peer_message& what) {
      if (const auto* sent = what.as<append_entries>())
        count_copies(sent->entries);
      return false;
    });
  }

  /// Plays a burst that outlasts the deadline of its calls. Throws `run_failed`.
  void execute() {
    using namespace std::chrono_literals;
    const auto term = run_.look(run_.leader()).vote.term;
    const auto share = play() / possible_rate();
    const auto& seen = crowd_.seen();
    require("F1", copies_ == 0, std::to_string(copies_) + " commands are in the log twice");
    require("F6", seen.in_vain <= seen.served / 2,
            std::to_string(seen.in_vain) + " calls have succeeded after their callers had left");
    // Two runs with uneven syncs also differ by chance.
    require("F2", share >= (is_uneven() ? 0.7 : 0.8),
            "the rate is " + std::to_string(share) + " of the possible rate");
    require("F3", seen.failed == 0,
            std::to_string(seen.failed) + " calls have failed, the last with " + seen.last_failure);
    require("F3", is_uneven() || (run_.leader() && run_.look(run_.leader()).vote.term == term),
            "the burst has caused an election");
    require("F3", run_.overflows() == 0, "a send queue has dropped messages");
    const auto trips = 4 * plan_.delay + (is_uneven() ? 6 * sync_max : 0ms);
    require_wait("F4", "a small write at another node", bystander_, 500ms + trips);
    require_wait("F4", "a small write on another route", neighbor_, 750ms + trips);
    require_wait("F5", "a renewal", holder_, 1500ms + trips);
  }

  void begin() {
    crowd_.begin(entrances_);
    is_on_ = true;
    for (const auto id : is_uneven() ? run_.nodes() : std::vector<member_id>{})
      run_.set_rates(id, {.sync_min = sync_min, .sync_max = sync_max});
    write_small(bystander_);
  }

  /// Lets time pass, and returns the rate of successful calls as a share of the capacity.
  double share_of_capacity(interval time) {
    return rate_in(time) / static_cast<double>(plan_.capacity);
  }

  /// Waits for the open calls.
  void end() {
    is_on_ = false;
    crowd_.end();
    require("I8", run_.run_until([&] { return run_.open_calls() == 0; }, std::chrono::seconds{20}),
            "calls stay open");
  }

  [[nodiscard]] typed_cluster<tally>& cluster() { return run_; }
  [[nodiscard]] burst_crowd& crowd() { return crowd_; }
  [[nodiscard]] const std::vector<member_id>& entrances() const { return entrances_; }
  /// Returns the number of calls with another error than `overloaded`.
  [[nodiscard]] std::uint64_t failed() const { return crowd_.seen().failed; }

private:
  static constexpr interval sync_min = std::chrono::milliseconds{10};
  static constexpr interval sync_max = std::chrono::milliseconds{310};

  /// A caller with one small write at a time.
  struct quiet_caller {
    local_call like = {};
    member_id at = {};
    interval longest_wait{0};
  };

  [[nodiscard]] bool is_uneven() const { return plan_.bottleneck == burst_plan::limit::syncs; }

  /// Returns the rate of successful calls.
  double play() {
    using namespace std::chrono_literals;
    begin();
    run_.run_for(is_uneven() ? 5s : 1s); // the first rounds have to measure the cluster
    bystander_.longest_wait = {};
    holder_.at = neighbor_.at = entrances_.front();
    write_small(holder_);
    if (plan_.at != burst_plan::entrance::clients)
      write_small(neighbor_);
    const auto rate = rate_in(is_uneven() ? 15s : plan_.deadline + 1s);
    end();
    return rate;
  }

  double rate_in(interval time) {
    const auto done = [this] { return crowd_.seen().served + crowd_.seen().in_vain; };
    const auto before = done();
    run_.run_for(time);
    return static_cast<double>(done() - before) / std::chrono::duration<double>{time}.count();
  }

  [[nodiscard]] double possible_rate() const {
    auto unlimited = plan_;
    unlimited.has_windows = false;
    if (is_uneven())
      return burst_run{unlimited}.play();
    const auto places = plan_.callers == burst_plan::crowd::readers ? entrances_.size() : 1;
    return static_cast<double>(plan_.capacity * places);
  }

  void choose_entrances() {
    using enum burst_plan::entrance;
    for (const auto id : run_.nodes()) {
      const auto role = id == run_.leader()                                        ? leader
                        : has_vote(*run_.part<raft_core>(id).newest().content, id) ? followers
                                                                                   : listeners;
      if (id != bystander_.at && (plan_.at == role || plan_.at >= all_nodes))
        entrances_.push_back(plan_.at == clients ? client_of(id) : id);
    }
  }

  member_id client_of(member_id node) {
    const auto id = run_.add_client("client of " + run_.name_of(node));
    run_.tell(id, nodes_known{{node}});
    return id;
  }

  void write_small(quiet_caller& who) {
    if (!is_on_)
      return;
    auto call = who.like;
    call.body = command{.body = encode_command<tally>(tally::bump{2})};
    run_.call_with(who.at, call, [this, &who, began = run_.now()](const expected<reply>& got) {
      who.longest_wait = std::max(who.longest_wait, got ? run_.now() - began : plan_.deadline);
      run_.schedule(std::chrono::milliseconds{100}, [this, &who] { write_small(who); });
    });
  }

  void count_copies(const entry_run& entries) {
    for (const auto& e : entries)
      if (const auto* c = e.as<command>(); c && e.index > counted_) {
        counted_ = e.index;
        copies_ += logged_.emplace(c->session, c->number).second ? 0 : 1;
      }
  }

  void require(const std::string& rule, bool holds, const std::string& otherwise) {
    if (!holds)
      run_.fail_run(rule, "in a burst, " + otherwise);
  }

  void require_wait(const std::string& rule, const std::string& what, const quiet_caller& who,
                    interval limit) {
    require(rule, who.longest_wait <= limit,
            what + " has waited for "
                + std::to_string(who.longest_wait / std::chrono::milliseconds{1}) + " ms");
  }

  burst_plan plan_;
  typed_cluster<tally> run_;
  burst_crowd crowd_{plan_, run_};
  std::vector<member_id> entrances_;
  quiet_caller bystander_;
  quiet_caller neighbor_{.like = {.http = {.route = 2}}};
  quiet_caller holder_{.like = {.lane = understudy::detail::call_lane::leases}};
  bool is_on_ = false;
  std::set<std::pair<session_id, request_number>> logged_;
  log_index counted_; ///< the last entry in `logged_`
  std::uint64_t copies_ = 0;
};

} // namespace understudy::testing::detail
