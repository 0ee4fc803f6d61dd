// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares the version of a state machine and of its commands.
///
/// During an update, old and new builds must derive the same state from the same log. So a build
/// with new commands, fields (wire/added_in.hpp) or behavior raises the version:
///
/// \code
///   static constexpr std::uint32_t machine_version = 2; // absent: 1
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

#include <cstdint>
#include <type_traits>

namespace understudy {

namespace detail {

/// `M` is a combined machine without a `machine_version` of its own.
template <class M>
concept has_version_of_table = requires { typename M::combined_tags; }
                               && &M::machine_version == &M::combined::machine_version;

} // namespace detail

/// The newest state machine version that this build supports: `M::machine_version`, by default 1.
/// The default of a combined machine is the last version in its table.
template <class M>
inline constexpr std::uint32_t version_of = [] {
  if constexpr (detail::has_version_of_table<M>)
    return M::versions::newest > M::machine_version ? M::versions::newest : M::machine_version;
  else if constexpr (requires { requires std::is_pointer_v<decltype(&M::machine_version)>; })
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

/// Stands for the fields of all versions that a build's types have.
inline constexpr std::uint32_t any_fields = UINT32_MAX;

/// The newest version that `added_in` may name in the types of `M`. For a structure, only the
/// version table of its combined machine knows that.
template <class M>
inline constexpr std::uint32_t newest_fields = holds_foreign_fields<M> ? any_fields : version_of<M>;

} // namespace detail

} // namespace understudy
