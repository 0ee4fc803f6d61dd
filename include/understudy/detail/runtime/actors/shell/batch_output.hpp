// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Collects the output of an actor's components until the batch ends.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/runtime/parts/routing.hpp>

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace understudy {

/// The driver of the `ensemble` in an actor.
template <component... Components> struct batch_output {
  /// Takes the letters, and the notices for other actors. Swaps whole vectors where it can.
  void collect(outbox& step) {
    if (outgoing.letters.empty())
      outgoing.letters.swap(step.letters);
    for (auto& one : step.letters)
      outgoing.letters.push_back(std::move(one));

    const auto leaves = [](const auto& n) { return notice_routes<Components...>[n.index()] == 0; };
    if (outgoing.notices.empty() && std::ranges::all_of(step.notices, leaves))
      return outgoing.notices.swap(step.notices);
    for (auto& one : step.notices) {
      if (leaves(one))
        outgoing.notices.push_back(std::move(one));
      else if (taken_outside[one.index()])
        outgoing.notices.push_back(one);
    }
    std::erase_if(step.notices, leaves);
  }

  static void observed(const sibling_message&) {}
  static bool postponed(std::size_t, const sibling_message&) { return false; }
  static void stepped(std::size_t) {}

  notice_set taken_outside; ///< the kinds of notices that other actors take
  outbox outgoing;          ///< The actor sends and clears this outbox. Its `wake_at` is unused.
};

} // namespace understudy
