// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares the version of a state machine and of its commands.
///
/// During an update, old and new builds must derive the same state from the same log. So a build
/// with new commands, fields (wire/added_in.hpp) or behavior raises the version:
///
/// \code
///   using versions = understudy::service_version<2>; // absent: `machine_version`, or 1
///   struct discontinue {
///     static constexpr std::uint32_t since = 2; // absent: 1
///     ...
///   };
/// \endcode
///
/// The leader refuses such a command with `version_not_in_use` until `use_machine_version(2)` is
/// committed. At that entry every node calls the state machine's `use_version(2)`, if it has that
/// function. A node also calls it before it reads a later snapshot. A new cluster starts with the
/// version of its founder. docs/developing/evolving.md describes a whole release.

#include <understudy/detail/base/core/versions/protocol_version.hpp>

#include <algorithm>
#include <cstdint>
#include <type_traits>

namespace understudy {

/// A row of `service_version` for a released service whose members or kinds have counted their own
/// versions. `First` is above all of those, and never changes.
template <std::uint32_t First> struct one_version_from {};

namespace detail {

template <class Row> inline constexpr std::uint32_t first_common = 1;
template <std::uint32_t First>
inline constexpr std::uint32_t first_common<one_version_from<First>> = First;

} // namespace detail

/// As `using versions`: each mark and each `since` of the service names this number, also in its
/// members and its kinds. A combined machine can have `Rows`: see combined/version_table.hpp.
template <std::uint32_t Version, class... Rows> struct service_version {
  static_assert(Version >= 1, "the first version is 1");

  static constexpr std::uint32_t newest = Version;
  static constexpr std::uint32_t common_from
      = std::max({std::uint32_t{1}, detail::first_common<Rows>...});
};

namespace detail {

template <class M>
concept has_service_version = requires { M::versions::common_from; };

/// The first version that counts for the whole service `M`, or 0.
template <class M> inline constexpr std::uint32_t common_from = 0;
template <has_service_version M>
inline constexpr std::uint32_t common_from<M> = M::versions::common_from;

template <class M>
concept states_version = std::is_pointer_v<decltype(&M::machine_version)>;

/// `M` is a combined machine without a `machine_version` of its own.
template <class M>
concept has_version_of_table = requires { typename M::combined_tags; }
                               && &M::machine_version == &M::combined::machine_version;

} // namespace detail

/// The newest state machine version that this build supports: its `service_version`, its
/// `machine_version`, or 1. The default of a combined machine is the last version in its table.
template <class M>
inline constexpr std::uint32_t version_of = [] {
  if constexpr (detail::has_service_version<M>)
    return M::versions::newest;
  else if constexpr (detail::has_version_of_table<M>)
    return M::versions::newest > M::machine_version ? M::versions::newest : M::machine_version;
  else if constexpr (detail::states_version<M>)
    return std::uint32_t{M::machine_version};
  else
    return std::uint32_t{1};
}();

/// The state machine version that introduced the command: `C::since`, by default 1.
template <class C>
inline constexpr std::uint32_t since_of = [] {
  if constexpr (requires { requires std::is_pointer_v<decltype(&C::since)>; }) // static only
    return std::uint32_t{C::since};
  else
    return std::uint32_t{1};
}();

/// The type of `machine_version` and `since` in the ready-made structures. It keeps their versions
/// apart from those of an application's type that derives from a structure.
///
/// The `machine_version` of a structure is the last one that a program can name, and never changes.
/// A structure with later versions has a function `version_in(protocol)`.
enum structure_version : std::uint32_t {};

namespace detail {

/// The versions of `M` are those of a ready-made structure.
template <class M>
concept is_structure = std::is_same_v<decltype(M::machine_version), const structure_version>;

/// A later version of a ready-made structure has added the request `R`.
template <class R>
concept added_to_structure = std::is_same_v<decltype(R::since), const structure_version>;

template <is_structure Base> Base* declared_by_structure(void (Base::*)(std::uint32_t));

/// `M` inherits `use_version` from a structure, but counts its own versions. The structure then
/// stays at its version 1.
template <class M>
concept hides_structure_version
    = !is_structure<M> && requires { detail::declared_by_structure(&M::use_version); };

/// `M` is a ready-made structure without further data. So all its added fields are in the
/// application's keys, values and payloads, and only requests can set them.
template <class M>
concept holds_foreign_fields
    = is_structure<M> && sizeof(*detail::declared_by_structure(&M::use_version)) == sizeof(M);

/// `M` is a ready-made structure, or derives from one and passes it no version of its own.
template <class M>
concept follows_protocol
    = is_structure<M>
      && std::is_same_v<decltype(detail::declared_by_structure(&M::use_version)),
                        typename M::structure_type*>;

/// `M` adds neither data nor commands to its ready-made structure.
template <class M>
concept plain_structure
    = follows_protocol<M> && holds_foreign_fields<M>
      && std::is_same_v<typename M::commands, typename M::structure_type::commands>;

/// The versions that a program can name for the structure `M` give some entry different effects.
template <class M>
concept has_different_versions = version_of<M> > 1 && !requires { requires M::has_equal_versions; };

/// Returns the version that `protocol` gives to the structure `M`, or 0 if it gives none.
template <class M>
[[nodiscard]] constexpr std::uint32_t version_by_protocol(std::uint32_t protocol) {
  if (!follows_protocol<M> || protocol < structures_follow_since)
    return 0;
  if constexpr (requires { M::structure_type::version_in(protocol); })
    return M::structure_type::version_in(protocol);
  else
    return version_of<M>;
}

/// Stands for the fields of all versions that a build's types have.
inline constexpr std::uint32_t any_fields = UINT32_MAX;

/// The newest fields that the transaction of this thread may give to a member. `letter_to` needs
/// it, because it encodes a message before the transaction sees it.
inline thread_local std::uint32_t fields_of_transaction = any_fields;

/// The newest version that a `since` may name in `M`. Without a `machine_version`, only the
/// service knows that, and checks it.
template <class M>
inline constexpr std::uint32_t newest_since = states_version<M> ? version_of<M> : any_fields - 1;

/// The newest version that `added_in` may name in the types of `M`, if `M` counts its own versions.
/// For a structure, only the version table of its combined machine knows that.
template <class M>
inline constexpr std::uint32_t own_fields = holds_foreign_fields<M> ? any_fields : version_of<M>;

/// The newest version that `added_in` may name in the types of `M`, in any service.
template <class M>
inline constexpr std::uint32_t newest_fields = states_version<M> ? own_fields<M> : any_fields;

} // namespace detail

} // namespace understudy
