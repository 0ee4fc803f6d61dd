// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/caf_version.hpp>

#include <algorithm>
#include <cstddef>
#include <utility>

namespace understudy {

/// An `Actor` that runs on an event loop: in the thread that serves the sockets, as CAF's brokers
/// do. Messages between actors of one loop wake no thread.
///
/// After `messages_max` messages the loop serves its sockets and other actors before it continues
/// with this actor. So a full mailbox delays no heartbeat.
template <class Actor> class on_loop final : public Actor {
public:
  static constexpr std::size_t messages_max = 256;

  /// `config` names the event loop.
  template <class... Args>
  explicit on_loop(caf::actor_config& config, Args&&... args)
      : Actor{config, std::forward<Args>(args)...}, loop_{this->context()} {}

  using Actor::enqueue;
  enqueue_result enqueue(caf::mailbox_element_ptr what, actor_runner*) override {
    return Actor::enqueue(std::move(what), loop_);
  }

  caf::resumable::subtype_t subtype() const noexcept override { return caf::resumable::io_actor; }

  caf::resumable::resume_result resume(actor_runner* by, std::size_t limit) override {
    return Actor::resume(by, std::min(limit, messages_max));
  }

private:
  actor_runner* const loop_;
};

/// Returns true if `actor` runs on an event loop.
[[nodiscard]] inline bool is_on_loop(const caf::scheduled_actor& actor) {
  return actor.subtype() == caf::resumable::io_actor;
}

} // namespace understudy
