// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adapts a state machine of any type to `machine_port`.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/detail/base/machine/undo_log.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/machine.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace understudy {

template <state_machine M> [[nodiscard]] const machine_kind& kind_of() {
  return detail::machine_code<M>::kind();
}

/// structures/combined/port.hpp has the specialization for combined machines.
template <state_machine M> class typed_machine final : public machine_port {
  using code = detail::machine_code<M>;

public:
  explicit typed_machine(M machine) : machine_{std::move(machine)} {
    static_assert(detail::ends_at<M>(version_of<M>),
                  "a `since` is above the version of the state machine: write `using versions = "
                  "understudy::service_version<N>;` with that number");
    static_assert(
        !detail::is_structure<M> || !detail::has_service_version<M>,
        "a structure has its own versions: declare service_version in a combined machine");
  }

  [[nodiscard]] const M& get() const { return machine_; }

  [[nodiscard]] const machine_kind& kind() const override { return kind_of<M>(); }

  [[nodiscard]] std::unique_ptr<machine_port> copy() const override {
    auto twin = std::make_unique<typed_machine>(machine_);
    twin->versions_ = versions_;
    twin->protocol_ = protocol_;
    return twin;
  }

  [[nodiscard]] expected<bytes> apply(const bytes& command, const applied_at& at,
                                      bytes_pool* pool) override {
    return undo_.apply(machine_, command, at, versions_.used, pool, protocol_);
  }

  [[nodiscard]] expected<bytes> answer(const bytes& query, const read_at& at) const override {
    return code::answer(machine_, query, {at}, versions_.used);
  }

  [[nodiscard]] expected<bytes> answer_news(const bytes& query, const read_at& at) const override {
    return code::answer(machine_, query, {at, true}, versions_.used);
  }

  [[nodiscard]] std::optional<log_time> due() const override { return code::due(machine_); }

  [[nodiscard]] std::optional<bytes> expire(const applied_at& at) override {
    return undo_.expire(machine_, at, versions_);
  }

  [[nodiscard]] std::optional<bytes> end_sessions(std::span<const session_id> ended,
                                                  const applied_at& at) override {
    return undo_.end_sessions(machine_, ended, at, versions_);
  }

  void note_restore([[maybe_unused]] const applied_at& at) override {
    undo_.forget();
    if constexpr (requires { machine_.forget_lost_history(at); })
      machine_.forget_lost_history(at);
  }

  [[nodiscard]] bool needs_ticks() const override { return code::needs_ticks(machine_); }

  void measure(std::vector<resource_usage>& to) const override {
    code::measure(machine_, {to, {}});
    undo_.measure({to, {}});
  }

  /// The layout is that of a combined machine which has adopted this one.
  void list_types(wire::detail::layout_writer& to, std::uint32_t version) const override {
    to.select({version});
    to.open();
    detail::list_requests({}, to, version);
    detail::list_requests({}, to, version);
    to.close();
    to.limit_marks({detail::own_fields<M>, detail::has_service_version<M>});
    to.open();
    code::list_types(machine_, to, version);
    to.close();
  }

  void use_version(std::uint32_t version) override {
    versions_.used = version;
    undo_.forget();
    code::use_version(machine_, std::max(version, detail::version_by_protocol<M>(protocol_)));
  }

  void use_protocol(std::uint32_t protocol) override {
    if (const auto own = detail::version_by_protocol<M>(protocol);
        own > detail::version_by_protocol<M>(protocol_)) {
      undo_.forget();
      code::use_version(machine_, own);
    }
    protocol_ = std::max(protocol_, protocol);
  }

  void save(wire::output_archive& to) const override { code::save(machine_, to, versions_); }
  void load(wire::input_archive& from) override {
    undo_.forget();
    code::load(machine_, from, versions_);
  }

  [[nodiscard]] std::function<void(wire::output_archive&)> freeze() const override {
    return code::freeze(machine_, versions_);
  }

private:
  M machine_;
  wire::field_versions versions_{.used = 1, .known = detail::own_fields<M>};
  std::uint32_t protocol_ = 1;
  detail::undo_log<M> undo_;
};

template <state_machine M> [[nodiscard]] std::unique_ptr<machine_port> make_port(M machine = {}) {
  return std::make_unique<typed_machine<M>>(std::move(machine));
}

/// Returns the state machine in a port that was made for an `M`.
template <state_machine M> [[nodiscard]] const M& machine_in(const machine_port& port) {
  return static_cast<const typed_machine<M>&>(port).get();
}

} // namespace understudy
