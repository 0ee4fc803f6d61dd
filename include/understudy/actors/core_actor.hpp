// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/actors/shell/control.hpp>
#include <understudy/actors/shell/shell.hpp>
#include <understudy/raft/core.hpp>

#include <map>
#include <memory>
#include <utility>

namespace understudy {

/// The shell around a node's raft core. It also lets handles request a snapshot and read the core.
class core_actor : public basic_shell<core_actor, raft_core> {
  using super = basic_shell<core_actor, raft_core>;
  friend typename super::work;

public:
  using super::super;

  [[nodiscard]] const char* name() const override { return "understudy.core_actor"; }

private:
  bool obeys(node_control& what) {
    if (auto* wish = what.as<snapshot_from_outside>())
      take_order(std::move(wish->slot));
    else if (auto* look = what.as<core_look_from_outside>())
      this->template use<raft_core>([&](raft_core& it, instant, outbox&) { look->look(it); });
    else
      return false;
    return true;
  }

  void take_order(std::shared_ptr<result_slot<log_index>> slot) {
    if (closed_)
      return;
    const ticket id{++last_};
    orders_.emplace(id, std::move(slot));
    this->tell(order_snapshot{id});
  }

  bool take(sibling_message& notice) {
    auto* carried_out = notice.as<order_done>();
    if (!carried_out)
      return false;
    if (auto waiting = orders_.extract(carried_out->id))
      waiting.mapped()->answer(std::move(carried_out->result));
    return true;
  }

  void closing() { ending(); }

  void ending() {
    closed_ = true;
    orders_.clear();
  }

  std::map<ticket, std::shared_ptr<result_slot<log_index>>> orders_;
  std::uint64_t last_ = 0;
  bool closed_ = false;
};

} // namespace understudy
