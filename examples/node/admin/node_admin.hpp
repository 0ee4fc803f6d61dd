// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects the admin API to the asynchronous calls of a node.

#include <understudy/node.hpp>
#include <understudy/recovery/backup.hpp>

#include "../http/io_loop.hpp"
#include "../store/http_api.hpp"
#include "../store/store_machine.hpp"
#include "admin_service.hpp"
#include "give_up_vote.hpp"
#include "in_workers.hpp"
#include "leave_wish.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace node_program {

/// Runs in the thread of a loop. It must exist until it has called all callbacks.
class node_admin final : public admin_service {
public:
  using node = understudy::node<store_machine>;

  node_admin(node of, io_loop& loop, const http_api& api, leave_wish& leaving,
             const event_history& events)
      : node_{std::move(of)}, loop_{loop}, api_{api}, leaving_{leaving}, events_{events} {}

  understudy::node_status status() const override { return node_.status(); }
  bool draining() const override { return api_.draining(); }
  const event_history& events() const override { return events_; }
  expected<understudy::settings> settings() const override { return node_.settings(); }

  void survey(taker<understudy::cluster_survey> then) override {
    calls_.survey().then(answer_within(survey_limit, std::move(then)));
  }

  void journal(interval limit, taker<std::vector<understudy::journal_line>> then) override {
    calls_.journal().then(answer_within(limit, std::move(then)));
  }

  /// Concurrent requests share one attempt, so that a failure never removes another request's pin.
  void give_up_vote(taker<void> then) override {
    if (leaving_.is_made())
      return then({});
    giving_up_.push_back(std::move(then));
    if (giving_up_.size() > 1)
      return;
    node_program::give_up_vote(*this, understudy::monitor_options{}.leave_limit,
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
    const auto end = clock::now() + limit;
    // The index of a linearizable read covers every acknowledged write.
    const taker<understudy::answered<key_value::totals>> with_index = [=, this](const auto& read) {
      if (read)
        return backup_through(read->receipt.index, end, then);
      then(understudy::fail(read.error().code,
                            "a backup needs a leader that confirms the newest write ("
                                + read.error().detail
                                + "); nodectl save copies this node's data without a leader"));
    };
    calls_.query_with_receipt(understudy::to_member<table_member>(key_value::size{}), {}, limit)
        .then(answer_within(limit, with_index));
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
  void await(std::function<bool(const understudy::node_status&)> condition, interval limit,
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

  void backup_through(log_index newest, clock::time_point end,
                      const taker<understudy::remains>& then) {
    const auto read = [=, this](bool has_applied) {
      if (!has_applied)
        return then(understudy::fail(understudy::errc::stale,
                                     "this node has not applied entry "
                                         + std::to_string(newest.value)
                                         + " yet; take the backup from another node"));
      remains(end - clock::now(), [=](expected<understudy::remains> all) {
        then(all ? backup_of(std::move(*all), newest) : std::move(all));
      });
    };
    await([newest](const auto& now) { return now.applied >= newest; }, end - clock::now(), read);
  }

  template <class T> [[nodiscard]] taker<T> answer_within(interval limit, taker<T> then) {
    return loop_.within<expected<T>>(
        limit, understudy::fail(understudy::errc::timed_out, "the node did not reply in time"),
        std::move(then));
  }

  [[nodiscard]] taker<log_index> outcome_within(interval limit, const std::string& doubt,
                                                taker<log_index> then) {
    return loop_.within<expected<log_index>>(
        limit, understudy::fail(understudy::errc::outcome_unknown, "no reply in time; " + doubt),
        std::move(then));
  }

  node node_;
  io_loop& loop_;
  decltype(node_.async({})) calls_ = node_.async(loop_.executor());
  const http_api& api_;
  leave_wish& leaving_;
  const event_history& events_;
  std::vector<taker<void>> giving_up_; ///< the requests that wait for the current attempt
};

} // namespace node_program
