// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes the remains of a running node, without delaying its raft core.

#include <understudy/actors/node_actors.hpp>
#include <understudy/actors/shell/control.hpp>
#include <understudy/actors/shell/message_types.hpp>
#include <understudy/actors/shell/node_context.hpp>
#include <understudy/api/node_body.hpp>
#include <understudy/api/result_slot.hpp>
#include <understudy/raft/core.hpp>
#include <understudy/recovery/core_remains.hpp>

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <utility>

namespace understudy {

namespace detail {

/// Takes references to the data from the raft core, and calls `finish` in a thread of its own.
[[nodiscard]] inline std::future<expected<remains>>
ask_for_remains(const node_body& body, expected<remains> (unread_remains::*finish)() const,
                result_taker<remains> then = {}) {
  const auto slot = std::make_shared<result_slot<remains>>(
      failure{errc::stopped, "the node is stopped"}, std::move(then));
  auto result = slot->future();
  const auto look = [slot, finish, system = &body.system, self = body.id()](const raft_core& core) {
    auto found = std::make_shared<unread_remains>(remains_of(core, self));
    found->known.taken = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    system->spawn<caf::detached>([slot, finish, found = std::move(found)](caf::event_based_actor*) {
      slot->answer(std::invoke(finish, std::exchange(*found, {})));
    });
  };
  if (const auto now = body.newest(); !now->shared->closed)
    post_from_outside(now->engine->core, core_control{core_look_from_outside{look}});
  return result;
}

} // namespace detail

UNDERSTUDY_SEAM std::future<expected<remains>> node_body::look_at_remains() const {
  return detail::ask_for_remains(*this, &unread_remains::read);
}

UNDERSTUDY_SEAM std::future<expected<remains>>
node_body::open_remains(result_taker<remains> then) const {
  return detail::ask_for_remains(*this, &unread_remains::open, std::move(then));
}

} // namespace understudy
