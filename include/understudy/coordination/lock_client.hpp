// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Waits for locks without polling, and renews them. docs/structures.md is the manual.
///
/// \code
///   const lock_client doors{system, node};
///   if (const auto held = doors.acquire({.key = "report", .wait = 1min}).get())
///     write_report(held->token());
/// \endcode

#include <understudy/api/caf_version.hpp>
#include <understudy/coordination/held_lock.hpp>
#include <understudy/coordination/lease_calls.hpp>
#include <understudy/structures/lease_request.hpp>
#include <understudy/structures/locks.hpp>

#include <functional>
#include <future>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

namespace understudy::structures {

namespace detail {

/// Passes the state of a contender to its `held_lock`.
template <class Key>
class lock_order final : public typed_order<locks<Key>, lock_request<Key>, held_lock> {
public:
  using typed_order<locks<Key>, lock_request<Key>, held_lock>::typed_order;

  ~lock_order() override {
    news_->held_until = instant::min();
    const auto why = fail(errc::stopped, "the node or client has stopped");
    news_->ended.set(why);
    news_->released.set(why);
  }

  void send(holder_id who, const lease_call& call, const executor& on,
            result_taker<lease_reply> then) override {
    this->submit(who, call, on, then, [](const auto&) {});
  }

  bool report(holder_id who, const contender& state, std::function<void()> release) override {
    news_->held_until = state.held_until();
    if (state.state() == contender::phase::holding) {
      if (!std::exchange(was_granted_, true))
        this->finish(
            held_lock{std::make_shared<lock_owner>(who, state.token(), news_, std::move(release))});
      return true;
    }
    this->fail_wait(state.why());
    news_->ended.set(state.why().code == errc::none ? expected<void>{}
                                                    : tl::unexpected{state.why()});
    if (state.state() == contender::phase::ended)
      news_->released.set(state.may_have_lease()
                              ? fail(errc::outcome_unknown, "the release got no reply")
                              : expected<void>{});
    return true;
  }

private:
  std::shared_ptr<lock_news> news_ = std::make_shared<lock_news>();
  bool was_granted_ = false;
};

} // namespace detail

/// Acquires the locks of a `locks<Key>`. Each request is a holder of its own, so a lock is not
/// reentrant. All requests of a client and its copies share one actor and one watcher.
///
/// A client and its open requests are handles of their node or client. Every call is thread-safe
/// and non-blocking.
template <class Key = std::string> class lock_client {
  using calls = detail::lease_calls<lock_request<Key>, held_lock>;

public:
  /// Replies to a `lock_request<Key>` with a `held_lock`, or with an error for `as_failure`.
  using actor_type = typename calls::actor_type;

  /// `from` is a node or a client of `locks<Key>`, or such a member of a combined state machine.
  lock_client(caf::actor_system& system, const caller<locks<Key>>& from)
      : calls_{calls::template of<detail::lock_order<Key>>(system, from)} {}

  /// Waits in line for a permit, also through changes of the leader. Fails with `timed_out` after
  /// `request.wait`, with `stopped` after `stop` or at the end of the node, and with `rejected` for
  /// an invalid request or at a limit. After a failure the client releases what it may have got.
  [[nodiscard]] std::future<expected<held_lock>> acquire(const lock_request<Key>& request,
                                                         const std::stop_token& stop = {}) const {
    return calls_.future(request, stop);
  }

  /// `acquire` for a callback or a coroutine, which runs on `on`.
  auto async_acquire(executor on, const lock_request<Key>& request,
                     const std::stop_token& stop = {}) const {
    return calls_.deferred(std::move(on), request, stop);
  }

  /// Starts an actor that takes requests. It cancels the waits of a sender that ends.
  [[nodiscard]] actor_type spawn_actor() const { return calls_.spawn_actor(); }

private:
  calls calls_;
};

} // namespace understudy::structures
