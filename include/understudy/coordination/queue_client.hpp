// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Waits for jobs without polling. docs/developing/structures.md is the manual.
///
/// \code
///   const queue_client work{system, node};
///   while (const auto job = work.take({.keys = {"mail"}}).get()) {
///     send_mail(job->payload());
///     job->acknowledge();
///   }
/// \endcode

#include <understudy/api/caf_version.hpp>
#include <understudy/coordination/held_job.hpp>
#include <understudy/detail/structures/leases/job_orders.hpp>
#include <understudy/detail/structures/leases/lease_calls.hpp>
#include <understudy/detail/structures/leases/lease_gateway.hpp>
#include <understudy/structures/lease_request.hpp>
#include <understudy/structures/queue.hpp>

#include <future>
#include <stop_token>
#include <string>
#include <utility>

namespace understudy::structures {

/// Claims the jobs of a `queue<Payload, Key>`. Each request is a worker of its own. Requests for
/// several queues or several jobs need version 2 of the queue.
///
/// A client and its open requests are handles of their node or client. Every call is thread-safe
/// and non-blocking.
template <class Payload = std::string, class Key = std::string> class queue_client {
  using jobs = queue<Payload, Key>;
  using plain_order = detail::job_order<jobs, job_request<Key>, typename jobs::job>;
  using work_order = detail::job_order<jobs, work_request<Key>, held_job<Payload, Key>>;
  using batch_order = detail::job_order<jobs, batch_request<Key>, job_batch<Payload, Key>>;

public:
  using job = typename jobs::job;

  /// Replies to each request as the functions below do, or with an error for `as_failure`.
  using gateway_type = caf::typed_actor<handles<job, job_request<Key>>,
                                        handles<held_job<Payload, Key>, work_request<Key>>,
                                        handles<job_batch<Payload, Key>, batch_request<Key>>>;
  /// The part of `gateway_type` that takes a `job_request`.
  using actor_type = caf::typed_actor<handles<job, job_request<Key>>>;

  /// `from` is a node or a client of the queue, or such a member of a combined state machine.
  queue_client(caf::actor_system& system, const caller<queue<Payload, Key>>& from)
      : calls_{system, detail::lease_source{from}} {}

  /// Waits in line for a job. Fails as `lock_client::acquire` does. After a failure the client
  /// returns a job that it may have got, and that attempt does not count.
  [[nodiscard]] std::future<expected<held_job<Payload, Key>>>
  take(const work_request<Key>& request, const std::stop_token& stop = {}) const {
    return calls_.template future<work_order>(request, stop);
  }

  /// `take` for a callback or a coroutine, which runs on `on`.
  auto async_take(executor on, const work_request<Key>& request,
                  const std::stop_token& stop = {}) const {
    return calls_.template deferred<work_order>(std::move(on), request, stop);
  }

  /// Waits as `take` does, and claims several jobs with one command.
  [[nodiscard]] std::future<expected<job_batch<Payload, Key>>>
  take_many(const batch_request<Key>& request, const std::stop_token& stop = {}) const {
    return calls_.template future<batch_order>(request, stop);
  }

  /// `take_many` for a callback or a coroutine, which runs on `on`.
  auto async_take_many(executor on, const batch_request<Key>& request,
                       const std::stop_token& stop = {}) const {
    return calls_.template deferred<batch_order>(std::move(on), request, stop);
  }

  /// Waits as `take` does, and claims the job for `request.timeout`. The worker then submits
  /// `acknowledge`, `retry` or `extend` itself. A reply that is dropped costs an attempt.
  [[nodiscard]] std::future<expected<job>> claim(const job_request<Key>& request,
                                                 const std::stop_token& stop = {}) const {
    return calls_.template future<plain_order>(request, stop);
  }

  /// `claim` for a callback or a coroutine, which runs on `on`.
  auto async_claim(executor on, const job_request<Key>& request,
                   const std::stop_token& stop = {}) const {
    return calls_.template deferred<plain_order>(std::move(on), request, stop);
  }

  /// Starts an actor that takes requests. It cancels the waits of a sender that ends.
  [[nodiscard]] gateway_type spawn_actor() const {
    return caf::actor_cast<gateway_type>(
        detail::spawn_gateway<plain_order, work_order, batch_order>(calls_));
  }

private:
  detail::lease_calls calls_;
};

} // namespace understudy::structures

#ifdef UNDERSTUDY_COMPILED
namespace understudy::structures::detail {

using text_job_order = job_order<queue<>, job_request<>, queue<>::job>;
using text_work_order = job_order<queue<>, work_request<>, held_job<>>;
using text_batch_order = job_order<queue<>, batch_request<>, job_batch<>>;

UNDERSTUDY_DECLARE_INSTANCE(add_granted<queue<>>);
UNDERSTUDY_DECLARE_INSTANCE(begin_order<text_job_order>);
UNDERSTUDY_DECLARE_INSTANCE(begin_order<text_work_order>);
UNDERSTUDY_DECLARE_INSTANCE(begin_order<text_batch_order>);
#if !UNDERSTUDY_CAF_1 // see `has_compiled_messages`
UNDERSTUDY_DECLARE_INSTANCE(spawn_gateway<text_job_order, text_work_order, text_batch_order>);
#endif

} // namespace understudy::structures::detail
#endif
