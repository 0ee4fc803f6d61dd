// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the structs of a kind against each other, and against the states in `mailboxes`.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/kind_types.hpp>

#include <cstdint>
#include <string>

namespace understudy::structures::detail {

/// Returns no bytes if the conversion fails.
[[nodiscard]] inline bytes converted_initial(const kind_types& of) try {
  const wire::detail::any_value old{*of.outline->previous->state};
  const wire::detail::any_value value{*of.outline->state};
  of.outline->convert(old.get(), value.get());
  return wire::detail::encode_layers(value.view(),
                                     {.used = of.known, .order = wire::item_order::sorted});
} catch (...) {
  return {};
}

/// Fails unless each struct continues the messages and the initial state of its previous one.
[[nodiscard]] inline expected<void> check_previous(const kind_types& own) {
  if (!own.outline->previous)
    return {};
  const auto refusal = [&](const std::string& why) {
    return fail(errc::version_unsupported, "kind " + own.name + ": " + why);
  };
  const kind_types old{own.name, *own.outline->previous};
  auto alone = *own.outline;
  alone.previous = nullptr;
  auto continued = kind_types{own.name, alone}.types;
  continued.ignores_state = true;
  if (const auto good = continued.check(old.types.record_in(alone.struct_since - 1)); !good)
    return refusal("the new struct must keep the messages and replies of `previous`, but "
                   + good.error().detail);
  if (const auto first = own.initial(nullptr, own.known);
      first == own.initial(nullptr, own.known) && first != converted_initial(own))
    return refusal("`from` must turn the initial state of `previous` into the new initial state, "
                   "because an actor that has kept its initial values has stored nothing");
  return check_previous(old);
}

/// Fails if the data needs a struct that this build does not have, or does not name.
[[nodiscard]] inline expected<void> check_structs(const kind_types& own,
                                                  const mail::read_layouts::reply& got) {
  const auto states_below = [&](std::uint32_t version) {
    std::uint64_t sum = 0;
    if (const auto found = got.states.find(own.name); found != got.states.end())
      for (const auto& [stored, count] : found->second)
        sum += stored < version ? count : 0;
    return sum;
  };
  const auto refusal = [&](const std::string& why) {
    return fail(errc::version_unsupported, "kind " + own.name + ": " + why);
  };
  const auto lacks_struct_before = [&](std::uint32_t version) {
    return refusal(
        formatted("{} names have the struct before version {}, which this build does not have. "
                  "Keep it as `previous` until nodectl finish-update has converted them",
                  states_below(version), version));
  };

  const auto oldest = own.outline->in(0).struct_since;
  if (states_below(oldest) > 0 || (own.since <= got.census.version && got.census.version < oldest))
    return lacks_struct_before(oldest);

  const auto newest = got.structs.contains(own.name) ? got.structs.at(own.name) : 0;
  if (own.outline->struct_since < newest && newest <= own.known)
    return states_below(newest) > 0
               ? lacks_struct_before(newest)
               : refusal(
                     formatted("version {} has replaced its struct. If you have deleted the "
                               "earlier one, write `using previous = understudy::retired<\"{}\">;`",
                               newest, own.name));

  const auto record = got.recorded.find(own.name);
  if (record == got.recorded.end() || layout_table::is_provisional(record->second))
    return {};
  const auto version = record->second.version;
  if (version < own.since && states_below(own.since) > 0 && !own.types.overrides)
    return lacks_struct_before(own.since);
  // A host declares its layouts only after its structs.
  if (const auto& used = own.outline->in(version); used.previous && used.struct_since > newest)
    return refusal(formatted(
        "version {} is already in use with the previous struct: write `since = {}` in the new one",
        version, version + 1));
  return {};
}

} // namespace understudy::structures::detail
