// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Searches for an order of the operations of one object that explains all replies.
///
/// The search is that of Wing and Gong with the improvements of Lowe ("Testing for
/// linearizability", 2017). It orders operations only when a return requires it, and visits no
/// configuration twice. Further optimizations make long histories of many clients cheap. They rely
/// on the model's classification of operations (model_rules.hpp):
///
/// - An observing operation changes nothing, so the search takes it as soon as the state explains
///   it. Taking it later is never better.
/// - An operation that is possible in any state can be placed right before an overwrite. The search
///   leaves open whether it was, and treats it as optional from then on.
/// - Among pending operations of one type, the first to return is taken first. So the number of
///   open crashed writes of one value is irrelevant. A crashed write is taken only if another
///   operation can observe its effect.
/// - The search drops a configuration once an operation that returns soon cannot get its reply,
///   either from the state or through the remaining operations.
/// - The search skips a configuration that is dominated by another with the same return and state.
/// - If the search stalls, it checks a few returns in isolation, starting from every state. If no
///   order explains those returns, no order explains the history.

#include <understudy/detail/testing/checker/model_rules.hpp>
#include <understudy/detail/testing/checker/operation_spans.hpp>
#include <understudy/detail/testing/checker/search_frontier.hpp>
#include <understudy/detail/testing/checker/search_limits.hpp>
#include <understudy/detail/testing/checker/search_moves.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace understudy::testing {

/// The result of a search.
enum class linearity : std::uint8_t {
  linearizable,
  not_linearizable,
  unknown, ///< the search reached a limit before it had a result
};

/// The total cost of the searches of one check.
struct search_cost {
  std::uint64_t configurations = 0;
};

/// One search. `rules.close()` must have been called.
template <model_rules R> class linearization_search {
public:
  linearization_search(R& rules, const operation_spans& spans, const search_limits& limits,
                       search_cost& cost)
      : rules_{rules}, spans_{spans}, limits_{limits}, cost_{cost}, moves_{rules, spans},
        current_(moves_.width(), 0) {}

  [[nodiscard]] linearity run() {
    if (!spans_.fits())
      return linearity::unknown;
    if (const auto impossible = moves_.first_impossible(); impossible < spans_.size()) {
      refuted_ = impossible;
      return linearity::not_linearizable;
    }
    search_frontier frontier{spans_.size(), moves_.width()};
    bool explained = false;
    const auto meet = [&](const auto& words) { explained |= !keep(frontier, words); };
    moves_.begin(meet);
    auto patience = limits_.patience;
    auto reach = limits_.reach;
    for (std::uint64_t idle = 0; !explained;) {
      if (is_too_much(frontier))
        return linearity::unknown;
      if (!frontier.take_furthest(current_)) {
        refuted_ = never_refuted;
        return linearity::not_linearizable;
      }
      const auto furthest = furthest_;
      moves_.expand(current_, meet);
      idle = furthest_ > furthest ? 0 : idle + 1;
      if (idle < patience)
        continue;
      if (reach > furthest_)
        return run_thoroughly(frontier);
      if (rules_.can_begin_anywhere())
        if (run_apart(furthest_ - reach, patience * apart_factor) == linearity::not_linearizable)
          return linearity::not_linearizable;
      idle = 0;
      patience *= 2;
      reach *= 2;
    }
    return linearity::linearizable;
  }

  /// Returns the furthest return that the search reached. Some order explains all earlier returns.
  [[nodiscard]] std::size_t furthest() const { return furthest_; }

  /// After `not_linearizable`: returns the index of a return that already refutes the history.
  [[nodiscard]] std::size_t refuted() const { return std::min(refuted_, spans_.size() - 1); }

private:
  /// Adds a configuration to the frontier. Returns false instead if it has passed the last return.
  bool keep(search_frontier& frontier, const std::vector<std::uint64_t>& words) {
    const auto event = moves_.event_of(words);
    furthest_ = std::max(furthest_, event);
    if (event < spans_.size())
      frontier.add(event, words);
    return event < spans_.size();
  }

  /// Continues a stalled search return by return. Of all exhaustive strategies, this needs the
  /// fewest configurations, and stores only those of a few returns.
  linearity run_thoroughly(search_frontier& frontier) {
    refuted_ = never_refuted;
    bool explained = false;
    const auto meet = [&](const auto& words) { explained |= !keep(frontier, words); };
    // All successors of the visited configurations have already been found.
    while (!explained) {
      if (is_too_much(frontier))
        return linearity::unknown;
      if (!frontier.take_nearest(current_))
        return linearity::not_linearizable;
      moves_.expand(current_, meet);
    }
    return linearity::linearizable;
  }

  /// Checks the returns from `first` to shortly after the furthest reached, ignoring earlier ones.
  /// `not_linearizable` holds for the whole history, and any other result is inconclusive. Gives up
  /// after `cost_max`.
  linearity run_apart(std::size_t first, std::uint64_t cost_max) {
    search_frontier frontier{spans_.size(), moves_.width()};
    const auto end = std::min(spans_.size(), furthest_ + 2 * limits_.reach);
    refuted_ = end;
    bool explained = false;
    const auto meet = [&](const auto& words) {
      if (moves_.event_of(words) >= end)
        explained = true;
      else
        frontier.add(moves_.event_of(words), words);
    };
    rules_.for_each_state([&](model_state s) { moves_.begin_at(first, s, meet); });
    std::uint64_t looked_at = 0;
    while (!explained) {
      if (is_too_much(frontier)
          || ++looked_at + frontier.comparisons() / comparisons_each > cost_max)
        return linearity::unknown;
      if (!frontier.take_nearest(current_))
        return linearity::not_linearizable;
      moves_.expand(current_, meet);
    }
    return linearity::linearizable;
  }

  [[nodiscard]] bool is_too_much(const search_frontier& frontier) {
    ++cost_.configurations;
    return cost_.configurations + frontier.comparisons() / comparisons_each
               >= limits_.configurations_max
           || frontier.memory() + rules_.memory() > limits_.memory_max;
  }

  static constexpr std::size_t never_refuted = ~std::size_t{0};
  static constexpr std::uint64_t apart_factor = 16;
  static constexpr std::uint64_t comparisons_each = 64; ///< cost as much as one configuration

  R& rules_;
  const operation_spans& spans_;
  const search_limits& limits_;
  search_cost& cost_;
  search_moves<R> moves_;
  std::vector<std::uint64_t> current_; ///< the configuration being expanded
  std::size_t furthest_ = 0;
  std::size_t refuted_ = never_refuted;
};

} // namespace understudy::testing
