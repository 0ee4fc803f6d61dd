// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends a node's data as the body of a response.

#include <understudy/admin/admin_table.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/recovery/remains_encoder.hpp>

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::web {

/// Returns the newest protocol version whose data the caller can read. An older `nodectl` names no
/// version, so its usual headers identify it. Any other caller counts as up to date.
[[nodiscard]] inline std::uint32_t protocol_of_caller(const http_request& asked) {
  auto known = understudy::protocol_newest;
  if (const auto text = asked.header(protocol_header))
    std::from_chars(text->data(), text->data() + text->size(), known);
  else if (asked.header("Content-Type") != "application/json")
    return known;
  else if (asked.header("Accept") == std::string{remains_type_2} + ", */*")
    return 6;
  else if (asked.header("User-Agent").value_or("").starts_with("cpp-httplib/"))
    return 5;
  return known;
}

/// Returns a stream with a file of version 1, or of its `portable_version` if the header `accept`
/// names version 2. The caller `knows` the protocol up to this version.
[[nodiscard]] inline expected<http_answer>
remains_answer(understudy::remains data, std::string_view accept, std::uint32_t knows) {
  using understudy::remains_version;
  if (const auto used = protocol_of(data); used > knows)
    return fail(errc::version_unsupported,
                "this nodectl is too old for the data of protocol version " + std::to_string(used)
                    + ": update nodectl");
  const bool is_first = accept.find(remains_type_2) == std::string_view::npos
                        || portable_version(data) == remains_version::first;
  auto made = understudy::remains_encoder::of(std::move(data), is_first ? remains_version::first
                                                                        : remains_version::second);
  if (!made)
    return tl::unexpected{made.error()};
  const name_value size{is_first ? "Content-Length" : estimated_length_header,
                        std::to_string(made->size())};
  auto more = [parts = std::move(*made)](const part_taker& take) mutable {
    const auto next = parts.next();
    const auto part = next ? *next : parts.failure_mark(next.error());
    take(part.empty() ? std::nullopt : std::optional{std::string{part.text()}});
  };
  return http_answer{
      .type = "application/octet-stream", .headers = {size}, .more = std::move(more)};
}

} // namespace understudy::web
