// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects the admin API to the asynchronous calls of a node.

#include <understudy/detail/runtime/recovery/backup.hpp>
#include <understudy/detail/service/admin/admin_service.hpp>
#include <understudy/detail/service/admin/give_up_vote.hpp>
#include <understudy/detail/service/admin/in_workers.hpp>
#include <understudy/detail/service/admin/leave_wish.hpp>
#include <understudy/detail/service/http/io_loop.hpp>
#include <understudy/detail/service/process/any_node.hpp>
#include <understudy/node.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::web {

/// Runs in the thread of a loop. It must exist until it has called all callbacks.
class node_admin final : public admin_service {
public:
  node_admin(any_node of, io_loop& loop, const std::atomic<bool>& draining, leave_wish& leaving,
             const event_history& events)
      : node_{std::move(of)}, loop_{loop}, draining_{draining}, leaving_{leaving}, events_{events} {
  }

  node_status status() const override { return node_.status(); }
  bool draining() const override { return draining_; }
  const event_history& events() const override { return events_; }
  expected<understudy::settings> settings() const override { return node_.settings(); }

  void survey(taker<cluster_survey> then) override {
    calls_.survey().then(answer_within(survey_limit, std::move(then)));
  }

  void journal(interval limit, taker<std::vector<understudy::journal_line>> then) override {
    calls_.journal().then(answer_within(limit, std::move(then)));
  }

  void bootstrap(interval limit, taker<void> then) override {
    const auto now = clock::now();
    try_bootstrap(now + limit - std::min(limit / 2, forming_time), now + limit, then);
  }

  void trust(interval limit, taker<bool> then) override {
    node_.body().trust([on = loop_.executor(), to = answer_within(limit, std::move(then))](
                           const expected<bool>& done) { on([to, done] { to(done); }); });
  }

  /// Concurrent requests share one attempt, so that a failure never removes another request's pin.
  void give_up_vote(taker<void> then) override {
    if (leaving_.is_made())
      return then({});
    giving_up_.push_back(std::move(then));
    if (giving_up_.size() > 1)
      return;
    web::give_up_vote(*this, understudy::monitor_options{}.leave_limit,
                      [this](const expected<void>& done) {
                        for (const auto& each : std::exchange(giving_up_, {}))
                          each(done);
                      });
  }

  void leave(taker<understudy::leave_ended> then) override {
    leaving_.make([&loop = loop_, then = std::move(then)](const leave_wish::outcome& end) mutable {
      loop.post([then = std::exchange(then, nullptr), end] { then(end); });
    });
  }

  void snapshot(interval limit, taker<log_index> then) override {
    calls_.snapshot_now().then(
        outcome_within(limit, "the snapshot may still be stored", std::move(then)));
  }

  void remains(interval limit, taker<understudy::remains> then) override {
    calls_.open_remains().then(answer_within(limit, std::move(then)));
  }

  void backup(interval limit, taker<understudy::remains> then) override {
    calls_.backup(limit).then(std::move(then));
  }

  void read_files(std::function<http_answer()> open, http_reply reply) override {
    answer_in_workers(loop_, std::move(open), std::move(reply));
  }

  void execute(const understudy::order& what, interval limit, taker<log_index> then) override {
    calls_.execute(what).then(
        outcome_within(limit, "the request may still be executed", std::move(then)));
  }

  void change(const std::vector<understudy::setting_value>& values, interval limit,
              taker<log_index> then) override {
    const auto end = clock::now() + limit;
    execute(understudy::amend_rules{values}, limit, [=, this](const expected<log_index>& done) {
      if (!done)
        return then(done);
      // The caller may read this node's settings next, so they should include this change.
      await([at = *done](const auto& now) { return now.commit >= at; }, end - clock::now(),
            [then, done](bool) { then(done); });
    });
  }

  void plan_if(const std::vector<understudy::supposed>& what, interval limit,
               taker<understudy::forecast> then) override {
    calls_.plan_if(what).then(answer_within(limit, std::move(then)));
  }

  void safe_to_stop(member_id who, interval limit, taker<bool> then) override {
    calls_.safe_to_stop(who).then(answer_within(limit, std::move(then)));
  }

  /// Calls `then(true)` once the status meets `condition`. Calls `then(false)` after `limit`, or
  /// when the node stops.
  void await(std::function<bool(const node_status&)> condition, interval limit,
             std::function<void(bool)> then) {
    const auto now = status();
    if (const bool holds = condition(now); holds || now.stopped || limit <= interval{0})
      return then(holds);
    loop_.after(look_every, [=, this, end = clock::now() + limit] {
      await(condition, end - clock::now(), then);
    });
  }

private:
  using clock = std::chrono::steady_clock;

  /// Time between two looks at the status. A node has no event for its log indexes.
  static constexpr interval look_every = std::chrono::milliseconds{5};
  /// A survey waits 500 ms for silent members, and `nodectl top` waits a second for this node.
  static constexpr interval survey_limit = std::chrono::milliseconds{800};

  /// The end of a bootstrap's timeout, in which it no longer waits for seeds.
  static constexpr interval forming_time = std::chrono::seconds{2};

  void try_bootstrap(clock::time_point last_try, clock::time_point end, const taker<void>& then) {
    const auto report = [then](bool exists) {
      then(exists ? expected<void>{}
                  : fail(errc::outcome_unknown, "there is no cluster yet, but it may still form"));
    };
    const auto proceed = answer_within<bool>(end - clock::now(), [=, this](const auto& taken) {
      if (taken)
        await([](const auto& now) { return now.cluster != cluster_id{}; }, end - clock::now(),
              report);
      else if (taken.error().code == errc::timed_out)
        report(false);
      else if (taken.error().code == errc::no_seed_answers && clock::now() < last_try)
        loop_.after(10 * look_every, [=, this] { try_bootstrap(last_try, end, then); });
      else if (taken.error().code == errc::cluster_exists)
        then(fail_publicly(errc::cluster_exists, taken.error().detail));
      else
        then(fail(errc::rejected, taken.error().detail));
    });
    node_.body().bootstrap([on = loop_.executor(), proceed](const expected<bool>& taken) {
      on([proceed, taken] { proceed(taken); });
    });
  }

  template <class T> [[nodiscard]] taker<T> answer_within(interval limit, taker<T> then) {
    return loop_.within<expected<T>>(limit, fail(errc::timed_out, "the node did not reply in time"),
                                     std::move(then));
  }

  [[nodiscard]] taker<log_index> outcome_within(interval limit, const std::string& doubt,
                                                taker<log_index> then) {
    return loop_.within<expected<log_index>>(
        limit, fail(errc::outcome_unknown, "no reply in time; " + doubt), std::move(then));
  }

  any_node node_;
  io_loop& loop_;
  decltype(node_.async({})) calls_ = node_.async(loop_.executor());
  const std::atomic<bool>& draining_;
  leave_wish& leaving_;
  const event_history& events_;
  std::vector<taker<void>> giving_up_; ///< the requests that wait for the current attempt
};

} // namespace understudy::web
