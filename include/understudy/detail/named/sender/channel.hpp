// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Carries the calls of a host or a sender to `mailboxes`, and paces them.

#include <understudy/core/errors.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/structures/polling/call_driver.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/contender.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace understudy::structures::mail {

using understudy::detail::call_driver;

/// Limits the number of open calls, and pauses after a failure.
class channel {
public:
  /// Number of open commands with which a new batch rarely waits for an earlier commit.
  static constexpr std::size_t pipelined = 4;

  explicit channel(call_driver& driver, std::size_t open_max = 1)
      : driver_{driver}, open_max_{open_max} {}

  [[nodiscard]] bool is_free(instant now) const { return open_ < open_max_ && pause_.is_over(now); }

  /// Returns the end of the present pause.
  [[nodiscard]] instant wake_time(instant now) const { return pause_.wake_time(now); }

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

  /// Asks a linearizable query. `where` may be `only_at_leader`.
  template <class Q, class Then>
  void ask_leader(const Q& what, interval deadline, Then then, log_index where = {}) {
    open<Q>(query{encode_query<mailboxes>(what), consistency::linearizable, where}, deadline,
            std::move(then));
  }

private:
  template <class Request, class Then> void open(request_body what, interval deadline, Then then) {
    ++open_;
    driver_.call(std::move(what), deadline,
                 [this, then = std::move(then)](const expected<reply>& got, instant now) {
                   auto value = understudy::detail::decode_result<Request>(got);
                   close(value ? errc::none : value.error().code, now);
                   index_ = value ? std::max(index_, got->index) : index_;
                   then(std::move(value), now);
                 });
  }

  void close(errc error, instant now) {
    --open_;
    if (error == errc::too_large)
      bytes_max_ /= 2;
    else
      pause_.on_result(error, now);
    if (error == errc::none || error == errc::timed_out)
      bytes_max_ = std::min<std::uint64_t>(bytes_max_ * 2 + item_bytes, batch_bytes_max);
  }

  call_driver& driver_;
  std::size_t open_max_;
  std::size_t open_ = 0;
  log_index index_ = {};
  understudy::detail::call_pause pause_;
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
