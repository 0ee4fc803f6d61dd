// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Logs the messages that are set aside, with the reasons that `mailboxes` has stored.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/host/slots.hpp>

#include <cstddef>
#include <map>
#include <string>
#include <utility>

namespace understudy::structures::detail {

class aside_log {
public:
  explicit aside_log(host_context& in) : in_{in} {}

  /// Takes a message whose verdict was `set_aside`.
  void add(mail::message_number id, const mail::address& to) {
    if (unexplained_.size() < unexplained_max)
      unexplained_.emplace(id, to);
    else
      warn(id, to, {});
  }

  /// A host that has died with its trials logs nothing. So the next owner of their slots does.
  void add(const slot_set& gained) { unread_ |= gained; }

  /// Logs the remaining messages without their reasons, because the host ends.
  void flush() {
    for (const auto& [id, to] : std::exchange(unexplained_, {}))
      warn(id, to, {});
  }

  void step(instant now) {
    if (reading_.none()) {
      reading_ = std::exchange(unread_, {});
      next_ = {};
    }
    if (!calls_.is_free(now))
      return;
    if (!unexplained_.empty())
      ask({{unexplained_.begin()->first.value - 1}},
          [this, first = unexplained_.begin()->first](const page& got) { explain(first, got); });
    else if (reading_.any())
      ask(next_, [this](const page& got) { find_trials(got); });
  }

  [[nodiscard]] instant wake_time(instant now) const { return calls_.wake_time(now); }

private:
  using page = mail::list_aside::reply;

  static constexpr std::size_t unexplained_max = 10'000;

  void ask(const mail::list_aside& what, auto then) {
    calls_.ask(what, in_.known, in_.terms.lease, [then](const expected<page>& got, instant) {
      if (got)
        then(*got);
    });
  }

  /// The page lacks the message `first` if that has already returned to its mailbox.
  void explain(mail::message_number first, const page& got) {
    for (const auto& one : got.items)
      if (unexplained_.erase(one.id) > 0)
        warn(one.id, one.to, one.reason);
    if (const auto gone = unexplained_.extract(first))
      warn(first, gone.mapped(), {});
  }

  void find_trials(const page& got) {
    if (got.items.empty())
      reading_.reset();
    for (const auto& one : got.items) {
      next_.after = one.id;
      if (one.has_ended_hosts && reading_[mail::slot_of(one.to)])
        warn(one.id, one.to, one.reason);
    }
  }

  void warn(mail::message_number id, const mail::address& to, const std::string& reason) {
    in_.driver.warn(formatted("message {} to {} is set aside{}", id.value, to,
                              reason.empty() ? "" : ", because " + reason));
  }

  host_context& in_;
  mail::channel calls_{in_.calls};
  std::map<mail::message_number, mail::address> unexplained_;
  slot_set unread_;
  slot_set reading_;
  mail::list_aside next_;
};

} // namespace understudy::structures::detail
