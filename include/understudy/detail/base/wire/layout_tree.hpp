// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds and trims the parts of a layout.
///
/// A kind has three parts: its messages, its queries and its state. A state machine has such a
/// triple for the combined machine itself, and one for each member.

#include <understudy/detail/base/wire/layout_node.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace understudy::wire::detail {

inline constexpr std::size_t queries_position = 1;
inline constexpr std::size_t state_position = 2;

/// Makes all types below `levels` opaque.
inline void cut_layout(layout_node& whole, std::size_t levels) {
  if (levels == 0 && !whole.parts.empty())
    whole = {.name = whole.name, .since = whole.since};
  for (auto& one : whole.parts)
    cut_layout(one, levels - 1);
}

inline void drop_fields_after(std::uint32_t version, layout_node& whole) {
  std::erase_if(whole.parts, [&](const layout_node& one) { return one.since > version; });
  for (auto& one : whole.parts)
    drop_fields_after(version, one);
}

inline void drop_queries(layout_node& triple) {
  if (triple.parts.size() > queries_position)
    triple.parts[queries_position].parts.clear();
}

/// Keeps a full name only where it tells two choices apart.
inline void drop_scopes(layout_node& whole) {
  for (auto& one : whole.parts) {
    if (std::ranges::count(whole.parts, one.name, &layout_node::name) == 1)
      one.full_name.clear();
    drop_scopes(one);
  }
}

/// Removes the queries that one of two triples has appended.
inline void drop_appended_queries(layout_node& one, layout_node& other) {
  if (std::min(one.parts.size(), other.parts.size()) <= queries_position)
    return;
  auto& a = one.parts[queries_position].parts;
  auto& b = other.parts[queries_position].parts;
  const auto name = &layout_node::name;
  if (const auto [i, j] = std::ranges::mismatch(a, b, {}, name, name);
      i == a.end() || j == b.end()) {
    a.erase(i, a.end());
    b.erase(j, b.end());
  }
}

/// Adds the name of each field whose type `is_wanted`, or contains such a type without a name.
template <class Test>
void find_fields(const layout_node& whole, Test is_wanted, std::set<std::string>& to,
                 std::string owner = {}, std::string name = {}) {
  if (!whole.name.empty())
    name = (owner.empty() ? "" : owner + "::") + whole.name;
  if (whole.sort == shape_sort::record && !whole.type.empty())
    name = owner = whole.type;
  if (is_wanted(whole))
    to.insert(name);
  for (const auto& one : whole.parts)
    find_fields(one, is_wanted, to, owner, name);
}

struct marked_field {
  std::uint32_t version = 0;
  std::string name = {};  ///< with its type
  bool is_certain = true; ///< each value has it, because it is in no list, option or variant
  early_value rule = {};
};

inline void find_marks(const layout_node& whole, bool is_certain, std::vector<marked_field>& to) {
  for (const auto& one : whole.parts) {
    if (one.since > 0)
      to.push_back({one.since, whole.type + (one.name.empty() ? "" : "::") + one.name, is_certain,
                    one.rule});
    find_marks(one, is_certain && (one.sort == shape_sort::record || one.sort == shape_sort::array),
               to);
  }
}

/// Returns the version of the newest field in `whole`, and raises the number of each named record
/// to its own. An opaque type may have fields of any version.
inline std::uint32_t find_struct_marks(const layout_node& whole,
                                       std::map<std::string, std::uint32_t>& to) {
  std::uint32_t newest = whole.sort == shape_sort::opaque ? UINT32_MAX : 0;
  if (whole.sort != shape_sort::integer) // its parts are enumerators
    for (const auto& one : whole.parts)
      newest = std::max({newest, one.since, find_struct_marks(one, to)});
  if (whole.sort == shape_sort::record && !whole.type.empty())
    to[whole.type] = std::max(to[whole.type], newest);
  return newest;
}

/// Returns the marks of a triple. Any mark of the state counts as certain, and none of a query.
[[nodiscard]] inline std::vector<marked_field> marks_of(const layout_node& triple) {
  std::vector<marked_field> all;
  if (triple.parts.size() > state_position)
    find_marks(triple.parts[state_position], true, all);
  for (auto& one : all)
    one.is_certain = true;
  for (std::size_t list = 0; list < std::min(triple.parts.size(), state_position); ++list)
    for (const auto& request : triple.parts[list].parts)
      find_marks(request, list != queries_position, all);
  return all;
}

} // namespace understudy::wire::detail
