// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends a node's data as the body of a response.

#include <understudy/core/errors.hpp>
#include <understudy/recovery/remains_encoder.hpp>

#include "../http/http_message.hpp"
#include "admin_table.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace node_program {

/// Returns a stream with a file of version 2 if the header `accept` names it, or else of version 1.
[[nodiscard]] inline understudy::expected<http_answer> remains_answer(understudy::remains data,
                                                                      std::string_view accept) {
  using understudy::remains_version;
  const bool is_first = accept.find(remains_type_2) == std::string_view::npos;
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

} // namespace node_program
