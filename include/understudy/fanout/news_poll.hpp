// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the topics that have new events, with one waiting query for all subscribers of a process.
///
/// A node that is cut off looks like one with an idle log. So a poll without a reply is followed by
/// a probe, which asks the leader for its index.

#include <understudy/core/errors.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/core/time.hpp>
#include <understudy/fanout/fetch_events.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

namespace understudy::detail {

/// Makes the queries of a `topic_reader`. It must not call back before it returns.
class fetch_driver {
public:
  using taker = std::function<void(const expected<fetch_events::reply>&, log_index, instant now)>;

  /// The deadline of each query. A node waits for its open queries before it shuts down.
  static constexpr interval fetch_limit = std::chrono::seconds{1};
  static constexpr interval retry_pause = std::chrono::milliseconds{50};

  /// It fails with `stopped` only if the node or client has ended for good.
  virtual void fetch(const fetch_events& what, consistency how, log_index at_least, taker then) = 0;

  /// Returns the query for `fetch`. Its `age_max` is the time for which a replica holds a poll.
  [[nodiscard]] static query request_for(bytes encoded, consistency how, log_index at_least) {
    return {std::move(encoded), how, at_least,
            how == consistency::session ? fetch_limit : interval{0}};
  }

  /// Returns true if a repetition of the query would fail too.
  [[nodiscard]] static bool is_final(errc code) {
    return code == errc::rejected || code == errc::undecodable || code == errc::version_not_in_use
           || code == errc::stopped || code == errc::machine_stopped;
  }

protected:
  ~fetch_driver() = default;
};

class news_poll {
public:
  struct listener {
    /// Takes the news after `known()`. Returns true if any of them are wanted.
    std::function<bool(const fetch_events::reply&)> on_news;
    /// Takes a final failure, or the beginning of an interruption.
    std::function<void(const failure&)> on_failure;
  };

  news_poll(fetch_driver& driver, listener to) : driver_{driver}, to_{std::move(to)} {}

  /// Returns the position up to which all news are reported; none before the first reply.
  [[nodiscard]] const std::optional<topic_cursor>& known() const { return known_; }
  /// Returns the entry that `known()` reflects.
  [[nodiscard]] log_index index() const { return index_; }
  /// Returns the reason for which the node receives no events, if there is one.
  [[nodiscard]] const failure& interruption() const { return interruption_; }

  /// Returns the time of the next step.
  [[nodiscard]] instant step(bool has_subscribers, instant now) {
    if (!has_subscribers)
      end_doubt();
    else if (!is_polling_ && now < resumes_)
      return resumes_;
    else if (!std::exchange(is_polling_, true))
      driver_.fetch({.news_after = known_}, consistency::session, index_.next(),
                    std::bind_front(&news_poll::on_reply, this));
    return instant::max();
  }

private:
  // An event of any topic ends a poll. So polls without wanted news slow down.
  static constexpr std::int64_t futile_free = 32;
  static constexpr interval futile_step = std::chrono::microseconds{100};
  static constexpr interval futile_pause_max = std::chrono::milliseconds{5};
  /// Time from the first doubt until the interruption. It outlasts an election.
  static constexpr interval doubt_limit = std::chrono::seconds{2};

  void on_reply(const expected<fetch_events::reply>& got, log_index at, instant now) {
    is_polling_ = false;
    if (!got) {
      resumes_ = got.error().code == errc::timed_out ? now : now + fetch_driver::retry_pause;
      return fetch_driver::is_final(got.error().code) ? to_.on_failure(got.error()) : probe();
    }
    end_doubt();
    futile_ = to_.on_news(*got) ? 0 : futile_ + 1;
    resumes_ = now + std::min(futile_step * (futile_ - futile_free), futile_pause_max);
    known_ = got->newest;
    index_ = at;
  }

  void probe() {
    if (std::exchange(is_probing_, true))
      return;
    driver_.fetch({}, consistency::linearizable, {},
                  [this, before = index_](const auto& got, log_index at, instant now) {
                    is_probing_ = false;
                    if (index_ != before || (got && at <= before))
                      end_doubt();
                    else if (got)
                      doubt({errc::stale, "this node applies no entries"}, now);
                    else if (got.error().code != errc::overloaded)
                      doubt({errc::no_leader, "this node reaches no leader"}, now);
                  });
  }

  void doubt(const failure& why, instant now) {
    doubted_since_ = std::min(doubted_since_, now);
    if (now - doubted_since_ < doubt_limit || interruption_.code != errc::none)
      return;
    interruption_ = {why.code, why.detail + ", so it receives no events"};
    to_.on_failure(interruption_);
  }

  void end_doubt() {
    doubted_since_ = instant::max();
    interruption_ = {};
  }

  fetch_driver& driver_;
  listener to_;
  std::optional<topic_cursor> known_;
  log_index index_;
  failure interruption_;
  instant doubted_since_ = instant::max();
  instant resumes_ = instant::min();
  std::int64_t futile_ = 0; ///< polls in a row without wanted news
  bool is_polling_ = false;
  bool is_probing_ = false;
};

} // namespace understudy::detail
