// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the parts of one node, and finds the part of a built-in component.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/parts/node_part.hpp>

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

namespace understudy {

inline constexpr std::size_t parts_max = 64;
inline constexpr std::size_t part_backlog_min = 256;

/// Returns the first part at `place`, or null.
[[nodiscard]] inline const node_part* part_at(const std::vector<node_part>& all, part_place place) {
  const auto found = std::ranges::find(all, place, &node_part::place);
  return found == all.end() ? nullptr : &*found;
}

/// Returns true if one of the parts takes the place of a built-in component.
[[nodiscard]] inline bool has_stand_in(const std::vector<node_part>& parts, part_place place) {
  const auto* own = part_at(parts, place);
  return own && own->replaces;
}

/// Returns all errors in the parts of one node.
[[nodiscard]] inline std::vector<std::string> complaints(const std::vector<node_part>& all) {
  if (all.size() > parts_max)
    return {formatted("a node can have {} parts, and this node has {}", parts_max, all.size())};
  std::vector<std::string> found;
  for (const auto& one : all) {
    const auto name = '"' + one.name + '"';
    if (one.name.empty())
      found.emplace_back("every part needs a name");
    else if (&*std::ranges::find(all, one.name, &node_part::name) != &one)
      found.push_back("two parts have the name " + name);
    if (!one.make || !one.lists)
      found.push_back(name + " is empty: make it with in_front_of, in_place_of or added");
    if (one.backlog_max < part_backlog_min)
      found.push_back(formatted("backlog_max of {} must be at least {}, and is {}", name,
                                part_backlog_min, one.backlog_max));
    if (const auto* first = part_at(all, one.place);
        one.place != part_place::added && first != &one)
      found.push_back(
          formatted("\"{}\" and {} belong to the same component: combine them into one part",
                    first->name, name));
  }
  return found;
}

} // namespace understudy
