// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Starts the host of a service, for kinds whose handlers are their member functions.

#include <understudy/core/type_list.hpp>
#include <understudy/detail/named/mailboxes/kind_hosting.hpp>
#include <understudy/named/hosted_kind.hpp>
#include <understudy/named/named_host.hpp>

#include <concepts>
#include <cstdint>
#include <span>

namespace understudy::structures::detail {

/// Returns the only member with `mailboxes`.
template <class Node, class Tag, class... Others>
[[nodiscard]] auto mailboxes_among(const Node& whole, type_list<Tag, Others...>) {
  constexpr bool is_here = std::same_as<typename Tag::machine, mailboxes>;
  constexpr bool is_later = (std::same_as<typename Others::machine, mailboxes> || ...);
  static_assert(is_here != is_later,
                "host needs exactly one member with mailboxes: otherwise call spawn_host");
  if constexpr (is_later)
    return mailboxes_among(whole, type_list<Others...>{});
  else
    return whole.template member<Tag>();
}

} // namespace understudy::structures::detail

/// Implements `service::host`.
template <class... Later> struct understudy::detail::host_starter<true, Later...> {
  using machine = structures::mailboxes;
  using options = structures::host_options;
  using tables = std::span<const kind_table* const>;

  /// Returns the version of a service that has only these kinds. The node must be ready.
  [[nodiscard]] static std::uint32_t derived_version(const caller<machine>& on, tables kinds) {
    return structures::detail::version_of_tables(on, kinds);
  }

  template <class M>
  [[nodiscard]] static expected<structures::named_host>
  spawn(const node<M>& on, tables kinds, std::span<void* const> shared, const options& how) {
    if constexpr (combined_machine<M>)
      return structures::detail::spawn_tables(
          structures::detail::mailboxes_among(on, typename M::combined_tags{}), kinds, shared, how);
    else
      return structures::detail::spawn_tables(on, kinds, shared, how);
  }
};
