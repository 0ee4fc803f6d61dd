// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides a lock that this process holds, and that renews itself by the rules of
/// `structures/contender.hpp`.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/deferred_call.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/api/receiver.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>
#include <understudy/detail/structures/leases/lease_calls.hpp>
#include <understudy/detail/structures/leases/lease_clock.hpp>
#include <understudy/structures/lease.hpp>

#include <atomic>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

namespace understudy::structures {

/// The message of `held_lock::notify`.
struct lock_lost {
  fencing_token token = {};
  failure why = {};

  template <class Archive> void serialize(Archive& archive) { archive(token, why); }
};

namespace detail {

/// A result that is set once, for any number of callbacks. Thread-safe.
class shared_result {
public:
  /// Only the first call has an effect.
  void set(const expected<void>& result) {
    std::unique_lock lock{mutex_};
    if (result_)
      return;
    result_ = result;
    const auto ready = std::exchange(waiting_, {});
    lock.unlock();
    for (const auto& then : ready)
      then(result);
  }

  void then(result_taker<void> callback) {
    std::unique_lock lock{mutex_};
    if (!result_)
      return waiting_.push_back(std::move(callback));
    lock.unlock();
    callback(*result_);
  }

private:
  std::mutex mutex_;
  std::optional<expected<void>> result_;
  std::vector<result_taker<void>> waiting_;
};

/// The state of a held lock, which its order writes.
struct lock_news {
  std::atomic<instant> held_until = instant::min(); ///< on the clock of `lease_clock_now`
  shared_result ended = {};
  shared_result released = {};

  /// `verdict` is the result of a release that has got its reply.
  void follow(const contender& state, const expected<void>& verdict = {}) {
    held_until = state.held_until();
    if (state.state() != contender::phase::holding)
      ended.set(state.why().code == errc::none ? expected<void>{} : std::unexpected{state.why()});
    if (state.state() == contender::phase::ended)
      released.set(state.may_have_lease()
                       ? fail_publicly(errc::outcome_unknown,
                                       state.with_last_failure("the release was not confirmed"))
                       : verdict);
  }

  /// Sets the results that are still open at the end of the order.
  void close() {
    held_until = instant::min();
    const auto why = fail_publicly(errc::stopped, "the node or client has stopped");
    ended.set(why);
    released.set(why);
  }
};

/// Releases a lock at the latest when it is destroyed.
class lock_owner {
public:
  lock_owner(const contender& state, std::shared_ptr<lock_news> shared, lease_link order)
      : holder{state.holder()}, token{state.token()}, news{std::move(shared)},
        order_{std::move(order)} {}
  lock_owner(const lock_owner&) = delete;
  lock_owner& operator=(const lock_owner&) = delete;
  ~lock_owner() { release(); }

  void release() {
    if (!is_released_.exchange(true))
      order_.release();
  }

  [[nodiscard]] interval time_left() const {
    const instant until = news->held_until;
    const auto now = lease_clock_now();
    return is_released_ || until <= now ? interval{0} : until - now;
  }

  const holder_id holder;
  const fencing_token token;
  const std::shared_ptr<lock_news> news;

private:
  lease_link order_;
  std::atomic<bool> is_released_ = false;
};

} // namespace detail

/// A permit of a lock, from `lock_client`. It is renewed until `release`, or until its last copy is
/// destroyed. Until then it is a handle of its node or client. Thread-safe.
///
/// A default-constructed `held_lock` behaves like a released lock without a token.
class held_lock {
public:
  held_lock() = default;
  explicit held_lock(std::shared_ptr<detail::lock_owner> owner) : owner_{std::move(owner)} {}

  [[nodiscard]] holder_id holder() const { return owner_ ? owner_->holder : holder_id{}; }

  /// Returns the token that guards the holder's writes. It needs no clock.
  [[nodiscard]] fencing_token token() const { return owner_ ? owner_->token : fencing_token{}; }

  /// Returns the time for which the permit is certainly held, while no clock is more than 5 % fast
  /// or slow. It reads the clock, so it is also correct after a pause of this process.
  [[nodiscard]] interval time_left() const { return owner_ ? owner_->time_left() : interval{0}; }

  /// Returns false if the lock may be lost. Call it before each effect that no token guards.
  [[nodiscard]] bool is_held() const { return time_left() > interval{0}; }

  /// Returns a future that is set when the lock is no longer held: without an error after a
  /// release, and with the reason if the lock may be lost. A lost lock is never renewed again.
  [[nodiscard]] std::future<expected<void>> ended() const {
    return detail::as_future<void>(awaiting{owner_ ? owner_->news : nullptr});
  }

  /// `ended` for a callback or a coroutine, which runs on `on`.
  auto async_ended(executor on) const {
    return detail::as_deferred<void>(std::move(on), awaiting{owner_ ? owner_->news : nullptr});
  }

  /// Sends `lock_lost` to an actor as soon as the lock may be lost.
  void notify(const receiver_of<lock_lost>& who) const {
    awaiting{owner_ ? owner_->news
                    : nullptr}([to = forget_type(who.actor()), held = token()](expected<void> how) {
      if (!how)
        post_from_outside(to, lock_lost{held, std::move(how.error())});
    });
  }

  /// Releases the lock for all copies. The future is set when the release is committed. After a
  /// failure the lock passes on at its deadline. Waiting for the future is optional.
  std::future<expected<void>> release() const { return detail::as_future<void>(releasing{owner_}); }

  /// `release` for a callback or a coroutine, which runs on `on`.
  auto async_release(executor on) const {
    return detail::as_deferred<void>(std::move(on), releasing{owner_});
  }

protected:
  /// Returns the function that releases the lock, for the taker of the result.
  [[nodiscard]] auto releaser() const { return releasing{owner_}; }

private:
  struct awaiting {
    std::shared_ptr<detail::lock_news> news;

    void operator()(result_taker<void> then) const {
      news ? news->ended.then(std::move(then)) : then({});
    }
  };

  struct releasing {
    std::shared_ptr<detail::lock_owner> owner;

    void operator()(result_taker<void> then) const {
      if (!owner)
        return then({});
      owner->release();
      owner->news->released.then(std::move(then));
    }
  };

  std::shared_ptr<detail::lock_owner> owner_;
};

} // namespace understudy::structures

UNDERSTUDY_LIBRARY_MESSAGES(understudy::structures::held_lock, understudy::structures::lock_lost)
