// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Waits for jobs without polling. docs/structures.md is the manual.
///
/// \code
///   const queue_client work{system, node};
///   while (const auto job = work.claim({.key = "mail", .timeout = 1min}).get()) {
///     send_mail(job->payload);
///     node.submit(queue<>::acknowledge{"mail", job->token}).wait();
///   }
/// \endcode

#include <understudy/api/caf_version.hpp>
#include <understudy/coordination/lease_calls.hpp>
#include <understudy/structures/lease_request.hpp>
#include <understudy/structures/queue.hpp>

#include <concepts>
#include <functional>
#include <future>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

namespace understudy::structures {

namespace detail {

/// Hands over the job of the claim that has made its contender a holder.
template <class Queue, class Request = job_request<typename Queue::key_type>>
class job_order final : public typed_order<Queue, Request, typename Queue::job> {
public:
  using typed_order<Queue, Request, typename Queue::job>::typed_order;

  void send(holder_id who, const lease_call& call, const executor& on,
            result_taker<lease_reply> then) override {
    this->submit(who, call, on, then, [this]<class Reply>(Reply& reply) {
      if constexpr (std::same_as<Reply, typename Queue::claim_reply>)
        claimed_ = std::move(reply.claimed);
    });
  }

  bool report(holder_id, const contender& state, std::function<void()>) override {
    const bool holds = state.state() == contender::phase::holding;
    if (holds)
      this->finish(std::move(*claimed_));
    else
      this->fail_wait(state.why());
    return !holds;
  }

private:
  std::optional<typename Queue::job> claimed_;
};

} // namespace detail

/// Claims the jobs of a `queue<Payload, Key>`. Each request is a worker of its own, and gets one
/// job. All requests of a client and its copies share one actor and one watcher.
///
/// A client and its open requests are handles of their node or client. Every call is thread-safe
/// and non-blocking.
template <class Payload = std::string, class Key = std::string> class queue_client {
public:
  using job = typename queue<Payload, Key>::job;

private:
  using calls = detail::lease_calls<job_request<Key>, job>;

public:
  /// Replies to a `job_request<Key>` with a `job`, or with an error for `as_failure`.
  using actor_type = typename calls::actor_type;

  /// `from` is a node or a client of the queue, or such a member of a combined state machine.
  queue_client(caf::actor_system& system, const caller<queue<Payload, Key>>& from)
      : calls_{calls::template of<detail::job_order<queue<Payload, Key>>>(system, from)} {}

  /// Waits in line for a job, and claims it for `request.timeout`. The worker then submits
  /// `acknowledge`, `retry` or `extend`. Fails as `lock_client::acquire` does. After a failure the
  /// client returns a job that it may have got, and that attempt does not count.
  [[nodiscard]] std::future<expected<job>> claim(const job_request<Key>& request,
                                                 const std::stop_token& stop = {}) const {
    return calls_.future(request, stop);
  }

  /// `claim` for a callback or a coroutine, which runs on `on`.
  auto async_claim(executor on, const job_request<Key>& request,
                   const std::stop_token& stop = {}) const {
    return calls_.deferred(std::move(on), request, stop);
  }

  /// Starts an actor that takes requests. It cancels the waits of a sender that ends.
  [[nodiscard]] actor_type spawn_actor() const { return calls_.spawn_actor(); }

private:
  calls calls_;
};

} // namespace understudy::structures
