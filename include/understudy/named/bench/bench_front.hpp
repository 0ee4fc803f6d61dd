// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the actors by which handlers on a test bench reach the state machine and other names.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>

#include <functional>
#include <utility>

namespace understudy::structures::detail {

/// Passes each message to a function, with the promise of its reply.
class bench_front final : public caf::event_based_actor {
public:
  using taker = std::function<void(caf::mailbox_element&, caf::response_promise)>;

  bench_front(caf::actor_config& config, taker take)
      : caf::event_based_actor(config), take_{std::move(take)} {}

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
};

} // namespace understudy::structures::detail
