// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Follows the slots of one host, and hands over those that it must give up.
///
/// Under one token a slot is open, then closed, and then returned. It never opens again. Only a
/// slot without names is returned, so no handler runs in a slot that another host may have.
///
/// A surplus slot closes once none of its handlers runs, so that no handler runs twice. If that
/// moment does not come by itself, the slot drains: it stays open, but begins no handler.

#include <understudy/detail/named/host/host_calls.hpp>

#include <algorithm>
#include <array>
#include <bitset>
#include <chrono>
#include <cstddef>
#include <functional>
#include <set>
#include <utility>

namespace understudy::structures::detail {

/// Time for which a surplus slot serves before its first drain, and the limit of that drain.
inline constexpr interval first_drain_limit = std::chrono::seconds{3};

struct host_slot {
  fencing_token token = {};
  mail::turn_number inherited_through = {}; ///< an earlier host may have begun these turns
  bool closes = false;                      ///< takes no further message under this token
  bool is_returned = false;
  bool is_surplus = false;
  bool is_contested = false; ///< starts no name that is always on
  bool is_doubted = false;   ///< a silent host may still run its names
  /// The names whose handlers have seen that doubt. They run again after its end.
  std::set<mail::address> doubters = {};
  std::size_t names = 0;
  std::size_t handlers = 0;      ///< names in the phase `running`
  std::size_t long_handlers = 0; ///< those of them that have outlasted a drain
  std::uint64_t failed_drains = 0;
  instant vacate_by = instant::max(); ///< the time at which its actors are killed
  bool drains = false;
  interval drain_limit = first_drain_limit; ///< of the present or the next drain
  instant drain_at = {};                    ///< the start of the present or the next drain
};

using slot_set = std::bitset<mail::slot_count>;

class host_slots {
public:
  explicit host_slots(host_context& in) : in_{in} {}

  [[nodiscard]] host_slot& of(const mail::address& name) { return all_[mail::slot_of(name)]; }
  [[nodiscard]] bool leaves() const { return leaves_; }
  /// Returns true if a slot of the present placement has closed.
  [[nodiscard]] bool is_closing() const { return is_closing_; }

  [[nodiscard]] instant wake_time(instant now) const {
    return std::min({vacate_by_, drain_wake_, returns_.wake_time(now)});
  }

  /// Takes a new placement, and returns the slots that the host has gained.
  slot_set follow(const host_protocol::take::reply& got, instant now) {
    slot_set gained;
    has_surplus_ = is_closing_ = false;
    for (std::size_t i = 0; i < mail::slot_count; ++i) {
      auto& own = all_[i];
      if (own.token != got.slots.at(i).token) {
        if (own.names > 0) { // only the end of the lease or an erasure takes a slot that is in use
          in_.calls.lose();
          return {};
        }
        own = {got.slots[i].token, got.released_through};
        gained[i] = own.token.value != 0;
      }
      if (std::exchange(own.is_surplus, got.slots[i].is_surplus) != own.is_surplus)
        end_drain(own, now);
      own.is_contested = std::ranges::binary_search(got.contested, i, std::less{});
      own.is_doubted = std::ranges::binary_search(got.doubted, i, std::less{});
      if (!own.is_doubted && !std::exchange(own.doubters, {}).empty())
        has_resumed_ = true;
      has_surplus_ = has_surplus_ || own.is_surplus;
      if (leaves_ || own.closes || own.token.value == 0)
        close(own, now);
    }
    show_slots();
    return gained;
  }

  void leave(instant now) {
    leaves_ = true;
    for (auto& one : all_)
      close(one, now);
  }

  void close_surplus(instant now) {
    drain_wake_ = instant::max();
    if (!has_surplus_)
      return;
    for (auto& one : all_)
      if (one.is_surplus && one.handlers == 0)
        close(one, now);
    begin_drains(end_long_drains(now), now);
  }

  /// Returns true once after a doubt or a drain has ended, and its slot has stayed open.
  [[nodiscard]] bool has_resumed() { return std::exchange(has_resumed_, false); }

  /// Returns true once after a slot with names has closed, or has reached its `vacate_by`.
  [[nodiscard]] bool must_vacate(instant now) {
    if (!std::exchange(has_closed_, false) && now < vacate_by_)
      return false;
    vacate_by_ = instant::max();
    for (const auto& one : all_)
      if (one.vacate_by > now)
        vacate_by_ = std::min(vacate_by_, one.vacate_by);
    return true;
  }

  /// Returns the closed slots that have no names.
  void hand_over(instant now) {
    if (!is_closing_ || !returns_.is_free(now))
      return;
    mail::hand_over batch{.host = in_.token, .leaves = leaves_};
    for (const auto& one : all_)
      if (one.closes && one.token.value != 0 && one.names == 0 && !one.is_returned)
        batch.slots.push_back(one.token);
    if (batch.slots.empty())
      return;
    returns_.submit(batch, in_.terms.lease, [this, batch](const expected<bool>& got, instant) {
      for (auto& one : all_)
        if (got && std::ranges::contains(batch.slots, one.token)) {
          UNDERSTUDY_ASSERT(one.closes && one.names == 0, "a closed slot takes no name");
          one.is_returned = true;
        }
      show_slots();
    });
  }

private:
  /// Maximum number of slots that drain at a time, so that few callers wait.
  static constexpr std::size_t draining_max = 16;

  /// The slot serves for as long as its next drain may take.
  void end_drain(host_slot& one, instant now) {
    has_resumed_ = std::exchange(one.drains, false) || has_resumed_;
    one.drain_at = now + one.drain_limit;
  }

  /// One long handler must not stall the other names of its slot, so the next drain waits for its
  /// end. The limit doubles, so it soon exceeds the time of any handler. Returns the number of
  /// slots that still drain.
  std::size_t end_long_drains(instant now) {
    std::size_t draining = 0;
    for (auto& one : all_) {
      if (one.drains && now >= one.drain_at + one.drain_limit) {
        one.drain_limit *= 2;
        one.long_handlers = one.handlers;
        ++one.failed_drains;
        end_drain(one, now);
      } else if (one.drains) {
        ++draining;
        drain_wake_ = std::min(drain_wake_, one.drain_at + one.drain_limit);
      }
    }
    return draining;
  }

  /// The slot that has been due for longest goes first, so long handlers delay no slot forever.
  void begin_drains(std::size_t draining, instant now) {
    const auto due = [](const host_slot& one) {
      return one.is_surplus && !one.closes && !one.drains && one.long_handlers == 0
                 ? one.drain_at
                 : instant::max();
    };
    for (; draining < draining_max; ++draining) {
      auto& next = *std::ranges::min_element(all_, {}, due);
      if (due(next) > now) {
        drain_wake_ = std::min(drain_wake_, due(next));
        return;
      }
      next.drains = true;
      next.drain_at = now;
      drain_wake_ = std::min(drain_wake_, now + next.drain_limit);
    }
  }

  void show_slots() {
    slot_set owned;
    for (std::size_t i = 0; i < mail::slot_count; ++i)
      owned[i] = all_[i].token.value != 0 && !all_[i].is_returned;
    in_.driver.show_slots(owned);
  }

  void close(host_slot& one, instant now) {
    one.drains = false;
    is_closing_ = is_closing_ || one.token.value != 0;
    if (std::exchange(one.closes, true) || one.names == 0)
      return;
    one.vacate_by = now + in_.terms.stop_limit;
    has_closed_ = true;
  }

  host_context& in_;
  mail::channel returns_{in_.calls};
  std::array<host_slot, mail::slot_count> all_ = {};
  instant vacate_by_ = instant::max();  ///< the earliest time of all slots
  instant drain_wake_ = instant::max(); ///< the next start or end of a drain
  bool has_surplus_ = false;
  bool has_resumed_ = false;
  bool has_closed_ = false;
  bool is_closing_ = false;
  bool leaves_ = false;
};

} // namespace understudy::structures::detail
