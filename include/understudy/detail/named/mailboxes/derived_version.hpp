// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Derives the version of a service that has only named actors from its kinds.

#include <understudy/detail/base/core/versions/recorded_layout.hpp>
#include <understudy/detail/named/mailboxes/kind_types.hpp>
#include <understudy/detail/named/mailboxes/layout_table.hpp>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace understudy::structures::detail {

/// Returns the newest version of `kinds` and of the retired kinds, whose records stay in the
/// cluster. A record has the last version in which its kind had a host.
///
/// To an older build, a kind that was added later looks retired too. So a build keeps its own
/// version, and the cluster refuses its host, unless each of its recorded kinds is up to date.
/// Before version 7 of `mailboxes`, the records cannot show that.
[[nodiscard]] inline std::uint32_t derived_version(const std::vector<kind_types>& kinds,
                                                   const mail::read_layouts::reply& got) {
  std::uint32_t own = 1;
  for (const auto& one : kinds)
    own = std::max(own, one.own);
  auto newest = own;
  for (const auto& [name, layout] : got.recorded) {
    if (name.contains('/') || layout_table::is_provisional(layout)) // no host has recorded a kind
      continue;
    const auto kind = std::ranges::find(kinds, name, &kind_types::name);
    if (kind == kinds.end())
      newest = std::max(newest, layout.version);
    else if (const auto last = got.own_versions.find(name);
             last == got.own_versions.end() || kind->own < last->second
             || kind->messages < understudy::detail::kind_digest::messages_in(layout.digest))
      return own;
  }
  return newest;
}

} // namespace understudy::structures::detail
