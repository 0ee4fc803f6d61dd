// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes the place of the cluster on a test bench: one state machine, whose entries commit at once.

#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/core/settings.hpp>
#include <understudy/detail/base/core/errors/caller_texts.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/cluster/replica/unused_fields.hpp>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

namespace understudy::structures::detail {

class bench_log {
public:
  /// Uses the newest version of `machine`, as a new cluster does.
  bench_log(std::unique_ptr<machine_port> machine, calendar_time date)
      : blank_{std::move(machine)}, founded_{date - at_.stamp.since_founding} {
    begin_at(kind().version);
  }

  /// Returns to the initial state, in `version`.
  void begin_at(std::uint32_t version) {
    version_ = version;
    machine_ = blank_->copy();
    guard([&] { machine_ = blank_->copy_in(version, protocol_newest); });
    set_calendar();
  }

  void use_newest_version() {
    if (const auto before = std::exchange(version_, kind().version); before != version_)
      guard([&] {
        reset_unused_fields(machine_, *blank_, before, protocol_newest);
        machine_->use_version(version_);
      });
    set_calendar();
  }

  [[nodiscard]] const machine_kind& kind() const { return blank_->kind(); }
  [[nodiscard]] log_index index() const { return at_.index; }
  [[nodiscard]] log_time now() const { return at_.stamp; }
  [[nodiscard]] calendar_time date() const { return founded_ + at_.stamp.since_founding; }
  [[nodiscard]] std::optional<log_time> due() const { return due_; }

  /// Returns the reason for which all requests fail, if there is one.
  [[nodiscard]] const expected<void>& health() const { return health_; }
  void stop(failure why) { health_ = std::unexpected{std::move(why)}; }

  void advance(interval length) { at_.stamp = at_.stamp + length; }

  void advance_calendar(interval length) {
    founded_ += length;
    set_calendar();
  }

  /// Applies a tick if a deadline is due. Returns false otherwise.
  bool tick() {
    if (!due_ || *due_ > now())
      return false;
    guard([&] { static_cast<void>(machine_->expire({++at_.index, at_.term, at_.stamp})); });
    return true;
  }

  /// Applies a command, or answers a query.
  [[nodiscard]] expected<reply> run(const expected<request_body>& what) {
    if (!what)
      return std::unexpected{what.error()};
    expected<bytes> result;
    guard([&] {
      const auto* asked = std::get_if<query>(&*what);
      result = asked ? machine_->answer(asked->body, {at_.index, at_.stamp})
                     : apply(std::get<command>(*what).body);
    });
    if (!health_ || !result)
      return std::unexpected{health_ ? result.error() : health_.error()};
    return reply{std::move(*result), at_.index};
  }

private:
  /// It takes no index, so `begin_update` can still be the first call.
  void set_calendar() {
    const auto offset = founded_.time_since_epoch();
    guard([&] {
      for (const auto& one :
           kind().encode_calendar({true, offset, offset}, version_, protocol_newest))
        static_cast<void>(machine_->apply(one, at_, nullptr));
    });
  }

  [[nodiscard]] expected<bytes> apply(const bytes& body) {
    if (const auto limit = settings{}.command_bytes_max; body.size() > limit)
      return fail(
          errc::too_large,
          formatted("the command has {} bytes, but command_bytes_max is {}", body.size(), limit));
    if (auto checked = machine_->kind().check(body); !checked)
      return std::unexpected{std::move(checked.error())};
    if (const auto since = kind().since_in(body, protocol_newest); since > version_)
      return fail(
          errc::version_not_in_use,
          formatted("the command needs version {}, but the bench uses {}", since, version_));
    ++at_.index;
    auto result = machine_->apply(body, at_, nullptr);
    if (!result)
      understudy::detail::mark_if_passing(result.error());
    return result;
  }

  /// Runs code of the application. An exception stops the log.
  template <class Step> void guard(Step step) {
    if (!health_)
      return;
    const auto thrown = thrown_by([&] {
      step();
      due_ = machine_->due();
    });
    if (thrown)
      stop({errc::machine_stopped, "the state machine threw: " + *thrown});
  }

  std::unique_ptr<const machine_port> blank_;
  std::unique_ptr<machine_port> machine_;
  std::uint32_t version_ = 1;
  /// Begins after the log time 0, which `mailboxes` takes for "never".
  applied_at at_{.index = {1}, .term = {1}, .stamp = {std::chrono::seconds{1}}, .session = {1}};
  calendar_time founded_; ///< the date of the log time 0
  std::optional<log_time> due_;
  expected<void> health_;
};

} // namespace understudy::structures::detail
