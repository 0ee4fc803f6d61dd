// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the actors by which handlers on a test bench reach the state machine and other names.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>

#include <functional>
#include <optional>
#include <utility>

namespace understudy::structures::detail {

/// Passes each message to a function, with the promise of its reply.
class bench_front final : public caf::event_based_actor {
public:
  using taker = std::function<void(caf::mailbox_element&, caf::response_promise)>;

  /// Runs in the thread of the sender, and returns the reason to refuse its message.
  using guard = std::function<std::optional<failure>(caf::mailbox_element&)>;

  bench_front(caf::actor_config& config, taker take, guard check)
      : caf::event_based_actor(config), take_{std::move(take)}, check_{std::move(check)} {}

  using caf::event_based_actor::enqueue;
  enqueue_result enqueue(caf::mailbox_element_ptr what, actor_runner* by) override {
    const auto why = check_ ? check_(*what) : std::nullopt;
    if (!why)
      return caf::event_based_actor::enqueue(std::move(what), by);
    if (what->sender)
      what->sender->enqueue(understudy::detail::envelope(what->mid.response_id(), nullptr,
                                                         caf::make_message(as_caf_error(*why))),
                            nullptr);
    return static_cast<enqueue_result>(true);
  }

  [[nodiscard]] const char* name() const override { return "understudy.bench_front"; }

  caf::behavior make_behavior() override {
    const auto pass_on = [this]() -> caf::result<caf::message> {
      auto& message = *current_mailbox_element();
      take_(message, make_response_promise());
      return caf::delegated<caf::message>{};
    };
    return chain([](const actor_task&) {}, // an actor without a handler would end at once
                 understudy::detail::error_handler(*this, [](caf::error&) {}),
                 understudy::detail::default_handler(*this, pass_on));
  }

private:
  taker take_;
  guard check_;
};

} // namespace understudy::structures::detail
