// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a `mail::host` on a test bench, and kills its actors as `bench_options` demands.
///
/// The host itself restarts them, as it does after any other end of an actor.

#include <understudy/detail/named/actors/actor_activation.hpp>
#include <understudy/detail/named/bench/bench_driver.hpp>
#include <understudy/detail/named/bench/bench_tasks.hpp>
#include <understudy/detail/named/host/host.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>
#include <understudy/named/bench/bench_options.hpp>
#include <understudy/named/named_host.hpp>

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// The data that all hosts of a bench share.
struct bench_context {
  caf::actor_system& system;
  bench_target boxes;
  testing::bench_options options;
  std::vector<std::string> warnings = {};
  std::uint64_t failovers = 0; ///< raises the tokens that handlers see
  bench_tasks tasks = {};
  std::weak_ptr<call_port> port = {};
};

class bench_host final : public bench_driver<mail::host_driver> {
public:
  bench_host(bench_context& context, const std::vector<hosted_kind>& kinds, fencing_token token,
             mail::host_terms terms)
      : bench_driver{context.boxes}, context_{context},
        kinds_{serve_kinds(context.system, kinds, false)},
        lease_{token, std::make_shared<std::atomic<instant>>(instant::max())},
        resets_{field_resets::of(terms, 0)}, host_{*this, token, std::move(terms)} {}

  [[nodiscard]] instant wake_time() const { return wake_; }

  /// Gives the host one reply or one report. Returns false if it has nothing to do.
  bool run_once(instant now) {
    now_ = now;
    wake_ = host_.step(now);
    if (reports_->empty())
      return complete_call(now);
    reports_->front()();
    reports_->pop_front();
    return true;
  }

private:
  using report_queue = std::deque<std::function<void()>>;

  /// Returns a function that queues a report. An actor can outlive its host.
  [[nodiscard]] auto teller() const {
    return [to = std::weak_ptr{reports_}](std::function<void()> task) {
      if (const auto reports = to.lock())
        reports->push_back(std::move(task));
    };
  }

  class actor_link final : public host_link, public std::enable_shared_from_this<actor_link> {
  public:
    actor_link(bench_host& to, const mail::activation_start& of)
        : host_link{of, to.lease_}, to_{to}, tell_{to.teller()} {
      token.value += to.context_.failovers;
      resets = to.resets_;
    }

    void report(mail::timed_result what) override {
      tell_([&to = to_, by = shared_from_this(), what] { to.on_result(*by, what); });
    }
    void report_followed(mail::timed_result, interval) override {
      UNDERSTUDY_ASSERT(false, "no kind of a bench runs ahead");
    }
    void report_step(handler_step what) override {
      tell_([&to = to_, of = name, actor = number, what] {
        to.host_.on_step(of, actor, what, to.now_);
      });
    }
    void report_reset(const wire::detail::codec* of, std::uint32_t version,
                      early_value rule) override {
      tell_([&to = to_, of, version, rule] { to.host_.on_reset(of, version, rule); });
    }
    void report_end(std::string reason) override {
      tell_([&to = to_, of = name, actor = number, reason] {
        to.host_.on_ended(of, actor, reason, to.now_);
      });
    }
    void warn(std::string text) override {
      tell_([&to = to_, text] { to.warn(text); });
    }

  private:
    bench_host& to_; ///< only its own reports use it
    std::function<void(std::function<void()>)> tell_;
  };

  std::unique_ptr<mail::activation> start(const mail::activation_start& what) override {
    const std::shared_ptr<host_link> link = std::make_shared<actor_link>(*this, what);
    const auto& kind = kinds_.find(mail::kind_in(what.name))->second;
    link->type_names = kind.type_names;
    link->calls = std::make_shared<open_calls>(context_.port);
    const auto actor
        = context_.system.spawn<serving_actor>(link, kind.given, what.state, what.version);
    actor->attach_functor([link](const caf::error& why) { link->report_end(reason_of(why)); });
    return std::make_unique<actor_activation>(
        actor, kind, std::bind_front(&bench_tasks::add, &context_.tasks, std::weak_ptr{link}));
  }

  void probe_threads() override {
    understudy::detail::spawn_body(
        context_.system, [this, tell = teller()] { tell([this] { host_.on_probe(now_); }); });
  }

  void on_result(host_link& by, const mail::timed_result& what) {
    const bool fails_over = context_.options.runs_twice && repeated_.erase(what.of.turn) == 0;
    if (fails_over) {
      repeated_.insert(what.of.turn);
      ++context_.failovers;
      by.clock.reset(); // the host repeats a message that has not begun, and counts no attempt
    } else {
      host_.on_handled(by.number, what, now_);
    }
    if (fails_over || context_.options.restarts)
      host_.on_ended(by.name, by.number, "the bench restarts it", now_);
  }

  [[nodiscard]] std::string type_of(const mail::timed_work& message) const override {
    return kinds_.find(mail::kind_in(message.of.name))->second.type_of(message);
  }

  void warn(const std::string& text) override { context_.warnings.push_back(text); }
  [[nodiscard]] lease_state lease() const override { return {interval::max()}; }
  void record(const mail::timed_work&, const attempt_record&) override {}
  void on_unfit(unfitness) override {} // `bench_log::health` has the reason

  bench_context& context_;
  served_kinds kinds_;
  singleton_lease lease_;
  std::shared_ptr<report_queue> reports_ = std::make_shared<report_queue>();
  std::set<mail::turn_number> repeated_; ///< the attempts that are in their second run
  instant now_ = {};
  instant wake_ = instant::max();
  field_resets resets_;
  mail::host host_;
};

} // namespace understudy::structures::detail
