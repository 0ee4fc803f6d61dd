// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The name of a session over HTTP: its number, and a digest of the number and the cluster.
///
/// Session numbers are small, and nodes also use some for themselves. Without the digest, a typing
/// error or a session of an earlier cluster could match another caller's session. Then the cluster
/// could treat new writes as retries and skip them. The digest is not a secret.

#include <understudy/api/calls.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/hex.hpp>
#include <understudy/detail/service/http/http_parameters.hpp>

#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>

namespace understudy::web::http_sessions {

/// Returns a token such as `17-9f86d081884c7d65`.
[[nodiscard]] inline std::string session_token(cluster_id cluster, session_id session) {
  std::array<std::byte, 16> both{};
  for (std::size_t i = 0; i < 8; ++i) {
    both[i] = static_cast<std::byte>(cluster.value >> (8 * i) & 0xff);
    both[8 + i] = static_cast<std::byte>(session.value >> (8 * i) & 0xff);
  }
  std::string text = formatted("{}-", session.value);
  const auto digest = digest_of(both);
  for (int shift = 56; shift >= 0; shift -= 8)
    text += understudy::detail::hex_of(static_cast<char>(digest >> shift));
  return text;
}

/// Returns the session of a token, or nothing if the token is not from this cluster.
[[nodiscard]] inline std::optional<session_id> read_session_token(cluster_id cluster,
                                                                  std::string_view token) {
  session_id session;
  const auto* end = token.data() + token.size();
  const auto read = std::from_chars(token.data(), end, session.value);
  if (read.ec != std::errc{} || !session || session_token(cluster, session) != token)
    return std::nullopt;
  return session;
}

/// Fails with `no_leader` while the node knows no cluster. Until then it can neither make nor check
/// the token of a session.
[[nodiscard]] inline expected<void> check_known(cluster_id cluster) {
  if (cluster)
    return {};
  return fail_publicly(errc::no_leader,
                       "this node does not know its cluster yet; try again, or use another node");
}

/// Returns the session of a token. Fails with `session_unknown` unless it is from `cluster`.
[[nodiscard]] inline expected<session_id> session_of(const std::string& token, cluster_id cluster) {
  if (auto known = check_known(cluster); !known)
    return std::unexpected{std::move(known.error())};
  if (const auto session = read_session_token(cluster, token))
    return *session;
  return fail_publicly(errc::session_unknown, "'" + understudy::detail::cut_text(token, 80)
                                                  + "' is not a session of this cluster");
}

/// Reads the three headers that name a write.
///
/// A caller that sends one write of a session at a time can omit `Understudy-Answered-Below`.
[[nodiscard]] inline expected<std::optional<command_id>> write_name_of(const http_request& asked,
                                                                       cluster_id cluster) {
  const auto token = asked.header("Understudy-Session");
  const auto number = asked.header("Understudy-Number");
  const auto below = asked.header("Understudy-Answered-Below");
  if (!token && !number && !below)
    return std::optional<command_id>{};
  if (!token || !number)
    return bad_parameter("Understudy-Session and Understudy-Number must be sent together");
  const auto session = session_of(*token, cluster);
  if (!session)
    return std::unexpected{session.error()};
  const auto own = number_of("Understudy-Number", *number);
  if (!own)
    return std::unexpected{own.error()};
  const auto answered = number_of("Understudy-Answered-Below", below.value_or(*number));
  if (!answered)
    return std::unexpected{answered.error()};
  if (*own == 0)
    return bad_parameter("Understudy-Number must be at least 1");
  if (*answered > *own)
    return bad_parameter("Understudy-Answered-Below must not exceed Understudy-Number");
  return std::optional{command_id{*session, {*own}, {*answered}}};
}

} // namespace understudy::web::http_sessions
