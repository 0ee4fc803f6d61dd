// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decodes the replies of named actors.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/task.hpp>
#include <understudy/detail/runtime/api/call_slot.hpp>
#include <understudy/machine.hpp>

#include <type_traits>
#include <utility>

namespace understudy::structures::detail {

/// Decodes the reply to a query.
template <class Reply> [[nodiscard]] expected<Reply> read_reply(const expected<bytes>& got) {
  if (!got)
    return std::unexpected{got.error()};
  if constexpr (std::is_void_v<Reply> || !wire::codable<Reply>) // `message_for` explains the latter
    return {};
  else
    return decode_reply_as<Reply>(*got);
}

/// Decodes the reply to a message, which has had its effect even if that fails.
template <class Reply> [[nodiscard]] expected<Reply> read_answer(const expected<bytes>& got) {
  auto value = read_reply<Reply>(got);
  if (got && !value)
    value.error() = understudy::detail::unreadable_reply(std::move(value.error()), true);
  return value;
}

/// Decodes the reply to a call of a handler. A request whose reply is unreadable fails the attempt.
template <class Reply, auto Read>
[[nodiscard]] expected<Reply> read_call(understudy::detail::open_call& of) {
  auto value = Read(of.reply);
  of.note_read(of.reply && !value ? &value.error() : nullptr);
  return value;
}

/// Decodes a stored state. A name without one has no bytes, and gets the initial state.
template <class K> [[nodiscard]] expected<K> read_kind_state(const expected<bytes>& got) {
  if (!got)
    return std::unexpected{got.error()};
  return got->empty() ? K{} : wire::decode_layered<K>(got->view(), "state");
}

} // namespace understudy::structures::detail
