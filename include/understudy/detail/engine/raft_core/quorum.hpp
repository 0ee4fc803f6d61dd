// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Computes majorities for votes, commits, contact and reads.
///
/// The voters of the newest configuration in a node's log count, whether it is committed or not. A
/// joint configuration needs a majority of each half (§6). In every role, a node counts itself
/// exactly in the halves that list it. So a leader without a vote never counts itself.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/cluster/roster/majority.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <vector>

namespace understudy {

/// Returns true if so many voters satisfy `no` that some half cannot reach a majority.
template <class Predicate> [[nodiscard]] bool quorum_lost(const configuration& in, Predicate no) {
  const auto lost = [&](const std::vector<member_id>& half) {
    const auto against = static_cast<std::size_t>(std::ranges::count_if(half, no));
    return half.size() - against < majority(half.size());
  };
  return lost(in.voters) || (in.joint() && lost(in.outgoing));
}

/// Returns the highest `value(id)` that a majority of `half` has reached.
template <class Value>
[[nodiscard]] auto majority_value(const std::vector<member_id>& half, Value value) {
  using number = decltype(value(member_id{}));
  std::array<number, 7> few; // a leader calls this for each reply, so usual groups do not allocate
  std::vector<number> many(half.size() > few.size() ? half.size() : 0);
  auto* const falling = many.empty() ? few.data() : many.data();
  for (std::size_t count = 0; const auto id : half) {
    const auto one = value(id);
    auto at = count++;
    for (; at > 0 && falling[at - 1] < one; --at)
      falling[at] = falling[at - 1];
    falling[at] = one;
  }
  return half.empty() ? number{} : falling[majority(half.size()) - 1];
}

/// Returns the highest value that a quorum has reached: the lower of the two halves while joint.
template <class Value> [[nodiscard]] auto quorum_value(const configuration& in, Value value) {
  auto reached = majority_value(in.voters, value);
  if (in.joint())
    reached = std::min(reached, majority_value(in.outgoing, value));
  return reached;
}

/// Returns each voter of both halves once, the incoming voters first.
[[nodiscard]] inline std::vector<member_id> all_voters(const configuration& in) {
  auto all = in.voters;
  for (auto id : in.outgoing)
    if (!std::ranges::contains(all, id))
      all.push_back(id);
  return all;
}

} // namespace understudy
