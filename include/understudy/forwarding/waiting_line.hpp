// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the commands that wait for their first attempt, in their order of service:
/// docs/internals/flow.md.

#include <understudy/core/http_caller.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/tools/turns.hpp>
#include <understudy/forwarding/call.hpp>
#include <understudy/forwarding/command_flow.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

namespace understudy::detail {

/// Waiting commands by ticket.
class waiting_line {
public:
  void push_back(ticket id, const call& c) { add(id, c, false); }
  void push_front(ticket id, const call& c) { add(id, c, true); }

  [[nodiscard]] std::size_t size() const { return all_.size(); }
  [[nodiscard]] bool has_own() const { return own_ > 0; }

  /// Returns the number of waiting commands with the sender and the route of `c`.
  [[nodiscard]] std::size_t size_like(const call& c) const {
    const auto path = path_of(c);
    return all_.size(std::span{path}.first(3));
  }

  /// Returns true if the last `serve` has ended for lack of space.
  [[nodiscard]] bool is_jammed() const { return is_jammed_; }

  void note_hang_up(const call& c, instant now) { patience_.note_hang_up(now - c.taken_at, now); }

  /// Passes commands to `take(ticket)` while `flow` has space, and own commands only while
  /// `can_number()`. `take` returns false for a command that has ended, which costs no turn.
  void serve(const command_flow& flow, instant now, auto can_number, auto take) {
    while (size() > 0 && flow.has_space()) {
      const rules terms{flow.window(), patience_, now, can_number()};
      const auto* next = all_.next(terms);
      if (!next)
        break;
      own_ -= next->is_own ? 1 : 0;
      all_.pop(terms, take(next->id) ? terms.cost_of(*next) : 0);
    }
    is_jammed_ = size() > own_ || (own_ > 0 && can_number());
  }

  /// Removes and returns the commands for which `wanted(ticket)` holds.
  std::vector<ticket> extract(auto wanted) {
    std::vector<ticket> found;
    all_.erase_if([&](const place& one) {
      if (!wanted(one.id))
        return false;
      own_ -= one.is_own ? 1 : 0;
      found.push_back(one.id);
      return true;
    });
    return found;
  }

private:
  /// Weight up to which a call over HTTP does not wait behind the larger calls of its route.
  static constexpr std::size_t small_bytes = 1 << 10;

  struct place {
    ticket id;
    std::size_t bytes;
    instant since;
    bool is_own;
    bool keeps_order;
  };

  struct rules {
    const flow_window& window;
    const caller_patience& patience;
    instant now;
    bool can_number;

    [[nodiscard]] std::size_t cost_of(const place& one) const {
      return window.places_of(one.bytes);
    }
    [[nodiscard]] bool skips(const place& oldest) const {
      return !oldest.keeps_order && patience.prefers_newest(oldest.since, now);
    }
  };

  /// The innermost queue of `turns`.
  struct lane {
    using item = place;
    std::deque<place> places = {};

    [[nodiscard]] std::size_t size(std::span<const std::uint64_t> = {}) const {
      return places.size();
    }
    void add(std::span<const std::uint64_t>, const place& one, bool is_first) {
      is_first ? places.push_front(one) : places.push_back(one);
    }
    [[nodiscard]] const place* next(const rules& by) const {
      if (places.front().is_own && !by.can_number)
        return nullptr;
      if (!by.skips(places.front()))
        return &places.front();
      const auto& newest = places.back(); // an idle place is better than work in vain
      return by.patience.covers(by.now - newest.since + by.window.latency()) ? &newest : nullptr;
    }
    void pop(const rules& by, std::size_t) {
      by.skips(places.front()) ? places.pop_back() : places.pop_front();
    }
    std::size_t erase_if(const auto& wanted) { return std::erase_if(places, wanted); }
  };

  /// Returns the keys by which commands take turns: the work that goes first and all other work,
  /// then the senders, their routes, and the sessions. Own commands have no session yet.
  [[nodiscard]] static std::array<std::uint64_t, 4> path_of(const call& c) {
    const std::uint64_t route
        = c.http ? std::uint64_t{c.http.route} << 1 | (weight_of(c.body) > small_bytes ? 1 : 0)
                 : (c.lane == call_lane::hosts ? 1 : 0);
    return {goes_first(c.lane) ? 0U : 1U, c.origin.value, route,
            std::get<command>(c.body).session.value};
  }

  void add(ticket id, const call& c, bool is_first) {
    UNDERSTUDY_ASSERT(c.own == !std::get<command>(c.body).session,
                      "exactly the own commands wait without a session");
    own_ += c.own ? 1 : 0;
    all_.add(path_of(c), {id, c.weight_bytes, c.taken_at, c.own, !c.http}, is_first);
  }

  turns<turns<turns<turns<lane>>>> all_;
  caller_patience patience_;
  std::size_t own_ = 0;
  bool is_jammed_ = false;
};

} // namespace understudy::detail
