// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects the admin API to a node.

#include <understudy/node.hpp>
#include <understudy/recovery/backup.hpp>

#include "../store/http_api.hpp"
#include "../store/store_machine.hpp"
#include "admin_service.hpp"
#include "give_up_vote.hpp"
#include "leave_wish.hpp"

#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace node_program {

class node_admin final : public admin_service {
public:
  using node = understudy::node<store_machine>;
  using log_index = understudy::log_index;

  node_admin(node of, const http_api& api, leave_wish& leaving, const event_history& events)
      : node_{std::move(of)}, api_{api}, leaving_{leaving}, events_{events} {}

  understudy::node_status status() const override { return node_.status(); }
  bool draining() const override { return api_.draining(); }
  const event_history& events() const override { return events_; }

  expected<std::vector<understudy::journal_line>> journal(interval limit) override {
    return answer_to(node_.journal(), limit);
  }

  expected<void> give_up_vote() override {
    const std::lock_guard one_at_a_time{pin_mutex_};
    if (leaving_.is_made())
      return {};
    return node_program::give_up_vote(node_, understudy::monitor_options{}.leave_limit);
  }

  expected<understudy::leave_ended> leave() override { return leaving_.make(); }

  expected<log_index> snapshot(interval limit) override {
    return outcome_of(node_.snapshot_now(), limit,
                      "no reply in time; the snapshot may still be stored");
  }

  expected<understudy::remains> remains(interval limit) override {
    return answer_to(node_.open_remains(), limit);
  }

  expected<understudy::remains> backup(interval limit) override {
    const auto end = std::chrono::steady_clock::now() + limit;
    const auto left = [&] { return end - std::chrono::steady_clock::now(); };
    // The index of a linearizable read covers every acknowledged write.
    const auto read = answer_to(
        node_.query_with_receipt(understudy::to_member<table_member>(key_value::size{}), {}, limit),
        limit);
    if (!read)
      return understudy::fail(read.error().code,
                              "a backup needs a leader that confirms the newest write ("
                                  + read.error().detail
                                  + "); nodectl save copies this node's data without a leader");
    const auto newest = read->receipt.index;
    if (!node_.wait_until([&](const auto& now) { return now.applied >= newest; }, left()))
      return understudy::fail(understudy::errc::stale,
                              "this node has not applied entry " + std::to_string(newest.value)
                                  + " yet; take the backup from another node");
    return remains(left()).and_then(
        [&](understudy::remains all) { return backup_of(std::move(all), newest); });
  }

  expected<log_index> execute(const understudy::order& what, interval limit) override {
    return outcome_of(node_.execute(what), limit);
  }

  expected<log_index> change(const std::vector<understudy::setting_value>& values,
                             interval limit) override {
    const auto end = std::chrono::steady_clock::now() + limit;
    const auto done = outcome_of(node_.amend_settings(values), limit);
    // The caller may read this node's settings next, so they should include this change.
    if (done)
      static_cast<void>(node_.wait_until([&](const auto& now) { return now.commit >= *done; },
                                         end - std::chrono::steady_clock::now()));
    return done;
  }

  expected<understudy::settings> settings(interval) override { return node_.settings(); }

  expected<understudy::forecast> plan_if(const std::vector<understudy::supposed>& what,
                                         interval limit) override {
    return answer_to(node_.plan_if(what), limit);
  }
  expected<bool> safe_to_stop(member_id who, interval limit) override {
    return answer_to(node_.safe_to_stop(who), limit);
  }

private:
  template <class T>
  static expected<T> answer_to(std::future<expected<T>> question, interval limit) {
    if (question.wait_for(limit) == std::future_status::timeout)
      return understudy::fail(understudy::errc::timed_out, "the node did not reply in time");
    return question.get();
  }

  static expected<log_index> outcome_of(std::future<expected<log_index>> order, interval limit,
                                        const char* late
                                        = "no reply in time; the request may still be executed") {
    if (order.wait_for(limit) == std::future_status::timeout)
      return understudy::fail(understudy::errc::outcome_unknown, late);
    return order.get();
  }

  node node_;
  const http_api& api_;
  leave_wish& leaving_;
  const event_history& events_;
  std::mutex pin_mutex_; ///< a request that fails must not remove the pin of another request
};

} // namespace node_program
