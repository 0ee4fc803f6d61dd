// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Fits a machine of any type into `machine_port`.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/machine_version.hpp>
#include <understudy/core/service_name.hpp>
#include <understudy/machine.hpp>
#include <understudy/wire/archive.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

namespace understudy {

namespace detail {

template <class M, class C>
inline constexpr bool has_check = requires(const C& what) { M::check(what); };

/// Returns true if `M` has a `check` for one of the commands.
template <class M, class... Cs> [[nodiscard]] constexpr bool has_any_check(commands<Cs...>) {
  return (has_check<M, Cs> || ...);
}

} // namespace detail

template <state_machine M> [[nodiscard]] const machine_kind& kind_of() {
  static const machine_kind kind{.service = service_name_of<M>(),
                                 .version = version_of<M>,
                                 .accepts_offline = allows_offline<M>,
                                 .can_freeze = freezable<M>,
                                 .calls_check = detail::has_any_check<M>(typename M::commands{}),
                                 .since_in = since_in<M>,
                                 .check = check_command<M>,
                                 .name_of = command_name<M>};
  return kind;
}

template <state_machine M> class typed_machine final : public machine_port {
  static_assert(
      freezable<M> || !requires(const M& m) { m.freeze(); },
      "the type that freeze() returns cannot be serialized");

public:
  explicit typed_machine(M machine) : machine_{std::move(machine)} {}

  [[nodiscard]] const M& get() const { return machine_; }

  [[nodiscard]] const machine_kind& kind() const override { return kind_of<M>(); }

  [[nodiscard]] std::unique_ptr<machine_port> copy() const override {
    return std::make_unique<typed_machine>(machine_);
  }

  [[nodiscard]] expected<bytes> apply(const bytes& command, const applied_at& at) override {
    return apply_command(machine_, command, at);
  }

  [[nodiscard]] expected<bytes> answer(const bytes& query) const override {
    return answer_query(machine_, query);
  }

  void use_version([[maybe_unused]] std::uint32_t version) override {
    if constexpr (requires { machine_.use_version(version); })
      machine_.use_version(version);
  }

  void save(wire::output_archive& to) const override { to(machine_); }
  void load(wire::input_archive& from) override { from(machine_); }

  [[nodiscard]] std::function<void(wire::output_archive&)> freeze() const override {
    if constexpr (freezable<M>) {
      using frozen = std::remove_cvref_t<decltype(machine_.freeze())>;
      return [state = std::make_shared<const frozen>(machine_.freeze())](wire::output_archive& to) {
        to(*state);
      };
    } else {
      return {};
    }
  }

private:
  M machine_;
};

template <state_machine M> [[nodiscard]] std::unique_ptr<machine_port> make_port(M machine = {}) {
  return std::make_unique<typed_machine<M>>(std::move(machine));
}

/// Returns the machine behind a port that was made for an `M`.
template <state_machine M> [[nodiscard]] const M& machine_in(const machine_port& port) {
  return static_cast<const typed_machine<M>&>(port).get();
}

} // namespace understudy
