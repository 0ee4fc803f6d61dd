// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the kinds of a host or a sender against the layouts that `mailboxes` has recorded.

#include <understudy/core/errors.hpp>
#include <understudy/structures/mailboxes/layout_table.hpp>
#include <understudy/wire/layout.hpp>

#include <cstdint>
#include <string>

namespace understudy::structures::detail {

/// One kind in this build.
struct kind_types {
  std::string name = {};
  wire::detail::build_types types = {};
  std::uint32_t since = 1;
  std::uint32_t known = 1; ///< the newest version of the kinds

  /// Works like `build_types::check`.
  [[nodiscard]] expected<std::string> check(const mail::layouts_by_kind& recorded) const {
    const auto found = recorded.find(name);
    if (found == recorded.end())
      return {};
    const auto doubt = types.check(found->second, known);
    if (!doubt)
      return fail(doubt.error().code, "kind " + name + ": " + doubt.error().detail);
    return doubt->empty() ? "" : "kind " + name + ": " + *doubt;
  }
};

/// Returns true if `read_layouts` has failed because the cluster is too old to have layouts.
[[nodiscard]] inline bool lacks_layouts(errc code) {
  return code == errc::undecodable || code == errc::version_not_in_use || code == errc::rejected;
}

} // namespace understudy::structures::detail
