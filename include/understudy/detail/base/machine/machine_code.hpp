// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the functions through which a node runs a state machine, or a member of one.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/machine_time.hpp>
#include <understudy/core/machine_version.hpp>
#include <understudy/core/usage_meter.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/base/machine/request_entries.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/base/wire/layout_node.hpp>
#include <understudy/machine.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace understudy::detail {

template <class M, class C>
inline constexpr bool has_check = requires(const C& what) { M::check(what); };

/// Returns true if `M` has a `check` for one of the commands, unless it declares `quick_checks`.
template <class M, class... Cs> [[nodiscard]] constexpr bool has_slow_check(commands<Cs...>) {
  if constexpr (requires { requires M::quick_checks; })
    return false;
  else
    return (has_check<M, Cs> || ...);
}

template <class M> inline constexpr bool reads_time = queries_traits<M>::template timed_by<M>;

template <class M, class C>
inline constexpr bool sees_session
    = requires(M machine, const C& what, const applied_at& at) { machine.apply(what, at); };

/// Returns `M::sessions_since`. The default is the version of the first command that receives its
/// session, because earlier commands cannot give a session anything to release.
template <class M, class... Cs>
[[nodiscard]] constexpr std::uint32_t sessions_since_of(commands<Cs...>) {
  if constexpr (requires { M::sessions_since; }) {
    static_assert(M::sessions_since >= 1 && M::sessions_since <= newest_since<M>,
                  "`sessions_since` must be from 1 to `machine_version`");
    return M::sessions_since;
  } else {
    for (const auto since : {(sees_session<M, Cs> ? since_of<Cs> : 0U)...})
      if (since > 0)
        return since;
    return 1;
  }
}

/// Returns `M::time_step`, or its default.
template <class M> [[nodiscard]] constexpr interval time_step_of() {
  if constexpr (!reads_time<M> && !has_deadlines<M> && !follows_sessions<M>) {
    return {};
  } else if constexpr (requires { M::time_step; }) {
    static_assert(M::time_step >= std::chrono::milliseconds{10}
                      && M::time_step <= std::chrono::hours{1},
                  "`time_step` must be from 10 ms to 1 hour");
    return M::time_step;
  } else {
    return std::chrono::milliseconds{reads_time<M> ? 100 : 1'000};
  }
}

/// Calls `step(i)` for i = 0, 1, ... while `more(i)` is true. Returns the results as an encoded
/// vector, which is empty if `step` returns `void`.
template <class More, class Step>
[[nodiscard]] bytes collect_results(wire::field_versions versions, More more, Step step) {
  using result = std::invoke_result_t<Step, std::size_t>;
  std::vector<value_or_empty<result>> all;
  for (std::size_t i = 0; more(i); ++i) {
    if constexpr (std::is_void_v<result>)
      step(i);
    else
      all.push_back(step(i));
  }
  return wire::detail::encode_result(all, versions);
}

/// Returns the description of the structure `M` with these rows.
template <class M>
[[nodiscard]] numbered_structure with_numbers(std::string name, std::size_t position,
                                              std::vector<structure_number> rows) {
  numbered_structure one{std::move(name), position, std::move(rows)};
  if constexpr (plain_structure<M>)
    if (commands_traits<M>::newest() > 1)
      for (std::uint32_t version = 1; version <= version_of<M>; ++version)
        one.command_counts.push_back(commands_traits<M>::size_in(version));
  return one;
}

/// The version of a cluster has been that of its sole structure.
template <class M>
[[nodiscard]] std::vector<numbered_structure>
structures_in([[maybe_unused]] std::uint32_t version) {
  if constexpr (follows_protocol<M>) {
    std::vector<structure_number> rows;
    for (std::uint32_t one = 1; one <= std::min(version, version_of<M>); ++one)
      rows.push_back({0, one, one});
    return {with_numbers<M>("the structure", 1, std::move(rows))};
  } else {
    return {};
  }
}

/// Returns true if `counts[position]` covers a command of that list.
[[nodiscard]] inline bool is_counted(const bytes& command, std::span<const std::uint16_t> counts,
                                     std::size_t position) {
  const auto parts = wire::split_request(command.view());
  return position < counts.size() && (!parts || parts->tag < counts[position]);
}

/// Returns true if only the protocol can give `M` a command, because its `version` lacks it. All
/// members have such a command, although their counts leave it out.
template <class M> [[nodiscard]] bool is_by_protocol(const bytes& command, std::uint32_t version) {
  return follows_protocol<M> && needs_in_list<M>(command, 1).type > version
         && needs_in_list<M>(command, protocol_newest).type == 1;
}

template <class M>
inline constexpr command_table single_commands{
    [](std::uint32_t version) {
      return std::vector<std::uint16_t>{0, commands_traits<M>::size_in(version)};
    },
    [](const bytes& command, std::uint32_t version, std::span<const std::uint16_t> counts) {
      return is_counted(command, counts, 1) || is_by_protocol<M>(command, version);
    }};

/// Returns true if no `since` of `M` names a version above `newest`.
template <class M> [[nodiscard]] constexpr bool ends_at(std::uint32_t newest) {
  return commands_traits<M>::grows_up_to(newest)
         && (states_version<M> || sessions_since_of<M>(typename M::commands{}) <= newest);
}

template <class M>
[[nodiscard]] std::vector<bytes> encode_silence([[maybe_unused]] const member_silent& what,
                                                [[maybe_unused]] std::uint32_t version,
                                                [[maybe_unused]] std::uint32_t protocol) {
  if constexpr (requires { requires command_of<typename M::timed_end_command, M>; })
    if (what.reached && since_of<typename M::timed_end_command> <= version_by_protocol<M>(protocol))
      return {encode_command<M>(M::timed_end_command::of(what))};
  if constexpr (requires { requires command_of<typename M::silence_command, M>; })
    if (since_of<typename M::silence_command>
        <= std::max(version, version_by_protocol<M>(protocol)))
      return {what.has_ended ? encode_command<M>(M::end_command::of(what))
                             : encode_command<M>(M::silence_command::of(what))};
  return {};
}

template <class M>
[[nodiscard]] std::vector<bytes> encode_calendar([[maybe_unused]] const calendar_report& what,
                                                 std::uint32_t,
                                                 [[maybe_unused]] std::uint32_t protocol) {
  if constexpr (requires { requires command_of<typename M::calendar_command, M>; })
    if (since_of<typename M::calendar_command> <= version_by_protocol<M>(protocol))
      return {encode_command<M>(M::calendar_command::of(what))};
  return {};
}

template <class M>
concept has_measure
    = requires { static_cast<void (M::*)(usage_meter&) const noexcept>(&M::measure); };

template <class Pointer>
concept points_to_function = std::is_member_function_pointer_v<Pointer>
                             || std::is_function_v<std::remove_pointer_t<Pointer>>;

template <class M, class... Cs> [[nodiscard]] constexpr bool has_any_check(commands<Cs...>) {
  return (has_check<M, Cs> || ...);
}

/// Fails to compile if `M` has a public function with the name of a hook, which would never run.
template <class M> constexpr void explain_hooks() {
  constexpr bool has_due = requires { requires points_to_function<decltype(&M::due)>; };
  constexpr bool has_expire = requires { requires points_to_function<decltype(&M::expire)>; };
  constexpr bool means_deadlines
      = (has_due && has_expire) || requires(M m, applied_at at) { m.expire(at); } || requires(M m) {
          { m.due() } -> std::convertible_to<std::optional<log_time>>;
        };
  static_assert(has_deadlines<M> || !names_deadlines<M>, "due() must be const");
  static_assert(
      !means_deadlines || names_deadlines<M>,
      "deadlines need both `std::optional<log_time> due() const` and `expire(applied_at)`");
  static_assert(
      follows_sessions<M> || !requires { requires points_to_function<decltype(&M::end_session)>; },
      "end_session must take (session_id, applied_at)");
  static_assert(
      requires(M m, std::uint32_t version) { m.use_version(version); }
          || !requires { requires points_to_function<decltype(&M::use_version)>; },
      "use_version must take one std::uint32_t");
  static_assert(
      has_any_check<M>(typename M::commands{}) || is_structure<M> || !requires {
        requires std::is_function_v<std::remove_pointer_t<decltype(&M::check)>>;
      }, "check must take only a const reference to a command");
  static_assert(
      requires(const M m) { m.freeze(); }
          || !requires(M m) { requires !std::is_void_v<decltype(m.freeze())>; },
      "freeze() must be const");
  static_assert(
      requires(const M m) {
        requires noexcept(m.needs_ticks());
      } || !requires(M m) { m.needs_ticks(); }, "needs_ticks() must be const and noexcept");
  static_assert(
      has_measure<M> || !requires(M m, usage_meter to) { m.measure(to); },
      "measure must be `void measure(usage_meter&) const noexcept`");
}

template <class M> [[nodiscard]] machine_kind describe_kind() {
  if constexpr (!combined_machine<M>)
    explain_hooks<M>();
  if constexpr (combined_machine<M>)
    return combination<M>::describe_kind();
  else
    return {.service = service_name_of<M>(),
            .version = version_of<M>,
            .accepts_offline = allows_offline<M>,
            .can_freeze = freezable<M>,
            .calls_check = has_slow_check<M>(typename M::commands{}),
            .reads_time = reads_time<M> && ticks_when_idle<M>,
            .follows_sessions = follows_sessions<M>,
            .time_step = time_step_of<M>(),
            .since_in = since_in<M>,
            .check = check_command<M>,
            .name_of = command_name<M>,
            .sessions_since = sessions_since_of<M>(typename M::commands{}),
            .structures = {structures_in<M>, plain_structure<M>},
            .commands = single_commands<M>,
            .common_from = common_from<M>,
            .encode_silence = encode_silence<M>,
            .encode_calendar = encode_calendar<M>};
}

template <class M, class C> struct command_function {
  typename C::reply (*call)(M&, const C&, const applied_at&) = apply_to<M, C>;
};

template <class M, class Q> struct query_function {
  typename Q::reply (*call)(const M&, const Q&, const read_at&) = ask_of<M, Q>;
};

/// The functions for the decoded requests of `M`. It has one base class for each request.
template <class M, class = typename M::commands, class = typename queries_of<M>::type>
struct request_functions;
template <class M, class... Cs, class... Qs>
struct request_functions<M, commands<Cs...>, queries<Qs...>> : command_function<M, Cs>...,
                                                               query_function<M, Qs>... {};

/// Implements the functions of `machine_port`. They are defined outside the class, because g++
/// instantiates inline functions in spite of `extern template`.
template <class M> struct machine_code {
  [[nodiscard]] static const machine_kind& kind();
  [[nodiscard]] static const request_functions<M>& requests();
  [[nodiscard]] static expected<void> check(const bytes& command);
  [[nodiscard]] static expected<bytes> apply(M& machine, const bytes& command, const applied_at& at,
                                             std::uint32_t version, bytes_pool* pool);
  [[nodiscard]] static expected<bytes> answer(const M& machine, const bytes& query,
                                              const query_terms& how, std::uint32_t version);
  [[nodiscard]] static std::optional<log_time> due(const M& machine);
  [[nodiscard]] static std::optional<bytes> expire(M& machine, const applied_at& at,
                                                   wire::field_versions versions);
  [[nodiscard]] static std::optional<bytes> end_sessions(M& machine,
                                                         std::span<const session_id> ended,
                                                         const applied_at& at,
                                                         wire::field_versions versions);
  [[nodiscard]] static bool needs_ticks(const M& machine);
  static void measure(const M& machine, usage_meter to);
  static void use_version(M& machine, std::uint32_t version);
  [[nodiscard]] static std::function<void(wire::output_archive&)>
  freeze(const M& machine, wire::field_versions versions);
  static void list_types(const M& machine, wire::detail::layout_writer& to, std::uint32_t version);
  static void save(const M& machine, wire::output_archive& to, wire::field_versions versions);
  static void load(M& machine, wire::input_archive& from, wire::field_versions versions);
};

template <class M> const machine_kind& machine_code<M>::kind() {
  if constexpr (is_compiled<M>)
    static_assert(single_machine<M>, "`state_machine` relies on this check by the engine");
  static const machine_kind described = describe_kind<M>();
  return described;
}

template <class M> const request_functions<M>& machine_code<M>::requests() {
  static constexpr request_functions<M> all{};
  return all;
}

template <class M> expected<void> machine_code<M>::check(const bytes& command) {
  return check_in_list<M>(command);
}

template <class M>
expected<bytes> machine_code<M>::apply(M& machine, const bytes& command, const applied_at& at,
                                       std::uint32_t version, bytes_pool* pool) {
  return apply_command(machine, command, at, version, pool);
}

template <class M>
expected<bytes> machine_code<M>::answer(const M& machine, const bytes& query,
                                        const query_terms& how, std::uint32_t version) {
  return answer_in_list(machine, query, how, version);
}

template <class M> std::optional<log_time> machine_code<M>::due([[maybe_unused]] const M& machine) {
  if constexpr (has_deadlines<M>)
    return machine.due();
  else
    return std::nullopt;
}

template <class M>
std::optional<bytes> machine_code<M>::expire([[maybe_unused]] M& machine,
                                             [[maybe_unused]] const applied_at& at,
                                             [[maybe_unused]] wire::field_versions versions) {
  if constexpr (has_deadlines<M>) {
    const auto more = [&](std::size_t done) {
      const auto next = due(machine);
      return next && *next <= at.stamp && done < expiries_per_entry;
    };
    if (more(0))
      return collect_results(versions, more, [&](std::size_t) { return machine.expire(at); });
  }
  return std::nullopt;
}

template <class M>
std::optional<bytes> machine_code<M>::end_sessions(
    [[maybe_unused]] M& machine, [[maybe_unused]] std::span<const session_id> ended,
    [[maybe_unused]] const applied_at& at, [[maybe_unused]] wire::field_versions versions) {
  if constexpr (follows_sessions<M>)
    return collect_results(
        versions, [&](std::size_t i) { return i < ended.size(); },
        [&](std::size_t i) { return machine.end_session(ended[i], at); });
  else
    return std::nullopt;
}

template <class M> bool machine_code<M>::needs_ticks([[maybe_unused]] const M& machine) {
  if constexpr (requires { requires noexcept(machine.needs_ticks()); })
    return machine.needs_ticks();
  else
    return false;
}

template <class M>
void machine_code<M>::measure([[maybe_unused]] const M& machine, [[maybe_unused]] usage_meter to) {
  if constexpr (has_measure<M>)
    machine.measure(to);
}

template <class M>
void machine_code<M>::use_version([[maybe_unused]] M& machine,
                                  [[maybe_unused]] std::uint32_t version) {
  if constexpr (!hides_structure_version<M> && requires { machine.use_version(version); })
    machine.use_version(version);
}

template <class M>
std::function<void(wire::output_archive&)>
machine_code<M>::freeze([[maybe_unused]] const M& machine,
                        [[maybe_unused]] wire::field_versions versions) {
  static_assert(
      freezable<M> || !requires { machine.freeze(); },
      "the type that freeze() returns cannot be serialized");
  if constexpr (freezable<M>) {
    using frozen = std::remove_cvref_t<decltype(machine.freeze())>;
    return [versions,
            state = std::make_shared<const frozen>(machine.freeze())](wire::output_archive& to) {
      to.select(versions);
      to(*state);
    };
  } else {
    return {};
  }
}

/// The requests of a structure have all the application's types that its state has.
template <class M>
void machine_code<M>::list_types([[maybe_unused]] const M& machine, wire::detail::layout_writer& to,
                                 std::uint32_t version) {
  list_requests(request_entries<M, typename M::commands>, to, version);
  list_requests(request_entries<M, typename queries_of<M>::type>, to, version);
  if constexpr (!holds_foreign_fields<M> && !combined_machine<M>)
    to.add_stored(machine);
}

template <class M>
void machine_code<M>::save(const M& machine, wire::output_archive& to,
                           wire::field_versions versions) {
  to.select(versions);
  to(machine);
}

template <class M>
void machine_code<M>::load(M& machine, wire::input_archive& from, wire::field_versions versions) {
  from.select(versions);
  from(machine);
}

/// Acts as `apply_to`, and calls the engine if it has the code of `M`.
template <class M, class C>
[[nodiscard]] typename C::reply apply_decoded(M& machine, const C& what, const applied_at& at) {
  if constexpr (is_compiled<M>) {
    const command_function<M, C>& own = machine_code<M>::requests();
    return own.call(machine, what, at);
  } else {
    return apply_to(machine, what, at);
  }
}

/// Acts as `ask_of`, and calls the engine if it has the code of `M`.
template <class M, class Q>
[[nodiscard]] typename Q::reply ask_decoded(const M& machine, const Q& what, const read_at& at) {
  if constexpr (is_compiled<M>) {
    const query_function<M, Q>& own = machine_code<M>::requests();
    return own.call(machine, what, at);
  } else {
    return ask_of(machine, what, at);
  }
}

} // namespace understudy::detail

/// Declares that the engine has the `machine_code` of a structure, and its handlers of messages.
#define UNDERSTUDY_COMPILED_MACHINE(...)                                                           \
  template <> inline constexpr bool understudy::detail::is_compiled<__VA_ARGS__> = true;           \
  extern template struct understudy::detail::machine_code<__VA_ARGS__>
