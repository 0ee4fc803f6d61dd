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
/// To an older build, a kind that was added later looks retired too. Such a build keeps its own
/// version if it lacks a recorded message, so the cluster refuses its host. The check of layouts
/// refuses it if it lacks a field.
[[nodiscard]] inline std::uint32_t derived_version(const std::vector<kind_types>& kinds,
                                                   const mail::layouts_by_kind& recorded) {
  std::uint32_t own = 1;
  for (const auto& one : kinds)
    own = std::max(own, one.known);
  auto newest = own;
  for (const auto& [name, layout] : recorded) {
    if (name.contains('/') || layout_table::is_provisional(layout)) // no host has recorded a kind
      continue;
    const auto kind = std::ranges::find(kinds, name, &kind_types::name);
    if (kind == kinds.end())
      newest = std::max(newest, layout.version);
    else if (kind->messages < understudy::detail::kind_digest::messages_in(layout.digest))
      return own;
  }
  return newest;
}

} // namespace understudy::structures::detail
