// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends the messages of one process to named actors, and reads their answers.
///
/// One `send` is open at a time, and carries a batch. So the messages keep their order, even if a
/// command fails. A message that may have been accepted is never sent again.

#include <understudy/core/errors.hpp>
#include <understudy/structures/contender.hpp>
#include <understudy/structures/mailboxes/channel.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace understudy::structures::mail {

/// The driver calls `step` after the other functions, and at the time that `step` returns.
class sender {
public:
  /// Receives the encoded reply. Without `wants_answer`, it receives no bytes at the acceptance.
  using taker = std::function<void(expected<bytes>)>;

  static constexpr std::uint64_t open_bytes_max = 64 << 20;

  /// `id` is random.
  sender(call_driver& driver, holder_id id) : id_{id}, sending_{driver}, reading_{driver} {}

  [[nodiscard]] ticket newest() const { return newest_; }

  /// Returns true if all requests up to `last` have their results.
  [[nodiscard]] bool has_ended(ticket last) const {
    return open_.empty() || open_.begin()->first > last;
  }

  void add(letter what, bool wants_answer, instant deadline, taker then) {
    if (bytes_ >= open_bytes_max)
      return then(fail(errc::overloaded, "this process has 64 MiB of open messages"));
    ++newest_.value;
    bytes_ += what.size();
    deadlines_.emplace_hint(deadlines_.end(), deadline, newest_);
    open_.emplace_hint(open_.end(), newest_,
                       request{std::move(what), wants_answer, deadline, std::move(then)});
  }

  [[nodiscard]] instant step(instant now) {
    while (!deadlines_.empty() && deadlines_.begin()->first <= now)
      time_out(deadlines_.begin()->second);
    if (sending_.is_free(now) && open_.upper_bound(sent_) != open_.end())
      send_batch(now);
    if (reading_.is_free(now) && !has_ended(settled_))
      reading_.await(read_answers{id_, seen_}, read_limit,
                     [this](const auto& got, instant) { return on_answers(got); });
    return std::min({deadlines_.empty() ? instant::max() : deadlines_.begin()->first,
                     sending_.wake_time(now), reading_.wake_time(now)});
  }

private:
  /// A node waits for its open queries before it shuts down.
  static constexpr interval read_limit = std::chrono::seconds{1};

  struct request {
    letter what;
    bool wants_answer = false;
    instant deadline;
    taker then;
  };

  [[nodiscard]] static bool is_final(errc code) {
    return contender::is_final(code) || code == errc::stopped || code == errc::machine_stopped;
  }

  void send_batch(instant now) {
    send batch{id_, seen_};
    auto space = sending_.space();
    for (auto i = open_.upper_bound(sent_); i != open_.end() && !space.is_full(); ++i) {
      const auto& [number, one] = *i;
      batch.items.push_back({one.what, number, one.wants_answer});
      batch.keep = std::clamp<interval>(one.deadline - now, batch.keep, duration_max);
      space.add(one.what.size());
      sent_ = number;
    }
    sending_.submit(batch, batch.keep,
                    [this, count = batch.items.size()](const auto& got, instant) {
                      got ? on_sent(*got) : on_failure(got.error(), count);
                    });
  }

  void on_sent(const send::reply& got) {
    obstacle_.clear();
    for (const auto& one : got.refused)
      end(one);
    end_range(std::exchange(settled_, sent_), bytes{}, false);
  }

  void on_failure(const failure& why, std::size_t count) {
    if (contender::may_have_effect(why.code))
      return end_range(std::exchange(settled_, sent_), fail(errc::outcome_unknown, why.detail),
                       false);
    if (is_final(why.code) && (why.code != errc::too_large || count == 1))
      return end_range(std::exchange(settled_, sent_), tl::unexpected{why}, true);
    obstacle_ = "; the last command failed with " + std::string{to_string(why.code)};
    sent_ = settled_;
  }

  bool on_answers(const expected<read_answers::reply>& got) {
    if (!got) {
      if (is_final(got.error().code))
        end_range({},
                  fail(errc::outcome_unknown, "the answer cannot be read: " + got.error().detail),
                  true);
      return false;
    }
    seen_ = got->seen;
    for (const auto& one : got->answers)
      end(one);
    return !got->answers.empty();
  }

  void time_out(ticket number) {
    const auto& to = open_.at(number).what.to;
    end(number, number > sent_
                    ? fail(errc::timed_out, "the message to " + to + " was not sent" + obstacle_)
                    : fail(errc::outcome_unknown,
                           to + " has not answered in time, but the message may still run"));
  }

  /// Ends the requests after `after` and up to `settled_`.
  void end_range(ticket after, const expected<bytes>& how, bool even_with_answer) {
    for (auto i = open_.upper_bound(after); i != open_.end() && i->first <= settled_;)
      if (const auto& [number, one] = *i++; even_with_answer || !one.wants_answer)
        end(number, how);
  }

  void end(const answer& got) {
    if (got.error == errc::none)
      end(got.request, got.body);
    else
      end(got.request, fail(got.error, std::string{got.body.text()}));
  }

  void end(ticket number, expected<bytes> how) {
    const auto ended = open_.extract(number);
    if (!ended)
      return;
    bytes_ -= ended.mapped().what.size();
    deadlines_.erase({ended.mapped().deadline, number});
    ended.mapped().then(std::move(how));
  }

  holder_id id_;
  channel sending_;
  channel reading_;
  std::map<ticket, request> open_;
  std::set<std::pair<instant, ticket>> deadlines_;
  ticket settled_ = {}; ///< the last request whose `send` has ended
  ticket sent_ = {};    ///< the last request in the open `send`, or `settled_`
  ticket newest_ = {};
  std::uint64_t seen_ = 0;
  std::uint64_t bytes_ = 0;
  std::string obstacle_; ///< for the text of a timeout
};

} // namespace understudy::structures::mail
