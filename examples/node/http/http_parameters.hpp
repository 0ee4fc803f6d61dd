// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Parses the parameters and headers of a request: consistency, timeout, session and number.
///
/// Unknown parameters are errors. If a misspelt name were ignored, the caller would get a weaker
/// guarantee than requested.

#include <understudy/api/calls.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/nearest_name.hpp>
#include <understudy/core/time.hpp>

#include "../store/session_token.hpp"
#include "http_message.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace node_program {

inline constexpr understudy::interval limit_default = std::chrono::seconds{10};
inline constexpr double limit_seconds_max = 60;
inline constexpr double age_seconds_max = 86'400;

namespace detail {

[[nodiscard]] inline tl::unexpected<understudy::failure> bad_parameter(std::string why) {
  return understudy::fail(understudy::errc::invalid_option, std::move(why));
}

/// Returns the parameter `name`, above 0 and at most `most` seconds. The default is `otherwise`.
[[nodiscard]] inline understudy::expected<understudy::interval>
seconds_of(const http_request& asked, const std::string& name, double most,
           understudy::interval otherwise) {
  const auto text = asked.parameter(name);
  if (!text)
    return otherwise;
  double seconds = 0;
  const auto* end = text->data() + text->size();
  const auto read = std::from_chars(text->data(), end, seconds);
  if (read.ec != std::errc{} || read.ptr != end || !(seconds > 0 && seconds <= most))
    return bad_parameter(name + " must be above 0 and at most "
                         + std::to_string(static_cast<std::int64_t>(most)) + " seconds, but is '"
                         + text->substr(0, 80) + "'");
  const auto wanted
      = std::chrono::duration_cast<understudy::interval>(std::chrono::duration<double>{seconds});
  return std::max(wanted, understudy::interval{1}); // 0 would mean no limit
}

[[nodiscard]] inline understudy::expected<std::uint64_t> number_of(const std::string& name,
                                                                   const std::string& text) {
  std::uint64_t number = 0;
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number);
  if (text.empty() || read.ec != std::errc{} || read.ptr != end)
    return bad_parameter(name + " must be an unsigned 64-bit integer, but is '" + text.substr(0, 80)
                         + "'");
  return number;
}

} // namespace detail

/// Fails if a parameter is not among `known`, or is given twice.
[[nodiscard]] inline understudy::expected<void>
only_parameters(const http_request& asked, const std::vector<std::string>& known) {
  for (const auto& [name, value] : asked.query) {
    if (std::ranges::find(known, name) == known.end())
      return detail::bad_parameter("unknown parameter '" + name.substr(0, 80) + "'"
                                   + understudy::hint_at(name, known));
    if (std::ranges::count(asked.query, name, &name_value::first) > 1)
      return detail::bad_parameter("the parameter '" + name + "' is given twice");
  }
  return {};
}

/// Returns the parameter `timeout`: how long the caller waits.
[[nodiscard]] inline understudy::expected<understudy::interval>
limit_of(const http_request& asked) {
  return detail::seconds_of(asked, "timeout", limit_seconds_max, limit_default);
}

/// Parses the text of the parameter `name`, which must be a positive 32-bit integer.
[[nodiscard]] inline understudy::expected<std::uint32_t>
positive_number_of(const std::string& name, const std::string& text) {
  const auto number = detail::number_of(name, text);
  if (!number)
    return tl::unexpected{number.error()};
  if (*number == 0 || !std::in_range<std::uint32_t>(*number))
    return detail::bad_parameter(name + " must be from 1 to 4294967295, but is "
                                 + std::to_string(*number));
  return static_cast<std::uint32_t>(*number);
}

/// Reads `consistency`, `at_least` and `max_age`.
[[nodiscard]] inline understudy::expected<understudy::read_options>
freshness_of(const http_request& asked) {
  using understudy::consistency;
  understudy::read_options how;
  const auto wanted = asked.parameter("consistency").value_or("linearizable");
  const auto at_least = asked.parameter("at_least");
  if (wanted == "local")
    how.consistency = consistency::local;
  else if (wanted == "session")
    how.consistency = consistency::session;
  else if (wanted != "linearizable")
    return detail::bad_parameter("consistency must be linearizable, session or local, but is '"
                                 + wanted.substr(0, 80) + "'");
  if (asked.parameter("max_age") && how.consistency != consistency::local)
    return detail::bad_parameter("max_age needs consistency=local");
  if (at_least.has_value() != (how.consistency == consistency::session))
    return detail::bad_parameter("consistency=session and at_least must be used together");
  if (at_least) {
    const auto index = detail::number_of("at_least", *at_least);
    if (!index)
      return tl::unexpected{index.error()};
    how.at_least = {*index};
  }
  return detail::seconds_of(asked, "max_age", age_seconds_max, understudy::interval{0})
      .map([&](understudy::interval age) {
        how.age_max = age;
        return how;
      });
}

/// Fails with `no_leader` while the node knows no cluster. Until then it can neither make nor check
/// the token of a session.
[[nodiscard]] inline understudy::expected<void> check_known(understudy::cluster_id cluster) {
  if (cluster)
    return {};
  return understudy::fail(
      understudy::errc::no_leader,
      "this node does not know its cluster yet; try again, or use another node");
}

/// Returns the session of a token. Fails with `session_unknown` unless it is from `cluster`.
[[nodiscard]] inline understudy::expected<understudy::session_id>
session_of(const std::string& token, understudy::cluster_id cluster) {
  if (auto known = check_known(cluster); !known)
    return tl::unexpected{std::move(known.error())};
  if (const auto session = read_session_token(cluster, token))
    return *session;
  return understudy::fail(understudy::errc::session_unknown,
                          "'" + token.substr(0, 80) + "' is not a session of this cluster");
}

/// Reads the three headers that name a write.
///
/// A caller that sends one write of a session at a time can omit `Understudy-Answered-Below`.
[[nodiscard]] inline understudy::expected<std::optional<understudy::command_id>>
write_name_of(const http_request& asked, understudy::cluster_id cluster) {
  const auto token = asked.header("Understudy-Session");
  const auto number = asked.header("Understudy-Number");
  const auto below = asked.header("Understudy-Answered-Below");
  if (!token && !number && !below)
    return std::optional<understudy::command_id>{};
  if (!token || !number)
    return detail::bad_parameter("Understudy-Session and Understudy-Number must be sent together");
  const auto session = session_of(*token, cluster);
  if (!session)
    return tl::unexpected{session.error()};
  const auto own = detail::number_of("Understudy-Number", *number);
  if (!own)
    return tl::unexpected{own.error()};
  const auto answered = detail::number_of("Understudy-Answered-Below", below.value_or(*number));
  if (!answered)
    return tl::unexpected{answered.error()};
  if (*own == 0)
    return detail::bad_parameter("Understudy-Number must be at least 1");
  if (*answered > *own)
    return detail::bad_parameter("Understudy-Answered-Below must not exceed Understudy-Number");
  return std::optional{understudy::command_id{*session, {*own}, {*answered}}};
}

} // namespace node_program
