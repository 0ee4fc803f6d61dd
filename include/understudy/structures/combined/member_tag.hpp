// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Names the members of a combined machine, and addresses requests to them.

#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/base/wire/members.hpp>
#include <understudy/machine.hpp>

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <string>
#include <typeinfo>
#include <utility>

namespace understudy {

/// The base of a tag, which names a member: `struct shop : as_member<1, inventory> {};`
///
/// Logs and snapshots contain `Number`, so it never changes. The tag itself may be renamed.
///
/// A new member omits `First`. In a released program, that number is the member's first version,
/// and never changes. A ready-made structure has it only in the entries before protocol 12.
template <std::uint16_t Number, class Machine, std::uint32_t First = 0> struct as_member {
  static_assert(First <= detail::newest_since<Machine>,
                "the first version of a member must be from 1 to its `machine_version`");
  static_assert(Number >= 1 && Number <= 9'999, "the number of a member must be from 1 to 9,999");

  using machine = Machine;
  static constexpr std::uint16_t number = Number;
  static constexpr std::uint32_t first_version = std::max<std::uint32_t>(First, 1);
  static constexpr bool names_version = First > 0;
};

/// The base of the tag for a state machine that was released by itself, up to version `Released`.
/// That is the version that its cluster uses, and 1 by default.
///
/// The combined machine continues that state machine's service: it has the same name, the same
/// commands, and the same snapshots until a version adds a member. `Released` never changes.
template <class Machine, std::uint32_t Released = 0> struct adopted {
  static_assert(Released <= detail::newest_since<Machine>,
                "the released version must be from 1 to the adopted machine's `machine_version`");

  using machine = Machine;
  static constexpr std::uint16_t number = wire::adopted_member;
  static constexpr std::uint32_t released = std::max<std::uint32_t>(Released, 1);
  static constexpr std::uint32_t first_version = 1;
  static constexpr bool names_version = Released > 0;
};

/// A command or query `R` of the member `Tag`, as a request of the combined machine.
template <class Tag, class R> struct addressed {
  using tag = Tag;
  using reply = typename R::reply;

  R request = {};

  template <class Archive> void serialize(Archive& archive) { archive(request); }
};

/// Addresses a request to a member, for functions that take the requests of a combined machine.
template <class Tag, class R>
  requires command_of<R, typename Tag::machine> || query_of<R, typename Tag::machine>
[[nodiscard]] addressed<Tag, R> to_member(R request) {
  return {std::move(request)};
}

namespace detail {

template <class Tag, class R, class M>
inline constexpr bool is_member_command<addressed<Tag, R>, M>
    = member_tag_of<Tag, M> && command_of<R, typename Tag::machine>;

template <class Tag, class R, class M>
inline constexpr bool is_member_query<addressed<Tag, R>, M>
    = member_tag_of<Tag, M> && query_of<R, typename Tag::machine>;

template <class Tag, class... Tags>
concept one_of_tags = (std::same_as<Tag, Tags> || ...);

/// The last version of the adopted member as a state machine by itself. 0 for other members.
template <class Tag>
inline constexpr std::uint32_t adopted_through = [] {
  if constexpr (Tag::number == wire::adopted_member)
    return Tag::released;
  else
    return std::uint32_t{0};
}();

/// Returns the name of a tag as written in its source.
template <class Tag> [[nodiscard]] const std::string& tag_name() {
  static const auto* const name = new std::string{readable_name(typeid(Tag))}; // outlives all nodes
  return *name;
}

/// Returns the human-readable name of a member.
template <class Tag> [[nodiscard]] std::string member_text() {
  return "member " + tag_name<Tag>();
}

} // namespace detail

} // namespace understudy
