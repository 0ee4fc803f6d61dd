// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks whether a history of client operations is linearizable.
///
/// \code
/// operation_recorder<cas_register> recorder; // or what read_history() found in a file
/// ...
/// const auto judged = check_linearizable(cas_register{}, recorder.history());
/// if (judged.found == linearity::not_linearizable)
///   report(recorder.history()[*judged.culprit]);
/// \endcode
///
/// In a linearizable history, each operation takes effect atomically at some moment between its
/// call and its return. All replies follow from the order of these moments. Each key is checked
/// separately, which gives the same result (Herlihy and Wing: linearizability is local).

#include <understudy/detail/testing/checker/linearization_search.hpp>
#include <understudy/detail/testing/checker/model_rules.hpp>
#include <understudy/detail/testing/checker/operation_history.hpp>
#include <understudy/detail/testing/checker/operation_spans.hpp>
#include <understudy/detail/testing/checker/search_limits.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// The result of a check.
struct linearizability {
  linearity found = linearity::linearizable;
  /// The index of the first operation whose return makes the history non-linearizable. If the
  /// search for it reached a limit, this may be a later operation. The history up to that
  /// operation's return is never linearizable.
  std::optional<std::size_t> culprit = std::nullopt;
  std::uint64_t configurations = 0; ///< number of configurations visited
};

namespace detail {

/// The operations of one object.
template <history_model Model> class object_history {
public:
  object_history(const Model& model, const history_of<Model>& all, const search_limits& limits,
                 search_cost& cost)
      : model_{model}, all_{all}, limits_{limits}, cost_{cost} {}

  void add(std::size_t position) {
    positions_.push_back(position);
    if (all_[position].ended == operation_end::succeeded)
      returns_.push_back(all_[position].returned);
  }

  /// Must be called after the last `add`.
  void close() { std::ranges::sort(returns_); }

  /// Returns the number of operations that return before `end`.
  [[nodiscard]] std::size_t returns_before(std::uint64_t end) const {
    return static_cast<std::size_t>(std::ranges::lower_bound(returns_, end) - returns_.begin());
  }

  [[nodiscard]] std::uint64_t return_of(std::size_t number) const { return returns_[number]; }

  /// Checks the history up to the moment at which `count` operations have returned.
  [[nodiscard]] linearity judge(std::size_t count) {
    if (count == 0)
      return linearity::linearizable;
    const auto end = returns_[count - 1];
    auto rules = model_.start();
    std::vector<typed_span> spans;
    for (const auto position : positions_) {
      const auto& one = all_[position];
      if (one.ended == operation_end::failed || one.called > end)
        continue;
      const bool known = one.ended == operation_end::succeeded && one.returned <= end;
      const auto type = rules.classify(one.call, known && one.reply ? &*one.reply : nullptr, known);
      if (type)
        spans.push_back({*type, one.called, known ? one.returned : never});
    }
    rules.close();
    const operation_spans ordered{spans, rules.type_count(), limits_.memory_max};
    linearization_search search{rules, ordered, limits_, cost_};
    const auto found = search.run();
    if (found == linearity::not_linearizable) {
      explained_ = returns_before(ordered.at(search.furthest()).returned);
      refuted_ = returns_before(ordered.at(search.refuted()).returned + 1);
    }
    return found;
  }

  /// Returns the smallest number of returns with which the history is not linearizable, as far as
  /// the limits allow. The history must be non-linearizable with `bad` returns.
  [[nodiscard]] std::size_t first_bad(std::size_t bad) {
    auto good = explained_;
    // The hint is usually right. But a shorter history lacks the replies of pending operations, so
    // it may allow effects that these replies rule out.
    if (const auto hint = refuted_; hint < bad && judge(hint) == linearity::not_linearizable)
      bad = hint;
    if (const auto before = judge(bad - 1); before != linearity::not_linearizable)
      return bad;
    --bad;
    // The first bad return is usually close to where the search gave up.
    for (std::size_t step = 1; good + step < bad; step *= 2) {
      const auto found = judge(good + step);
      if (found == linearity::unknown)
        break;
      if (found == linearity::not_linearizable)
        bad = good + step;
      else
        good += step;
    }
    while (good + 1 < bad) {
      const auto middle = good + (bad - good) / 2;
      const auto found = judge(middle);
      if (found == linearity::unknown)
        return bad;
      (found == linearity::linearizable ? good : bad) = middle;
    }
    return bad;
  }

private:
  const Model& model_;
  const history_of<Model>& all_;
  const search_limits& limits_;
  search_cost& cost_;
  std::vector<std::size_t> positions_;
  std::vector<std::uint64_t> returns_;
  // From the last failed search: numbers of returns with which an order exists, and does not.
  std::size_t explained_ = 0;
  std::size_t refuted_ = 0;
};

} // namespace detail

/// Checks whether the model explains the history. The limits apply to the whole check.
template <history_model Model>
[[nodiscard]] linearizability check_linearizable(const Model& model,
                                                 const history_of<Model>& history,
                                                 const search_limits& limits = {}) {
  search_cost cost;
  std::map<std::string, detail::object_history<Model>> objects;
  for (std::size_t i = 0; i < history.size(); ++i)
    objects.try_emplace(history[i].key, model, history, limits, cost).first->second.add(i);

  linearizability result;
  // Operations after the first unexplained return are irrelevant.
  auto end = never;
  for (auto& [key, object] : objects) {
    object.close();
    const auto count = object.returns_before(end);
    const auto found = object.judge(count);
    if (found == linearity::not_linearizable) {
      result.found = found;
      end = object.return_of(object.first_bad(count) - 1);
    } else if (found == linearity::unknown && result.found == linearity::linearizable) {
      result.found = found;
    }
  }
  if (result.found == linearity::not_linearizable)
    for (std::size_t i = 0; i < history.size(); ++i)
      if (history[i].ended == operation_end::succeeded && history[i].returned == end)
        result.culprit = i;
  result.configurations = cost.configurations;
  return result;
}

} // namespace understudy::testing
