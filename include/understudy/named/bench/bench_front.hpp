// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the actors by which handlers on a test bench reach the state machine and other names.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/mistakes.hpp>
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
    understudy::detail::tolerate_mistakes(*this);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations" // CAF 0.17 has no other way
    set_default_handler(default_handler{[this](caf::scheduled_actor*, auto&) {
      auto& message = *current_mailbox_element();
      take_(message, make_response_promise());
      return caf::delegated<caf::message>{};
    }});
#pragma GCC diagnostic pop
    return {[](const actor_task&) {}}; // an actor without a handler would end at once
  }

private:
  taker take_;
};

} // namespace understudy::structures::detail
