// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends a node's data as the body of a response.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/runtime/recovery/remains_encoder.hpp>
#include <understudy/detail/service/admin/admin_table.hpp>
#include <understudy/http/http_message.hpp>

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace understudy::web {

/// Returns the newest protocol version whose data the caller can read. A caller that names no
/// version counts as up to date.
[[nodiscard]] inline std::uint32_t protocol_of_caller(const http_request& asked) {
  auto known = understudy::protocol_newest;
  if (const auto text = asked.header(protocol_header))
    std::from_chars(text->data(), text->data() + text->size(), known);
  return known;
}

/// Returns a stream with a remains file. The caller `knows` the protocol up to this version.
[[nodiscard]] inline expected<http_answer> remains_answer(understudy::remains data,
                                                          std::uint32_t knows) {
  if (const auto used = protocol_of(data); used > knows)
    return fail(
        errc::version_unsupported,
        formatted("this nodectl is too old for the data of protocol version {}: update nodectl",
                  used));
  understudy::remains_encoder made{std::move(data)};
  const name_value size{estimated_length_header, std::to_string(made.estimated_size())};
  auto more = [parts = std::move(made)](const part_taker& take) mutable {
    const auto next = parts.next();
    const auto part = next ? *next : understudy::remains_encoder::failure_mark(next.error());
    take(part.empty() ? std::nullopt : std::optional{std::string{part.text()}});
  };
  return http_answer{
      .type = "application/octet-stream", .headers = {size}, .more = std::move(more)};
}

} // namespace understudy::web
