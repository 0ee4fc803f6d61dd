// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Carries the calls of a host or a sender to `mailboxes`, and paces them.

#include <understudy/core/errors.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/core/time.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/contender.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

namespace understudy::structures::mail {

/// The driver of a `host` or a `sender`. Its functions must not call back before they return.
class call_driver {
public:
  using taker = std::function<void(const expected<reply>&, instant now)>;

  /// Sends a request to `mailboxes`. All commands must use one session, which keeps their order.
  virtual void call(request_body what, interval deadline, taker then) = 0;

  /// Returns false if `channel::await` must never pause, because time stands still meanwhile.
  [[nodiscard]] virtual bool slows_futile_queries() const { return true; }

protected:
  ~call_driver() = default;
};

/// Limits the number of open calls, and pauses after a failure.
class channel {
public:
  /// Number of open commands with which a new batch rarely waits for an earlier commit.
  static constexpr std::size_t pipelined = 4;

  explicit channel(call_driver& driver, std::size_t open_max = 1)
      : driver_{driver}, open_max_{open_max} {}

  [[nodiscard]] bool is_free(instant now) const { return open_ < open_max_ && now >= resumes_; }

  /// Returns the end of the present pause.
  [[nodiscard]] instant wake_time(instant now) const {
    return resumes_ > now ? resumes_ : instant::max();
  }

  /// Returns the index of the newest reply.
  [[nodiscard]] log_index index() const { return index_; }

  /// Returns the space of the next batch. It is smaller after `too_large`.
  [[nodiscard]] batch_space space() const { return batch_space{bytes_max_}; }

  /// Calls `then(expected<reply of C>, now)`.
  template <class C, class Then> void submit(const C& what, interval deadline, Then then) {
    open<C>(command{.body = encode_command<mailboxes>(what)}, deadline, std::move(then));
  }

  /// Queries a replica that has applied the entry `at_least`.
  template <class Q, class Then>
  void ask(const Q& what, log_index at_least, interval deadline, Then then) {
    open<Q>(query{encode_query<mailboxes>(what), consistency::session, at_least}, deadline,
            std::move(then));
  }

  template <class Q, class Then> void ask_leader(const Q& what, interval deadline, Then then) {
    open<Q>(query{encode_query<mailboxes>(what)}, deadline, std::move(then));
  }

  /// Queries as soon as the reply can have news. `then` returns true if it had any.
  ///
  /// A replica holds back a reply without news for `quiet_max`. An older node sends it after each
  /// entry, so futile queries that follow each other sooner slow down.
  template <class Q, class Then> void await(const Q& what, interval deadline, Then then) {
    open<Q>(query{encode_query<mailboxes>(what), consistency::session,
                  has_more_ ? index_ : index_.next(), quiet_max},
            deadline, [this, then](expected<typename Q::reply> got, instant now) {
              has_more_ = got ? got->has_more : has_more_;
              const bool has_waited = now >= std::exchange(replied_at_, now) + quiet_max;
              futile_ = then(std::move(got), now) || has_more_ || has_waited ? 0 : futile_ + 1;
              if (driver_.slows_futile_queries())
                resumes_ = std::max(resumes_,
                                    now + std::min(idle_step * (futile_ - futile_free), idle_max));
            });
  }

private:
  static constexpr interval pause_min = std::chrono::milliseconds{2};
  static constexpr interval pause_max = std::chrono::milliseconds{200};
  static constexpr interval quiet_max = std::chrono::milliseconds{100};
  static constexpr std::int64_t futile_free = 32;
  static constexpr interval idle_step = std::chrono::microseconds{100};
  static constexpr interval idle_max = std::chrono::milliseconds{5};

  template <class Request, class Then> void open(request_body what, interval deadline, Then then) {
    ++open_;
    driver_.call(std::move(what), deadline,
                 [this, then = std::move(then)](const expected<reply>& got, instant now) {
                   auto value = got.map(&reply::body).and_then(decode_reply<Request>);
                   close(value ? errc::none : value.error().code, now);
                   index_ = value ? std::max(index_, got->index) : index_;
                   then(std::move(value), now);
                 });
  }

  void close(errc error, instant now) {
    --open_;
    if (error == errc::too_large) {
      bytes_max_ /= 2;
    } else if (error == errc::none || error == errc::timed_out) {
      bytes_max_ = std::min<std::uint64_t>(bytes_max_ * 2 + item_bytes, batch_bytes_max);
      pause_ = pause_min;
    } else {
      resumes_ = now + std::exchange(pause_, std::min(pause_ * 2, pause_max));
    }
  }

  call_driver& driver_;
  std::size_t open_max_;
  std::size_t open_ = 0;
  bool has_more_ = false;
  log_index index_ = {};
  instant replied_at_ = instant::min(); ///< to `await`
  instant resumes_ = instant::min();
  interval pause_ = pause_min; ///< time after the next failure
  std::int64_t futile_ = 0;    ///< queries of `await` in a row without news
  std::uint64_t bytes_max_ = batch_bytes_max;
};

/// Calls `submit` with the command that stands for a call of a host's `contender`.
template <class Submit>
void submit_lease_call(const lease_call& call, std::uint32_t version, Submit submit) {
  if (call.what == lease_call::kind::ask)
    submit(join{call.holder, call.lease, version});
  else if (call.what == lease_call::kind::renew)
    submit(renew{call.holder, call.lease});
  else
    submit(leave{call.holder});
}

} // namespace understudy::structures::mail
