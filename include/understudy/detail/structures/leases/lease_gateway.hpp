// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Offers the wait for a lock or a job to actors.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/api/receiver.hpp>
#include <understudy/detail/runtime/api/mistakes.hpp>
#include <understudy/detail/structures/leases/lease_calls.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <stop_token>
#include <utility>

namespace understudy::structures::detail {

/// Returns a token that is stopped when an actor ends.
///
/// CAF keeps a monitor until its actor ends. So all requests and gateways share one for each actor.
[[nodiscard]] inline std::stop_token end_of(const any_actor& whom) {
  struct registry {
    std::mutex mutex;
    std::map<const void*, std::stop_token> tokens;
  };
  static auto* const all = new registry; // actors may end after `main`
  std::unique_lock lock{all->mutex};
  if (const auto found = all->tokens.find(whom.get()); found != all->tokens.end())
    return found->second;
  const std::stop_source ended;
  all->tokens.emplace(whom.get(), ended.get_token());
  lock.unlock();
  whom->get()->attach_functor([ended, address = whom.get()] {
    std::stop_source{ended}.request_stop();
    const std::lock_guard erasing{all->mutex};
    all->tokens.erase(address);
  });
  return ended.get_token();
}

/// Takes the requests of `Orders` from actors. A wait ends with its sender, or with the gateway.
template <class... Orders> class lease_gateway final : public caf::event_based_actor {
public:
  lease_gateway(caf::actor_config& config, lease_calls calls)
      : caf::event_based_actor(config), calls_{std::move(calls)} {}

  caf::behavior make_behavior() override {
    using types
        = understudy::detail::message_list<typename Orders::request..., typename Orders::result...>;
    if constexpr (!understudy::detail::are_messages<types>)
      return {};
    else
      return chain([](actor_task& task) { task.run(); }, handler_for<Orders>()...,
                   understudy::detail::tolerate_mistakes(*this, calls_->mistakes()));
  }

  void on_exit() override {
    for (auto& one : std::exchange(open_, {}))
      one.second.stop.request_stop();
    calls_.reset();
  }

  [[nodiscard]] const char* name() const override { return "understudy.lease_gateway"; }

private:
  struct open_request {
    caf::response_promise reply;
    std::stop_source stop;
    std::optional<std::stop_callback<std::function<void()>>> with_sender;
  };

  template <class Order> [[nodiscard]] auto handler_for() {
    return [this](const typename Order::request& what) -> caf::result<typename Order::result> {
      auto& added = open_[++last_];
      if (const auto& from = current_sender())
        added.with_sender.emplace(end_of(from),
                                  [stop = added.stop]() mutable { stop.request_stop(); });
      added.reply = make_response_promise();
      calls_
          ->template deferred<Order>(run_in(caf::actor_cast<caf::actor>(this)), what,
                                     added.stop.get_token())
          .then([this, number = last_](auto result) { this->finish(number, std::move(result)); });
      return added.reply;
    };
  }

  template <class Result> void finish(std::uint64_t number, expected<Result> result) {
    const auto ended = open_.extract(number);
    if (result)
      ended.mapped().reply.deliver(std::move(*result));
    else
      ended.mapped().reply.deliver(as_caf_error(result.error()));
  }

  std::optional<lease_calls> calls_;
  std::map<std::uint64_t, open_request> open_;
  std::uint64_t last_ = 0;
};

template <class... Orders> [[nodiscard]] caf::actor spawn_gateway(const lease_calls& calls) {
  return calls.system().spawn<lease_gateway<Orders...>>(calls);
}

} // namespace understudy::structures::detail
