// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Explains in one sentence why the declaration of a combined machine is wrong.

#include <understudy/core/machine_time.hpp>
#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/machine/machine_check.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/combined/member_tag.hpp>
#include <understudy/structures/combined/transaction.hpp>
#include <understudy/structures/combined/version_table.hpp>

#include <algorithm>
#include <array>
#include <concepts>
#include <cstdint>
#include <functional>

namespace understudy {

template <class Self, class... Tags> class combined;

namespace detail {

/// `Released` is the last version of the adopted member by itself, or 0.
template <class M, class Tag, std::uint32_t Released> constexpr bool explain_member() {
  using versions = member_versions<M, Tag>;
  static_assert(!combined_machine<typename Tag::machine>,
                "a member cannot be a combined machine: list its members instead");
  static_assert(versions::rise(), "each row of `versions` must raise its member's version, and "
                                  "adds_member must be the member's first row");
  static_assert(versions::fields_rise(),
                "raises_fields needs an existing member, and a version above the one that its "
                "fields had before: that is at first the member's version");
  static_assert(Tag::number == wire::adopted_member || versions::first_with(1) > Released,
                "the adopted machine was released without this member: add adds_member to "
                "`versions`, with a new version");
  static_assert(versions::ends_own_counts(),
                "service_version counts all fields and own members. A released service keeps its "
                "rows, and appends one_version_from<N>, with N above each of its versions");
  using machine = typename Tag::machine;
  static_assert(versions::follows || versions::in(version_of<M>) <= version_of<machine>,
                "a tag or a row names a version above the member's `machine_version`");
  if constexpr (state_machine<machine> && !combined_machine<machine>)
    static_assert(ends_at<machine>(versions::follows ? version_of<M> : version_of<machine>),
                  "a `since` of the member is above its version: raise `service_version`, or else "
                  "the member's `machine_version`");
  return explain_machine<machine>();
}

template <class M, class C, std::uint32_t Released> constexpr bool explain_own_command() {
  if constexpr (explain_request<M, C, commands_traits<M>::template count<C>>()) {
    static_assert(
        requires(const C& what, transaction<M>& all) {
          { M::apply(what, all) } -> std::convertible_to<typename C::reply>;
        }, "has no static apply(const Command&, transaction&) that returns its reply");
    static_assert(checks_command<M, C>, "has a check that is not static, or that does not return "
                                        "std::optional<std::string>");
    static_assert(since_of<C> > Released, "the adopted machine was released without this command: "
                                          "give it `since`, with a new version");
  }
  return true;
}

template <class Row, class M>
concept fits_members = !requires { typename Row::tag; } || member_tag_of<typename Row::tag, M>;

template <class M, std::uint32_t Released, class... Rows>
constexpr bool explain_table(type_list<Rows...>) {
  constexpr std::array<std::uint32_t, sizeof...(Rows)> clusters{table_row<Rows>.cluster...};
  static_assert((fits_members<Rows, M> && ...), "`versions` names a tag that is not a member");
  static_assert(((table_row<Rows>.cluster > std::max<std::uint32_t>(Released, 1)) && ...),
                "a row of `versions` needs a new version: above 1, and above the adopted machine's "
                "released version");
  static_assert(std::is_sorted(clusters.begin(), clusters.end()),
                "`versions` must be in the order of the cluster's versions");
  static_assert(version_of<M> >= Released && ((table_row<Rows>.cluster <= version_of<M>) && ...),
                "`service_version` or `machine_version` is below a row, or below the adopted "
                "machine's released version");
  return true;
}

/// Fails to compile, with the reason, unless `M` is a valid combined machine.
template <class M, class... Tags, class... Cs>
constexpr bool explain_combined(type_list<Tags...>, commands<Cs...>) {
  constexpr auto released = std::max({std::uint32_t{0}, adopted_through<Tags>...});
  constexpr std::array<std::uint16_t, sizeof...(Tags)> numbers{Tags::number...};
  static_assert(std::derived_from<M, combined<M, Tags...>>,
                "the first argument of `combined` must be the type that derives from it");
  static_assert(sizeof(M) == sizeof(combined<M, Tags...>),
                "a combined machine cannot have data of its own: put the data into a member");
  static_assert(
      !names_deadlines<M> && !follows_sessions<M> && !requires(M machine) {
        machine.use_version(1U);
      }, "only members can have `expire`, `end_session` and `use_version`");
  static_assert(std::adjacent_find(numbers.begin(), numbers.end(), std::greater_equal<>{})
                    == numbers.end(),
                "the members need different numbers, and must be listed in their order, with an "
                "adopted member first");
  static_assert(released == 0 || declared_name_bytes<M> == 0,
                "the adopted machine names the service: remove `service_name`");
  static_assert(names_service<M>, "`service_name` must have at most 255 bytes");
  static_assert(counts_versions<M>,
                "`commands` must be listed in the order of their versions, "
                "and none may be newer than `service_version` or `machine_version`");
  return explain_table<M, released>(rows_in<M>{}) && (explain_member<M, Tags, released>() && ...)
         && (explain_own_command<M, Cs, released>() && ...)
         && explain_queries<M>(typename queries_of<M>::type{});
}

} // namespace detail

} // namespace understudy
