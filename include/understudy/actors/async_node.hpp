// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/actors/async_calls.hpp>
#include <understudy/actors/leave_result.hpp>
#include <understudy/actors/node_body.hpp>
#include <understudy/core/roster_change.hpp>

#include <cstdint>
#include <utility>

namespace understudy {

/// Adds a node's admin requests to `async_calls`. Made by `node::async`, and documented at `node`.
template <state_machine M> class async_node : public async_calls<M> {
public:
  explicit async_node(async_calls<M> calls) : async_calls<M>{std::move(calls)} {}

  auto evict(member_id who) const { return give(mark_member{who, standing::evicted}); }
  auto pin(member_id who) const { return give(pin_member{who, true}); }
  auto unpin(member_id who) const { return give(pin_member{who, false}); }
  auto change_settings(const settings& rules) const { return give(set_rules{rules}); }
  auto transfer_leadership(member_id to = {}) const {
    return give(understudy::transfer_leadership{to});
  }
  auto use_machine_version(std::uint32_t version) const {
    return give(understudy::use_machine_version{version});
  }

  auto leave(interval limit = {}) const { return end(limit, false); }
  auto shut_down(interval limit = {}) const { return end(limit, true); }

  auto snapshot_now() const {
    return this->template ask<log_index>(
        [](const node_body& body, auto then) { body.snapshot_now(std::move(then)); });
  }

private:
  auto give(order what) const {
    return this->template ask<log_index>(
        [what = std::move(what)](const node_body& body, auto then) {
          body.give_order(what, std::move(then));
        });
  }

  auto end(interval limit, bool keep_seat) const {
    return this->template ask<leave_result>(
        [=](const node_body& body, auto then) { body.leave(limit, keep_seat, std::move(then)); });
  }
};

} // namespace understudy
