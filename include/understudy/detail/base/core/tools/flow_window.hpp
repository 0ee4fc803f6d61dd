// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Limits the work in flight to the amount that its receiver completes in a given time.
///
/// The window measures rounds. A round is the time until all items that were in flight at its start
/// have ended. The shortest round is the *base*: the round trip and one sync, which less work would
/// not shorten. The window aims at rounds of the base plus a `backlog`. It limits both the number
/// of items and their bytes, because either can be the cost.
///
/// An uneven disk makes rounds long by chance, and a smaller window would not shorten those. So the
/// backlog grows with the spread of the rounds, and a cut that shortens nothing is undone.

#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/base/core/tools/flow_factors.hpp>
#include <understudy/detail/base/core/tools/round_spread.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

namespace understudy::detail {

/// The owner calls `measure`, adds items while there is space, and then calls `begin_round`.
class flow_window {
public:
  /// The part of the window that one item takes; 0 bytes: none.
  struct share {
    std::size_t bytes = 0;
    std::uint64_t round = 0;
  };

  using load = flow_load;

  /// The limit for a receiver whose speed is unknown.
  static constexpr load first_limit{factors::first_items, factors::first_bytes};

  flow_window() = default;
  /// The limit never falls below `least`.
  explicit flow_window(load least, load first = first_limit)
      : least_{least}, first_{first}, known_{.limit = first} {}

  /// Returns true if one more item of any size may begin. An empty window always has space.
  [[nodiscard]] bool has_space() const {
    return used_.items < limit().items && used_.bytes < limit().bytes;
  }

  [[nodiscard]] load used() const { return used_; }
  [[nodiscard]] load limit() const { return known_.limit; }

  /// Returns the number of places that an item takes: one, or more by its share of the bytes.
  [[nodiscard]] std::size_t places_of(std::size_t bytes) const {
    return std::clamp<std::size_t>(bytes * limit().items / limit().bytes, 1, limit().items);
  }

  /// Returns the time that a new item will probably take. One late round does not count.
  [[nodiscard]] interval latency() const { return std::min(known_.recent, known_.before_recent); }

  /// Returns the time of the last round, or of the open round if that is longer.
  [[nodiscard]] interval newest_delay(instant now) const {
    return std::max(known_.recent, round_ ? now - round_->began : interval{0});
  }

  [[nodiscard]] share add(std::size_t bytes) {
    ++used_.items;
    used_.bytes += bytes;
    has_new_ = true;
    return {bytes, rounds_};
  }

  /// Ends an item. Refusals and outages show no speed, so a round needs an item that `was_served`.
  void remove(share one, bool was_served) {
    UNDERSTUDY_ASSERT(used_.items > 0 && used_.bytes >= one.bytes, "an item ends once");
    --used_.items;
    used_.bytes -= one.bytes;
    if (round_ && one.round < rounds_) {
      --round_->open;
      round_->has_served = round_->has_served || was_served;
    }
  }

  /// Begins a round with the new items, unless one is open.
  void begin_round(instant now) {
    if (!std::exchange(has_new_, false) || round_ || used_.items == 0)
      return;
    round_ = round{now, used_, used_.items, false};
    ++rounds_;
  }

  /// Adapts the limit if a round has ended, or is far too slow to wait for its end.
  void measure(interval backlog, instant now) {
    const bool is_idle = !round_ && used_.items == 0;
    if (is_idle && now > known_.measured_at + factors::stall_backlogs * backlog)
      known_.recent = known_.before_recent = {}; // an old delay may be over
    const auto allowed = std::max(backlog, std::min(known_.spread.value(), factors::spread_max));
    if (!round_ || (round_->open > 0 && !is_overdue(*round_, backlog, now)))
      return;
    const auto ended = *round_;
    round_.reset();
    if (!ended.has_served)
      return;
    const auto done
        = std::max(ended.size.items - ended.open, scaled(ended.size.items, factors::noise));
    const auto took = std::max(now - ended.began, interval{1})
                      * static_cast<std::int64_t>(ended.size.items)
                      / static_cast<std::int64_t>(done);
    // A lone item has no backlog of its own. The first round may be mostly backlog, even that of
    // other senders, and a full window would never correct such a base.
    const auto base
        = ended.size.items == 1
              ? std::min(took, known_.base ? known_.last : scaled(backlog, factors::round_margin))
              : std::min(took, known_.base.value_or(backlog));
    if (ended.open == 0)
      known_.spread.add(ended.size, took, base);
    known_.base = base;
    if (took > base + allowed && ended.open == 0 && has_cut_in_vain(ended.size, took)
        && known_.spread.shortest() <= base + backlog) // a lasting delay becomes the base instead
      undo_cuts(took);
    else if (took > base + allowed)
      shrink(ended.size, took, base + allowed);
    else
      grow(ended.size, took, base, base + allowed);
    known_.before_recent = std::exchange(known_.recent, took);
    known_.last = took;
    known_.measured_at = now;
    known_.last_size = ended.size;
  }

  /// Forgets all measurements, because the items go to another receiver.
  void restart() {
    round_.reset();
    known_ = {.limit = first_};
  }

private:
  struct round {
    instant began;
    load size;
    std::size_t open;
    bool has_served;
  };

  struct cut {
    load limit_before = {};
    load size = {};
    interval took{0};
  };

  struct measurements {
    load limit = first_limit;
    std::optional<interval> base = {};
    interval last{0};
    interval recent{0}; ///< `last`, until the window has been idle
    interval before_recent{0};
    instant measured_at = {};
    load last_size = {};
    round_spread spread = {};
    int late = 0;       ///< rounds in a row
    cut first_cut = {}; ///< of these rounds
  };

  /// A few items that are stuck show no speed, and neither does a round that chance can explain.
  [[nodiscard]] bool is_overdue(const round& one, interval backlog, instant now) const {
    return one.has_served && one.open > 1 + scaled(one.size.items, factors::stuck_share)
           && now - one.began > known_.base.value_or(backlog) + factors::overdue_backlogs * backlog;
  }

  [[nodiscard]] static double ratio(interval a, interval b) {
    return static_cast<double>(a.count()) / static_cast<double>(std::max(b, interval{1}).count());
  }

  /// Returns true if the cuts so far have removed a third of the load, and hardly any time.
  [[nodiscard]] bool has_cut_in_vain(load size, interval took) const {
    const auto& first = known_.first_cut;
    return known_.late > 0 && took >= scaled(first.took, 1 - factors::noise)
           && took <= factors::pause_rounds * first.took
           && size.is_within(first.size, factors::clear_cut);
  }

  void undo_cuts(interval took) {
    known_.spread.raise_to(factors::spread_margin
                           * (std::min(took, known_.first_cut.took) - *known_.base));
    known_.limit = known_.first_cut.limit_before;
    known_.late = 0;
  }

  /// One late round with space left may be a pause of the receiver, so it leaves the first limit.
  /// Further cuts are deep enough to end any delay that the backlog causes.
  void shrink(load size, interval took, interval aim) {
    if (++known_.late == 1)
      known_.first_cut = {known_.limit, size, took};
    if (known_.late == factors::late_max) {
      known_.base = std::min(took, known_.last);
      known_.late = 0;
      return;
    }
    const bool was_full = size.items >= limit().items || size.bytes >= limit().bytes;
    const auto least = (known_.late == 1 || size.items == 1) && !was_full ? first_ : least_;
    const auto by = ratio(aim, took) * (known_.late == 1 ? 1 : factors::deeper_cut);
    auto& [items, bytes] = known_.limit;
    items = std::min(items, std::max(least.items, scaled(size.items, by)));
    bytes = std::min(bytes, std::max(least.bytes, scaled(size.bytes, by)));
  }

  /// With a long base, a share of the time allows only small steps. So the limits also grow by the
  /// cost of the load that the previous round lacked. Too many bytes would delay the heartbeats, so
  /// their cost is all time beyond the base.
  void grow(load size, interval took, interval base, interval aim) {
    known_.late = 0;
    auto& [items, bytes] = known_.limit;
    const auto last = known_.last_size;
    const auto extended = [&](std::size_t amount, std::size_t before, interval cost) {
      return amount
             + scaled(amount - before,
                      ratio(aim - took, std::max(cost, scaled(aim, factors::cost_min))));
    };
    if (size.items >= items && size.items > scaled(last.items, factors::round_margin))
      items = extended(size.items, last.items, took - known_.last);
    if (last.bytes > 0 && size.bytes > last.bytes)
      bytes = std::max(bytes, std::min(extended(size.bytes, last.bytes, took - base),
                                       scaled(size.bytes, factors::growth_max)));
    const auto by = std::min(ratio(aim, took), factors::growth_max);
    items = std::max(items, scaled(size.items, by) + 1);
    bytes = std::max(bytes, scaled(size.bytes, by));
  }

  load least_{1, 1};
  load first_ = first_limit;
  load used_;
  measurements known_;
  std::optional<round> round_;
  std::uint64_t rounds_ = 0;
  bool has_new_ = false; ///< an item was added since the last `begin_round`
};

} // namespace understudy::detail
