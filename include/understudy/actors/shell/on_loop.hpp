// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/actors/shell/rationed_mailbox.hpp>
#include <understudy/api/caf_version.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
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

#if UNDERSTUDY_CAF_EVENTS
  /// `config` names the event loop.
  template <class... Args>
  explicit on_loop(caf::actor_config& config, Args&&... args)
      : Actor{detail::rationed_mailbox::install(config), std::forward<Args>(args)...},
        loop_{config.sched} {}

  actor_runner* pinned_scheduler() const noexcept override { return loop_; }

  void resume(actor_runner* by, std::uint64_t event) override {
    auto& messages = static_cast<detail::rationed_mailbox&>(this->mailbox());
    messages.begin_run(messages_max);
    Actor::resume(by, event);
    if (messages.interrupted())
      loop_->delay({this, caf::add_ref}, caf::resumable::default_event_id);
  }
#else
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
#endif

private:
  actor_runner* const loop_;
};

/// Returns true if `actor` runs on an event loop.
[[nodiscard]] inline bool is_on_loop(const caf::scheduled_actor& actor) {
#if UNDERSTUDY_CAF_EVENTS
  return actor.pinned_scheduler() != nullptr;
#else
  return actor.subtype() == caf::resumable::io_actor;
#endif
}

} // namespace understudy
