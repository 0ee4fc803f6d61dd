// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the components of one node without actors.
///
/// Like the actor shell, a host delivers messages and notices, keeps the timers and settles each
/// component. It delivers notices in the order they were sent, until none are left. So after a call
/// only postponed notices remain.

#include <understudy/core/assert.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/routing.hpp>

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace understudy::testing {

/// A component that chooses its notices at run time, and receives copies of them.
template <class C>
concept overhearing = requires(const C& c) { c.overheard(); };

/// A node of the given components, in the order in which they are settled.
///
/// Every call takes a driver with these functions:
/// - `send(letter&&)` sends a message to another node.
/// - `observed(sibling_message&&)` receives a notice that no component takes, such as a
///   `node_event`.
/// - `postponed(std::size_t component, sibling_message&)` returns true if it keeps the notice for a
///   later `tell_one`, like a busy actor's mailbox. It must preserve the order for each component.
/// - `stepped(std::size_t component)` is called after each step of a component.
template <component... Components> class host {
public:
  static constexpr std::size_t size = sizeof...(Components);

  explicit host(Components... parts) : parts_{std::move(parts)...} {}

  /// Returns the component that is a `C` or derives from it.
  template <class C> [[nodiscard]] C& get() { return std::get<index_of<C>()>(parts_); }
  template <class C> [[nodiscard]] const C& get() const { return std::get<index_of<C>()>(parts_); }

  /// Wakes every component for the first time.
  template <class Driver> void start(instant now, Driver& driver) {
    each([&]<std::size_t I>(index<I> i) { wake_one(i, now, driver); });
  }

  /// Delivers a message from another node. Returns true if a component takes its kind.
  template <class Driver>
  bool receive(member_id from, peer_message& what, instant now, Driver& driver) {
    bool taken = false;
    each([&]<std::size_t I>(index<I> i) {
      if (taken || !deliver(std::get<I>(parts_), from, what, now, out_))
        return;
      taken = true;
      carry_out(i, driver);
    });
    go_round(now, driver);
    return taken;
  }

  /// Delivers a notice to all components that take it. Returns true if there are any.
  template <class Driver> bool tell(sibling_message what, instant now, Driver& driver) {
    if (notice_routes<Components...>[what.index()] == 0)
      return false;
    route(std::move(what), driver);
    go_round(now, driver);
    return true;
  }

  /// Delivers a postponed notice.
  template <class Driver>
  void tell_one(std::size_t which, sibling_message what, instant now, Driver& driver) {
    pending_.push_back({which, std::move(what)});
    go_round(now, driver);
  }

  /// Wakes the components whose wake time is due.
  template <class Driver> void wake(instant now, Driver& driver) {
    each([&]<std::size_t I>(index<I> i) {
      if (wakes_[I] && *wakes_[I] <= now)
        wake_one(i, now, driver);
    });
  }

  /// Settles every component that was called since it was last settled. Repeats while that creates
  /// work for other components.
  template <class Driver> void settle(instant now, Driver& driver) {
    for (int rounds = 0; unsettled_ != 0; ++rounds) {
      UNDERSTUDY_ASSERT(rounds < rounds_max, "the components of a node come to rest");
      each([&]<std::size_t I>(index<I> i) {
        if ((unsettled_ & bit<I>) == 0)
          return;
        unsettled_ &= ~bit<I>;
        std::get<I>(parts_).settle(now, out_);
        carry_out(i, driver);
        unsettled_ &= ~bit<I>;
        go_round(now, driver);
      });
    }
  }

  [[nodiscard]] bool settled() const { return unsettled_ == 0; }

  /// Returns the earliest wake time of all components.
  [[nodiscard]] std::optional<instant> next_wake() const {
    std::optional<instant> first;
    for (const auto& w : wakes_)
      if (w && (!first || *w < *first))
        first = w;
    return first;
  }

private:
  template <std::size_t I> using index = std::integral_constant<std::size_t, I>;
  template <std::size_t I> static constexpr std::uint32_t bit = std::uint32_t{1} << I;

  struct pending_notice {
    std::size_t component;
    sibling_message what;
  };

  /// Limits far above the work that one event causes in a node. A new node may receive a whole log
  /// at once, and need one round to apply each entry.
  static constexpr int rounds_max = 1'000'000;
  static constexpr std::size_t notices_max = 1'000'000;

  template <class C> [[nodiscard]] static constexpr std::size_t index_of() {
    constexpr std::array matches{std::is_base_of_v<C, Components>...};
    return static_cast<std::size_t>(std::ranges::find(matches, true) - matches.begin());
  }

  template <class F> static void each(F&& f) {
    [&]<std::size_t... I>(std::index_sequence<I...>) {
      (f(index<I>{}), ...);
    }(std::make_index_sequence<size>{});
  }

  template <std::size_t I, class Driver> void wake_one(index<I> i, instant now, Driver& driver) {
    wakes_[I].reset();
    std::get<I>(parts_).wake(now, out_);
    carry_out(i, driver);
    go_round(now, driver);
  }

  /// Processes the outbox after a step of component `I`.
  template <std::size_t I, class Driver> void carry_out(index<I>, Driver& driver) {
    unsettled_ |= bit<I>;
    if (out_.wake_at && (!wakes_[I] || *out_.wake_at < *wakes_[I]))
      wakes_[I] = out_.wake_at;
    for (auto& l : out_.letters)
      driver.send(std::move(l));
    for (auto& n : out_.notices)
      route(std::move(n), driver);
    out_.clear();
    driver.stepped(I);
  }

  template <class Driver> void route(sibling_message what, Driver& driver) {
    (copy_to<Components>(what, driver), ...);
    auto mask = notice_routes<Components...>[what.index()];
    if (mask == 0)
      return driver.observed(std::move(what));
    const auto first = [&] { return static_cast<std::size_t>(std::countr_zero(mask)); };
    // A receiver may move from the notice, so all but the last get a copy.
    for (; !std::has_single_bit(mask); mask &= mask - 1)
      queue(first(), sibling_message{what}, driver);
    queue(first(), std::move(what), driver);
  }

  template <class C, class Driver> void copy_to(const sibling_message& what, Driver& driver) {
    if constexpr (overhearing<C>)
      if (get<C>().overheard()[what.index()])
        queue(index_of<C>(), what, driver);
  }

  template <class Driver> void queue(std::size_t which, sibling_message what, Driver& driver) {
    if (!driver.postponed(which, what))
      pending_.push_back({which, std::move(what)});
  }

  /// Returns true if `to` takes the notice.
  template <class C> bool hand_over(C& to, sibling_message& what, instant now) {
    if constexpr (overhearing<C>)
      to.overhear(what, now, out_);
    return overhearing<C> || deliver(to, what, now, out_);
  }

  template <class Driver> void go_round(instant now, Driver& driver) {
    if (going_round_)
      return;
    going_round_ = true;
    for (std::size_t next = 0; next < pending_.size(); ++next) {
      UNDERSTUDY_ASSERT(next < notices_max, "a node has a limited number of pending notices");
      auto notice = std::move(pending_[next]);
      each([&]<std::size_t I>(index<I> i) {
        if (notice.component == I && hand_over(std::get<I>(parts_), notice.what, now))
          carry_out(i, driver);
      });
    }
    pending_.clear();
    going_round_ = false;
  }

  std::tuple<Components...> parts_;
  std::array<std::optional<instant>, size> wakes_{};
  std::uint32_t unsettled_ = 0;
  bool going_round_ = false;
  std::vector<pending_notice> pending_;
  outbox out_;
};

} // namespace understudy::testing
