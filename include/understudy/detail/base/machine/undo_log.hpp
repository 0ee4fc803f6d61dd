// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes back the changes of a refused command, from an older copy and the steps since then.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/machine_version.hpp>
#include <understudy/core/refusal.hpp>
#include <understudy/core/usage_meter.hpp>
#include <understudy/detail/base/core/tools/deep_stack.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>

#include <algorithm>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy::detail {

/// `M` may refuse after a change. That includes a type that derives from a structure, because it
/// may have its own `apply`.
template <class M>
concept needs_undo = !requires { requires std::same_as<M, typename M::structure_type>; }
                     && !requires { requires M::refuses_first; };

/// Changes one state machine, or one member. Call `forget` after any other change.
///
/// This form is for a machine that needs no undo.
template <class M> class undo_log {
  using code = machine_code<M>;

public:
  [[nodiscard]] static expected<bytes> apply(M& machine, const bytes& command, const applied_at& at,
                                             std::uint32_t fields, bytes_pool* pool,
                                             std::uint32_t /*protocol*/) {
    return code::apply(machine, command, at, fields, pool);
  }

  /// Applies a command of a transaction. `encoded` has its bytes.
  template <class C>
  [[nodiscard]] static typename C::reply
  apply_step(M& machine, const C& what, const bytes& /*encoded*/, const applied_at& at,
             std::uint32_t /*fields*/, std::uint32_t /*protocol*/) {
    return apply_decoded(machine, what, at);
  }

  [[nodiscard]] static std::optional<bytes> expire(M& machine, const applied_at& at,
                                                   wire::field_versions fields) {
    return code::expire(machine, at, fields);
  }

  [[nodiscard]] static std::optional<bytes> end_sessions(M& machine,
                                                         std::span<const session_id> ended,
                                                         const applied_at& at,
                                                         wire::field_versions fields) {
    return code::end_sessions(machine, ended, at, fields);
  }

  static void forget() {}
  static void measure(usage_meter) {}
};

/// Keeps its copy under every protocol, so that the cost shows while a rollback is possible. The
/// clock decides only when the copy is renewed, and never what the state is. A copy of a nested
/// state needs more stack than `apply` and its destructor.
template <needs_undo M> class undo_log<M> {
  using code = machine_code<M>;

public:
  [[nodiscard]] expected<bytes> apply(M& machine, const bytes& command, const applied_at& at,
                                      std::uint32_t fields, bytes_pool* pool,
                                      std::uint32_t protocol) {
    prepare(machine);
    auto reply = code::apply(machine, command, at, fields, pool);
    conclude(machine, command, at, fields,
             !reply && reply.error().code == errc::rejected ? protocol : 0);
    return reply;
  }

  /// A transaction may catch any exception of this function, and continue.
  template <class C>
  [[nodiscard]] typename C::reply apply_step(M& machine, const C& what, const bytes& encoded,
                                             const applied_at& at, std::uint32_t fields,
                                             std::uint32_t protocol) {
    prepare(machine);
    try {
      auto reply = apply_decoded(machine, what, at);
      conclude(machine, encoded, at, fields, 0);
      return reply;
    } catch (const refusal&) {
      conclude(machine, encoded, at, fields, protocol);
      throw;
    } catch (...) {
      forget();
      throw;
    }
  }

  [[nodiscard]] std::optional<bytes> expire(M& machine, const applied_at& at,
                                            wire::field_versions fields) {
    begin_step();
    auto results = code::expire(machine, at, fields);
    if (results)
      remember(0, [at, fields](M& older) { std::ignore = code::expire(older, at, fields); });
    return results;
  }

  [[nodiscard]] std::optional<bytes> end_sessions(M& machine, std::span<const session_id> ended,
                                                  const applied_at& at,
                                                  wire::field_versions fields) {
    begin_step();
    auto results = code::end_sessions(machine, ended, at, fields);
    if (results)
      remember(ended.size_bytes(),
               [all = std::vector(ended.begin(), ended.end()), at, fields](M& older) {
                 std::ignore = code::end_sessions(older, all, at, fields);
               });
    return results;
  }

  void forget() {
    steps_.clear();
    commands_.clear();
    is_stale_ = true;
  }

  void measure(usage_meter to) const {
    if (copy_time_ >= slow_copy)
      to.add("machine", "refusal_milliseconds",
             static_cast<std::uint64_t>(copy_time_ / std::chrono::milliseconds{1}));
  }

private:
  using clock = std::chrono::steady_clock;
  using nanoseconds = std::chrono::nanoseconds;

  struct step {
    applied_at at = {};
    std::uint32_t fields = 0;
    std::uint32_t transaction_fields = fields_of_transaction;
    std::size_t size = 0;                               ///< of its command in `commands_`
    std::move_only_function<void(M&)> repeat = nullptr; ///< null: the step is a command
  };

  /// The copy is renewed once the steps have paid for its time. A step pays `step_share`, a
  /// nanosecond for each byte, and a tenth of its own time. That bounds the time of an undo too.
  static constexpr nanoseconds step_share{100};
  static constexpr nanoseconds least_shares = 10'000 * step_share;
  static constexpr std::size_t steps_per_sample = 20;
  static constexpr nanoseconds slow_copy = std::chrono::milliseconds{2};

  void prepare(const M& now) {
    if (std::exchange(is_stale_, false))
      deep_stack::run([&] { renew(now); });
    begin_step();
  }

  void renew(const M& now) {
    const auto time_copy = [&] {
      const auto began = clock::now();
      older_ = now;
      return nanoseconds{clock::now() - began};
    };
    auto time = time_copy();
    if (time >= slow_copy && copy_time_ < slow_copy) // the thread may only have been suspended
      time = std::min(time, time_copy());
    copy_time_ = time;
    shares_ = {};
  }

  [[nodiscard]] bool is_sampled() const { return (steps_.size() + 1) % steps_per_sample == 0; }

  void begin_step() {
    if (is_sampled())
      sample_began_ = clock::now();
  }

  /// `refused_in` is the protocol version if the command was refused, and otherwise 0.
  void conclude(M& machine, const bytes& command, const applied_at& at, std::uint32_t fields,
                std::uint32_t refused_in) {
    if (refused_in >= undone_refusals_since)
      return undo(machine);
    if (!pay_for_step(command.size()))
      return;
    // A shared command would keep the node from reusing its buffers.
    commands_.append_range(command.view());
    steps_.push_back({.at = at, .fields = fields, .size = command.size()});
  }

  void remember(std::size_t size, std::move_only_function<void(M&)> repeat) {
    if (pay_for_step(size))
      steps_.push_back({.repeat = std::move(repeat)});
  }

  /// Returns false if the next command will renew the copy, so that the step is needless.
  [[nodiscard]] bool pay_for_step(std::size_t size) {
    shares_ += step_share + nanoseconds{size};
    if (is_sampled())
      shares_ += (clock::now() - sample_began_) * static_cast<int>(steps_per_sample / 10);
    if (shares_ > std::max(least_shares, copy_time_))
      forget();
    return !is_stale_;
  }

  void undo(M& now) {
    const auto outer = fields_of_transaction;
    for (std::size_t next = 0; auto& one : steps_) {
      fields_of_transaction = one.transaction_fields;
      const bytes command{std::span<const std::byte>{commands_}.subspan(next, one.size)};
      next += one.size;
      if (one.repeat)
        one.repeat(older_.value());
      else
        std::ignore = code::apply(older_.value(), command, one.at, one.fields, nullptr);
    }
    fields_of_transaction = outer;
    steps_.clear();
    commands_.clear();
    shares_ = {};
    deep_stack::run([&] { now = older_.value(); });
  }

  std::optional<M> older_;
  std::vector<step> steps_; ///< lead from `older_` to the present state, unless `is_stale_`
  std::vector<std::byte> commands_;
  bool is_stale_ = true;
  nanoseconds copy_time_{0};
  nanoseconds shares_{0};
  clock::time_point sample_began_;
};

} // namespace understudy::detail
