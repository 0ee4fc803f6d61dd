// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the CAF actor that serves one name.
///
/// For a blocking handler, the actor leaves CAF's scheduler without reading its mailbox. CAF takes
/// it for a running actor, so none of its code runs until the thread of the pool brings it back. An
/// `await` would not suffice, because CAF 1.x handles system messages and actions meanwhile.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/detail/named/actors/host_link.hpp>
#include <understudy/detail/named/actors/serving_state.hpp>
#include <understudy/named/hosted_kind.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <stdexcept>
#include <utility>

namespace understudy::structures::detail {

/// Runs all functions of the application, from the constructor of the state to its destructor.
class serving_actor final : public caf::event_based_actor {
public:
  serving_actor(caf::actor_config& config, std::shared_ptr<host_link> to,
                std::shared_ptr<const hosted_kind> kind, std::optional<mail::payload> stored,
                std::uint32_t version)
      : caf::event_based_actor(config), link{std::move(to)}, kind_{std::move(kind)},
        stored_{std::move(stored)}, version_{version} {}

  void handle(mail::timed_work what, std::uint32_t version) {
    if (!link->is_held()) { // such as after a pause of this process
      link->clock.reset();  // so the host counts no attempt
      return quit();
    }
    state_->begin_run(std::move(what), version);
  }

  /// Only the start of a `resume` can begin a blocking handler. So this causes a further `resume`
  /// if the grant has arrived during the present one.
  void on_grant() {
    if (!state_->blocked || !link->grant.is_open())
      return;
    if (!link->is_held())
      return quit();
    post_to_self_at(*this, clock().now(), actor_task{[this] { on_grant(); }});
  }

  caf::behavior make_behavior() override {
    if (!link->is_held())
      return {};
    link->clock.enter(clock().now());
    set_exception_handler([this](std::exception_ptr& thrown) {
      auto why = error_for(thrown);
      if (state_ && state_->effects && state_->effects->again.needs_calendar)
        state_->conclude(); // `me.now()` in a callback of CAF counts no failure
      return why;
    });
    const bool is_always_on
        = std::ranges::contains(kind_->options.always_on, mail::name_in(link->name));
    while (kind_->previous && version_ < kind_->types->struct_since)
      kind_ = {kind_, kind_->previous.get()};
    const bool only_converts
        = !is_always_on && stored_ && stored_->version < kind_->types->struct_since;
    state_ = std::make_shared<serving_state>(*kind_, *this, link, version_,
                                             std::exchange(stored_, std::nullopt));
    const bool serves = kind_->long_form && !only_converts && state_->conversion_error.empty();
    auto handlers = serves ? kind_->long_form->make(*state_)
                           : caf::behavior{[](actor_task& task) { task.run(); }};
    link->clock.leave(clock().now());
    if (serves && !state_->has_behavior)
      throw std::logic_error{"its function must return the result of named::behavior"};
    return handlers;
  }

  caf::resumable::resume_result resume(actor_runner* by, std::size_t limit) override {
    if (begin_blocking())
      return caf::resumable::awaiting_message;
    const understudy::detail::handler_scope runs{*link};
    return caf::event_based_actor::resume(by, limit);
  }

  void on_exit() override {
    if (state_) {
      state_->drop_task();
      state_->current.calling = {}; // a late result then finds nothing
      state_->blocked.reset();      // its handler has a copy of `me`
      state_->has_behavior = false; // such a copy can outlive this actor
    }
    state_ = nullptr;
    kind_ = nullptr;
  }

  [[nodiscard]] const char* name() const override { return "understudy.named_actor"; }

  const std::shared_ptr<host_link> link;

private:
  /// Returns true if a thread of the pool has taken over this actor.
  [[nodiscard]] bool begin_blocking() {
    if (!state_ || !state_->blocked || !link->is_held())
      return false;
    const auto thread = link->grant.exchange({});
    if (!thread)
      return false;
    state_->current.stop = thread->stop;
    link->clock.begin(clock().now());
    thread->run([this, own = forget_type(ctrl())] {
      post_from_outside(own, run_blocked());
      schedule_again();
    });
    return true;
  }

  /// Returns the task that ends the message.
  [[nodiscard]] actor_task run_blocked() {
    const understudy::detail::handler_scope runs{*link};
    auto call = *std::exchange(state_->blocked, std::nullopt);
    try {
      return {[got = call.run(), end = call.end]() mutable { end(std::move(got)); }};
    } catch (...) { // the task keeps the promise, which must end in this actor
      const auto why = error_for(std::current_exception());
      if (state_->current.decided) // such as by `value()` for the error of a request
        return {[why, end = call.end] { end(caf::make_message(why)); }};
      return {[this, why, end = call.end] { quit(why); }};
    }
  }

  /// The scheduler takes a reference to the actor.
  void schedule_again() {
#if UNDERSTUDY_CAF_1
    ref_resumable();
    system().scheduler().schedule(this);
#else
    intrusive_ptr_add_ref(ctrl());
    system().scheduler().enqueue(this);
#endif
  }

  [[nodiscard]] caf::error error_for(const std::exception_ptr& thrown) const {
    if (state_ && state_->current.decided)
      return as_caf_error({errc::rejected, state_->current.decided->reason});
    return as_caf_error({errc::rejected, reason_of(thrown)});
  }

  std::shared_ptr<const hosted_kind> kind_;
  std::optional<mail::payload> stored_;
  std::uint32_t version_;
  std::shared_ptr<serving_state> state_;
};

} // namespace understudy::structures::detail
