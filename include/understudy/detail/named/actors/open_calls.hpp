// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tracks the calls for which the handlers of one named actor wait.

#include <understudy/core/request_body.hpp>
#include <understudy/detail/named/actors/blocking_pool.hpp>
#include <understudy/detail/named/actors/host_link.hpp>
#include <understudy/detail/named/mailboxes/letter_port.hpp>
#include <understudy/detail/named/sender/attempt_calls.hpp>
#include <understudy/detail/runtime/api/member_route.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <stop_token>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

using understudy::detail::attempt_calls;

/// Passes the results of its calls to a blocking handler. Thread-safe.
class call_inbox {
public:
  void add(std::function<void()> task) {
    const std::lock_guard lock{mutex_};
    tasks_.push_back(std::move(task));
    is_filled_.notify_one();
  }

  /// Returns false if it is still empty after `limit`, or at a request to `stop`.
  bool wait(const std::stop_token& stop, interval limit) {
    std::unique_lock lock{mutex_};
    const auto has_task = [this] { return !tasks_.empty(); };
    return limit > interval{0} ? is_filled_.wait_for(lock, stop, limit, has_task) : has_task();
  }

  void run() {
    std::unique_lock lock{mutex_};
    const auto all = std::exchange(tasks_, {});
    lock.unlock();
    for (const auto& one : all)
      one();
  }

private:
  std::mutex mutex_;
  std::condition_variable_any is_filled_;
  std::vector<std::function<void()>> tasks_;
};

/// Makes the calls of handlers, at a node or on the bench. Only `wait` blocks.
class call_port {
public:
  using taker = attempt_calls::taker;

  struct patience {
    std::stop_token stop = {};
    interval limit = duration_max;
    mail::address target = {}; ///< of a request
  };

  virtual ~call_port() = default;

  /// Returns the member with the `mailboxes` of this host.
  [[nodiscard]] virtual understudy::detail::member_route route() const = 0;

  virtual void request(mail::letter what, mail::inner_origin by,
                       const understudy::detail::kind_outline* types, taker then)
      = 0;
  virtual void query_name(understudy::detail::name_query what, const std::stop_token& stop,
                          taker then)
      = 0;
  virtual void query_machine(understudy::detail::member_route to, expected<request_body> what,
                             taker then)
      = 0;

  /// Returns false if the wait has ended without a result in `inbox`.
  [[nodiscard]] virtual bool wait(call_inbox& inbox, const patience& how) = 0;
};

/// A request counts as open until `end`, or until this object ends. Thread-safe.
class open_wait {
public:
  open_wait(std::function<void()> on_end, bool fills)
      : fills_pool{fills}, on_end_{std::move(on_end)} {}
  open_wait(const open_wait&) = delete;
  open_wait& operator=(const open_wait&) = delete;
  ~open_wait() { end(); }

  void end() {
    if (!has_ended_.exchange(true))
      on_end_();
  }

  const bool fills_pool; ///< all threads of the pool wait for targets that need one

private:
  std::function<void()> on_end_;
  std::atomic<bool> has_ended_ = false;
};

/// Thread-safe.
class open_calls : public std::enable_shared_from_this<open_calls> {
public:
  explicit open_calls(std::weak_ptr<call_port> to) : port{std::move(to)} {}

  /// Takes the thread of the blocking handler that begins.
  void use(std::weak_ptr<blocking_pool::place> place) {
    const std::lock_guard lock{mutex_};
    place_ = std::move(place);
  }

  /// Call it in the thread of the handler.
  [[nodiscard]] std::shared_ptr<open_wait> begin_wait(host_link& of, const mail::letter& what,
                                                      bool blocks) {
    const auto parts = wire::split_request(what.body.data.view());
    const bool needs_pool = blocks && mail::kind_in(what.to) == mail::kind_in(of.name) && parts
                            && of.is_blocking(parts->tag);
    std::unique_lock lock{mutex_};
    const auto entry = awaited_.emplace(awaited_.end(), of.message.load(), what.to);
    const auto place = needs_pool ? place_ : std::weak_ptr<blocking_pool::place>{};
    lock.unlock();
    if (of.is_trial)
      of.report_step(handler_step::waits);
    const auto end = [own = shared_from_this(), entry, place] {
      if (const auto in_use = place.lock())
        in_use->end_wait();
      const std::lock_guard alone{own->mutex_};
      own->awaited_.erase(entry);
    };
    const auto in_use = place.lock();
    return std::make_shared<open_wait>(end, in_use && in_use->begin_wait());
  }

  /// Returns the target of the oldest open request of a message, or an empty text.
  [[nodiscard]] mail::address awaited(std::uint64_t message) const {
    const std::lock_guard lock{mutex_};
    for (const auto& [id, target] : awaited_)
      if (id == message)
        return target;
    return {};
  }

  /// Returns a token that stops if the host discards the actor while the present message is open.
  /// Unlike `named::stop_token`, it runs its callbacks in the host's thread.
  [[nodiscard]] std::stop_token stop_token(const host_link& of) {
    auto source = source_of(of.message);
    if (of.is_discarded) // the host may have seen no open message
      source.request_stop();
    return source.get_token();
  }

  void stop(std::uint64_t message) { source_of(message).request_stop(); }

  const std::weak_ptr<call_port> port; ///< expires with the host

private:
  [[nodiscard]] std::stop_source source_of(std::uint64_t message) {
    const std::lock_guard lock{mutex_};
    if (stop_.first != message || !stop_.second.stop_possible())
      stop_ = {message, {}};
    return stop_.second;
  }

  std::pair<std::uint64_t, std::stop_source> stop_{0, std::nostopstate}; ///< of one message
  mutable std::mutex mutex_;
  std::weak_ptr<blocking_pool::place> place_;
  std::list<std::pair<std::uint64_t, mail::address>> awaited_; ///< with the id of the message
};

} // namespace understudy::structures::detail
