// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds the tables of `mailboxes`, with the operations that its rules share.
///
/// The store and its tables are templates only so that the compiler instantiates their functions on
/// use. Otherwise each file with named actors would take twice as long to read its headers.

#include <understudy/containers/cow_map.hpp>
#include <understudy/structures/mailboxes/answer_table.hpp>
#include <understudy/structures/mailboxes/message_table.hpp>
#include <understudy/structures/mailboxes/slot_table.hpp>
#include <understudy/structures/mailboxes/takeover_table.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace understudy::structures::detail {

template <class = void> struct lazy_mail_store {
  std::uint32_t format = 1;  ///< the version of `mailboxes` that is in use
  std::uint32_t version = 1; ///< of the kinds
  mail::limits limits;
  mail::slot_table slots;
  cow_map<mail::address, mail::payload> states;
  std::uint64_t state_bytes = 0;
  mail::message_table messages;
  mail::answer_table answers;

  // Only version 2 sets the next fields.
  takeover_table takeovers;
  std::optional<log_time> first_renewal; ///< counts as the arrival of the messages of version 1
  log_time last_renewal;                 ///< the present time for metrics

  void use_format(std::uint32_t next) {
    format = next;
    messages.record_arrivals(format >= 2);
  }

  /// Returns true until the first host joins. Its version is then in use.
  [[nodiscard]] bool is_new() const { return slots.placement() == 0; }

  [[nodiscard]] static std::uint64_t size_of(const mail::address& name,
                                             const mail::payload* state) {
    return state ? mail::item_bytes + name.size() + state->data.size() : 0;
  }

  [[nodiscard]] std::uint64_t total_bytes() const {
    return state_bytes + messages.total_bytes() + answers.total_bytes();
  }

  /// Returns the space for handlers, which must drain their mailboxes when senders are refused.
  [[nodiscard]] std::uint64_t free_bytes() const {
    const auto most = 2 * std::min<std::uint64_t>(limits.bytes_max, UINT64_MAX / 2);
    return most - std::min(most, total_bytes());
  }

  /// Returns the time that a message has spent in its mailbox.
  [[nodiscard]] interval age_of(log_time arrived, log_time now) const {
    return now - std::min(now, arrived != log_time{} ? arrived : first_renewal.value_or(now));
  }

  /// Returns true if the token holds the slot, and the turn is that of the name's first message.
  [[nodiscard]] bool is_open(const mail::attempt& of) const {
    const auto& slot = slots.of(of.name);
    const auto box = messages.mailbox_of(of.name);
    const bool holds_slot = slot.owner && slot.token == of.token;
    const bool is_first = box.size > 0 && box.turn == of.turn;
    return holds_slot && is_first;
  }

  void answer(const mail::stored_message& to, errc error, bytes body, const applied_at& at) {
    answers.add(to.caller, {to.request, error, std::move(body)}, at);
  }

  [[nodiscard]] static std::string label_of(const mail::stored_message& one) {
    return "message " + std::to_string(one.id.value) + " to " + one.what.to;
  }

  /// The outcome is unknown, because an operator may revive the message.
  mail::verdict set_aside(mail::turn_number turn, const std::string& why, const applied_at& at) {
    auto message = messages.consume(turn, at);
    answer(message, errc::outcome_unknown,
           bytes{label_of(message) + " is set aside, because " + why}, at);
    message.caller = {};
    messages.put_aside({message, why});
    return mail::verdict::set_aside;
  }

  /// The bytes show their own format, because an application's type may contain `mailboxes`.
  template <class Archive> void serialize(Archive& archive) {
    constexpr auto more_follows = std::uint64_t{1} << 63;
    auto marked = state_bytes | (format >= 2 ? more_follows : 0);
    archive(limits, version, slots, states, marked, messages, answers);
    if (marked & more_follows)
      archive(takeovers, first_renewal, last_renewal);
    if constexpr (Archive::is_loading::value) {
      state_bytes = marked & ~more_follows;
      use_format(std::max(format, marked & more_follows ? 2U : 1U));
    }
  }
};

using mail_store = lazy_mail_store<>;

} // namespace understudy::structures::detail
