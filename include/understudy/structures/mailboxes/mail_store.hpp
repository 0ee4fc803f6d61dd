// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds the tables of `mailboxes`, with the operations that its rules share.
///
/// The store and its tables are templates only so that the compiler instantiates their functions on
/// use. Otherwise each file with named actors would take twice as long to read its headers.

#include <understudy/containers/cow_map.hpp>
#include <understudy/structures/mailboxes/answer_table.hpp>
#include <understudy/structures/mailboxes/change_table.hpp>
#include <understudy/structures/mailboxes/idempotency_table.hpp>
#include <understudy/structures/mailboxes/layout_table.hpp>
#include <understudy/structures/mailboxes/message_table.hpp>
#include <understudy/structures/mailboxes/slot_table.hpp>
#include <understudy/structures/mailboxes/takeover_table.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace understudy::structures::detail {

/// The newest `mail::claim` of a host.
struct newest_claim {
  std::uint64_t number = 0;
  bool is_complete = false;
  std::uint64_t placement = 0;
  std::uint64_t allowance = 0;
  template <class Archive> void serialize(Archive& archive) {
    archive(number, is_complete, placement, allowance);
  }
};

template <class = void> struct lazy_mail_store {
  std::uint32_t format = 1;  ///< the version of `mailboxes` that is in use
  std::uint32_t version = 1; ///< of the kinds
  mail::limits limits;
  mail::slot_table slots;
  cow_map<mail::address, mail::payload> states;
  std::uint64_t state_bytes = 0;
  mail::message_table messages;
  mail::answer_table answers;

  // Version 2 has added the next fields.
  takeover_table takeovers;
  std::optional<log_time> first_renewal; ///< counts as the arrival of the messages of version 1
  log_time last_renewal;                 ///< the present time for metrics

  // Version 3 has added the next fields.
  idempotency_table keys;
  change_table changes;
  cow_map<holder_id, newest_claim> claims;

  layout_table layouts; ///< from version 4 on

  void use_format(std::uint32_t next) {
    format = next;
    messages.use_format(format);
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
  /// Keys beyond their own limit take space only from messages with a key.
  [[nodiscard]] std::uint64_t free_bytes(bool has_key = true) const {
    const auto most = 2 * std::min<std::uint64_t>(limits.bytes_max, UINT64_MAX / 2);
    return most - std::min(most, total_bytes() + (has_key ? keys.excess() : 0));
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

  void note_change(const mail::address& name, const applied_at& at) {
    if (format >= 3)
      changes.add(name, at.index);
  }

  /// Answers the callers that wait for a message now.
  void answer(const mail::stored_message& to, errc error, const bytes& body, const applied_at& at) {
    answers.add(to.caller, {to.request, error, body}, at);
    for (const auto& one : keys.take_waiting(to.id))
      answers.add(one.caller, {one.request, error, body}, at);
  }

  /// Answers the callers of a consumed message, and keeps its outcome for later repetitions.
  void conclude(const mail::stored_message& ended, errc error, const bytes& body,
                const applied_at& at) {
    answer(ended, error, body, at);
    keys.end(ended.id, error, body, at.stamp);
  }

  [[nodiscard]] static std::string label_of(const mail::stored_message& one) {
    return "message " + std::to_string(one.id.value) + " to " + one.what.to;
  }

  [[nodiscard]] static bytes aside_text(const mail::stored_message& one, const std::string& why) {
    return bytes{label_of(one) + " is set aside, because " + why};
  }

  /// The outcome is unknown, because an operator may revive the message.
  mail::verdict set_aside(mail::turn_number turn, const std::string& why, const applied_at& at) {
    auto message = messages.consume(turn, at);
    answer(message, errc::outcome_unknown, aside_text(message, why), at);
    message.caller = {};
    messages.put_aside({message, why});
    return mail::verdict::set_aside;
  }

  /// The bytes show their own format, because an application's type may contain `mailboxes`.
  template <class Archive> void serialize(Archive& archive) {
    constexpr auto has_version_2 = std::uint64_t{1} << 63;
    constexpr auto has_version_3 = std::uint64_t{1} << 62;
    constexpr auto has_version_4 = std::uint64_t{1} << 61;
    auto marked = state_bytes | (format >= 2 ? has_version_2 : 0)
                  | (format >= 3 ? has_version_3 : 0) | (format >= 4 ? has_version_4 : 0);
    archive(limits, version, slots, states, marked, messages, answers);
    if (marked & has_version_2)
      archive(takeovers, first_renewal, last_renewal);
    if (marked & has_version_3) {
      archive(keys, changes, claims);
      messages.serialize_claims(archive);
    }
    if (marked & has_version_4) {
      messages.serialize_salts(archive);
      archive(layouts);
    }
    if constexpr (Archive::is_loading::value) {
      state_bytes = marked & ~(has_version_2 | has_version_3 | has_version_4);
      use_format(std::max({format, marked & has_version_2 ? 2U : 1U,
                           marked & has_version_3 ? 3U : 1U, marked & has_version_4 ? 4U : 1U}));
    }
  }
};

using mail_store = lazy_mail_store<>;

} // namespace understudy::structures::detail
