// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the `singleton_runner` of one node in an actor.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/deferred_call.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/api/receiver.hpp>
#include <understudy/api/result_slot.hpp>
#include <understudy/coordination/contender_actor.hpp>
#include <understudy/coordination/lease_clock.hpp>
#include <understudy/coordination/lease_timer.hpp>
#include <understudy/coordination/singleton_lease.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/observe/events.hpp>
#include <understudy/structures/singleton_runner.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// The node and the application, as a `singleton_manager` uses them.
struct singleton_job {
  singleton_times times = {};
  lease_source source = {};
  /// See `contender_driver::send`. The last argument runs on the executor.
  std::function<void(holder_id, const lease_call&, const executor&, result_taker<lease_reply>)> send
      = {};
  std::function<caf::actor(singleton_lease)> spawn = {};
  log_sink warn = {};
  std::shared_ptr<result_slot<void>> result = nullptr;
};

/// Stops its singleton at `node_leaves`, and replies after the release. It needs a thread of its
/// own, so that busy actors of the application delay no renewal.
class singleton_manager final : public caf::event_based_actor, private singleton_driver {
public:
  singleton_manager(caf::actor_config& config, singleton_job job)
      : caf::event_based_actor(config), job_{std::move(job)},
        runner_{*this, job_.times, draw_holder_seed()} {}

  caf::behavior make_behavior() override {
    run([this] { runner_.on_time(lease_clock_now()); });
    return {[this](actor_task& task) { run(task.run); },
            [this](node_leaves) {
              leaves_.push_back(make_response_promise());
              auto reply = leaves_.back();
              run([this] { runner_.stop(lease_clock_now()); });
              return reply;
            }};
  }

  void on_exit() override {
    job_ = {};
    actor_ = nullptr;
    leaves_.clear();
  }

  [[nodiscard]] const char* name() const override { return "understudy.singleton_manager"; }

private:
  [[nodiscard]] executor here() { return run_in(caf::actor_cast<caf::actor>(this)); }

  void run(const std::function<void()>& task) {
    task();
    if (job_.source.ended.wait_for(interval{0}) == std::future_status::ready)
      runner_.on_node_ended();
    if (!is_finished_) // it also wakes without a reason, to notice the end of the node
      timer_.set(*this, runner_, runner_.wake_time().value_or(instant::max()));
  }

  void send(holder_id who, const lease_call& call) override {
    job_.send(who, call, here(), [this, who](const expected<lease_reply>& result) {
      runner_.on_result(who, result, lease_clock_now());
    });
  }

  void read_changes(std::optional<log_index> from) override {
    job_.source.read_changes(from, here(), [this](const expected<std::vector<holder_id>>& next) {
      runner_.on_changes(next, lease_clock_now());
    });
  }

  void start_actor(fencing_token token, instant held_until) override {
    held_until_ = std::make_shared<std::atomic<instant>>(held_until);
    const auto ended = [this, on = here()](const std::string& reason) {
      on([this, reason] {
        actor_ = nullptr;
        runner_.on_actor_ended(reason, lease_clock_now());
      });
    };
    try {
      actor_ = job_.spawn({token, held_until_});
    } catch (const std::exception& e) {
      return ended(std::string{"its function threw: "} + e.what());
    } catch (...) {
      return ended("its function threw an object that is not a std::exception");
    }
    if (!actor_)
      return ended("its function returned no actor");
    actor_->attach_functor(
        [ended](const caf::error& why) { ended(why ? to_string(why) : "it has quit"); });
  }

  void set_held_until(instant until) override { *held_until_ = until; }

  void stop_actor() override {
    if (actor_)
      caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown);
  }

  void kill_actor() override { kill(actor_); }

  void warn(const std::string& text) override { job_.warn(text); }

  void finish(const expected<void>& result) override {
    if (!result && result.error().code != errc::stopped)
      warn(result.error().detail + ", so the lease passes on at its deadline");
    job_.result->answer(result);
    for (auto& reply : leaves_)
      reply.deliver(caf::unit);
    is_finished_ = true;
    quit();
  }

  singleton_job job_;
  singleton_runner runner_;
  caf::actor actor_;
  std::shared_ptr<std::atomic<instant>> held_until_; ///< of the newest actor
  std::vector<caf::response_promise> leaves_;
  lease_timer timer_;
  bool is_finished_ = false;
};

} // namespace understudy::structures::detail
