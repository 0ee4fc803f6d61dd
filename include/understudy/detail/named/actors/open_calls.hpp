// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tracks the calls for which the handlers of one named actor wait.

#include <understudy/core/request_body.hpp>
#include <understudy/detail/named/actors/blocking_pool.hpp>
#include <understudy/detail/named/actors/host_link.hpp>
#include <understudy/detail/named/mailboxes/letter_port.hpp>
#include <understudy/detail/named/sender/attempt_journal.hpp>
#include <understudy/detail/runtime/api/member_route.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <utility>

namespace understudy::structures::detail {

/// None: the wait has ended without a result.
using call_result = std::optional<expected<bytes>>;

/// Makes the calls of blocking handlers, at a node or on the bench. Each call blocks.
class call_port {
public:
  struct patience {
    std::stop_token stop = {};
    interval limit = duration_max;
  };

  virtual ~call_port() = default;

  /// Returns the member with the `mailboxes` of this host.
  [[nodiscard]] virtual understudy::detail::member_route route() const = 0;

  virtual call_result request(mail::letter what, mail::inner_origin by,
                              const understudy::detail::kind_outline& types, const patience& how)
      = 0;
  virtual call_result query_name(understudy::detail::name_query what, const patience& how) = 0;
  virtual call_result query_machine(understudy::detail::member_route to,
                                    expected<request_body> what, const patience& how)
      = 0;
};

/// Thread-safe.
class open_calls : public std::enable_shared_from_this<open_calls> {
public:
  /// A request counts as open while its `wait` exists.
  struct wait {
    std::shared_ptr<const void> held = nullptr;
    bool fills_pool = false; ///< all threads of the pool wait for targets that need one
  };

  explicit open_calls(std::weak_ptr<call_port> to) : port{std::move(to)} {}

  /// Takes the thread of the blocking handler that begins.
  void use(std::weak_ptr<blocking_pool::place> place) {
    const std::lock_guard lock{mutex_};
    place_ = std::move(place);
  }

  /// Call it in the thread of the handler.
  [[nodiscard]] wait begin_wait(host_link& of, const mail::letter& what) {
    const auto parts = wire::split_request(what.body.data.view());
    const bool needs_pool
        = mail::kind_in(what.to) == mail::kind_in(of.name) && parts && of.is_blocking(parts->tag);
    std::unique_lock lock{mutex_};
    const auto entry = awaited_.emplace(awaited_.end(), of.message.load(), what.to);
    const auto place = needs_pool ? place_ : std::weak_ptr<blocking_pool::place>{};
    lock.unlock();
    if (of.is_trial)
      of.report_step(handler_step::waits);
    const auto end = [own = shared_from_this(), entry, place](const void*) {
      if (const auto in_use = place.lock())
        in_use->end_wait();
      const std::lock_guard alone{own->mutex_};
      own->awaited_.erase(entry);
    };
    const auto in_use = place.lock();
    return {{nullptr, end}, in_use && in_use->begin_wait()};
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
