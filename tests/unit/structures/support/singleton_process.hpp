// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a `singleton_runner` and a model of its actor beside a simulated node.

#include <understudy/detail/structures/leases/renewal/singleton_runner.hpp>
#include <understudy/structures/contender_pool.hpp>
#include <understudy/structures/lease_request.hpp>
#include <understudy/structures/locks.hpp>
#include <understudy/testing/simulation.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace structure_support {

/// The process of one node. It has the node's clock rate, and pauses and dies with the node.
class singleton_process final : understudy::structures::detail::singleton_driver,
                                understudy::structures::contender_driver {
  using locks = understudy::structures::locks<>;
  using holder_id = understudy::structures::holder_id;
  using fencing_token = understudy::structures::fencing_token;
  using lease_call = understudy::structures::lease_call;
  using instant = understudy::instant;

public:
  using simulation = understudy::testing::simulation<locks>;

  /// `starts` receives the token of each run of the actor.
  singleton_process(simulation& run, understudy::member_id at, std::int64_t clock_permille,
                    understudy::interval lease,
                    const understudy::structures::detail::singleton_times& times,
                    std::uint64_t seed, std::vector<fencing_token>& starts)
      : node{at}, run_{run}, permille_{clock_permille}, request_{.key = "only", .lease = lease},
        starts_{starts}, runner_{*this, times, seed}, who_{seed} {
    run.set_clock(node, clock_permille);
  }

  /// Handles what has arrived, and the time that has passed.
  void step() {
    if (!run_.runs(node) || run_.paused(node))
      return;
    for (const auto& task : std::exchange(mailbox_, {}))
      task();
    if (actor_runs && must_end && run_.now() >= busy_until) {
      actor_runs = false;
      runner_.on_actor_ended("failed", now());
    }
    if (watches_)
      look_for_changes();
    pool_.on_time(now());
    if (const auto wake = runner_.wake_time(); wake && *wake <= now())
      runner_.on_time(now());
  }

  void stop() { runner_.stop(now()); }

  /// Returns what `singleton_lease::is_held` would return, even during a pause.
  [[nodiscard]] bool is_held() { return run_.runs(node) && now() < held_until_; }

  const understudy::member_id node;
  bool actor_runs = false;
  bool must_end = false;   ///< the actor ends after its current handler
  instant busy_until = {}; ///< the end of that handler, in the time of the run
  std::vector<std::string> warnings;
  std::optional<understudy::expected<void>> result;

private:
  [[nodiscard]] instant now() const {
    return instant{} + std::chrono::hours{1} + run_.now().time_since_epoch() * permille_ / 1'000;
  }

  /// Models a watcher by the data of the node.
  void look_for_changes() {
    const auto holders = run_.machine(node).query(locks::describe{request_.key}).holders;
    if (holders.empty() || holders.front().id == seen_)
      return;
    seen_ = holders.front().id;
    watches_ = false;
    pool_.on_changes(std::vector{seen_}, now());
  }

  void send(holder_id who, const lease_call& call) override {
    CHECK_FALSE((call.what == lease_call::kind::release && actor_runs));
    understudy::structures::send_command<locks>(
        request_, call, [&]<class Command>(const Command& what) {
          run_.submit(node, what, [this, who](const understudy::expected<understudy::reply>& got) {
            const auto reply = got.transform([](const understudy::reply& encoded) {
              return understudy::structures::as_lease_reply(
                  understudy::decode_reply<Command>(encoded.body).value(), encoded.index);
            });
            mailbox_.emplace_back([this, who, reply] { pool_.on_result(who, reply, now()); });
          });
        });
  }

  void read_changes(std::optional<understudy::log_index>) override { watches_ = true; }

  bool report(holder_id, const understudy::structures::contender& state) override {
    runner_.on_lease(state, now());
    return true;
  }

  void acquire_lock() override {
    ++who_.value;
    mailbox_.emplace_back([this] { pool_.add(who_, {.lease = request_.lease}, now()); });
  }

  void release_lock() override {
    mailbox_.emplace_back([this] { pool_.release(who_, now()); });
  }

  void start_actor(fencing_token token, instant held_until) override {
    CHECK_FALSE(std::exchange(actor_runs, true));
    must_end = false;
    held_until_ = held_until;
    starts_.push_back(token);
  }

  void set_held_until(instant until) override { held_until_ = until; }
  void stop_actor() override { must_end = true; }
  void kill_actor() override { must_end = true; }
  void warn(const std::string& text) override { warnings.push_back(text); }

  void finish(const understudy::expected<void>& how) override {
    CHECK_FALSE(result);
    result = how;
    mailbox_.emplace_back([this] { pool_.drop(who_, now()); });
  }

  simulation& run_;
  std::int64_t permille_;
  understudy::structures::lock_request<> request_;
  std::vector<fencing_token>& starts_;
  understudy::structures::detail::singleton_runner runner_;
  holder_id who_;
  understudy::structures::contender_pool pool_{*this};
  std::vector<std::function<void()>> mailbox_;
  instant held_until_ = instant::min();
  bool watches_ = false;
  holder_id seen_ = {};
};

} // namespace structure_support
