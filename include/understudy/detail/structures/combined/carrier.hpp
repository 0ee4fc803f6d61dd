// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a command of one member carry commands for the whole combined machine.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/machine/carried_failure.hpp>
#include <understudy/machine.hpp>

#include <concepts>
#include <functional>
#include <optional>
#include <span>
#include <type_traits>
#include <vector>

namespace understudy::detail {

/// Applies one or more carried commands. After a failure nothing has changed. A command may also
/// change the member that carries it. It throws only `carried_failure`.
using carried_applier = std::function<expected<void>(std::span<const bytes> group)>;

/// The command `M::carrier` has a function `carried()`, which returns its encoded commands. Its
/// reply has the field `verdicts`, which must not depend on the wording of a refusal.
template <class M>
concept has_carrier
    = requires(M machine, typename M::carrier what, applied_at at, carried_applier apply) {
        machine.apply_carrier(what, at, apply);
      } && command_of<typename M::carrier, M>;

/// The reply to a command of a structure can show that a bound or a condition has kept it from
/// changing anything. With `has_no_condition`, that reply only means that its aim was met before.
template <class C>
concept has_condition = requires(const typename C::reply& got) { got.is_unmet_condition(); }
                        && !requires { C::has_no_condition; };

template <class... Cs>
[[nodiscard]] bool has_unmet_condition(commands<Cs...>, const bytes& command,
                                       [[maybe_unused]] const bytes& reply) {
  [[maybe_unused]] const auto tag = wire::split_request(command.view()).value().tag;
  [[maybe_unused]] const auto is_unmet = [&]<class C>(std::type_identity<C>) {
    if constexpr (has_condition<C>)
      if (tag == list_traits<commands<Cs...>>::template position<C>)
        return decode_reply<C>(reply).transform(&C::reply::is_unmet_condition).value_or(false);
    return false;
  };
  return (is_unmet(std::type_identity<Cs>{}) || ...);
}

/// Returns the commands that a request of `M` carries.
template <class M, class R>
[[nodiscard]] std::vector<bytes> carried_by([[maybe_unused]] const R& what) {
  if constexpr (has_carrier<M>)
    if constexpr (std::same_as<R, typename M::carrier>)
      return what.carried();
  return {};
}

template <has_carrier M> [[nodiscard]] bool is_carrier(const bytes& command) {
  const auto parts = wire::split_request(command.view());
  return parts && parts->tag == commands_traits<M>::template position<typename M::carrier>;
}

/// Decodes a command for which `is_carrier` holds, and returns `use(carrier)`.
template <has_carrier M, class Result, class Use>
[[nodiscard]] expected<Result> with_carrier(const bytes& command, Use use) {
  return read_and_use<Result, typename M::carrier>(*wire::split_request(command.view()), "command",
                                                   use);
}

/// Appends the commands that an encoded command of `M` carries.
template <class M>
void add_carried([[maybe_unused]] const bytes& command, [[maybe_unused]] std::vector<bytes>& to) {
  if constexpr (has_carrier<M>)
    if (is_carrier<M>(command))
      if (const auto all = with_carrier<M, std::vector<bytes>>(
              command, [](const auto& what) { return what.carried(); }))
        to.insert(to.end(), all->begin(), all->end());
}

/// Applies a carrier to `trial`, and returns the first exception of its commands.
[[nodiscard]] inline std::optional<carried_failure>
failure_of_carried(machine_port& trial, const bytes& carrier, const applied_at& at) {
  try {
    static_cast<void>(trial.apply(carrier, at, nullptr));
    return std::nullopt;
  } catch (const carried_failure& failed) {
    return failed;
  }
}

} // namespace understudy::detail
