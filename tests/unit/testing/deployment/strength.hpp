// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compares the failures that a cluster survives with those of a new cluster of the same nodes
/// (L15). Like the rules of membership_rules.hpp, it shares no code with the roster.

#include <understudy/core/configuration.hpp>
#include <understudy/detail/testing/simulator/membership_rules.hpp>

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace understudy::testing::detail {

/// The failures that leave a majority.
struct strength {
  std::ptrdiff_t crashes = 0; ///< negative without a majority
  bool any_zone = false;
};

/// Returns the strength of a group with `seats` seats, of which the members `running` hold one.
[[nodiscard]] inline strength strength_of(const configuration& in, std::size_t seats,
                                          const std::vector<member_id>& running) {
  std::map<std::string, std::ptrdiff_t> zones;
  std::ptrdiff_t largest = 0;
  for (const auto id : running)
    largest = std::max(largest, ++zones[look_up(in, id)->zone]);
  const auto spare = std::ssize(running) - static_cast<std::ptrdiff_t>(seats / 2 + 1);
  return {spare, spare >= largest};
}

/// Returns the voters of a new cluster of the members in `line`: one of each zone in turn.
[[nodiscard]] inline std::vector<member_id> founding_voters(const configuration& in,
                                                            std::vector<member_id> line) {
  std::map<std::string, std::size_t> earlier;
  std::map<member_id, std::size_t> round;
  for (const auto id : line)
    round[id] = earlier[look_up(in, id)->zone]++;
  std::ranges::stable_sort(line, {}, [&](member_id id) { return round[id]; });
  line.resize((std::min<std::size_t>(line.size(), in.rules.max_voters) - 1) / 2 * 2 + 1);
  return line;
}

/// Describes what makes the voters of `in` weaker than those of a new cluster of the members for
/// which `runs(id)` is true; empty if nothing does. `min_voters` excuses a group that it keeps
/// larger than the new one.
template <class Predicate>
[[nodiscard]] std::string weakness_of(const configuration& in, Predicate runs) {
  auto line = ranked(in);
  std::erase_if(line, [&](member_id id) { return !runs(id); });
  if (line.size() < floor_of(in.rules))
    return {};
  if (in.joint() || stops_in(in) > 0)
    return "a stop or a change of the voters is unfinished";
  auto running = in.voters;
  std::erase_if(running, [&](member_id id) { return !runs(id); });
  const auto fresh = founding_voters(in, line);
  const auto when_new = strength_of(in, fresh.size(), fresh);
  const auto found = strength_of(in, in.voters.size(), running);
  if (found.crashes < when_new.crashes)
    return "the cluster survives fewer crashes than a new one";
  if (fresh.size() >= least_unannounced(in.rules) && when_new.any_zone && !found.any_zone)
    return "a new cluster would survive the loss of any zone, and this one does not";
  return {};
}

} // namespace understudy::testing::detail
