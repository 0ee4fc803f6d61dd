// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes the commands that a handler submits with its result.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/machine/machine_check.hpp>
#include <understudy/detail/base/wire/members.hpp>
#include <understudy/detail/structures/combined/carrier.hpp>
#include <understudy/detail/structures/combined/command_group.hpp>
#include <understudy/machine.hpp>

#include <string>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// Returns a command of a combined machine, if it passes its `check`. `To` is that machine, the tag
/// of a member, or `void` for a result of `to_member`.
template <class To, class C> [[nodiscard]] expected<bytes> submission_of(const C& what) {
  using understudy::detail::check_as;
  wire::detail::check_whole(what);
  if constexpr (requires { requires combined_machine<To> && command_of<C, To>; }) {
    auto body = encode_command<To>(what);
    return check_as<To, C>(body).transform([&] { return body; });
  } else if constexpr (requires { requires command_of<C, typename To::machine>; }) {
    const auto body = encode_command<typename To::machine>(what);
    return check_as<typename To::machine, C>(body).transform(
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

template <class C> [[nodiscard]] consteval bool has_condition() {
  if constexpr (requires { typename C::tag::machine; })
    return understudy::detail::has_condition<decltype(C::request)>;
  else
    return understudy::detail::has_condition<C>;
}

/// Returns true if all members that the command can change have cheap copies.
template <class To, class C> [[nodiscard]] consteval bool can_be_undone() {
  if constexpr (combined_machine<To>)
    return understudy::detail::copied_cheaply<To>;
  else if constexpr (requires { typename To::machine; })
    return understudy::detail::copied_cheaply<typename To::machine>;
  else if constexpr (requires { typename C::tag::machine; })
    return can_be_undone<typename C::tag, C>();
  else
    return false; // `submission_of` reports the mistake
}

/// The commands of one attempt.
class submissions {
public:
  /// `lasting` is the type of the command if it cannot be undone, and null otherwise.
  void add(expected<bytes> next, const std::type_info* lasting) {
    constexpr auto most = understudy::detail::command_group::commands_max;
    if (!all_)
      return;
    if (!next)
      all_ = std::unexpected{std::move(next.error())};
    else if (lasting_)
      all_ = fail(errc::rejected, understudy::detail::readable_name(*lasting_)
                                      + " cannot be undone: submit it last, or give each member "
                                        "that it can change a freeze() that returns *this");
    else if (all_->size() == most)
      all_ = fail(errc::rejected, formatted("a handler submits at most {} commands", most));
    else
      all_->push_back(std::move(*next));
    lasting_ = lasting;
  }

  /// Returns the bytes for `timed_result::command`, or the first failure.
  [[nodiscard]] expected<bytes> joined() const {
    return all_.transform(understudy::detail::command_group::join);
  }

private:
  expected<std::vector<bytes>> all_ = {};
  const std::type_info* lasting_ = nullptr;
};

} // namespace understudy::structures::detail
