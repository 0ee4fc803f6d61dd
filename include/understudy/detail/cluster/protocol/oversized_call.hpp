// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Turns a request or a reply that exceeds a connection's limit into the error of its call.
///
/// Peers do not know each other's limits. A closed connection would only make the sender repeat the
/// frame, and so block its other calls. A large call travels alone, and its ticket comes first.

#include <understudy/core/errors.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/frame_kind.hpp>
#include <understudy/wire/codec.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace understudy::protocol::detail {

[[nodiscard]] inline bool carries_calls(frame_kind kind) {
  return kind == frame_kind_of<requests> || kind == frame_kind_of<relayed_requests>
         || kind == frame_kind_of<answers>;
}

/// Returns the ticket if a frame has exactly one request or one successful reply. Needs only the
/// first `frame_reader::cut_bytes` of the body.
[[nodiscard]] inline std::optional<ticket> only_call_in(const frame& what) {
  std::uint8_t count = 0; // the first byte of a varint
  ticket id;
  bool is_forwarded = false;
  bool is_success = true;
  constexpr auto size = sizeof count + sizeof id + sizeof(bool);
  if (what.body.size() < size)
    return std::nullopt;
  const auto read
      = wire::read_all(what.body.view().first(size), "call", [&](wire::input_archive& from) {
          if (what.kind == frame_kind_of<answers>)
            from(count, id, is_success);
          else
            from(is_forwarded, count, id);
        });
  return read && count == 1 && is_success ? std::optional{id} : std::nullopt;
}

/// Returns the error for the call in `what`, whose whole body has `size` bytes. Fails if the frame
/// has no single call.
[[nodiscard]] inline expected<answers> refusal_of(const frame& what, std::size_t size,
                                                  const char* limit, std::size_t value) {
  const auto excess = formatted(" has {} bytes, but {} is {}", size, limit, value);
  const auto id = only_call_in(what);
  if (!id)
    return fail(errc::too_large, "the body of a frame" + excess);
  return answers{
      {{*id, what.kind == frame_kind_of<answers> ? fail(errc::reply_too_large, "the reply" + excess)
                                                 : fail(errc::too_large, "the request" + excess)}}};
}

} // namespace understudy::protocol::detail
