// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets typed and untyped actors of the application receive events, changes and callbacks.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/deferred_call.hpp>
#include <understudy/api/public_messages.hpp>

#include <concepts>
#include <functional>
#include <utility>

namespace understudy {

/// Any actor that takes `Message`. A typed actor without that signature does not compile.
template <class Message> class receiver_of {
  using typed = caf::typed_actor<handles<void, Message>>;

public:
  template <std::convertible_to<caf::actor> Handle>
  // NOLINTNEXTLINE(bugprone-forwarding-reference-overload): the constraint excludes this class
  receiver_of(Handle&& who) : actor_(std::forward<Handle>(who)) {}

  template <class Handle>
    requires(!std::convertible_to<Handle, caf::actor> && std::constructible_from<typed, Handle>)
  // NOLINTNEXTLINE(bugprone-forwarding-reference-overload): the constraint excludes this class
  receiver_of(Handle&& who)
      : actor_{caf::actor_cast<caf::actor>(typed(std::forward<Handle>(who)))} {}

  [[nodiscard]] const caf::actor& actor() const { return actor_; }

private:
  caf::actor actor_;
};

/// Returns an executor that sends each callback to `who` as an `actor_task`. Callbacks are dropped
/// once the actor has ended. The executor keeps the actor alive, as a handle does.
[[nodiscard]] inline executor run_in(const receiver_of<actor_task>& who) {
  return [to = forget_type(who.actor())](std::function<void()> task) {
    post_from_outside(to, actor_task{std::move(task)});
  };
}

} // namespace understudy
