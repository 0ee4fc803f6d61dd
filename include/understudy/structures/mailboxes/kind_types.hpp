// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the kinds of a host or a sender against the layouts that `mailboxes` has recorded.

#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/structures/mailboxes/kind_census.hpp>
#include <understudy/structures/mailboxes/layout_table.hpp>
#include <understudy/wire/layout.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace understudy::structures::detail {

/// One kind in this build.
struct kind_types {
  kind_types(std::string kind, const understudy::detail::kind_outline& of, bool overrides = false)
      : name{std::move(kind)}, types{of.list, overrides, true}, since{of.since}, known{of.version},
        messages{of.messages} {
    if (const auto marks = types.marks(); !marks.empty())
      known = std::max(known, marks.rbegin()->first);
  }

  std::string name;
  wire::detail::build_types types;
  std::uint32_t since;
  std::uint32_t known; ///< the version of this kind, or of its host
  std::size_t messages;

  /// Returns the `layout_draft` of this kind in `version`, for a member of `machine`.
  ///
  /// Kinds of one name in two members are unrelated, so each has its own subject. With only one
  /// `mailboxes`, the subject is that of the name, which release 0.9.0 declares too.
  [[nodiscard]] std::uint64_t draft_in(std::uint32_t version, const machine_kind& machine,
                                       std::uint16_t member) const {
    auto subject = digest_of(bytes{name}.view()) % UINT16_MAX;
    if (std::ranges::count(machine.twin_members, member) > 0)
      subject = (subject + 1 + member) % UINT16_MAX;
    return understudy::detail::layout_draft::of(static_cast<std::uint16_t>(subject + 1),
                                                types.digest_in(version));
  }

  /// Works like `build_types::check`.
  [[nodiscard]] expected<std::string> check(const mail::layouts_by_kind& recorded) const {
    const auto found = recorded.find(name);
    if (found == recorded.end())
      return {};
    auto stored = found->second;
    if (layout_table::is_provisional(stored)) { // an older sender may have left a later version
      stored.version = std::min(stored.version, kind_census::in(recorded).version);
      if (stored.version < since)
        return {};
    }
    const auto doubt = types.check(stored, std::min(known, stored.version));
    if (!doubt)
      return fail(doubt.error().code, "kind " + name + ": " + doubt.error().detail);
    return doubt->empty() ? "" : "kind " + name + ": " + *doubt;
  }

  /// Fails if this build would misread what hosts have stored. A provisional record may be wrong.
  [[nodiscard]] expected<void> check_stored(const mail::layouts_by_kind& recorded) const {
    if (const auto found = recorded.find(name);
        found != recorded.end() && layout_table::is_provisional(found->second))
      return {};
    return check(recorded).map([](const auto&) {});
  }
};

/// Returns true if `read_layouts` has failed because the cluster is too old to have layouts.
[[nodiscard]] inline bool lacks_layouts(errc code) {
  return code == errc::undecodable || code == errc::version_not_in_use || code == errc::rejected;
}

} // namespace understudy::structures::detail
