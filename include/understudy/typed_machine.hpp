// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adapts a state machine of any type to `machine_port`.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/machine_time.hpp>
#include <understudy/core/machine_version.hpp>
#include <understudy/core/service_name.hpp>
#include <understudy/core/usage_meter.hpp>
#include <understudy/machine.hpp>
#include <understudy/wire/archive.hpp>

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

namespace understudy {

namespace detail {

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
    static_assert(M::sessions_since >= 1 && M::sessions_since <= version_of<M>,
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
  return wire::encode_layered(all, versions);
}

// The next functions implement those of `machine_port`, for a whole state machine or a member.

template <class M> [[nodiscard]] std::optional<log_time> due_in([[maybe_unused]] const M& machine) {
  static_assert(has_deadlines<M> || !names_deadlines<M>, "due() must be const");
  if constexpr (has_deadlines<M>)
    return machine.due();
  else
    return std::nullopt;
}

template <class M>
[[nodiscard]] std::optional<bytes> expire_in([[maybe_unused]] M& machine,
                                             [[maybe_unused]] const applied_at& at,
                                             [[maybe_unused]] wire::field_versions versions) {
  if constexpr (has_deadlines<M>) {
    const auto more = [&](std::size_t done) {
      const auto next = due_in(machine);
      return next && *next <= at.stamp && done < expiries_per_entry;
    };
    if (more(0))
      return collect_results(versions, more, [&](std::size_t) { return machine.expire(at); });
  }
  return std::nullopt;
}

template <class M>
[[nodiscard]] std::optional<bytes>
end_sessions_in([[maybe_unused]] M& machine, [[maybe_unused]] std::span<const session_id> ended,
                [[maybe_unused]] const applied_at& at,
                [[maybe_unused]] wire::field_versions versions) {
  if constexpr (follows_sessions<M>)
    return collect_results(
        versions, [&](std::size_t i) { return i < ended.size(); },
        [&](std::size_t i) { return machine.end_session(ended[i], at); });
  else
    return std::nullopt;
}

template <class M> [[nodiscard]] bool needs_ticks_in([[maybe_unused]] const M& machine) {
  if constexpr (requires { requires noexcept(machine.needs_ticks()); })
    return machine.needs_ticks();
  else
    return false;
}

template <class M>
void measure_in([[maybe_unused]] const M& machine, [[maybe_unused]] usage_meter to) {
  if constexpr (requires { static_cast<void (M::*)(usage_meter&) const noexcept>(&M::measure); })
    machine.measure(to);
}

template <class M>
void use_version_in([[maybe_unused]] M& machine, [[maybe_unused]] std::uint32_t version) {
  if constexpr (!hides_structure_version<M> && requires { machine.use_version(version); })
    machine.use_version(version);
}

template <class M>
[[nodiscard]] std::function<void(wire::output_archive&)>
freeze_in([[maybe_unused]] const M& machine, [[maybe_unused]] wire::field_versions versions) {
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

/// Returns the line for a structure that runs in the version `used`, with the step that raises it.
[[nodiscard]] inline std::string outdated_line(const std::string& name, std::uint32_t used,
                                               std::uint32_t known, const std::string& step) {
  return name + " runs in version " + std::to_string(used) + ", and lacks the fixes of version "
         + std::to_string(known) + ": " + step;
}

[[nodiscard]] inline std::string step_to_use(std::uint32_t version) {
  return "call use_machine_version(" + std::to_string(version) + ") once all nodes support it";
}

template <class M> [[nodiscard]] std::vector<std::string> outdated_in(std::uint32_t version) {
  if (!is_structure<M> || version >= version_of<M>)
    return {};
  return {outdated_line("the structure", version, version_of<M>, step_to_use(version_of<M>))};
}

template <class M> [[nodiscard]] machine_kind describe_kind() {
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
            .outdated_in = outdated_in<M>};
}

} // namespace detail

template <state_machine M> [[nodiscard]] const machine_kind& kind_of() {
  static const machine_kind kind = detail::describe_kind<M>();
  return kind;
}

/// structures/combined/port.hpp has the specialization for combined machines.
template <state_machine M> class typed_machine final : public machine_port {
public:
  explicit typed_machine(M machine) : machine_{std::move(machine)} {}

  [[nodiscard]] const M& get() const { return machine_; }

  [[nodiscard]] const machine_kind& kind() const override { return kind_of<M>(); }

  [[nodiscard]] std::unique_ptr<machine_port> copy() const override {
    auto twin = std::make_unique<typed_machine>(machine_);
    twin->versions_ = versions_;
    return twin;
  }

  [[nodiscard]] expected<bytes> apply(const bytes& command, const applied_at& at,
                                      bytes_pool* pool) override {
    return apply_command(machine_, command, at, versions_.used, pool);
  }

  [[nodiscard]] expected<bytes> answer(const bytes& query, const read_at& at) const override {
    return answer_query(machine_, query, at, versions_.used);
  }

  [[nodiscard]] std::optional<log_time> due() const override { return detail::due_in(machine_); }

  [[nodiscard]] std::optional<bytes> expire(const applied_at& at) override {
    return detail::expire_in(machine_, at, versions_);
  }

  [[nodiscard]] std::optional<bytes> end_sessions(std::span<const session_id> ended,
                                                  const applied_at& at) override {
    return detail::end_sessions_in(machine_, ended, at, versions_);
  }

  [[nodiscard]] bool needs_ticks() const override { return detail::needs_ticks_in(machine_); }

  void measure(std::vector<resource_usage>& to) const override {
    detail::measure_in(machine_, {to, {}});
  }

  void use_version(std::uint32_t version) override {
    versions_.used = version;
    detail::use_version_in(machine_, version);
  }

  void save(wire::output_archive& to) const override {
    to.select(versions_);
    to(machine_);
  }
  void load(wire::input_archive& from) override {
    from.select(versions_);
    from(machine_);
  }

  [[nodiscard]] std::function<void(wire::output_archive&)> freeze() const override {
    return detail::freeze_in(machine_, versions_);
  }

private:
  M machine_;
  wire::field_versions versions_{.used = 1, .known = version_of<M>};
};

template <state_machine M> [[nodiscard]] std::unique_ptr<machine_port> make_port(M machine = {}) {
  return std::make_unique<typed_machine<M>>(std::move(machine));
}

/// Returns the state machine in a port that was made for an `M`.
template <state_machine M> [[nodiscard]] const M& machine_in(const machine_port& port) {
  return static_cast<const typed_machine<M>&>(port).get();
}

} // namespace understudy
