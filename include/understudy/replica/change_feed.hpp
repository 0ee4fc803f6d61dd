// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/replica/change_history.hpp>
#include <understudy/replica/waiting_queries.hpp>
#include <understudy/wire/watch.hpp>

#include <algorithm>
#include <cstddef>
#include <string>
#include <tuple>
#include <utility>

namespace understudy {

/// Replies to the requests of watchers (wire/watch.hpp) from a `change_history`.
class change_feed {
public:
  /// Maximum number of requests that wait for a change, then `overloaded`.
  static constexpr std::size_t waiting_max = 8'192;

  explicit change_feed(std::size_t history_bytes) : history_{history_bytes} {}

  [[nodiscard]] change_history& history() { return history_; }
  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

  /// Holds a request until there is a change, for at most half of the time until its deadline. A
  /// client takes a missed deadline for a failed node.
  void ask(ask_replica&& query, log_index applied, instant now, outbox& out) {
    const auto asked = wire::decode_watch_request(query.body);
    if (!asked)
      return out.tell(replica_answer{query.id, tl::unexpected{asked.error()}, applied});
    query.at_least = std::max(asked->from, log_index{1});
    if (end_ && query.at_least > history_.newest())
      return out.tell(replica_answer{query.id, tl::unexpected{*end_}, applied});
    const auto wait = std::min(asked->wait, (query.until - now) / 2);
    if (query.at_least <= history_.newest() || wait <= interval{0})
      return answer(query, applied, out);
    if (waiting_.size() >= waiting_max)
      return out.tell(replica_answer{query.id,
                                     fail(errc::overloaded, "this node already serves "
                                                                + std::to_string(waiting_max)
                                                                + " watchers: use another node"),
                                     applied});
    query.until = now + wait;
    waiting_.add(std::move(query), out);
  }

  /// Replies to the requests for which there are changes.
  void settle(log_index applied, outbox& out) {
    waiting_.take_through(history_.newest(),
                          [&](const ask_replica& q) { answer(q, applied, out); });
    last_ = {};
  }

  /// Ends the feed. Watchers receive `why` after the last change.
  void end(const failure& why, log_index applied, outbox& out) {
    end_ = why;
    waiting_.take_after(history_.newest(), [&](const ask_replica& q) {
      out.tell(replica_answer{q.id, tl::unexpected{why}, applied});
    });
  }

  /// Replies to the requests whose time is up.
  void wake(log_index applied, instant now, outbox& out) {
    waiting_.take_late(now, out, [&](const ask_replica& q) { answer(q, applied, out); });
  }

private:
  /// Watchers at the same index share their reply.
  void answer(const ask_replica& query, log_index applied, outbox& out) {
    const auto asked = *wire::decode_watch_request(query.body);
    if (const std::tuple key{query.at_least, applied, asked.bytes_max, asked.received};
        key != last_.key)
      last_ = {key, history_.read(asked, applied)};
    out.tell(replica_answer{query.id, last_.reply, applied});
  }

  struct cached_reply {
    std::tuple<log_index, log_index, std::uint64_t, std::uint64_t> key = {};
    expected<bytes> reply = {};
  };

  change_history history_;
  waiting_queries waiting_;
  cached_reply last_;
  std::optional<failure> end_;
};

} // namespace understudy
