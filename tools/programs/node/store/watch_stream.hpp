// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves `GET /watch` as server-sent events.
///
/// `Last-Event-ID` or `lastEventId` overrides `from`. The stream is ASCII, with JSON escapes for
/// other characters. A lock that passes to a waiter is one event, with a `delete` and then a `put`.
///
/// With `Accept: text/event-stream`, the progress of an idle stream is a `progress` event with
/// empty data, because some readers keep only the ids of events with data. An `EventSource` gives
/// up after an error status, so a request that accepts only that type gets a `failure` event
/// instead of status 503 or 504.

#include "../library.hpp"
#include "history_reads.hpp"
#include "key_effects.hpp"
#include "service.hpp"
#include "watch_feed.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace node_program {

/// Begins the streams of one node. A stream may outlive this object.
class watch_streams {
public:
  explicit watch_streams(service& table) : table_{table} {}

  /// Replies with the stream, or with an error if the node cannot begin at the requested index.
  void answer(const http_request& asked, const http_reply& reply) {
    const auto from = only_parameters(asked, {"prefix", "from", "lastEventId"}).and_then([&] {
      return first_index(asked);
    });
    if (!from)
      return reply(error_answer(from.error()));
    const wish what{asked.parameter("prefix").value_or(""), reply, !*from, accepts_events(asked)};
    *from ? begin(what, {**from}) : begin_now(what, tries_max);
  }

private:
  struct wish {
    std::string prefix;
    http_reply reply;
    bool is_from_now; ///< the request names no index
    bool names_progress;
  };

  /// Time to wait for an index that the caller may have from a node slightly ahead.
  static constexpr std::chrono::milliseconds lead_max{50};
  /// Maximum number of attempts to begin at the present.
  static constexpr int tries_max = 32;

  /// Returns the first index to send, if the request names it. A browser that reconnects repeats
  /// `from`, so its header wins.
  [[nodiscard]] static understudy::expected<std::optional<std::uint64_t>>
  first_index(const http_request& asked) {
    if (const auto last = understudy::web::detail::last_event_id(asked))
      return number_of(last->first, last->second).transform([](std::uint64_t i) {
        return std::max(i, i + 1);
      });
    if (const auto from = value_of(asked, "from"))
      return number_of("from", *from);
    return std::nullopt;
  }

  /// Begins as late as possible, so that the watcher need not read a burst of other keys by itself.
  /// Without a feed, a first read lets the history use its reserve. A burst can displace the index
  /// before that read, and then a later index serves as well.
  void begin_now(const wish& what, int tries) {
    table_.query(key_value::size{}, {.consistency = understudy::consistency::local}, limit_default,
                 [=, this](const auto& now) {
                   if (!now)
                     what.reply(error_answer(now.error()));
                   else if (running_feed())
                     what.reply(stream_from_now(what, now->receipt.index.next()));
                   else
                     begin(what, now->receipt.index.next(), false, tries - 1);
                 });
  }

  void begin(const wish& what, understudy::log_index from, bool has_waited = false,
             int tries_left = 0) {
    reader()({from}, [=, this](const understudy::expected<table_changes>& first) {
      if (first && what.is_from_now)
        what.reply(stream_from_now(what, from));
      else if (first)
        what.reply(stream_of(what, from, *first));
      else if (first.error().code == understudy::errc::stale && !has_waited)
        table_.after(lead_max, [=, this] { begin(what, from, true); });
      else if (first.error().code == understudy::errc::history_lost && tries_left > 0)
        begin_now(what, tries_left);
      else
        what.reply(error_answer(first.error()));
    });
  }

  [[nodiscard]] change_reader reader() const { return std::bind_front(&read_queue::read, reads_); }

  [[nodiscard]] std::shared_ptr<watch_feed> running_feed() const {
    const auto feed = feed_.lock();
    return feed && !feed->failure() ? feed : nullptr;
  }

  /// Returns the index after the node's current data. The status may be older than `at_least`.
  [[nodiscard]] understudy::log_index present(understudy::log_index at_least) const {
    return std::max(at_least, table_.status().applied.next());
  }

  [[nodiscard]] http_answer stream_from_now(const wish& what, understudy::log_index at_least) {
    const auto from = present(at_least);
    return stream_of(what, from, {.next = from});
  }

  [[nodiscard]] http_answer stream_of(const wish& what, understudy::log_index from,
                                      const table_changes& first) {
    auto feed = running_feed();
    if (!feed) {
      // The feed begins at the present, so that an old watcher cannot make it lose the history.
      feed = std::make_shared<watch_feed>(reader(), present(first.next));
      feed->start();
      feed_ = feed;
    }
    const auto watcher
        = std::make_shared<watch_subscription>(feed, what.prefix, from, what.names_progress);
    auto stream = event_answer(watcher->begin_batch(first));
    stream.more = [watcher](part_taker take) { watcher->next_part(std::move(take)); };
    return stream;
  }

  service& table_;
  std::shared_ptr<read_queue> reads_ = std::make_shared<read_queue>(with_repeats(table_.reader()));
  std::weak_ptr<watch_feed> feed_; ///< the subscriptions own it
};

} // namespace node_program
