// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets one file compile the kinds of a service, and another file start its node.
///
/// \code
///   extern const understudy::kind_tables<bank> kinds;                     // in a header
///   const understudy::kind_tables<bank> kinds{kind_list<order, invoice>{}}; // in kinds.cpp
///   options.admin.api = understudy::describe<shop>(kinds);                // in main
///   here.host(kinds, {}, bank{});
/// \endcode

#include <understudy/core/type_list.hpp>
#include <understudy/detail/named/mailboxes/kind_hosting.hpp>
#include <understudy/json/service_description.hpp>

#include <span>
#include <typeinfo>

namespace understudy {

namespace detail {

template <class... Kinds> struct hosting_of;
template <class... Kinds>
struct hosting_of<type_list<Kinds...>> : kind_hosting<(sizeof...(Kinds) > 0), Kinds...> {
  static constexpr const auto& rows() { return kind_rows<Kinds...>; }
};

/// `Kinds` may contain a `kind_list`.
template <class... Kinds> using hosting = hosting_of<unpacked<Kinds...>>;

/// The part of `kind_tables` that is independent of the shared objects.
struct service_kinds {
  std::span<const kind_row> described;
  std::span<const kind_table* const> hosted;
};

} // namespace detail

/// The kinds of a service as constant data, for `describe` and `service::host`. Their handlers
/// take the objects `Shared`.
template <class... Shared> struct kind_tables : detail::service_kinds {
  /// Needs actors.hpp or named.hpp.
  template <class... Kinds>
  constexpr explicit kind_tables(kind_list<Kinds...>)
      : service_kinds{detail::hosting<Kinds...>::rows(),
                      detail::hosting<Kinds...>::template tables<Shared...>} {}
};

/// Acts as `describe<M, Kinds...>()`, for the kinds of a `kind_tables`. Needs named.hpp.
template <state_machine M>
[[nodiscard]] service_description describe(const detail::service_kinds& kinds) {
  return {&typeid(M), detail::member_rows<M, true>, kinds.described,
          detail::letter_port_for<M, true>, detail::kind_checker_for<M, true>};
}

} // namespace understudy
