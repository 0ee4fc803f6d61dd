// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Asks for the work of a host with the newest query that its node knows.
///
/// During an update, a host on a client can be newer than that node.

#include <understudy/named/host/host_calls.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class work_query {
public:
  using reply = mail::take_guarded::reply;

  explicit work_query(const host_context& in) : in_{in} {}

  /// Calls `send(query, taker)`. The taker returns `then(expected<reply>, now)`.
  template <class Send, class Then>
  void ask(const mail::take_guarded& what, instant now, Send send, Then then) {
    if (now >= retry_at_)
      since_ = newest;
    const auto take = [this, then, since = since_](auto got, instant time) {
      return then(this->complete(std::move(got), since, time), time);
    };
    if (since_ == 5)
      send(what, take);
    else if (since_ == 4)
      send(mail::take_full{what}, take);
    else if (since_ == 2)
      send(mail::take_timed{what}, take);
    else
      send(mail::take{what}, take);
  }

private:
  static constexpr std::uint32_t newest = 5;
  /// Time after which the host tries the newest query again.
  static constexpr interval retry_pause = std::chrono::seconds{1};

  template <class Reply>
  [[nodiscard]] expected<reply> complete(expected<Reply> got, std::uint32_t since, instant now) {
    if (!got && contender::is_final(got.error().code) && in_.format < since) {
      since_ = since == 5 ? 4 : since / 2;
      retry_at_ = now + retry_pause;
    }
    auto full = std::move(got).map([](Reply&& some) { return as_full(std::move(some)); });
    if (!full || full->format < 4 || since >= std::min(full->format, newest))
      return full;
    retry_at_ = instant::min(); // a handler must never get a message without its salt or its doubt
    return fail(errc::version_not_in_use,
                "the cluster has begun to use a later version of mailboxes");
  }

  [[nodiscard]] static reply as_full(reply got) {
    const auto mark = [&](std::vector<mail::turn_number>& turns, bool mail::timed_work::* flag) {
      if (turns.empty())
        return;
      std::ranges::sort(turns);
      for (auto* list : {&got.first, &got.pressed})
        for (auto& one : *list)
          one.*flag = std::ranges::binary_search(turns, one.of.turn);
    };
    mark(got.reloads, &mail::timed_work::is_replaced);
    mark(got.lone_trials, &mail::timed_work::is_lone_trial);
    return got;
  }

  [[nodiscard]] static reply as_full(mail::take_full::reply got) {
    reply full{std::move(got)};
    full.state_bytes_max = UINT64_MAX;
    return full;
  }

  [[nodiscard]] static reply as_full(mail::take_timed::reply got) {
    mail::take_full::reply full{
        std::move(got.slots),    {}, got.seen, got.has_more, got.version, got.format,
        std::move(got.contested)};
    for (auto& one : got.first)
      full.first.push_back({std::move(one)});
    return as_full(std::move(full));
  }

  [[nodiscard]] static reply as_full(mail::take::reply got) {
    mail::take_full::reply full{std::move(got.slots), {}, got.seen, got.has_more, got.version};
    for (auto& one : got.first)
      full.first.push_back({{std::move(one)}});
    return as_full(std::move(full));
  }

  const host_context& in_;
  std::uint32_t since_ = newest; ///< the version of `mailboxes` that has added the query in use
  instant retry_at_ = instant::min();
};

} // namespace understudy::structures::detail
