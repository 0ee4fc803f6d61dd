// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the components of an actor or of a simulated node.
///
/// An ensemble delivers messages, keeps the wake times and settles each component. It delivers the
/// notices between its components in the order they were sent, until none is left.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/runtime/parts/routing.hpp>

#include <algorithm>
#include <array>
#include <bit>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace understudy {

/// A component that chooses its notices at run time, and receives copies of them.
template <class C>
concept overhearing = requires(const C& c) { c.overheard(); };

/// The given components, in the order in which they are settled.
///
/// Every call takes a driver with these functions:
/// - `collect(outbox&)` takes the letters that a component has written. It may also remove notices.
///   The ensemble routes the remaining notices.
/// - `observed(sibling_message&&)` receives a notice that no component takes, such as a
///   `node_event`.
/// - `postponed(std::size_t component, sibling_message&)` returns true if it keeps the notice for a
///   later `tell_one`, like a busy actor's mailbox. It must preserve the order for each component.
/// - `stepped(std::size_t component)` is called after each step of a component.
template <component... Components> class ensemble {
public:
  static constexpr std::size_t size = sizeof...(Components);

  explicit ensemble(Components... parts) : parts_{std::move(parts)...} {}

  /// Returns the component that is a `C` or derives from it.
  template <class C> [[nodiscard]] C& get() { return std::get<index_of<C>()>(parts_); }
  template <class C> [[nodiscard]] const C& get() const { return std::get<index_of<C>()>(parts_); }

  /// Wakes every component for the first time.
  template <class Driver> void start(instant now, Driver& driver) {
    for (std::size_t i = 0; i < size; ++i)
      wake_one(i, now, driver);
  }

  /// Delivers a message from another node. Returns true if a component takes its kind.
  template <class Driver>
  bool receive(member_id from, peer_message& what, instant now, Driver& driver) {
    const auto receivers = peer_routes<Components...>[what.index()];
    if (receivers == 0)
      return false;
    step_at(first_of(receivers), driver, [&](auto& c) { deliver(c, from, what, now, out_); });
    deliver_pending(now, driver);
    return true;
  }

  /// Delivers a notice to all components that take it. Returns true if there are any.
  template <class Driver> bool tell(sibling_message&& what, instant now, Driver& driver) {
    if (notice_routes<Components...>[what.index()] == 0)
      return false;
    route(std::move(what), driver);
    deliver_pending(now, driver);
    return true;
  }

  /// Delivers a postponed notice.
  template <class Driver>
  void tell_one(std::size_t which, sibling_message what, instant now, Driver& driver) {
    pending_.emplace_back(which, std::move(what));
    deliver_pending(now, driver);
  }

  /// Wakes the components whose wake time is due.
  template <class Driver> void wake(instant now, Driver& driver) {
    for (std::size_t i = 0; i < size; ++i)
      if (const auto& due = wakes_[i]; due && *due <= now)
        wake_one(i, now, driver);
  }

  /// Calls `action(component, now, outbox)`, for input other than messages and notices.
  template <class C, class Action, class Driver>
  void use(Action&& action, instant now, Driver& driver) {
    action(get<C>(), now, out_);
    finish_step(index_of<C>(), driver);
    deliver_pending(now, driver);
  }

  /// Settles every component that was called since it was last settled. Repeats while that creates
  /// work for other components. A new node may need one round to apply each entry of a whole log.
  template <class Driver> void settle(instant now, Driver& driver, int rounds_max = 1'000'000) {
    for (int rounds = 0; !settled(); ++rounds) {
      UNDERSTUDY_ASSERT(rounds < rounds_max, "the components of a node come to rest");
      for (std::size_t i = 0; i < size; ++i) {
        if (!unsettled_[i])
          continue;
        step_at(i, driver, [&](auto& c) { c.settle(now, out_); });
        unsettled_[i] = false;
        deliver_pending(now, driver);
      }
    }
  }

  [[nodiscard]] bool settled() const { return unsettled_.none(); }

  /// Returns the earliest wake time of all components.
  [[nodiscard]] std::optional<instant> next_wake() const {
    std::optional<instant> first;
    for (const auto& w : wakes_)
      if (w && (!first || *w < *first))
        first = w;
    return first;
  }

private:
  /// Maximum number of notices that follow from one call. Real calls cause far fewer.
  static constexpr std::size_t notices_max = 1'000'000;

  template <class C> [[nodiscard]] static constexpr std::size_t index_of() {
    constexpr std::array matches{std::is_base_of_v<C, Components>...};
    return static_cast<std::size_t>(std::ranges::find(matches, true) - matches.begin());
  }

  /// Returns the first component in a mask of `notice_routes` or `peer_routes`.
  [[nodiscard]] static std::size_t first_of(std::uint32_t receivers) {
    return static_cast<std::size_t>(std::countr_zero(receivers));
  }

  /// Calls `action` with the component at `which`, and processes its output.
  template <class Driver, class Action>
  void step_at(std::size_t which, Driver& driver, Action action) {
    [&]<std::size_t... I>(std::index_sequence<I...>) {
      ((which == I ? action(std::get<I>(parts_)) : void()), ...);
    }(std::make_index_sequence<size>{});
    finish_step(which, driver);
  }

  template <class Driver> void finish_step(std::size_t which, Driver& driver) {
    unsettled_[which] = true;
    if (auto& due = wakes_[which]; out_.wake_at && (!due || *out_.wake_at < *due))
      due = out_.wake_at;
    driver.collect(out_);
    for (auto& notice : out_.notices)
      route(std::move(notice), driver);
    out_.clear();
    driver.stepped(which);
  }

  template <class Driver> void wake_one(std::size_t which, instant now, Driver& driver) {
    wakes_[which].reset();
    step_at(which, driver, [&](auto& c) { c.wake(now, out_); });
    deliver_pending(now, driver);
  }

  template <class Driver> void route(sibling_message&& what, Driver& driver) {
    (copy_to<Components>(what, driver), ...);
    auto receivers = notice_routes<Components...>[what.index()];
    if (receivers == 0)
      return driver.observed(std::move(what));
    // A receiver may move from the notice, so all but the last get a copy.
    for (; (receivers & (receivers - 1)) != 0; receivers &= receivers - 1)
      queue(first_of(receivers), sibling_message{what}, driver);
    queue(first_of(receivers), std::move(what), driver);
  }

  template <class C, class Driver> void copy_to(const sibling_message& what, Driver& driver) {
    if constexpr (overhearing<C>)
      if (get<C>().overheard()[what.index()])
        queue(index_of<C>(), sibling_message{what}, driver);
  }

  template <class Driver> void queue(std::size_t which, sibling_message&& what, Driver& driver) {
    if (!driver.postponed(which, what))
      pending_.emplace_back(which, std::move(what));
  }

  template <class C> void hand_over(C& to, sibling_message& what, instant now) {
    if constexpr (overhearing<C>)
      to.overhear(what, now, out_);
    else
      deliver(to, what, now, out_);
  }

  template <class Driver> void deliver_pending(instant now, Driver& driver) {
    if (std::exchange(delivering_, true))
      return;
    for (std::size_t next = 0; next < pending_.size(); ++next) {
      UNDERSTUDY_ASSERT(next < notices_max, "a node has a limited number of pending notices");
      auto notice = std::move(pending_[next].second);
      step_at(pending_[next].first, driver, [&](auto& c) { this->hand_over(c, notice, now); });
    }
    pending_.clear();
    delivering_ = false;
  }

  std::tuple<Components...> parts_;
  std::array<std::optional<instant>, size> wakes_{};
  std::bitset<size> unsettled_;
  std::vector<std::pair<std::size_t, sibling_message>> pending_; ///< receiver and notice
  bool delivering_ = false;
  outbox out_;
};

} // namespace understudy
