// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets nodes crash, pause, stall and lose links during an overload, and checks the results of all
/// calls (I7, I8, I25). The calls come from threads, actors, reservations, leases and HTTP.

#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include "drivers/sweeps/burst_plan.hpp"
#include "drivers/typed_cluster.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing::detail {

class storm_run {
public:
  explicit storm_run(std::uint64_t seed)
      : random_{random_stream{seed}.fork("storm")}, plan_{draw_plan(random_)},
        run_{draw_options(plan_, random_), seed} {
    using namespace std::chrono_literals;
    senders_.push_back({run_.found("n0")});
    while (senders_.size() < node_count) {
      run_.run_for(400ms);
      senders_.push_back({run_.enter("n" + std::to_string(senders_.size()))});
    }
    run_.run_for(2s);
    senders_.push_back({run_.add_client("client")});
  }

  /// Throws `run_failed`.
  void execute() {
    using namespace std::chrono_literals;
    offer();
    for (int i = 0; i < 5; ++i) {
      run_.run_for(random_.between(0ms, 1s));
      strike(random_.between(100ms, 2s));
    }
    is_on_ = false;
    run_.run_for(2 * plan_.deadline);
    require("I8", run_.run_until([&] { return run_.open_calls() == 0; }, 20s), "calls stay open");
    const auto last = run_.submit(senders_.back().id, tally::bump{0});
    run_.run_until([&] { return run_.answer(last) && run_.settled(); }, 30s);
    require("L2", run_.answer(last) && *run_.answer(last) && run_.settled(), "it does not recover");
    for (const auto& [who, ledger] : ledgers_)
      check("I8", ledger.wrong_in_the_end(run_.machine(run_.leader()).query(tally::count{who})));
    run_.check_all();
  }

private:
  using call_lane = understudy::detail::call_lane;

  static constexpr std::size_t node_count = 5;

  struct sender {
    member_id id;
    std::uint64_t life = 0;
    std::map<std::uint64_t, std::uint64_t> counts = {}; ///< the reply to each ordered command
  };

  [[nodiscard]] static burst_plan draw_plan(random_stream& random) {
    burst_plan plan{.bottleneck = static_cast<burst_plan::limit>(random.below(3))};
    plan.value_bytes = plan.bottleneck == burst_plan::limit::machine ? 20 : 10'000;
    return plan;
  }

  [[nodiscard]] static simulation_options draw_options(const burst_plan& plan,
                                                       random_stream& random) {
    auto o = plan.options();
    o.links.in_order = random.chance(0.75);
    o.crash_noticed = 0.7;
    o.digest_every = 256;
    o.pace.per_second.queries = 100;
    o.pace.per_second.sync_max = std::chrono::milliseconds{random.chance(0.5) ? 50 : 0};
    o.forwarder.wait_for_window = random.chance(0.5);
    o.rules.session_window = random.chance(0.5) ? 64 : 1'024;
    for (auto* limits : {&o.forwarder.calls, &o.client.calls}) {
      limits->deadline_default = plan.deadline;
      limits->waiting_max = random.chance(0.5) ? 100 : 0;
    }
    return o;
  }

  void offer() {
    if (!is_on_)
      return;
    const auto position = random_.below(senders_.size());
    if (const auto at = senders_[position].id; run_.runs(at) && !run_.paused(at)) {
      bump(position, {}); // of an actor
      bump(position, {.deadline = run_.clock_of(at) + plan_.deadline});
      if (position < node_count && random_.chance(0.1))
        bump_reserved(position);
      else if (position < node_count)
        bump_over_http(position);
      read(position);
    }
    run_.schedule(std::chrono::milliseconds{10}, [this] { offer(); });
  }

  void bump_reserved(std::size_t position) {
    const auto then = [this, position, life = senders_[position].life] {
      const auto at = senders_[position].id;
      if (life != senders_[position].life || !run_.runs(at))
        return;
      if (is_on_ && !run_.paused(at))
        bump(position, {.deadline = run_.clock_of(at) + plan_.deadline, .lane = call_lane::claims});
      run_.release_space(at, 1);
    };
    run_.reserve_space(senders_[position].id, {1, [this, then](bool is_granted) {
                                                 if (is_granted)
                                                   run_.schedule(interval{0}, then);
                                               }});
  }

  void bump_over_http(std::size_t position) {
    const auto left_after = std::make_shared<std::atomic<interval>>();
    bump(position, {.deadline = run_.clock_of(senders_[position].id) + plan_.deadline,
                    .lane = random_.chance(0.2) ? call_lane::leases : call_lane::plain,
                    .http = {random_.between<std::uint32_t>(1, 2), left_after}});
    if (const auto patience = plan_.deadline / 2; random_.chance(0.5))
      run_.schedule(patience, [=] { *left_after = patience; });
  }

  void bump(std::size_t position, local_call call) {
    const auto who = position + 1;
    const auto floor = ledgers_[who].asked_to_bump();
    const bool keeps_order = !call.http;
    call.body = command{
        .body = encode_command<tally>(tally::bump{who, std::string(plan_.value_bytes, 'b')})};
    const auto then = [=, this, turn = ledgers_[who].asked(),
                       life = senders_[position].life](const expected<reply>& got) {
      const auto count = understudy::detail::decode_result<tally::bump>(got);
      check("I8", ledgers_[who].bumped(floor, count));
      if (count && keeps_order && life == senders_[position].life)
        check_order(senders_[position].counts, turn, *count);
    };
    run_.call_with(senders_[position].id, std::move(call), then);
  }

  void check_order(std::map<std::uint64_t, std::uint64_t>& counts, std::uint64_t turn,
                   std::uint64_t count) {
    const auto own = counts.emplace(turn, count).first;
    require("I25",
            (own == counts.begin() || std::prev(own)->second < count)
                && (std::next(own) == counts.end() || std::next(own)->second > count),
            "a command has overtaken its predecessor");
  }

  void read(std::size_t position) {
    const auto who = 1 + random_.below(senders_.size());
    run_.ask(senders_[position].id, tally::count{who}, consistency::linearizable,
             [this, who, floor = ledgers_[who].asked_to_count()](const expected<reply>& got) {
               if (got)
                 check("I7", ledgers_[who].counted(floor, *decode_reply<tally::count>(got->body)));
             });
  }

  /// Half of the faults hit the leader.
  void strike(interval length) {
    auto* victim = &senders_[random_.below(node_count)];
    const bool seeks_leader = random_.chance(0.5);
    for (auto& one : senders_)
      victim = seeks_leader && one.id == run_.leader() ? &one : victim;
    const auto id = victim->id;
    if (!run_.runs(id))
      return;
    switch (random_.below(5)) {
    case 0:
      run_.crash(id);
      run_.run_for(length);
      *victim = {id, victim->life + 1};
      victim->id = run_.restart(id);
      return;
    case 1:
      run_.pause(id);
      run_.run_for(length);
      return run_.resume(id);
    case 2:
      for (const auto other : run_.nodes())
        if (other != id && random_.chance(0.75))
          run_.cut(id, other);
      run_.run_for(length);
      return run_.heal();
    case 3:
      return run_.stall(id, random_.chance(0.5) ? place_of::writer : place_of::replica, length);
    default:
      run_.tell(id, transfer_leadership{});
    }
  }

  void check(const std::string& rule, const std::optional<std::string>& wrong) {
    require(rule, !wrong, wrong.value_or(""));
  }

  void require(const std::string& rule, bool holds, const std::string& otherwise) {
    if (!holds)
      run_.fail_run(rule, "in a burst with faults, " + otherwise);
  }

  random_stream random_;
  burst_plan plan_;
  typed_cluster<tally> run_;
  std::vector<sender> senders_; ///< the nodes, and then a client
  std::map<std::uint64_t, tally_ledger> ledgers_;
  bool is_on_ = true;
};

} // namespace understudy::testing::detail
