// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/watch.hpp>
#include <understudy/detail/cluster/replica/change_history.hpp>
#include <understudy/detail/cluster/replica/waiting_queries.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>
#include <utility>

namespace understudy {

/// Replies to the requests of watchers (wire/watch.hpp) from a `change_history`.
class change_feed {
public:
  /// Maximum number of requests that wait for a change, then `overloaded`.
  static constexpr std::size_t waiting_max = 8'192;
  /// The history's reserve keeps the changes after a reply for one to two such periods. A watcher
  /// on a busy host needs seconds to decode a large batch.
  static constexpr interval reserve_period = std::chrono::seconds{10};

  explicit change_feed(std::size_t history_bytes, std::size_t reserve_bytes = 0)
      : history_{history_bytes, reserve_bytes} {}

  [[nodiscard]] change_history& history() { return history_; }
  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

  /// Holds a request until there is a change, for at most half of the time until its deadline. A
  /// client takes a missed deadline for a failed node.
  void ask(ask_replica&& query, log_index applied, instant now, outbox& out) {
    query.at_least = std::max(query.watch.from, log_index{1});
    if (end_ && query.at_least > history_.newest())
      return out.tell(replica_answer{query.id, std::unexpected{*end_}, applied});
    const auto wait = std::min(query.watch.wait, (query.until - now) / 2);
    if (query.at_least <= history_.newest() || wait <= interval{0}) {
      answer(query, applied, out);
      return keep_needed();
    }
    if (waiting_.size() >= waiting_max)
      return out.tell(replica_answer{
          query.id,
          fail_publicly(
              errc::overloaded,
              formatted("this node already serves {} watchers: use another node", waiting_max)),
          applied});
    query.until = now + wait;
    waiting_.add(std::move(query), out);
    keep_needed();
  }

  /// Replies to the requests for which there are changes.
  void settle(log_index applied, instant now, outbox& out) {
    waiting_.take_through(history_.newest(),
                          [&](const ask_replica& q) { answer(q, applied, out); });
    last_ = {};
    if (now >= period_end_) {
      needed_before_ = std::exchange(needed_, none);
      period_end_ = now + reserve_period;
    }
    keep_needed();
  }

  /// Ends the feed. Watchers receive `why` after the last change.
  void end(const failure& why, log_index applied, outbox& out) {
    end_ = why;
    waiting_.take_after(history_.newest(), [&](const ask_replica& q) {
      out.tell(replica_answer{q.id, std::unexpected{why}, applied});
    });
  }

  /// Passes each waiting request to `refuse`.
  void refuse_all(auto refuse) { waiting_.take_through(none, refuse); }

  /// Replies to the requests whose time is up.
  void wake(log_index applied, instant now, outbox& out) {
    waiting_.take_late(now, out, [&](const ask_replica& q) { answer(q, applied, out); });
    keep_needed();
  }

private:
  static constexpr log_index none{UINT64_MAX};

  /// Watchers at the same index share their reply.
  void answer(const ask_replica& query, log_index applied, outbox& out) {
    auto asked = query.watch;
    if (!query.is_local)
      asked.bytes_max = std::min(asked.bytes_max, wire::watch_reply_bytes);
    if (const std::tuple key{query.at_least, applied, asked.bytes_max, asked.received};
        key != last_.key)
      last_ = {key, history_.read(asked, applied)};
    out.tell(replica_answer{query.id, last_.reply, applied});
    if (last_.reply)
      needed_ = std::min(needed_, wire::next_of(*last_.reply));
  }

  void keep_needed() {
    history_.keep_from(waiting_.lowest_need(std::min(needed_, needed_before_)));
  }

  struct cached_reply {
    std::tuple<log_index, log_index, std::uint64_t, std::uint64_t> key = {};
    expected<bytes> reply = {};
  };

  change_history history_;
  waiting_queries waiting_;
  // A request does not identify its watcher. So every reply counts, until its period has passed.
  log_index needed_ = none;        ///< lowest index at which a reply of this period ends
  log_index needed_before_ = none; ///< `needed_` of the previous period
  instant period_end_;
  cached_reply last_;
  std::optional<failure> end_;
};

} // namespace understudy
