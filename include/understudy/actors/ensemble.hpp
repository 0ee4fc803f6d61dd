// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Drives the components that share one actor.
///
/// Between components in one actor a notice costs a function call instead of a message. This header
/// is independent of CAF. The actor passes in its messages, and sends the content of `outside()`.

#include <understudy/core/assert.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/routing.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// One or several components, driven as one.
template <component... Components> class ensemble {
public:
  explicit ensemble(Components... parts) : parts_{std::move(parts)...} {}

  /// Sets the notices that other actors take too. Other notices stay here if a component takes
  /// them.
  void share(notice_set taken_outside) { taken_outside_ = taken_outside; }

  /// Hands over a message from another node. Returns false if no component takes it.
  bool receive(member_id from, peer_message&& what, instant now) {
    const auto receivers = peer_routes<Components...>[what.index()];
    each([&](auto i) {
      if ((receivers & bit<i>) == 0)
        return;
      deliver(std::get<i>(parts_), from, what, now, out_);
      absorb<i>();
    });
    go_round(now);
    return receivers != 0;
  }

  /// Hands over a notice, to one component or to several. Returns false if none takes it.
  bool tell(sibling_message&& what, instant now) {
    const bool taken = notice_routes<Components...>[what.index()] != 0;
    inside_.push_back(std::move(what));
    go_round(now);
    return taken;
  }

  /// Wakes every component for the first time.
  void begin(instant now) {
    each([&](auto i) { wake_one<i>(now); });
    go_round(now);
  }

  /// Wakes the components whose wake time is reached.
  void wake(instant now) {
    each([&](auto i) {
      if (wishes_[i] && *wishes_[i] <= now)
        wake_one<i>(now);
    });
    go_round(now);
  }

  /// Lets every component that was called finish its batch. Repeats this while it causes work for
  /// other components.
  void settle(instant now) {
    for (int rounds = 0; touched_ != 0; ++rounds) {
      UNDERSTUDY_ASSERT(rounds < rounds_max, "the components of an actor come to rest");
      each([&](auto i) {
        if ((touched_ & bit<i>) == 0)
          return;
        std::get<i>(parts_).settle(now, out_);
        absorb<i>();
        touched_ &= ~bit<i>;
        go_round(now);
      });
    }
  }

  /// Calls `step(component, now, outbox)`, for input other than messages and notices.
  template <class C, class Step> void use(Step step, instant now) {
    each([&](auto i) {
      if constexpr (std::is_same_v<part<i>, C>) {
        step(std::get<i>(parts_), now, out_);
        absorb<i>();
      }
    });
    go_round(now);
  }

  /// Returns the earliest wake time of all components.
  [[nodiscard]] std::optional<instant> next_wake() const {
    std::optional<instant> first;
    for (const auto& wish : wishes_)
      if (wish && (!first || *wish < *first))
        first = wish;
    return first;
  }

  /// Returns the output, which the actor sends and then clears. Its `wake_at` is unused.
  [[nodiscard]] outbox& outside() { return outside_; }

  template <class C> [[nodiscard]] const C& get() const { return std::get<C>(parts_); }
  template <class C> [[nodiscard]] C& get() { return std::get<C>(parts_); }

private:
  static constexpr std::size_t size = sizeof...(Components);
  template <std::size_t I> using part = std::tuple_element_t<I, std::tuple<Components...>>;
  template <std::size_t I> static constexpr std::uint32_t bit = std::uint32_t{1} << I;

  /// Maximum rounds of `settle`. A real batch needs far fewer.
  static constexpr int rounds_max = 10'000;

  template <class F> static void each(F&& f) {
    [&]<std::size_t... I>(std::index_sequence<I...>) {
      (f(std::integral_constant<std::size_t, I>{}), ...);
    }(std::make_index_sequence<size>{});
  }

  template <std::size_t I> void wake_one(instant now) {
    wishes_[I].reset();
    std::get<I>(parts_).wake(now, out_);
    absorb<I>();
  }

  /// Routes the output of component I.
  template <std::size_t I> void absorb() {
    touched_ |= bit<I>;
    if (out_.wake_at && (!wishes_[I] || *out_.wake_at < *wishes_[I]))
      wishes_[I] = out_.wake_at;
    if (outside_.letters.empty())
      outside_.letters.swap(out_.letters);
    const auto leaves = [](const auto& n) { return notice_routes<Components...>[n.index()] == 0; };
    if (outside_.notices.empty() && std::ranges::all_of(out_.notices, leaves))
      outside_.notices.swap(out_.notices);
    for (auto& l : out_.letters)
      outside_.letters.push_back(std::move(l));
    for (auto& n : out_.notices)
      sort(std::move(n));
    out_.clear();
  }

  void sort(sibling_message&& what) {
    if (notice_routes<Components...>[what.index()] == 0)
      return outside_.notices.push_back(std::move(what));
    if (taken_outside_[what.index()])
      outside_.notices.push_back(what);
    inside_.push_back(std::move(what));
  }

  /// Delivers the notices between the components in order, until none is left. A receiver may move
  /// from a notice, so all receivers but the last get a copy.
  void go_round(instant now) {
    for (std::size_t next = 0; next < inside_.size(); ++next) {
      auto notice = std::move(inside_[next]);
      auto left = notice_routes<Components...>[notice.index()];
      each([&](auto i) {
        if ((left & bit<i>) == 0)
          return;
        left &= ~bit<i>;
        if (left == 0) {
          deliver(std::get<i>(parts_), notice, now, out_);
        } else {
          auto copy = notice;
          deliver(std::get<i>(parts_), copy, now, out_);
        }
        absorb<i>();
      });
    }
    inside_.clear();
  }

  std::tuple<Components...> parts_;
  std::array<std::optional<instant>, size> wishes_{};
  std::uint32_t touched_ = 0;
  notice_set taken_outside_;
  std::vector<sibling_message> inside_;
  outbox out_;
  outbox outside_;
};

} // namespace understudy
