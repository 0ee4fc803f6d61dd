// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the waits and the leases for one structure of one node or client, in the keeper's thread.

#include <understudy/api/caller.hpp>
#include <understudy/api/deferred_call.hpp>
#include <understudy/api/result_slot.hpp>
#include <understudy/coordination/lease_clock.hpp>
#include <understudy/coordination/lease_keeper.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/random.hpp>
#include <understudy/structures/contender_pool.hpp>
#include <understudy/structures/lease_request.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <stop_token>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class lease_handler;

/// Refers to one order of a handler. Any thread may use it, even after the actor system has ended.
struct lease_link {
  std::shared_ptr<lease_agenda> agenda = nullptr;
  std::weak_ptr<lease_handler> handler = {};
  holder_id who = {};

  /// Calls `what` in the keeper's thread, if the handler still exists.
  void post(std::function<void(lease_handler&)> what,
            lease_agenda::lane in = lease_agenda::lane::urgent) const;
  /// Returns an executor for the keeper's thread, which drops its tasks once the order has ended.
  [[nodiscard]] executor while_open() const;
  /// Passes the result of the open call to the order's contender. Call it from `while_open`.
  void take_result(const expected<lease_reply>& result) const;

  /// Ends the wait or the lease.
  void release() const;
  /// Stops renewing the lease, so that it lasts until its deadline.
  void drop() const;
};

/// One request for a lock or a job, from its beginning to the end of its lease. Its destructor
/// gives each open call of the application the result `stopped`.
class lease_order {
public:
  lease_order() = default;
  lease_order(const lease_order&) = delete;
  lease_order& operator=(const lease_order&) = delete;
  virtual ~lease_order() = default;

  /// Sends a command, and later calls `own.take_result`.
  virtual void send(const lease_call& call, const lease_link& own) = 0;
  /// See `contender_driver::report`.
  virtual bool report(const contender& state, const lease_link& own) = 0;
  /// Ends the application's wait. Returns false if the wait has ended before.
  virtual bool fail_wait(failure) { return false; }
};

/// All clients and singletons of the structure share it, and with it one watcher. It exists while
/// it has a client or an order.
class lease_handler final : public std::enable_shared_from_this<lease_handler>, contender_driver {
public:
  /// See `contender_driver::read_changes`. The last argument may run in any thread.
  using change_reader
      = std::function<void(std::optional<log_index>, result_taker<std::vector<holder_id>>)>;

  /// Maximum number of waits, held locks and held jobs.
  static constexpr std::size_t orders_max = 1'000'000;
  /// A quarter of the default `session_window`.
  static constexpr std::size_t waiter_calls_max = 256;

  template <class Structure>
  [[nodiscard]] static std::shared_ptr<lease_handler> of(caf::actor_system& system,
                                                         const caller<Structure>& from) {
    return shared_for<lease_handler>(std::tuple{&system, &from.body(), from.route()}, [&] {
      return std::make_shared<lease_handler>(lease_keeper::of(system), reader_of(from),
                                             from.ended());
    });
  }

  lease_handler(std::shared_ptr<lease_keeper> keeper, change_reader read,
                std::shared_future<void> ended)
      : keeper_{std::move(keeper)}, read_{std::move(read)}, ended_{std::move(ended)} {}

  /// Returns true if the node or client has ended.
  [[nodiscard]] bool has_ended() const {
    return ended_.wait_for(interval{0}) == std::future_status::ready;
  }

  /// Returns a number that differs between all processes. Thread-safe.
  [[nodiscard]] holder_id draw_id() { return {random_source{++seed_}.next() | 1}; }

  /// Begins the wait of an application. Thread-safe.
  void wait(std::shared_ptr<lease_order> order, const contender_terms& terms,
            std::stop_token stop) {
    agenda_->post([self = shared_from_this(), order = std::move(order), terms,
                   stop = std::move(stop)] { self->admit(order, terms, stop); },
                  lease_agenda::lane::routine);
  }

  /// Runs a contender ahead of all new waits, and regardless of `orders_max`. Thread-safe.
  lease_link keep(std::shared_ptr<lease_order> order, const contender& state) {
    const auto who = draw_id();
    agenda_->post([self = shared_from_this(), who, order = std::move(order), state] {
      self->add(who, order, state);
    });
    return link_to(who);
  }

private:
  friend lease_link;
  friend lease_alarm;

  struct open_order {
    std::shared_ptr<lease_order> order = nullptr;
    std::optional<std::stop_callback<std::function<void()>>> on_stop = {};
  };

  [[nodiscard]] static failure cancelled() { return {errc::stopped, "the wait was cancelled"}; }

  [[nodiscard]] static std::uint64_t draw_seed() {
    std::random_device source;
    return std::uint64_t{source()} << 32 | source();
  }

  /// The changes are decoded in a thread of the library, as those for a future are.
  template <class Structure>
  [[nodiscard]] static change_reader reader_of(const caller<Structure>& from) {
    return [from, changes = from.watch({})](std::optional<log_index> anew, auto then) mutable {
      if (anew)
        changes = from.watch(*anew);
      understudy::detail::read_changes<Structure>(
          changes.cursor(), watcher<Structure>::wait_default,
          [then](const auto& batch) { then(batch.map(granted_in<Structure>)); }, true);
    };
  }

  [[nodiscard]] lease_link link_to(holder_id who) { return {agenda_, weak_from_this(), who}; }

  void admit(const std::shared_ptr<lease_order>& order, const contender_terms& terms,
             const std::stop_token& stop) {
    if (stop.stop_requested()) {
      order->fail_wait(cancelled());
    } else if (orders_.size() >= orders_max) {
      order->fail_wait({errc::overloaded,
                        "this process has " + std::to_string(orders_max) + " waits and leases"});
    } else {
      const auto who = draw_id();
      if (stop.stop_possible())
        orders_[who].on_stop.emplace(stop, [own = link_to(who)] {
          own.post([name = own.who](lease_handler& self) { self.cancel(name); },
                   lease_agenda::lane::routine);
        });
      add(who, order, {who, terms, lease_clock_now()});
    }
  }

  void add(holder_id who, std::shared_ptr<lease_order> order, const contender& state) {
    orders_[who].order = std::move(order);
    pool_.adopt(who, state, lease_clock_now());
    settle();
  }

  void cancel(holder_id who) {
    const auto found = orders_.find(who);
    if (found != orders_.end() && found->second.order->fail_wait(cancelled()))
      pool_.release(who, lease_clock_now());
  }

  void on_time() {
    pool_.on_time(lease_clock_now());
    settle();
  }

  /// Follows each change. Its caller must have a reference to this handler.
  void settle() {
    if (has_ended()) {
      keeper_ = nullptr;
      orders_.clear();
      pool_ = contender_pool{*this, waiter_calls_max};
    }
    while_busy_ = orders_.empty() ? nullptr : shared_from_this();
    if (while_busy_)
      alarm_.set(*agenda_, *this, pool_.wake_time());
  }

  void send(holder_id who, const lease_call& call) override {
    orders_.at(who).order->send(call, link_to(who));
  }

  void read_changes(std::optional<log_index> from) override {
    read_(from, [to = link_to({})](expected<std::vector<holder_id>> next) {
      to.post([next = std::move(next)](lease_handler& self) {
        self.pool_.on_changes(next, lease_clock_now());
      });
    });
  }

  bool report(holder_id who, const contender& state) override {
    const bool stays = orders_.at(who).order->report(state, link_to(who))
                       && state.state() != contender::phase::ended;
    if (!stays)
      orders_.erase(who);
    return stays;
  }

  std::shared_ptr<lease_keeper> keeper_; ///< ends after the handles of the node, or with the node
  const std::shared_ptr<lease_agenda> agenda_ = keeper_->agenda;
  change_reader read_;
  const std::shared_future<void> ended_;
  std::atomic<std::uint64_t> seed_ = draw_seed();
  contender_pool pool_{*this, waiter_calls_max};
  std::map<holder_id, open_order> orders_;
  lease_alarm alarm_;
  std::shared_ptr<lease_handler> while_busy_; ///< this handler, while it has orders
};

inline void lease_link::post(std::function<void(lease_handler&)> what,
                             lease_agenda::lane in) const {
  auto task = [weak = handler, what = std::move(what)] {
    if (const auto self = weak.lock()) {
      what(*self);
      self->settle();
    }
  };
  agenda->post(std::move(task), in);
}

inline executor lease_link::while_open() const {
  return [own = *this](std::function<void()> task) {
    own.post([name = own.who, task = std::move(task)](lease_handler& self) {
      if (self.orders_.contains(name))
        task();
    });
  };
}

inline void lease_link::take_result(const expected<lease_reply>& result) const {
  handler.lock()->pool_.on_result(who, result, lease_clock_now());
}

inline void lease_link::release() const {
  post([name = who](lease_handler& self) { self.pool_.release(name, lease_clock_now()); });
}

inline void lease_link::drop() const {
  post([name = who](lease_handler& self) {
    self.pool_.drop(name, lease_clock_now());
    self.orders_.erase(name);
  });
}

} // namespace understudy::structures::detail
