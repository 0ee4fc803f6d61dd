// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Gives each member of a combined machine its version, for each version of the cluster.
///
/// \code
///   static constexpr std::uint32_t machine_version = 3;
///   using versions = understudy::version_table<understudy::adds_member<2, warehouse>,
///                                              understudy::raises_member<3, shop, 2>>;
/// \endcode
///
/// Without rows, a member has its version 1 in all versions of the cluster. So a newer build of a
/// member behaves as before, until a row raises it. The adopted member has the cluster's version,
/// up to the version that it was released with. Append rows, and never change a released row.

#include <understudy/machine.hpp>
#include <understudy/structures/combined/member_tag.hpp>

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

namespace understudy {

/// The member `Tag` exists from the cluster's version `Cluster` on. It begins with its version 1.
template <std::uint32_t Cluster, class Tag> struct adds_member {
  using tag = Tag;
  static constexpr std::uint32_t cluster = Cluster;
  static constexpr std::uint32_t version = 1;
};

/// The member `Tag` uses its version `Version` from the cluster's version `Cluster` on.
template <std::uint32_t Cluster, class Tag, std::uint32_t Version> struct raises_member {
  static_assert(Version >= 2, "a member begins with version 1, so raises_member begins with 2");
  static_assert(Version <= version_of<typename Tag::machine>,
                "raises_member names a version above the member's `machine_version`");

  using tag = Tag;
  static constexpr std::uint32_t cluster = Cluster;
  static constexpr std::uint32_t version = Version;
};

/// Lists `adds_member` and `raises_member`, in the order of the cluster's versions.
template <class... Rows> struct version_table {};

namespace detail {

/// A version that no cluster uses.
inline constexpr std::uint32_t no_version = std::numeric_limits<std::uint32_t>::max();

struct version_row {
  std::uint16_t member = 0;
  std::uint32_t cluster = 0;
  std::uint32_t version = 0;
};

template <class... Rows> constexpr auto rows_of(version_table<Rows...>) {
  return std::array<version_row, sizeof...(Rows)>{
      version_row{Rows::tag::number, Rows::cluster, Rows::version}...};
}

/// The versions of the member `Tag` in the combined machine `M`.
template <class M, class Tag> struct member_versions {
  static constexpr auto rows = rows_of(typename M::versions{});

  /// Returns the member's version in a version of the cluster, or 0 before it is added.
  [[nodiscard]] static constexpr std::uint32_t in(std::uint32_t cluster) {
    auto version = std::clamp<std::uint32_t>(adopted_through<Tag>, 1, cluster);
    for (const auto& row : rows) {
      if (row.member == Tag::number && row.cluster <= cluster)
        version = row.version;
      else if (row.member == Tag::number && row.version == 1)
        return 0;
    }
    return version;
  }

  /// Returns the first version of the cluster that has the member's `version`, or `no_version`.
  [[nodiscard]] static constexpr std::uint32_t first_with(std::uint32_t version) {
    if (version <= std::max(adopted_through<Tag>, in(1)))
      return version;
    for (const auto& row : rows)
      if (row.member == Tag::number && row.version >= version)
        return row.cluster;
    return no_version;
  }

  /// Returns true if each row of the member raises its version.
  [[nodiscard]] static constexpr bool rise() {
    auto last = adopted_through<Tag>;
    for (const auto& row : rows)
      if (row.member == Tag::number && row.version <= std::exchange(last, row.version))
        return false;
    return true;
  }

  /// Returns the selection of the member's added fields in a version of the cluster.
  [[nodiscard]] static constexpr wire::field_versions fields_in(std::uint32_t cluster) {
    return {.used = in(cluster), .known = version_of<typename Tag::machine>};
  }

  /// Returns the reason why a request that needs the member's `version` cannot run in `cluster`.
  [[nodiscard]] static std::string lack_of(std::uint32_t version, std::uint32_t cluster) {
    const auto needed = first_with(version);
    if (needed == no_version)
      return "the request needs version " + std::to_string(version) + " of " + member_text<Tag>()
             + ": add raises_member to the version table";
    return "the request for " + member_text<Tag>() + " needs version " + std::to_string(needed)
           + " of the state machine, but its receiver uses version " + std::to_string(cluster);
  }
};

} // namespace detail

} // namespace understudy
