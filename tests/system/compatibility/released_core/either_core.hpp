// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Replaces `raft_core` by a class that runs either today's core or that of the last release.
///
/// Include it before any header of the library, and link none of its archives.

#define raft_core newest_core
#include <understudy/detail/engine/raft_core/core.hpp>
#undef raft_core

#include <understudy/detail/testing/simulator/capacity.hpp>

#include <released/hints.hpp>
// The core needs the hints.
#include <released/core.hpp>

#include <concepts>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <variant>

namespace understudy {

/// Each start of a process draws its release. So a restart may be an update or a rollback.
class raft_core {
  using either = std::variant<newest_core, released::raft_core>;

  either core_;

  decltype(auto) ask(auto question) const { return std::visit(question, core_); }

  /// The released core writes the hints of protocol version 12, and its messages have that version.
  void step(outbox& out, auto action) {
    const auto before = out.letters.size();
    std::visit(action, core_);
    if (is_released())
      for (auto& one : std::span{out.letters}.subspan(before))
        one.what = testing::detail::as_received(one.what, protocol::version_12::number);
  }

public:
  using peer_messages = newest_core::peer_messages;
  using notices = newest_core::notices;

  /// The part of `leading` that the simulator reads.
  struct leader {
    const either* core;

    [[nodiscard]] const auto& peers() const {
      return *std::visit([](const auto& c) { return &c.leadership()->peers(); }, *core);
    }

    [[nodiscard]] bool leased(const core_state& state, instant now) const {
      return std::visit([&](const auto& c) { return c.leadership()->leased(state, now); }, *core);
    }
  };

  raft_core(member_id self, const core_inputs& options, std::uint64_t seed,
            const recovered_state& found = {})
      : core_{seed % 2 == 0 ? either{std::in_place_index<0>, self, options, seed, found}
                            : either{std::in_place_index<1>, self, options, seed, found}} {}

  [[nodiscard]] bool is_released() const { return core_.index() == 1; }

  template <class M> void on(member_id from, M& what, instant now, outbox& out) {
    if (is_released()) {
      what = testing::detail::as_received(what, protocol::version_12::number).template get<M>();
      if constexpr (std::same_as<M, append_reply>)
        protocol::version_12::pack(what);
    }
    step(out, [&](auto& c) { c.on(from, what, now, out); });
  }

  void on(auto& what, instant now, outbox& out) {
    step(out, [&](auto& c) { c.on(what, now, out); });
  }

  void wake(instant now, outbox& out) {
    step(out, [&](auto& c) { c.wake(now, out); });
  }

  void settle(instant now, outbox& out) {
    step(out, [&](auto& c) { c.settle(now, out); });
  }

  [[nodiscard]] const core_state& state() const {
    return *ask([](const auto& c) { return &c.state(); });
  }

  [[nodiscard]] const pull_server& pulls() const {
    return *ask([](const auto& c) { return &c.pulls(); });
  }

  [[nodiscard]] log_index heard_commit() const {
    return ask([](const auto& c) { return c.heard_commit(); });
  }

  [[nodiscard]] bool leads() const {
    return ask([](const auto& c) { return c.leads(); });
  }

  [[nodiscard]] bool campaigning_now() const {
    return ask([](const auto& c) { return c.campaigning_now(); });
  }

  [[nodiscard]] std::optional<leader> leadership() const {
    return leads() ? std::optional{leader{&core_}} : std::nullopt;
  }

  [[nodiscard]] const raft_log& log() const { return state().log; }
  [[nodiscard]] ballot vote() const { return state().vote(); }
  [[nodiscard]] log_index commit() const { return state().commit(); }
  [[nodiscard]] log_index handed() const { return state().handed(); }
  [[nodiscard]] log_index durable() const { return state().durable.durable(); }
  [[nodiscard]] const auto& newest() const { return state().newest(); }
  [[nodiscard]] const auto& committed() const { return state().committed(); }
  [[nodiscard]] const auto& image() const { return state().image; }
};

} // namespace understudy
