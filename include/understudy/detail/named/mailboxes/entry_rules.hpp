// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the changes of a state and its entries, and reads pages of the entries.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/entry_requests.hpp>
#include <understudy/detail/named/mailboxes/mail_store.hpp>
#include <understudy/structures/checks.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::structures::detail {

[[nodiscard]] inline expected<void> check_payload(const mail_store& in, std::string_view what,
                                                  const mail::payload& data,
                                                  std::string_view limit_name,
                                                  std::uint64_t limit) {
  if (auto bad = check_size(what, data.data.size(), limit_name, limit))
    return fail_publicly(errc::too_large, std::move(*bad));
  return in.check_version(what, data.version);
}

/// A state may shrink above a lowered limit.
[[nodiscard]] inline expected<void> check_state(const mail_store& in, const mail::address& name,
                                                const mail::payload& next) {
  const auto most = in.limits.state_bytes_max;
  const auto* before = next.data.size() > most ? in.states.find_value(name) : nullptr;
  const bool shrinks = before && next.data.size() <= before->data.size();
  return check_payload(in, "the state", next, "state_bytes_max", shrinks ? UINT64_MAX : most);
}

/// Returns the entries of a name after these changes, or none if there are no changes. `state` is
/// its new state, or null. `written_max` limits the bytes of both.
[[nodiscard]] inline expected<std::optional<entry_store>>
entries_after(const mail_store& in, const mail::address& name, const mail::payload* state,
              const entry_changes& what, std::uint64_t entries_max, std::uint64_t written_max) {
  if (what.empty())
    return std::nullopt;
  using understudy::detail::map_entry;
  const auto* before = in.states.find_value(name);
  if (in.format < 7 || (!before && !state) || (!what.items.empty() && what.items[0].key.empty())
      || std::ranges::adjacent_find(what.items, std::greater_equal{}, &map_entry::key)
             != what.items.end())
    return fail_publicly(errc::rejected,
                         "entries need version 7 of mailboxes, a state, and ascending keys");
  if (auto good = in.check_version("an entry", what.version); !good)
    return std::unexpected{std::move(good.error())};
  // A map that leaves a state needs up to three times its bytes as entries. That move is free.
  const auto kept = state ? state->data.size() : 0;
  const auto moved
      = state && before ? 3 * (before->data.size() - std::min(before->data.size(), kept)) : 0;
  const auto written = kept + what.total_bytes();
  if (auto bad = check_size("the change of the state", written - std::min(written, moved),
                            "state_bytes_max", written_max))
    return fail_publicly(errc::too_large, std::move(*bad));
  const auto& stored = in.entries_of(name);
  auto next = stored;
  next.apply(what);
  if (next.size() > std::max(entries_max, stored.size()))
    return fail_publicly(
        errc::too_large,
        formatted("the actor would have {} entries, but the entries_max of its kind is {}",
                  next.size(), entries_max));
  return next;
}

/// Takes a state that replaces the stored one without a handler, and the result of `entries_after`.
[[nodiscard]] inline bool has_space_for(const mail_store& in, const mail::address& name,
                                        const mail::payload& state,
                                        const std::optional<entry_store>& entries) {
  const auto& stored = in.entries_of(name);
  return mail_store::size_of(name, &state) + (entries ? *entries : stored).total_bytes()
         <= mail_store::size_of(name, in.states.find_value(name)) + stored.total_bytes()
                + in.free_bytes(false);
}

[[nodiscard]] inline mail::read_entries::reply find_entries(const mail_store& in,
                                                            const mail::read_entries& q) {
  std::uint64_t asked = 0;
  for (const auto& one : q.ranges)
    asked += one.size;
  refuse_if(first_of({check_range("the number of ranges", q.ranges.size(), 0, q.ranges_max),
                      check_range("the size of all ranges", asked, 0, q.bytes_max)}));
  const auto& stored = in.entries_of(q.name);
  mail::read_entries::reply found{.summary = stored.summary()};
  if (const auto* state = in.states.find_value(q.name)) {
    found.state = *state;
    found.struct_since = in.structs.struct_in(q.name, state->version);
  }
  for (const auto& range : q.ranges) {
    auto& page = found.pages.emplace_back();
    std::uint64_t size = 0;
    stored.visit(range.from, [&](entry_store::view one) {
      if (size >= std::max(range.size, 1U))
        page.rest = page.items.back().key + '\0';
      else
        page.items.push_back({std::string{one.key}, std::string{one.value}});
      size += one.key.size() + one.value.size();
      return !page.rest;
    });
  }
  return found;
}

} // namespace understudy::structures::detail
