// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the kinds of a host or a sender against the layouts that `mailboxes` has recorded.

#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/detail/base/machine/kind_outline.hpp>
#include <understudy/detail/base/wire/layout.hpp>
#include <understudy/detail/named/mailboxes/layout_table.hpp>
#include <understudy/wire/versioned.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace understudy::structures::detail {

/// One kind in this build.
struct kind_types {
  kind_types(std::string kind, const understudy::detail::kind_outline& of, bool overrides = false)
      : name{std::move(kind)},
        types{std::bind_front(understudy::detail::list_kind, std::cref(of)), overrides, true},
        outline{&of}, since{of.since}, known{of.version}, messages{of.messages.size()} {
    if (const auto marks = types.marks(); !marks.empty())
      known = std::max(known, marks.rbegin()->first);
    own = known;
  }

  std::string name;
  wire::detail::build_types types;
  const understudy::detail::kind_outline* outline;
  std::uint32_t since;
  std::uint32_t known;   ///< the version of this kind, or of its host
  std::uint32_t own = 1; ///< the version of this kind
  std::size_t messages;
  bytes first_initial = {}; ///< at the start of the host. Only a host has it

  /// Encodes the fields of a state up to `version`: of `recorded`, or else of the initial state.
  /// Returns no bytes if that fails.
  [[nodiscard]] bytes initial(const bytes* recorded, std::uint32_t version) const try {
    const auto* state = outline->in(version).state;
    const wire::detail::any_value value{*state};
    if (recorded && !wire::detail::decode_layers(recorded->view(), "state", *state, value.get()))
      return {};
    return wire::detail::encode_layers(value.view(),
                                       {.used = version, .order = wire::item_order::sorted});
  } catch (...) {
    return {};
  }

  /// The record of the initial state is a row beside that of the kind.
  [[nodiscard]] std::string initial_row() const { return name + '/'; }

  /// Returns the initial states of all structs, or no bytes if that of the newest one fails.
  [[nodiscard]] bytes all_initials() const {
    std::string all{initial(nullptr, known).text()};
    for (const auto* one = outline; one->previous && !all.empty(); one = one->previous)
      all += initial(nullptr, one->struct_since - 1).text();
    return bytes{std::move(all)};
  }

  /// Returns false for an initial state that comes from a clock, or is random.
  [[nodiscard]] bool has_fixed_initial() const {
    return !first_initial.empty() && all_initials() == first_initial;
  }

  [[nodiscard]] understudy::detail::recorded_layout initial_in(std::uint32_t version) const {
    auto data = initial(nullptr, version);
    return {version, digest_of(data.view()) | 1, std::move(data)};
  }

  /// Fails if the actors without a stored state would change. A handler stores none while the
  /// state equals the initial one.
  [[nodiscard]] expected<void> check_initial(const mail::layouts_by_kind& recorded) const {
    const auto found = recorded.find(initial_row());
    if (found == recorded.end() || types.overrides || !has_fixed_initial()
        || initial(&found->second.types, found->second.version)
               == initial(nullptr, found->second.version))
      return {};
    return fail(
        errc::version_unsupported,
        formatted("kind {}: this build has other initial values, which would change each actor "
                  "that has kept the old ones. Restore them, and set the new values in a handler. "
                  "To change those actors, start each node once with --accept-types {}",
                  name, understudy::detail::build_digest()));
  }

  /// Fails if a handler could set a field after the version `in_use`, whose mark has no rule.
  [[nodiscard]] expected<void> check_rules(std::uint32_t in_use) const {
    if (since > in_use || in_use >= own)
      return {};
    if (const auto& used = outline->in(in_use); &used != outline)
      return kind_types{name, used}.check_rules(in_use);
    const auto marks = types.marks({early_value::unstated});
    const auto open = marks.upper_bound(in_use);
    if (open == marks.end())
      return {};
    const auto version = std::to_string(open->first);
    return fail(
        errc::version_unsupported,
        formatted(
            "kind {}: `{}` cannot be stored before version {} is in use. If a value that a handler "
            "sets may get lost until then, begin its mark with `{}, understudy::may_drop`. To let "
            "such a message wait for the switch, begin it with `{}, understudy::must_wait`",
            name, open->second, version, version, version));
  }

  /// Works like `build_types::check_new_fields`. A sender's record counts as none.
  [[nodiscard]] expected<std::string> check_new_fields(const mail::read_layouts::reply& got) const {
    const auto& recorded = got.recorded;
    const understudy::detail::recorded_layout nothing;
    const auto found = recorded.find(name);
    const bool has_record = found != recorded.end() && !layout_table::is_provisional(found->second);
    return types.check_new_fields(has_record                      ? &found->second
                                  : got.census.of(name).is_stored ? nullptr
                                                                  : &nothing);
  }

  /// Returns the `layout_draft` of this kind in `version`, for a member of `machine`.
  ///
  /// Kinds of one name in two members are unrelated, so each has its own subject. With only one
  /// `mailboxes`, the subject is that of the name, which release 0.9.0 declares too.
  [[nodiscard]] std::uint64_t draft_in(std::uint32_t version, const machine_kind& machine,
                                       std::uint16_t member) const {
    auto subject = digest_of(bytes{name}.view()) % UINT16_MAX;
    if (std::ranges::contains(machine.twin_members, member))
      subject = (subject + 1 + member) % UINT16_MAX;
    return understudy::detail::layout_draft::of(static_cast<std::uint16_t>(subject + 1),
                                                types.digest_in(version));
  }

  /// Works like `build_types::check`.
  [[nodiscard]] expected<std::string> check(const mail::read_layouts::reply& got) const {
    const auto found = got.recorded.find(name);
    if (found == got.recorded.end())
      return {};
    auto stored = found->second;
    if (layout_table::is_provisional(stored)) { // an older sender may have left a later version
      stored.version = std::min(stored.version, got.census.version);
      if (stored.version < since)
        return {};
    }
    auto compared = types;
    // A caller with an earlier struct can still send. Each state that it reads shows its struct.
    const auto newest = got.structs.find(name);
    compared.ignores_state = newest != got.structs.end() && newest->second > outline->struct_since;
    const auto doubt = compared.check(stored, std::min(known, stored.version));
    if (!doubt)
      return fail(doubt.error().code, "kind " + name + ": " + doubt.error().detail);
    return doubt->empty() ? "" : "kind " + name + ": " + *doubt;
  }

  /// Fails if this build would misread what hosts have stored. A provisional record may be wrong.
  [[nodiscard]] expected<void> check_stored(const mail::read_layouts::reply& got) const {
    if (const auto found = got.recorded.find(name);
        found != got.recorded.end() && layout_table::is_provisional(found->second))
      return {};
    return check(got).transform([](const auto&) {});
  }
};

/// Lets this process write the structs that have lost no field: see wire/partial_types.hpp.
inline void note_records(const mail::layouts_by_kind& recorded) {
  for (const auto& [name, one] : recorded)
    if (!name.contains('/') && !layout_table::is_provisional(one))
      wire::detail::note_struct_marks(wire::detail::struct_marks_in(one));
}

/// Returns true if `read_layouts` has failed because the cluster is too old to have layouts.
[[nodiscard]] inline bool lacks_layouts(errc code) {
  return code == errc::undecodable || code == errc::version_not_in_use || code == errc::rejected;
}

} // namespace understudy::structures::detail
