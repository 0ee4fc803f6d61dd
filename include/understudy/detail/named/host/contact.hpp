// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Introduces a host for reports of its end, and keeps a cut-off host from beginning handlers.
///
/// The leader ends the host of a silent node before its lease. That happens no sooner than
/// `contact_limit` after a call of the host has reached the leader. So the host begins handlers
/// only for that time after the start of a call that has succeeded. After a gap, it first asks the
/// leader whether its lease still exists. A busy host needs no such query.

#include <understudy/detail/named/host/host_calls.hpp>

#include <algorithm>
#include <optional>
#include <utility>

namespace understudy::structures::detail {

class host_contact {
public:
  explicit host_contact(host_context& in) : in_{in} {}

  [[nodiscard]] instant wake_time(instant now) const { return calls_.wake_time(now); }

  /// Returns false while another host may have taken over. `has_work` is true if a message waits.
  [[nodiscard]] bool step(bool has_work, instant now) {
    if (const auto sent = in_.calls.newest_success(); sent < until_)
      until_ = std::max(until_, sent + in_.terms.contact_limit);
    const bool is_sure = !may_end_early() || now < until_;
    if (!calls_.is_free(now))
      return is_sure;
    if (introduced_on_ != in_.terms.origin.node)
      introduce(now);
    else if (!is_sure && has_work)
      ask(now);
    return is_sure;
  }

private:
  [[nodiscard]] bool may_end_early() const {
    const auto& terms = in_.terms;
    return terms.origin.node && !terms.origin.keeps_lease && terms.contact_limit > interval{0};
  }

  void introduce(instant sent) {
    calls_.submit(
        mail::introduce{in_.token, in_.terms.origin}, in_.terms.lease,
        [this, sent, node = in_.terms.origin.node](const expected<bool>& got, instant now) {
          if (got) {
            introduced_on_ = node;
            on_reply(*got, sent, now);
          } else if (contender::is_final(got.error().code)) {
            in_.calls.lose(); // a restore has returned to an older version
          }
        });
  }

  void ask(instant sent) {
    calls_.ask_leader(
        host_protocol::take_from(in_.token, {in_.placement}, 0), in_.terms.lease / 2,
        [this, sent](const expected<host_protocol::take::reply>& got, instant now) {
          if (got)
            on_reply(!got->has_ended, sent, now);
        },
        understudy::detail::only_at_leader);
  }

  /// One late reply may be from before a cut or a pause. Two show a leader that is merely slow,
  /// and whose hosts must still work.
  void on_reply(bool has_lease, instant sent, instant now) {
    if (!has_lease)
      return in_.calls.lose();
    const auto limit = in_.terms.contact_limit;
    const auto previous = std::exchange(reply_time_, now - sent);
    const bool is_slow = previous > limit / 2 && reply_time_ <= 2 * previous;
    until_ = std::max(until_, (is_slow ? now : sent) + limit);
  }

  host_context& in_;
  mail::channel calls_{in_.calls};
  instant until_ = instant::min();
  interval reply_time_{0}; ///< of the newest reply
  std::optional<member_id> introduced_on_;
};

} // namespace understudy::structures::detail
