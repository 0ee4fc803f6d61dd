// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the raft core's actor, which keeps the log, votes and replicates.

#include <understudy/detail/engine/raft_core/core.hpp>
#include <understudy/detail/runtime/actors/member_handles.hpp>
#include <understudy/detail/runtime/actors/shell/shell.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

namespace understudy {

/// The shell around a node's raft core. It also lets handles request a snapshot and read the core.
class core_actor : public basic_shell<raft_core> {
public:
  using handle_type = core_handle;

  using basic_shell::basic_shell;

  caf::behavior make_behavior() override {
    return handlers_for<handle_type>(
        [this](core_control& control) { control.what.visit([this](auto& m) { this->serve(m); }); });
  }

  [[nodiscard]] const char* name() const override { return "understudy.core_actor"; }

private:
  void serve(const core_look_from_outside& wish) {
    use<raft_core>([&](raft_core& it, instant, outbox&) { wish.look(it); });
  }

  void serve(snapshot_from_outside& wish) {
    if (closed_)
      return;
    const ticket id{++last_};
    orders_.emplace(id, std::move(wish.slot));
    tell(order_snapshot{id});
  }

  bool take(sibling_message& notice) override {
    auto* carried_out = notice.as<order_done>();
    if (!carried_out)
      return false;
    if (auto waiting = orders_.extract(carried_out->id))
      waiting.mapped()->answer(std::move(carried_out->result));
    return true;
  }

  void closing() override { ending(); }

  void ending() override {
    closed_ = true;
    orders_.clear();
  }

  std::map<ticket, std::shared_ptr<result_slot<log_index>>> orders_;
  std::uint64_t last_ = 0;
  bool closed_ = false;
};

} // namespace understudy
