// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes the command that a handler submits with its result.

#include <understudy/core/errors.hpp>
#include <understudy/machine.hpp>
#include <understudy/machine_check.hpp>
#include <understudy/wire/members.hpp>

#include <type_traits>

namespace understudy::structures::detail {

/// Returns a command of a combined machine, if it passes its `check`. `To` is that machine, the tag
/// of a member, or `void` for a result of `to_member`.
template <class To, class C> [[nodiscard]] expected<bytes> submission_of(const C& what) {
  using understudy::detail::check_as;
  if constexpr (requires { requires combined_machine<To> && command_of<C, To>; }) {
    auto body = encode_command<To>(what);
    return check_as<To, C>(body).map([&] { return body; });
  } else if constexpr (requires { requires command_of<C, typename To::machine>; }) {
    const auto body = encode_command<typename To::machine>(what);
    return check_as<typename To::machine, C>(body).map(
        [&] { return wire::address_request(To::number, body); });
  } else if constexpr (std::is_void_v<To> && requires { typename C::tag::machine; }) {
    return submission_of<typename C::tag>(what.request);
  } else {
    static_assert(understudy::detail::never<C>,
                  "write submit<To>(command), where To is the combined machine that lists the "
                  "command, or the tag of the member that lists it");
    return {};
  }
}

} // namespace understudy::structures::detail
