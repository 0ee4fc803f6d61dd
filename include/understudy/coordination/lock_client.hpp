// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Waits for locks without polling, and renews them. docs/developing/structures.md is the manual.
///
/// \code
///   const lock_client doors{system, node};
///   if (const auto held = doors.acquire({.key = "report", .wait = 1min}).get())
///     write_report(held->token());
/// \endcode

#include <understudy/api/caf_version.hpp>
#include <understudy/coordination/held_lock.hpp>
#include <understudy/detail/structures/leases/lease_calls.hpp>
#include <understudy/detail/structures/leases/lease_gateway.hpp>
#include <understudy/detail/structures/leases/lock_calls.hpp>
#include <understudy/structures/lease_request.hpp>
#include <understudy/structures/locks.hpp>

#include <future>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

namespace understudy::structures {

namespace detail {

/// Passes the state of a contender to its `held_lock`.
template <class Key> class lock_order final : public waiting_order<held_lock> {
public:
  using request = lock_request<Key>;
  using result = held_lock;

  lock_order(request what, result_taker<result> then)
      : waiting_order{std::move(then)}, request_{std::move(what)} {}

  ~lock_order() override { news_->close(); }

  [[nodiscard]] contender_terms terms() const { return {request_.lease, request_.wait}; }
  [[nodiscard]] complaint check() const { return std::nullopt; }

  void send(const lease_call& call, const lease_link& own) override {
    send_lock_call<locks<Key>>(request_, call, own);
  }

  bool report(const contender& state, const lease_link& own) override {
    news_->follow(state);
    if (state.state() != contender::phase::holding)
      fail_wait(state.why());
    else if (!std::exchange(was_granted_, true))
      finish(held_lock{std::make_shared<lock_owner>(state, news_, own)});
    return true;
  }

private:
  request request_;
  std::shared_ptr<lock_news> news_ = std::make_shared<lock_news>();
  bool was_granted_ = false;
};

} // namespace detail

/// Acquires the locks of a `locks<Key>`. Each request is a holder of its own, so a lock is not
/// reentrant. One thread of the library renews all leases of an actor system.
///
/// A client and its open requests are handles of their node or client. Every call is thread-safe
/// and non-blocking.
template <class Key = std::string> class lock_client {
  using order = detail::lock_order<Key>;

public:
  /// Replies to a `lock_request<Key>` with a `held_lock`, or with an error for `as_failure`.
  using actor_type = caf::typed_actor<handles<held_lock, lock_request<Key>>>;

  /// `from` is a node or a client of `locks<Key>`, or such a member of a combined state machine.
  lock_client(caf::actor_system& system, const caller<locks<Key>>& from)
      : calls_{system, detail::lease_source{from}} {}

  /// Waits in line for a permit, also through changes of the leader. Fails with `timed_out` after
  /// `request.wait`, with `stopped` after `stop` or at the end of the node, and with `rejected` for
  /// an invalid request or at a limit. After a failure the client releases what it may have got.
  [[nodiscard]] std::future<expected<held_lock>> acquire(const lock_request<Key>& request,
                                                         const std::stop_token& stop = {}) const {
    return calls_.template future<order>(request, stop);
  }

  /// `acquire` for a callback or a coroutine, which runs on `on`.
  auto async_acquire(executor on, const lock_request<Key>& request,
                     const std::stop_token& stop = {}) const {
    return calls_.template deferred<order>(std::move(on), request, stop);
  }

  /// Starts an actor that takes requests. It cancels the waits of a sender that ends.
  [[nodiscard]] actor_type spawn_actor() const {
    return caf::actor_cast<actor_type>(detail::spawn_gateway<order>(calls_));
  }

private:
  detail::lease_calls calls_;
};

} // namespace understudy::structures

#ifdef UNDERSTUDY_COMPILED
namespace understudy::structures::detail {

UNDERSTUDY_DECLARE_INSTANCE(begin_order<lock_order<std::string>>);
#if !UNDERSTUDY_CAF_1 // see `has_compiled_messages`
UNDERSTUDY_DECLARE_INSTANCE(spawn_gateway<lock_order<std::string>>);
#endif

} // namespace understudy::structures::detail
#endif
