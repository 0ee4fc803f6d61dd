// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks each reply to a host for a sign that the host cannot continue under its lease.

#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/named/host/host_driver.hpp>
#include <understudy/detail/named/host/remarks.hpp>
#include <understudy/detail/named/mailboxes/kind_census.hpp>
#include <understudy/structures/contender.hpp>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>

namespace understudy::structures::detail {

/// Drops all replies once the host is lost.
class host_calls final : public mail::call_driver {
public:
  host_calls(mail::host_driver& driver, bool is_on_node)
      : driver_{driver}, is_on_node_{is_on_node} {}

  [[nodiscard]] bool is_lost() const { return is_lost_; }
  /// Returns the highest index of all replies.
  [[nodiscard]] log_index index() const { return index_; }

  /// Returns the time that the newest command has taken.
  [[nodiscard]] interval command_time() const { return command_time_; }

  /// Returns the start of the newest command that has succeeded.
  [[nodiscard]] instant newest_success() const { return newest_success_; }

  /// Takes the time at which the following calls begin.
  void step(instant now) { now_ = now; }
  void lose() { is_lost_ = true; }

  void on_machine_stopped() {
    if (!std::exchange(is_lost_, true))
      driver_.on_unfit(unfitness::machine_stopped);
  }

  void call(request_body what, interval deadline, taker then) override {
    const bool is_query = std::holds_alternative<query>(what);
    driver_.call(std::move(what), deadline,
                 [this, is_query, began = now_, then = std::move(then)](const expected<reply>& got,
                                                                        instant now) {
                   command_time_ = is_query ? command_time_ : now - began;
                   if (got && !is_query)
                     newest_success_ = std::max(newest_success_, began);
                   got ? on_index(got->index) : on_error(got.error().code, is_query);
                   if (!is_lost_)
                     then(got, now);
                 });
  }

  [[nodiscard]] bool slows_futile_queries() const override {
    return driver_.slows_futile_queries();
  }

private:
  /// A host on a client can survive a restore with its lease, but its actors then have states that
  /// the cluster has lost.
  void on_index(log_index index) {
    if (index_.value != 0 && index - index_ >= mail::restore_gap)
      lose();
    index_ = std::max(index_, index);
  }

  /// Other hosts take over as soon as the node has stopped, even if its process continues.
  /// Only a query shows the state machine of this node, because the leader answers commands.
  void on_error(errc code, bool is_query) {
    if (code == errc::machine_stopped && is_query)
      on_machine_stopped();
    else if (code == errc::stopped && is_on_node_)
      lose();
  }

  mail::host_driver& driver_;
  bool is_on_node_;
  log_index index_ = {};
  instant now_ = {};
  interval command_time_{0};
  instant newest_success_ = instant::min();
  bool is_lost_ = false;
};

/// The results of the queries that the host needs for new work: its poll and its check of the
/// version. The host waits for one of them at all times, so each must be able to show a stall.
struct work_reads {
  instant replied_at = instant::min();
  instant failed_at = instant::min();

  void on_result(errc code, instant now) {
    if (code == errc::none || code == errc::overloaded)
      replied_at = now;
    else if (!contender::is_final(code))
      failed_at = now;
  }
};

/// The data that all parts of a host share.
struct host_context {
  mail::host_driver& driver;
  fencing_token token; ///< of the lease
  mail::host_terms terms;
  host_calls calls{driver, static_cast<bool>(terms.origin.node)};
  std::uint32_t version = 1;     ///< of the kinds
  std::uint32_t format = 0;      ///< of `mailboxes`; unknown before the first work
  std::uint64_t other_hosts = 0; ///< that take slots
  log_index known = {};          ///< of the newest work or verdict, which each later query must see
  log_index taken = {};          ///< of the newest work
  std::uint64_t placement = 0;   ///< changes when a host joins or leaves
  bool is_held = true;           ///< false while the lease has lapsed
  bool may_begin = true;         ///< the lease is held, and no silence can have ended it
  std::uint64_t state_bytes_max = UINT64_MAX; ///< unknown before the first work
  work_reads reads = {};
  host_remarks remarks{driver};
  kind_census census = {};
  bool wants_census = false; ///< until `host_declaration` asks for a new one
};

} // namespace understudy::structures::detail
