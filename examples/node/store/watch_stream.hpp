// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves `GET /watch` as server-sent events.

#include "../library.hpp"
#include "key_effects.hpp"
#include "service.hpp"
#include "watch_feed.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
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
    const auto from
        = only_parameters(asked, {"prefix", "from"}).and_then([&] { return first_index(asked); });
    if (!from)
      return reply(error_answer(from.error()));
    const wish what{asked.parameter("prefix").value_or(""), reply, !*from};
    *from ? begin(what, {**from}) : begin_now(what, tries_max);
  }

private:
  struct wish {
    std::string prefix;
    http_reply reply;
    bool is_from_now; ///< the request names no index
  };

  /// Time to wait for an index that the caller may have from a node slightly ahead.
  static constexpr std::chrono::milliseconds lead_max{50};
  /// Maximum number of attempts to begin at the present.
  static constexpr int tries_max = 32;

  /// Returns the first index to send, if the request names it. A browser that reconnects repeats
  /// `from`, so its header wins.
  [[nodiscard]] static understudy::expected<std::optional<std::uint64_t>>
  first_index(const http_request& asked) {
    if (const auto last = asked.header("Last-Event-ID"))
      return number_of("Last-Event-ID", *last).map([](std::uint64_t i) {
        return std::max(i, i + 1);
      });
    if (const auto from = asked.parameter("from"))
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
                     what.reply(
                         stream_of({.next = present(now->receipt.index.next())}, what.prefix));
                   else
                     begin(what, now->receipt.index.next(), {}, tries - 1);
                 });
  }

  void begin(const wish& what, understudy::log_index from, understudy::interval wait = {},
             int tries_left = 0) {
    reader()({from, wait}, [=, this](const understudy::expected<table_changes>& first) {
      if (first && what.is_from_now)
        what.reply(stream_of({.next = present(from)}, what.prefix));
      else if (first)
        what.reply(stream_of(*first, what.prefix));
      else if (first.error().code == understudy::errc::stale && wait < lead_max)
        begin(what, from, lead_max);
      else if (first.error().code == understudy::errc::history_lost && tries_left > 0)
        begin_now(what, tries_left);
      else
        what.reply(error_answer(first.error()));
    });
  }

  [[nodiscard]] change_reader reader() const { return with_repeats(table_.reader()); }

  [[nodiscard]] std::shared_ptr<watch_feed> running_feed() const {
    const auto feed = feed_.lock();
    return feed && !feed->failure() ? feed : nullptr;
  }

  /// Returns the index after the node's current data. The status may be older than `at_least`.
  [[nodiscard]] understudy::log_index present(understudy::log_index at_least) const {
    return std::max(at_least, table_.status().applied.next());
  }

  [[nodiscard]] http_answer stream_of(const table_changes& first, const std::string& prefix) {
    auto feed = running_feed();
    if (!feed) {
      // The feed begins at the present, so that an old watcher cannot make it lose the history.
      feed = std::make_shared<watch_feed>(reader(), present(first.next));
      feed->start();
      feed_ = feed;
    }
    auto stream = event_answer(events_of(first.changes, prefix) + progress_event(first.next));
    stream.more = [watcher = std::make_shared<watch_subscription>(feed, prefix, first.next)](
                      part_taker take) { watcher->next_part(std::move(take)); };
    return stream;
  }

  service& table_;
  std::weak_ptr<watch_feed> feed_; ///< the subscriptions own it
};

} // namespace node_program
