// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves `GET /watch` as server-sent events.

#include "../http/error_answer.hpp"
#include "../http/http_parameters.hpp"
#include "change_json.hpp"
#include "service.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace node_program {

namespace detail {

/// Returns one event for each change below `prefix`. An `id` without data follows, so that a reader
/// also resumes after the changes that were left out.
[[nodiscard]] inline std::string events_of(const table_changes& batch, const std::string& prefix) {
  std::string text;
  for (const auto& one : batch.changes)
    if (auto effects = change_json::of(one, prefix); !effects.empty())
      text += "id: " + std::to_string(one.index.value) + "\ndata: "
              + nlohmann::ordered_json{{"changes", std::move(effects)}}.dump() + "\n\n";
  return text + "id: " + std::to_string(batch.next.previous().value) + "\n\n";
}

[[nodiscard]] inline std::string error_event(const understudy::failure& why) {
  return "event: failure\ndata: " + nlohmann::ordered_json::parse(error_answer(why).body).dump()
         + "\n\n";
}

/// Returns the first index to send. A browser that reconnects repeats `from`, so its header wins.
[[nodiscard]] inline understudy::expected<std::uint64_t> watch_begin_of(const http_request& asked,
                                                                        service& table) {
  if (const auto last = asked.header("Last-Event-ID"))
    return number_of("Last-Event-ID", *last).map([](std::uint64_t i) {
      return std::max(i, i + 1);
    });
  if (const auto from = asked.parameter("from"))
    return number_of("from", *from);
  return table.size({.consistency = understudy::consistency::local}, limit_default)
      .map([](const auto& now) { return now.receipt.index.next().value; });
}

} // namespace detail

/// Returns the stream, or an error if the node cannot begin at the requested index.
[[nodiscard]] inline http_answer watch_stream(const http_request& asked, service& table) {
  static constexpr std::chrono::seconds wait{1};
  const auto from = only_parameters(asked, {"prefix", "from"}).and_then([&] {
    return detail::watch_begin_of(asked, table);
  });
  if (!from)
    return error_answer(from.error());
  auto next = table.watch({*from});
  auto first = next({});
  if (!first && first.error().code == understudy::errc::stale)
    first = next(std::chrono::milliseconds{50}); // the index may be from a node slightly ahead
  if (!first)
    return error_answer(first.error());
  const auto prefix = asked.parameter("prefix").value_or("");
  auto more = [next = std::move(next), prefix]() mutable -> std::optional<std::string> {
    if (!next)
      return std::nullopt;
    const auto batch = next(wait);
    if (batch)
      return detail::events_of(*batch, prefix);
    next = nullptr;
    return detail::error_event(batch.error());
  };
  return {.type = "text/event-stream",
          .body = detail::events_of(*first, prefix),
          .headers = {{"Cache-Control", "no-store"}},
          .more = std::move(more)};
}

} // namespace node_program
