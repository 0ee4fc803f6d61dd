// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Follows the log with one waiting query, for hosts, senders, and readers of names and topics.
///
/// A poll waits at the node's own copy for the entry after the position. An idle log, a node that
/// is cut off and a new cluster with a shorter log all leave it without a reply. So a probe then
/// asks the leader for its index.
///
/// Invariants:
/// - At most one poll and one probe count at a time.
/// - The position falls only if a probe has shown another cluster. No earlier poll counts then.
/// - A refusal is final only if a linearizable poll has got it, because the copy may lag.
/// - A doubt exists only while no poll has succeeded since the start of its probe.

#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/structures/polling/call_driver.hpp>
#include <understudy/detail/structures/polling/error_table.hpp>
#include <understudy/machine.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

namespace understudy::detail {

class log_follower {
public:
  /// The usual deadline of a query. A node waits for its open queries before it shuts down.
  static constexpr interval read_limit = std::chrono::seconds{1};

  struct terms {
    bytes probe = {};               ///< a cheap query that all versions of the structure have
    interval deadline = read_limit; ///< of a poll
    /// Time for which a replica holds back a reply without news.
    interval quiet_max = std::chrono::milliseconds{100};
    std::function<void()> on_new_cluster = [] {};
    /// Takes a failure that each further poll would have too.
    std::function<void(const failure&)> on_end = [](const failure&) {};
    /// Takes the result of each probe during an interruption.
    std::function<void(const failure&)> on_interruption = [](const failure&) {};
  };

  /// The probes since the last sign that the node follows its cluster.
  struct doubt {
    failure why;
    instant since;
    instant newest;

    [[nodiscard]] bool is_interruption() const { return newest - since >= doubt_limit; }
  };

  log_follower(call_driver& driver, terms given) : driver_{driver}, terms_{std::move(given)} {}
  log_follower(const log_follower&) = delete;
  log_follower& operator=(const log_follower&) = delete;

  /// Returns the position: the newest entry that a reply of this cluster has reflected.
  [[nodiscard]] log_index index() const { return index_; }
  [[nodiscard]] bool is_free(instant now) const { return !is_polling_ && pause_.is_over(now); }
  [[nodiscard]] instant wake_time(instant now) const { return pause_.wake_time(now); }

  /// Returns null without a doubt. A doubt expires if the owner stops polling.
  [[nodiscard]] const doubt* doubt_at(instant now) const {
    return doubt_ && now <= doubt_->newest + 3 * read_limit ? &*doubt_ : nullptr;
  }

  /// Returns true if a query at the position or later would fail again.
  [[nodiscard]] bool is_final(errc code) const {
    return is_lasting_error(code) && !(code == errc::stopped && driver_.may_reenter());
  }

  /// Takes the index of a reply to another query.
  void advance_to(log_index seen) { index_ = std::max(index_, seen); }

  void pause_until(instant end) {
    if (driver_.slows_futile_queries())
      pause_.extend_to(end);
  }

  /// Sends the encoded query `Q`, which runs once the copy has an entry after `after`, or else
  /// after the position. `then(expected<reply of Q>, its index, now)` returns true if it had any
  /// news.
  template <class Q, class Then>
  void poll(bytes encoded, Then then, std::optional<log_index> after = {}) {
    send(std::move(encoded), after, [this, then](const expected<reply>& got, instant now) {
      auto value = decode_result<Q>(got);
      if (!value) {
        then(value, log_index{}, now);
        return on_failure(value.error(), now);
      }
      if constexpr (requires { value->has_more; })
        has_more_ = value->has_more;
      advance_to(got->index);
      on_success(then(std::move(value), got->index, now), now);
    });
  }

private:
  /// Time from the first doubt until the interruption. It outlasts an election.
  static constexpr interval doubt_limit = std::chrono::seconds{2};
  // Entries for other callers can end a poll. So polls without news in quick succession slow down.
  static constexpr std::int64_t futile_free = 32;
  static constexpr interval futile_step = std::chrono::microseconds{100};
  static constexpr interval futile_pause_max = std::chrono::milliseconds{5};

  void send(bytes encoded, std::optional<log_index> after, call_driver::taker then) {
    UNDERSTUDY_ASSERT(!is_polling_, "a follower has one poll at a time");
    UNDERSTUDY_ASSERT(after.value_or(index_) <= index_, "a poll skips no entry");
    is_polling_ = true;
    needed_ = has_more_ ? index_ : after.value_or(index_).next();
    driver_.poll(
        asks_leader_ ? query{std::move(encoded)}
                     : query{std::move(encoded), consistency::session, needed_, terms_.quiet_max},
        terms_.deadline,
        [this, round = round_, then = std::move(then)](const expected<reply>& got, instant now) {
          if (round != round_)
            return;
          UNDERSTUDY_ASSERT(is_polling_, "a poll has one result");
          is_polling_ = false;
          then(got, now);
        });
  }

  void on_success(bool has_news, instant now) {
    begin_round();
    pause_.on_result(errc::none, now);
    const bool has_waited = now >= std::exchange(replied_at_, now) + terms_.quiet_max;
    futile_ = has_news || has_more_ || has_waited ? 0 : futile_ + 1;
    pause_until(now + std::min(futile_step * (futile_ - futile_free), futile_pause_max));
  }

  void on_failure(const failure& why, instant now) {
    pause_.on_result(why.code, now);
    asks_leader_ = !asks_leader_ && cause_of_error(why.code) == error_cause::request;
    if (!is_final(why.code)) {
      probe();
    } else if (!asks_leader_) {
      begin_round();
      terms_.on_end(why);
    }
  }

  /// Ends the doubt, and disregards the open poll and the open probe.
  void begin_round() {
    ++round_;
    doubt_.reset();
    is_polling_ = asks_leader_ = false;
  }

  void probe() {
    if (std::exchange(is_probing_, true))
      return;
    driver_.poll(query{terms_.probe}, read_limit,
                 [this, round = round_, known = index_](const expected<reply>& got, instant now) {
                   UNDERSTUDY_ASSERT(is_probing_, "a probe has one result");
                   UNDERSTUDY_ASSERT(index_ >= known, "only a probe lowers the position");
                   is_probing_ = false;
                   if (got && got->index < known)
                     enter_new_cluster();
                   else if (round == round_)
                     on_probe(got, now);
                 });
  }

  /// A linearizable query sees each entry that any node of its cluster has applied before.
  void enter_new_cluster() {
    begin_round();
    index_ = {};
    has_more_ = false;
    terms_.on_new_cluster();
  }

  void on_probe(const expected<reply>& got, instant now) {
    if (got && got->index < needed_)
      doubt_.reset();
    else if (got)
      raise_doubt(public_failure(errc::stale, "this node applies no entries"), now);
    else if (got.error().code != errc::overloaded)
      raise_doubt(public_failure(errc::no_leader, "this node reaches no leader"), now);
  }

  void raise_doubt(const failure& why, instant now) {
    const auto* earlier = doubt_at(now);
    const doubt raised{why, earlier ? earlier->since : now, now};
    doubt_ = raised;
    if (raised.is_interruption())
      terms_.on_interruption(why);
  }

  call_driver& driver_;
  terms terms_;
  log_index index_;
  log_index needed_; ///< by the newest poll
  call_pause pause_;
  std::optional<doubt> doubt_;
  std::uint64_t round_ = 0; ///< changes with each success, each end and each new cluster
  std::int64_t futile_ = 0; ///< polls in a row without news
  instant replied_at_ = instant::min();
  bool has_more_ = false;    ///< the newest reply was only a part
  bool asks_leader_ = false; ///< the copy has refused the previous poll
  bool is_polling_ = false;
  bool is_probing_ = false;
};

} // namespace understudy::detail
