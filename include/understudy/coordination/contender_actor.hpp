// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the `contender_pool` of one `lock_client` or `queue_client` in an actor.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/api/receiver.hpp>
#include <understudy/api/result_slot.hpp>
#include <understudy/coordination/lease_clock.hpp>
#include <understudy/coordination/lease_timer.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/random.hpp>
#include <understudy/structures/contender_pool.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// One request for a lock or a job, from its beginning to the end of its lease. Its destructor
/// gives each open call of the application the result `stopped`.
class lease_order {
public:
  lease_order() = default;
  lease_order(const lease_order&) = delete;
  lease_order& operator=(const lease_order&) = delete;
  virtual ~lease_order() = default;

  /// Sends a command. `then` runs on `on`, and only while this object exists.
  virtual void send(holder_id who, const lease_call& call, const executor& on,
                    result_taker<lease_reply> then)
      = 0;
  /// See `contender_driver::report`. `release` may be called from any thread, at any time.
  virtual bool report(holder_id who, const contender& state, std::function<void()> release) = 0;
  /// Ends the application's wait. Returns false if the wait has ended before.
  virtual bool fail_wait(failure why) = 0;
};

/// The node or client, as the actor uses it.
struct lease_source {
  /// See `contender_driver::read_changes`. The last argument runs on the executor.
  std::function<void(std::optional<log_index>, const executor&,
                     result_taker<std::vector<holder_id>>)>
      read_changes = {};
  std::shared_future<void> ended = {};
};

/// Takes only tasks from `post`. Ends with its node or client, or after `close` and its last order.
class contender_actor final : public caf::event_based_actor, private contender_driver {
public:
  /// Maximum number of waits and held locks.
  static constexpr std::size_t orders_max = 100'000;

  contender_actor(caf::actor_config& config, lease_source source)
      : caf::event_based_actor(config), source_{std::move(source)} {}

  /// Calls `what(contender_actor&)` in the actor `to`, unless that has ended.
  template <class What> static void post(const caf::actor& to, What what) {
    auto* self = caf::actor_cast<contender_actor*>(to);
    post_from_outside(forget_type(to), actor_task{[self, what] { what(*self); }});
  }

  void begin(std::shared_ptr<lease_order> order, const contender_terms& terms,
             const std::stop_token& stop) {
    if (stop.stop_requested()) {
      order->fail_wait(cancelled());
    } else if (orders_.size() >= orders_max) {
      order->fail_wait({errc::overloaded,
                        "the client has " + std::to_string(orders_max) + " waits and held locks"});
    } else {
      const holder_id who{std::max<std::uint64_t>(ids_.next(), 1)};
      auto& added = orders_[who];
      added.order = std::move(order);
      added.on_stop.emplace(stop, task_for(who, &contender_actor::cancel));
      pool_.add(who, terms, lease_clock_now());
    }
  }

  void close() { is_closed_ = true; }

  caf::behavior make_behavior() override {
    return {[this](actor_task& task) {
      task.run();
      if (has_no_source_ || (is_closed_ && orders_.empty()))
        quit();
      else if (const auto wake = pool_.wake_time())
        timer_.set(*this, pool_, *wake);
    }};
  }

  void on_exit() override {
    orders_.clear();
    source_ = {};
  }

  [[nodiscard]] const char* name() const override { return "understudy.contenders"; }

private:
  struct open_order {
    std::shared_ptr<lease_order> order = nullptr;
    std::optional<std::stop_callback<std::function<void()>>> on_stop = {};
  };

  [[nodiscard]] static failure cancelled() { return {errc::stopped, "the wait was cancelled"}; }

  [[nodiscard]] caf::actor handle() { return caf::actor_cast<caf::actor>(this); }

  /// Returns a function for any thread, which calls `member(who)` in this actor.
  [[nodiscard]] std::function<void()> task_for(holder_id who,
                                               void (contender_actor::*member)(holder_id)) {
    return [to = handle(), who, member] {
      post(to, [who, member](contender_actor& self) { (self.*member)(who); });
    };
  }

  void release(holder_id who) { pool_.release(who, lease_clock_now()); }

  void cancel(holder_id who) {
    const auto found = orders_.find(who);
    if (found != orders_.end() && found->second.order->fail_wait(cancelled()))
      release(who);
  }

  /// Returns an executor for this actor, which drops its tasks once the order of `who` has ended.
  [[nodiscard]] executor executor_for(holder_id who) {
    return [to = handle(), who](std::function<void()> task) {
      post(to, [who, task = std::move(task)](contender_actor& self) {
        if (self.orders_.contains(who))
          task();
      });
    };
  }

  void send(holder_id who, const lease_call& call) override {
    const auto then = [this, who](const expected<lease_reply>& result) {
      // A node also replies `stopped` while it enters the cluster again.
      has_no_source_ = !result && source_.ended.wait_for(interval{0}) == std::future_status::ready;
      pool_.on_result(who, result, lease_clock_now());
    };
    orders_.at(who).order->send(who, call, executor_for(who), then);
  }

  void read_changes(std::optional<log_index> from) override {
    source_.read_changes(from, run_in(handle()), [this](expected<std::vector<holder_id>> next) {
      pool_.on_changes(next, lease_clock_now());
    });
  }

  bool report(holder_id who, const contender& state) override {
    const bool stays
        = orders_.at(who).order->report(who, state, task_for(who, &contender_actor::release))
          && state.state() != contender::phase::ended;
    if (!stays)
      orders_.erase(who);
    return stays;
  }

  lease_source source_;
  contender_pool pool_{*this};
  std::map<holder_id, open_order> orders_;
  random_source ids_{draw_holder_seed()};
  lease_timer timer_;
  bool is_closed_ = false;
  bool has_no_source_ = false;
};

} // namespace understudy::structures::detail
