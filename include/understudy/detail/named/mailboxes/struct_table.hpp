// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records the structs that have replaced an earlier one of their kind, and counts the states of
/// each kind by their version.

#include <understudy/core/cow_map.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace understudy::structures::detail {

template <class = void> struct lazy_struct_table {
  std::map<std::string, std::set<std::uint32_t>> recorded;
  /// For each kind, the next address that the background conversion looks at.
  std::map<std::string, mail::address> cursors;
  cow_map<std::pair<std::string, std::uint32_t>, std::uint64_t> counts; ///< derived from the states

  /// Returns the version of the struct that a name has in `version`, or 0 for the first struct.
  [[nodiscard]] std::uint32_t struct_in(const mail::address& name, std::uint32_t version) const {
    const auto own = recorded.empty() ? recorded.end() : recorded.find(kind_of(name));
    if (own == recorded.end())
      return 0;
    const auto next = own->second.upper_bound(version);
    return next == own->second.begin() ? 0 : *std::prev(next);
  }

  /// Returns true if the state has yet to be converted.
  [[nodiscard]] bool is_previous(const mail::address& name, const mail::payload* state) const {
    return state && state->version < struct_in(name, UINT32_MAX);
  }

  [[nodiscard]] std::uint64_t count_below(const std::string& kind, std::uint32_t version) const {
    std::uint64_t sum = 0;
    for (auto i = counts.lower_bound({kind, 0}); i != counts.lower_bound({kind, version}); ++i)
      sum += i->second;
    return sum;
  }

  /// Takes the change of a state. Null stands for no state.
  void count(const mail::address& name, const mail::payload* before, const mail::payload* next) {
    if (before && next && before->version == next->version)
      return;
    if (next)
      ++counts[{kind_of(name), next->version}];
    if (before && --counts.at({kind_of(name), before->version}) == 0)
      counts.erase({kind_of(name), before->version});
  }

  template <class Archive> void serialize(Archive& archive) { archive(recorded, cursors); }

  [[nodiscard]] static std::string kind_of(const mail::address& name) {
    return name.substr(0, name.find('/'));
  }
};

using struct_table = lazy_struct_table<>;

} // namespace understudy::structures::detail
