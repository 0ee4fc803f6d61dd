// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Raises the data of an earlier release to `protocol_oldest`, unless that release still runs.
///
/// The previous release can still serve with such data, and its nodes can connect to this one. A
/// raise would then end the way back in the middle of a rolling update, and a node that waits for
/// the raise would refuse its callers' writes. So this node stops when it meets an older member,
/// before it has changed the roster. The roster cannot show such a member, because it does not tell
/// a running build from one that ran before the stop. Two behaviors show it instead:
///
/// - A follower repeats a request for the protocol version in use, which changes nothing. Only an
///   older leader grants it.
/// - That request replaces the follower's `presence`. So only older members keep sending one.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/structure_check.hpp>
#include <understudy/detail/engine/membership_monitor/administration/orders.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <format>
#include <memory>
#include <utility>

namespace understudy::detail {

/// Returns the error of a node that has met the older member `who`, in a cluster that awaits its
/// raise.
[[nodiscard]] inline failure older_member_runs(const configuration& in, member_id who) {
  return {errc::version_unsupported,
          std::format("the cluster uses protocol version {}, and {} runs an earlier release, but "
                      "this release needs version {}. Start understudy {} here, and run nodectl "
                      "finish-update before you update a node",
                      in.protocol_version, label_of(in, who), protocol_oldest,
                      release_of_oldest_protocol)};
}

/// The task of a member whose configuration awaits its raise. Its functions throw
/// `invariant_broken` to stop the node, which must neither vote nor lead beside an older member.
class protocol_raise {
public:
  explicit protocol_raise(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  /// Takes a `presence`. A single one proves nothing, because a node also sends it when it stops.
  /// Voters in zones also send it to followers, so only the time of a confirmed leadership counts.
  void on_presence(member_id from, monitor_context s) {
    if (!s.view.leads || !s.roster().awaits_raise() || !find(s.roster(), from))
      return;
    if (term_ != s.view.term || s.now >= quiet_at_)
      begin_wait(s);
    if (std::min(s.now, s.view.fresh_until) >= waits_since_ + quiet_time())
      stop(from, s);
    quiet_at_ = s.now + quiet_time();
  }

  /// Raises the version once the leader has replayed its log. A changed rule stops the state
  /// machine before that, so the previous build can return.
  void lead(monitor_context s) {
    if (term_ != s.view.term)
      begin_wait(s);
    const auto& in = s.roster();
    if (in.members.size() > 1 && s.now < quiet_at_)
      return s.out.wake(quiet_at_);
    if (s.view.applied < s.view.led_from || std::exchange(raised_in_, term_) == term_)
      return;
    use_protocol_version raise{protocol_oldest,
                               numbers_of(options_->types.structures, in.machine_version)};
    s.out.tell(change_roster{.what = std::move(raise), .id = s.tickets.next()});
    s.note(decision::instruction, s.self,
           std::format("raises the protocol from version {} to {}", in.protocol_version,
                       protocol_oldest));
  }

  /// Sends the leader the request for the version of `in`, and repeats it after each `pause`.
  void follow(const configuration& in, interval pause, admin_sender& requests, monitor_context s) {
    const auto got = request_.pump(use_protocol_version{in.protocol_version},
                                   s.now + options_->order_patience, pause, requests, s);
    if (got && *got)
      stop(s.view.leader, s);
  }

  /// Ends the requests of `follow`.
  void withdraw(admin_sender& requests) { request_.withdraw(requests); }

private:
  /// Returns the time without a `presence` after which no older member counts as running.
  [[nodiscard]] interval quiet_time() const { return 2 * options_->presence_every; }

  void begin_wait(const monitor_context& s) {
    term_ = s.view.term;
    waits_since_ = s.now;
    quiet_at_ = s.now + quiet_time();
  }

  [[noreturn]] static void stop(member_id older, const monitor_context& s) {
    throw invariant_broken{older_member_runs(s.roster(), older).detail};
  }

  std::shared_ptr<const monitor_inputs> options_;
  own_order request_ = {};
  term_number term_ = {};      ///< the last term in which this node has led
  term_number raised_in_ = {}; ///< the last term in which it has requested the raise
  instant waits_since_ = {};   ///< the beginning of the wait that ends at `quiet_at_`
  instant quiet_at_ = {};
};

} // namespace understudy::detail
