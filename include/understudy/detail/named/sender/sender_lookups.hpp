// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Asks `mailboxes` for the facts with which a sender refuses a message clearly.

#include <understudy/core/refusal.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/pause_table.hpp>
#include <understudy/detail/named/sender/channel.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// Adds the largest name to the refusals of mailboxes that are full.
class largest_lookup {
public:
  using taker = std::function<void(expected<bytes>)>;

  explicit largest_lookup(mail::call_driver& driver) : driver_{driver} {}

  [[nodiscard]] static bool explains(const failure& why) {
    return why.code == errc::overloaded && why.cause == cause::mailboxes_full;
  }

  /// Passes the refusal on. It waits for the query only if no recent reply exists.
  void explain(failure why, taker then, instant now) {
    if (now < valid_until_) {
      why.detail += text_;
      return then(std::unexpected{std::move(why)});
    }
    waiting_.emplace_back(std::move(why), std::move(then));
    if (waiting_.size() == 1)
      driver_.call(
          query{encode_query<mailboxes>(mail::list_largest{.count = 1}), consistency::session},
          deadline, [this, now](const expected<reply>& got, instant end) {
            on_reply(understudy::detail::decode_result<mail::list_largest>(got));
            valid_until_ = end + std::max(pause_min, pause_per_time * (end - now));
            for (auto& [refusal, receiver] : std::exchange(waiting_, {}))
              explain(std::move(refusal), std::move(receiver), end);
          });
  }

private:
  static constexpr interval deadline = std::chrono::seconds{2};
  // The query reads all names, so it takes at most about a hundredth of a node's time.
  static constexpr interval pause_min = std::chrono::seconds{5};
  static constexpr int pause_per_time = 100;

  void on_reply(const expected<mail::list_largest::reply>& got) {
    if (!got || got->items.empty())
      return;
    const auto& one = got->items.front();
    text_ = formatted(". The largest name is {}, with {} bytes: see nodectl actors --largest",
                      one.name, one.total());
  }

  mail::call_driver& driver_;
  std::vector<std::pair<failure, taker>> waiting_;
  std::string text_;
  instant valid_until_ = instant::min();
};

/// Reads the pauses while requests wait for the windows of their names. The window of a paused name
/// never opens, but its requests must get their refusal at once.
class pause_lookup {
public:
  explicit pause_lookup(mail::call_driver& driver) : calls_{driver} {}

  /// Calls `then(pause_table)` if there is a pause. Returns the time of the next step.
  template <class Then> [[nodiscard]] instant step(bool has_held, instant now, Then then) {
    if (!has_held)
      return instant::max();
    if (now >= next_ && calls_.is_free(now)) {
      next_ = now + pause;
      calls_.ask(mail::list_pauses{}, {}, deadline,
                 [then](const expected<mail::list_pauses::reply>& got, instant) {
                   if (got && !got->items.empty())
                     then(pause_table{got->items});
                 });
    }
    return next_ > now ? next_ : calls_.wake_time(now);
  }

private:
  static constexpr interval pause = std::chrono::milliseconds{250};
  static constexpr interval deadline = std::chrono::seconds{1};

  mail::channel calls_;
  instant next_ = instant::min();
};

} // namespace understudy::structures::detail
