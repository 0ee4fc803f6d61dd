// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Gives each member of a combined machine its version, for each version of the cluster.
///
/// \code
///   using versions = understudy::service_version<3, understudy::adds_member<2, warehouse>,
///                                                understudy::adds_member<3, news>>;
/// \endcode
///
/// Without rows, a member has its first version in all versions of the cluster. So a newer build of
/// a member behaves as before, until a row raises it. The adopted member has the cluster's version,
/// up to the version that it was released with. Append rows, and never change a released row.
///
/// With `service_version` in place of `version_table`, all added fields and the application's own
/// members have the cluster's version.
///
/// From protocol 12 on, a ready-made structure runs in the version of the protocol. Its numbers
/// here then select only its added fields.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/structure_numbers.hpp>
#include <understudy/detail/structures/tables/before_switch.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/combined/member_tag.hpp>

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// The member `Tag` exists from the cluster's version `Cluster` on, in its first version.
template <std::uint32_t Cluster, class Tag> struct adds_member {
  using tag = Tag;
  static constexpr std::uint32_t cluster = Cluster;
  static constexpr std::uint32_t version = Tag::first_version;
  static constexpr bool adds = true;
};

/// The member `Tag` uses its version `Version` from the cluster's version `Cluster` on.
template <std::uint32_t Cluster, class Tag, std::uint32_t Version> struct raises_member {
  static_assert(Version > Tag::first_version,
                "raises_member must name a version above the member's first version");
  static_assert(Version <= detail::newest_since<typename Tag::machine>,
                "raises_member names a version above the member's `machine_version`");

  using tag = Tag;
  static constexpr std::uint32_t cluster = Cluster;
  static constexpr std::uint32_t version = Version;
  static constexpr bool adds = false;
};

/// The application's types in the structure `Tag` have their fields up to `added_in<Version>` from
/// the cluster's version `Cluster` on. They follow the member's version only until its first such
/// row.
///
/// A type in several members needs a row for each, and `check_compatibility` reports a missing row
/// or a low mark. If a command of the combined machine has the type too, its mark also counts as a
/// version of that machine, and a higher mark prevents the start. In a query, or inside an
/// optional, a list or a variant, it causes only a warning.
template <std::uint32_t Cluster, class Tag, std::uint32_t Version> struct raises_fields {
  static_assert(detail::holds_foreign_fields<typename Tag::machine>,
                "raises_fields is for ready-made structures: use raises_member for this member");

  using tag = Tag;
  static constexpr std::uint32_t cluster = Cluster;
  static constexpr std::uint32_t version = Version;
  static constexpr bool adds = false;
  static constexpr bool of_fields = true;
};

/// Lists `adds_member`, `raises_member` and `raises_fields`, in the order of the cluster's
/// versions.
template <class... Rows> struct version_table {
  static constexpr std::uint32_t newest = std::max({std::uint32_t{1}, Rows::cluster...});
};

namespace detail {

/// A version that no cluster uses.
inline constexpr std::uint32_t no_version = std::numeric_limits<std::uint32_t>::max();

struct version_row {
  std::uint16_t member = 0;
  std::uint32_t cluster = 0;
  std::uint32_t version = 0;
  bool adds = false;
  bool of_fields = false;
};

template <class Row>
concept row_of_fields = Row::of_fields;

template <class Row>
inline constexpr version_row table_row{Row::tag::number, Row::cluster, Row::version, Row::adds,
                                       row_of_fields<Row>};
template <std::uint32_t First>
inline constexpr version_row table_row<one_version_from<First>>{wire::whole_machine, First};

template <class... Rows> type_list<Rows...> row_types(version_table<Rows...>);
template <std::uint32_t Version, class... Rows>
type_list<Rows...> row_types(service_version<Version, Rows...>);
template <class M> using rows_in = decltype(detail::row_types(typename M::versions{}));

template <class... Rows> constexpr auto rows_of(type_list<Rows...>) {
  return std::array<version_row, sizeof...(Rows)>{table_row<Rows>...};
}

/// The versions of the member `Tag` in the combined machine `M`.
template <class M, class Tag> struct member_versions {
  using machine = typename Tag::machine;
  static constexpr auto rows = rows_of(rows_in<M>{});
  /// The member has the version of the cluster from `common_from` on.
  static constexpr bool follows = has_service_version<M> && !is_structure<machine>;
  /// The newest mark that the member's types may have.
  static constexpr std::uint32_t marks_max = has_service_version<M>
                                                 ? std::min(version_of<M>, newest_fields<machine>)
                                                 : own_fields<machine>;

  [[nodiscard]] static constexpr bool is_common(std::uint32_t cluster) {
    return has_service_version<M> && cluster >= std::max<std::uint32_t>(common_from<M>, 1);
  }

  [[nodiscard]] static constexpr bool sets_version(const version_row& row) {
    return row.member == Tag::number && !row.of_fields;
  }
  [[nodiscard]] static constexpr bool sets_fields(const version_row& row) {
    return row.member == Tag::number && row.of_fields;
  }
  static constexpr bool counts_fields = std::any_of(rows.begin(), rows.end(), sets_fields);

  /// Returns the member's version in a version of the cluster, or 0 before it is added.
  [[nodiscard]] static constexpr std::uint32_t in(std::uint32_t cluster) {
    auto version = std::max(std::min(adopted_through<Tag>, cluster), Tag::first_version);
    for (const auto& row : rows) {
      if (sets_version(row) && row.cluster <= cluster)
        version = row.version;
      else if (row.member == Tag::number && row.adds)
        return 0;
    }
    return follows && is_common(cluster) ? cluster : version;
  }

  /// Returns the version whose rules the member follows, or 0 before it is added.
  [[nodiscard]] static constexpr std::uint32_t rules_in(std::uint32_t cluster,
                                                        std::uint32_t protocol) {
    const auto named = in(cluster);
    return named == 0 ? 0 : std::max(named, version_by_protocol<machine>(protocol));
  }

  /// Returns each change of the member's version, up to a version of the cluster that has it.
  [[nodiscard]] static std::vector<structure_number> numbers_through(std::uint32_t cluster) {
    std::vector<structure_number> all{{Tag::number, first_with(1), Tag::first_version}};
    for (auto version = Tag::first_version + 1; version <= in(cluster); ++version)
      if (const auto from = first_with(version); in(from) == version)
        all.push_back({Tag::number, from, version});
    return all;
  }

  /// Returns the first version of the cluster that has the member's `version`, or `no_version`.
  [[nodiscard]] static constexpr std::uint32_t first_with(std::uint32_t version) {
    if (version <= in(1))
      return 1;
    if (version <= adopted_through<Tag>)
      return version;
    for (const auto& row : rows)
      if (sets_version(row) && row.version >= version)
        return row.cluster;
    return follows ? std::max({version, common_from<M>, first_with(1)}) : no_version;
  }

  /// Returns true if each row of the member raises its version.
  [[nodiscard]] static constexpr bool rise() {
    auto last = adopted_through<Tag>;
    for (const auto& row : rows)
      if (sets_version(row) && row.version <= std::exchange(last, row.version))
        return false;
    return true;
  }

  /// Returns the selection of the member's added fields in a version of the cluster.
  [[nodiscard]] static constexpr wire::field_versions fields_in(std::uint32_t cluster) {
    auto used = in(cluster);
    for (const auto& row : rows)
      if (sets_fields(row) && row.cluster <= cluster)
        used = row.version;
    return {.used = is_common(cluster) ? cluster : used, .known = marks_max};
  }

  /// Returns true if each `raises_fields` names an existing member, and a new version.
  [[nodiscard]] static constexpr bool fields_rise() {
    return std::none_of(rows.begin(), rows.end(), [](const version_row& row) {
      return sets_fields(row)
             && (in(row.cluster) == 0
                 || row.version <= std::max(fields_in(row.cluster - 1).used, Tag::first_version));
    });
  }

  /// Returns true if all the member's own counts end below the first common version.
  [[nodiscard]] static constexpr bool ends_own_counts() {
    constexpr auto first = common_from<M>;
    const auto is_late = [](const version_row& row) {
      const bool raises = row.version > 1 && follows && sets_version(row);
      return is_common(row.cluster) && (sets_fields(row) || raises);
    };
    if (std::any_of(rows.begin(), rows.end(), is_late))
      return false;
    if constexpr (first > 1)
      return fields_in(first - 1).used < first && (!follows || in(first - 1) < first);
    else
      return !follows || Tag::first_version == 1;
  }

  /// Returns the first version of the cluster that has the added `fields`, or `no_version`.
  [[nodiscard]] static constexpr std::uint32_t first_with_fields(std::uint32_t fields) {
    if (fields <= std::max(adopted_through<Tag>, Tag::first_version))
      return first_with(fields);
    for (const auto& row : rows)
      if (fields_in(row.cluster).used >= fields)
        return row.cluster;
    return no_version;
  }

  /// Returns the first version of the cluster that can run a request, or `no_version`.
  [[nodiscard]] static constexpr std::uint32_t first_for(needed_versions needs) {
    const auto by_rows = first_with_fields(needs.fields);
    return std::max(first_with(needs.type),
                    is_common(by_rows) ? std::max(needs.fields, common_from<M>) : by_rows);
  }

  /// Returns the change of `M` that gives the structure the fields of `version` after `cluster`.
  [[nodiscard]] static std::string step_to_add_fields(std::uint32_t version,
                                                      std::uint32_t cluster = version_of<M>) {
    const auto next = std::to_string(cluster + 1);
    return formatted(
        "add raises_fields<{}, {}, {}> to the version table, and set machine_version to {}", next,
        tag_name<Tag>(), version, next);
  }

  /// Returns the change of `M` that gives the member its `version`.
  [[nodiscard]] static std::string step_to_add_row(std::uint32_t version) {
    const auto next = std::to_string(version_of<M> + 1);
    return formatted("add raises_member<{}, {}, {}{}{}", next, tag_name<Tag>(), version,
                     has_service_version<M> ? "> to service_version, and raise its number to "
                                            : "> to the version table, and set machine_version to ",
                     next);
  }

  /// Returns the reason why a request cannot run in `cluster`.
  [[nodiscard]] static failure lack_of(needed_versions needs, std::uint32_t cluster) {
    const auto lack = [](cause is, std::string text) {
      return caused_by(is, errc::version_not_in_use, std::move(text));
    };
    const auto needed = first_for(needs);
    const bool is_apart = counts_fields || has_service_version<M>
                          || (holds_foreign_fields<machine> && needs.fields > version_of<machine>);
    if (is_apart && first_for({.fields = needs.fields}) == no_version)
      return lack(cause::none,
                  formatted("the request sets fields of version {} in {}: {}", needs.fields,
                            member_text<Tag>(), step_to_add_fields(needs.fields)));
    const auto version = is_apart ? needs.type : std::max(needs.type, needs.fields);
    if (needed > version_of<M> && follows_protocol<machine> && needs.type > in(version_of<M>))
      return lack(cause::needs_switch, "the request for " + member_text<Tag>()
                                           + " needs a newer version of its structure: update all "
                                             "nodes, and run nodectl finish-update");
    if (needed == no_version)
      return lack(cause::none, formatted("the request needs version {} of {}: {}", version,
                                         member_text<Tag>(), step_to_add_row(version)));
    return lack(cause::needs_switch, formatted("the request for {} needs version {} of the state "
                                               "machine, but its receiver uses version {}",
                                               member_text<Tag>(), needed, cluster));
  }
};

} // namespace detail

} // namespace understudy
