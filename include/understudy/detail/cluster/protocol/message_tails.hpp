// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes the fields that later protocol versions have added to a message.
///
/// Such a field follows the message as its tail, unless it has its default value.

#include <understudy/core/messages.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <concepts>
#include <type_traits>
#include <variant>
#include <vector>

namespace understudy::protocol::detail {

template <class T> void tail_field(wire::output_archive& to, const T& value) {
  if (value != T{})
    to(value);
}

template <class T> void tail_field(wire::input_archive& from, T& value) {
  if (from.left() == 0)
    return;
  from(value);
  if (value == T{})
    throw wire::malformed{"an empty field follows the message"};
}

[[nodiscard]] inline bool is_ordered(const request& r) {
  return r.follows != request_number{};
}

/// The tail of a batch has the field `follows` of each request.
inline void tail_field(wire::output_archive& to, const std::vector<request>& batch) {
  if (std::ranges::any_of(batch, is_ordered))
    for (const auto& one : batch)
      to(one.follows.value);
}

inline void tail_field(wire::input_archive& from, std::vector<request>& batch) {
  if (from.left() == 0)
    return;
  for (auto& one : batch)
    from(one.follows.value);
  if (std::ranges::none_of(batch, is_ordered))
    throw wire::malformed{"an empty field follows the message"};
}

/// The tail of a founder has its zone, and then `bootstraps`.
inline void tail_field(wire::output_archive& to, const founding_report& m) {
  if (m.bootstraps || !m.self.zone.empty())
    to(m.self.zone);
  tail_field(to, m.bootstraps);
}

inline void tail_field(wire::input_archive& from, founding_report& m) {
  if (from.left() == 0)
    return;
  from(m.self.zone);
  tail_field(from, m.bootstraps);
  if (!m.bootstraps && m.self.zone.empty())
    throw wire::malformed{"an empty field follows the message"};
}

template <class M, class... Any>
concept is_one_of = (std::same_as<std::remove_const_t<M>, Any> || ...);

/// Writes or reads the tail of `m`, if it has one.
template <class Archive, class M> void serialize_tail(Archive& archive, M& m) {
  if constexpr (is_one_of<M, enter_request>)
    tail_field(archive, m.newcomer.zone);
  else if constexpr (is_one_of<M, founding_report>)
    tail_field(archive, m);
  else if constexpr (is_one_of<M, pull_reply>)
    tail_field(archive, m.trails);
  else if constexpr (is_one_of<M, census_reply>)
    tail_field(archive, m.applied);
  else if constexpr (is_one_of<M, digest_report>)
    tail_field(archive, m.state);
  else if constexpr (is_one_of<M, presence>)
    tail_field(archive, m.unheard);
  else if constexpr (is_one_of<M, pin_member>)
    tail_field(archive, m.is_temporary);
  else if constexpr (is_one_of<M, requests, relayed_requests>)
    tail_field(archive, m.batch);
  else if constexpr (is_one_of<M, order_request, relayed>)
    std::visit([&](auto& content) { serialize_tail(archive, content); }, m.what);
}

} // namespace understudy::protocol::detail
