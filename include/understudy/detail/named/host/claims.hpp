// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tells `mailboxes` which messages a host may begin, so that its death makes few others suspect.
///
/// The oldest messages of a host need no claim. Their number is its allowance, which follows the
/// load, so a steady load costs no command. Any other message waits for a claim before it begins.
/// A message never gets older predecessors in the same slots, so it stays within the allowance.
///
/// Invariants:
///
/// - `allowance_ <= window_`. The allowance shrinks with the window at once, but grows only when
///   the cluster has recorded the present window. So the cluster never has a lower one.
/// - `confirmed_ <= revision_`. They are equal only if the cluster has the present placement and
///   window, and then `unlisted_` is empty.
/// - `unlisted_` grows only at its end, and each growth raises `revision_`. One claim is open at a
///   time, so its reply removes exactly the turns that it has listed.
/// - `number_` rises with each claim, so the cluster ignores the terms of a late one.

#include <understudy/detail/named/host/lifecycle.hpp>

#include <algorithm>
#include <bit>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class host_claims : phase_rules {
public:
  host_claims(host_context& in, name_table& names, name_lifecycle& life)
      : in_{in}, names_{names}, life_{life} {}

  /// Returns the number of messages that each lane may prepare. It is about twice the number that
  /// the host has lately had open, and it becomes the allowance.
  [[nodiscard]] std::size_t window() const { return window_; }

  /// Returns true if a message needs no claim behind at most `older` other messages.
  [[nodiscard]] bool allows(std::size_t older) const { return older < allowance_; }

  /// Call it before the host takes any message of the new placement.
  void follow(std::uint64_t placement) {
    placement_ = placement;
    restate();
  }

  void step(instant now) {
    adapt_window(now);
    UNDERSTUDY_ASSERT(allowance_ <= window_, "the allowance is within the window");
    UNDERSTUDY_ASSERT(confirmed_ < revision_ || (confirmed_ == revision_ && unlisted_.empty()),
                      "a confirmed revision has listed all messages that need it");
    if (calls_.is_free(now) && (confirmed_ != revision_ || names_.count(claiming) > 0))
      send();
  }

  [[nodiscard]] instant wake_time(instant now) const {
    return std::min(window_ > in_.terms.window_min ? period_end_ : instant::max(),
                    calls_.wake_time(now));
  }

private:
  static constexpr std::size_t window_max = 2'048;
  /// Time for which the load must be lower until the window shrinks.
  static constexpr interval period = std::chrono::seconds{2};

  void adapt_window(instant now) {
    const auto open = names_.count(running) + names_.count(concluded) + names_.count(finishing);
    peak_ = std::max(peak_, open);
    const auto wanted = std::clamp(std::bit_ceil(2 * peak_), in_.terms.window_min, window_max);
    if (wanted > window_) {
      window_ = wanted;
      ++revision_;
    }
    if (now < period_end_)
      return;
    period_end_ = now + period;
    peak_ = open;
    if (wanted < window_) {
      window_ = wanted;
      allowance_ = std::min(allowance_, window_);
      restate();
    }
  }

  /// A new placement or a smaller allowance can exclude messages that were allowed. So the next
  /// claim lists each of them that has left its queue.
  void restate() {
    ++revision_;
    for (const auto one : names_.select([](const active_name&) { return true; })) {
      if (one->next)
        one->next->is_allowed = false;
      if (one->current && std::exchange(one->current->is_allowed, false) && !one->is(in_queue))
        unlisted_.push_back(one->current->work.of.turn);
    }
  }

  void send() {
    mail::claim batch{in_.token, ++number_, false, {}, placement_, window_};
    auto space = calls_.space();
    const auto add = [&](mail::turn_number turn) {
      batch.turns.push_back(turn);
      space.add(sizeof turn);
      return batch.turns.size();
    };
    for (auto i = unlisted_.begin(); i != unlisted_.end() && !space.is_full(); ++i)
      add(*i);
    const auto listed = std::ssize(batch.turns);
    batch.is_complete = batch.turns.size() == unlisted_.size();
    auto& asking = names_.list(claiming);
    for (auto i = asking.begin(); i != asking.end() && !space.is_full(); ++i)
      i->asked = add(i->current->work.of.turn);
    calls_.submit(batch, in_.terms.lease,
                  [this, listed, revision = batch.is_complete ? revision_ : 0](
                      const expected<mail::claim::reply>& got, instant now) {
                    if (got)
                      on_recorded(listed, revision);
                    on_reply(got, now);
                  });
  }

  void on_recorded(std::ptrdiff_t listed, std::uint64_t revision) {
    UNDERSTUDY_ASSERT(listed <= std::ssize(unlisted_), "only a reply removes listed turns");
    unlisted_.erase(unlisted_.begin(), unlisted_.begin() + listed);
    confirmed_ = revision;
    if (confirmed_ == revision_)
      allowance_ = window_;
  }

  void on_reply(const expected<mail::claim::reply>& got, instant now) {
    names_.each_asked(claiming, [&](name_place one, std::size_t) {
      if (got && std::ranges::binary_search(got->outdated, one->current->work.of.turn))
        life_.proceed(one, now);
      else if (got)
        life_.prepare(one, now);
    });
    if (!got && got.error().code != errc::too_large && contender::is_final(got.error().code))
      in_.calls.lose(); // a restore has returned to an older version
  }

  host_context& in_;
  name_table& names_;
  name_lifecycle& life_;
  mail::channel calls_{in_.calls};
  std::size_t window_ = in_.terms.window_min;
  std::size_t allowance_ = window_; ///< the lowest that the cluster may have recorded
  std::size_t peak_ = 0;            ///< the highest number of open messages in this period
  instant period_end_ = instant::min();
  std::uint64_t placement_ = 0;
  std::uint64_t number_ = 0;
  std::uint64_t revision_ = 0;  ///< counts the changes of the placement and of the window
  std::uint64_t confirmed_ = 0; ///< the revision that the cluster has recorded
  std::vector<mail::turn_number> unlisted_; ///< have left their queues, and lost their allowance
};

} // namespace understudy::structures::detail
