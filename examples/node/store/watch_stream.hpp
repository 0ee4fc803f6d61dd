// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves `GET /watch` as server-sent events.

#include "../http/error_answer.hpp"
#include "../http/event_stream.hpp"
#include "../http/http_parameters.hpp"
#include "change_json.hpp"
#include "service.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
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

/// Returns the first index to send, if the request names it. A browser that reconnects repeats
/// `from`, so its header wins.
[[nodiscard]] inline understudy::expected<std::optional<std::uint64_t>>
watch_begin_of(const http_request& asked) {
  if (const auto last = asked.header("Last-Event-ID"))
    return number_of("Last-Event-ID", *last).map([](std::uint64_t i) {
      return std::max(i, i + 1);
    });
  if (const auto from = asked.parameter("from"))
    return number_of("from", *from);
  return std::nullopt;
}

/// Returns the stream that begins with `first`, and continues with the changes from `next`.
[[nodiscard]] inline http_answer stream_of(const table_changes& first, const table_watcher& next,
                                           const std::string& prefix) {
  auto more = [next, prefix, failed = std::make_shared<bool>(false)](const part_taker& take) {
    if (*failed)
      return take(std::nullopt);
    next(std::chrono::seconds{1}, [=](const understudy::expected<table_changes>& batch) {
      *failed = !batch;
      take(batch ? events_of(*batch, prefix) : failure_event(error_answer(batch.error())));
    });
  };
  auto stream = event_answer(events_of(first, prefix));
  stream.more = std::move(more);
  return stream;
}

/// Passes the first changes to `then`, without waiting for new ones.
inline void read_first(const table_watcher& next, const changes_taker& then) {
  next({}, [next, then](understudy::expected<table_changes> first) {
    if (!first && first.error().code == understudy::errc::stale)
      next(std::chrono::milliseconds{50}, then); // the index may be from a node slightly ahead
    else
      then(std::move(first));
  });
}

} // namespace detail

/// Replies with the stream, or with an error if the node cannot begin at the requested index.
inline void watch_stream(const http_request& asked, service& table, const http_reply& reply) {
  const auto begin = [&table, reply,
                      prefix = asked.parameter("prefix").value_or("")](understudy::log_index from) {
    const auto next = table.watch(from);
    detail::read_first(next, [=](const understudy::expected<table_changes>& first) {
      reply(first ? detail::stream_of(*first, next, prefix) : error_answer(first.error()));
    });
  };
  const auto from = only_parameters(asked, {"prefix", "from"}).and_then([&] {
    return detail::watch_begin_of(asked);
  });
  if (!from)
    return reply(error_answer(from.error()));
  if (*from)
    return begin({**from});
  table.size({.consistency = understudy::consistency::local}, limit_default, [=](const auto& now) {
    now ? begin(now->receipt.index.next()) : reply(error_answer(now.error()));
  });
}

} // namespace node_program
