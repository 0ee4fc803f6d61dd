// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the changes of the entries of a state, and reads pages of them.

#include <understudy/detail/named/mailboxes/entry_requests.hpp>
#include <understudy/detail/named/mailboxes/mail_store.hpp>
#include <understudy/structures/checks.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace understudy::structures::detail {

/// Returns the entries of a name after these changes, or none if there are no changes. `state` is
/// its new state, or null.
[[nodiscard]] inline expected<std::optional<entry_store>>
entries_after(const mail_store& in, const mail::address& name, const mail::payload* state,
              const entry_changes& what, std::uint64_t entries_max) {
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
    return tl::unexpected{std::move(good.error())};
  // A map that leaves a state needs up to three times its bytes as entries. That move is free.
  const auto kept = state ? state->data.size() : 0;
  const auto moved
      = state && before ? 3 * (before->data.size() - std::min(before->data.size(), kept)) : 0;
  const auto written = kept + what.total_bytes();
  if (auto bad = check_size("the change of the state", written - std::min(written, moved),
                            "state_bytes_max", in.limits.state_bytes_max))
    return fail_publicly(errc::too_large, std::move(*bad));
  const auto& stored = in.entries_of(name);
  auto next = stored;
  next.apply(what);
  if (next.size() > std::max(entries_max, stored.size()))
    return fail_publicly(errc::too_large, "the actor would have " + std::to_string(next.size())
                                              + " entries, but the entries_max of its kind is "
                                              + std::to_string(entries_max));
  return next;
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
  if (const auto* state = in.states.find_value(q.name))
    found.state = *state;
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
