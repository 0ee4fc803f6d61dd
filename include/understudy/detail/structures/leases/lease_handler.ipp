// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the waits and the leases for one structure of one node or client, in the keeper's thread.

#include <understudy/api/watch_cursor.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/fresh_seed.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/api/open_endings.hpp>
#include <understudy/detail/structures/leases/lease_clock.hpp>
#include <understudy/detail/structures/leases/lease_handler.hpp>
#include <understudy/detail/structures/leases/lease_keeper.hpp>
#include <understudy/structures/contender_pool.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// All clients and singletons of the structure share it, and with it one watcher. It exists while
/// it has a client or an order.
class lease_handler final : public std::enable_shared_from_this<lease_handler>, contender_driver {
public:
  /// Maximum number of waits, held locks and held jobs.
  static constexpr std::size_t orders_max = 1'000'000;
  /// A quarter of the default `session_window`.
  static constexpr std::size_t waiter_calls_max = 256;

  lease_handler(std::shared_ptr<lease_keeper> keeper, lease_source source)
      : keeper_{std::move(keeper)}, source_{std::move(source)} {}

  /// Returns true if the node or client has ended.
  [[nodiscard]] bool has_ended() const {
    return source_.body->over.wait_for(interval{0}) == std::future_status::ready;
  }

  /// Returns a number that differs between all processes. Thread-safe.
  [[nodiscard]] holder_id draw_id() { return {random_source{++seed_}.next() | 1}; }

  /// Begins the wait of an application. Thread-safe.
  void wait(std::shared_ptr<lease_order> order, const contender_terms& terms,
            std::stop_token stop) {
    if (terms.wait < interval{0})
      source_.body->mistakes()(
          {"a request for a lock or a job has a negative `wait`, which counts as 0",
           "a time above 292 years overflows, so write interval::max()"});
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

  using ending = understudy::detail::open_endings::token;

  struct open_order {
    ending ends = nullptr; ///< closes after the order has set its results
    std::shared_ptr<lease_order> order = nullptr;
    std::optional<std::stop_callback<std::function<void()>>> on_stop = {};
    std::optional<lease_call::kind> last_call = {};
  };

  [[nodiscard]] static failure cancelled() {
    return public_failure(errc::stopped, "the wait was cancelled");
  }

  /// Calls `what` in the keeper's thread, if the handler of `to` still exists.
  static void post(const lease_link& to, std::function<void(lease_handler&)> what,
                   lease_agenda::lane in = lease_agenda::lane::urgent) {
    auto task = [weak = to.handler, what = std::move(what)] {
      if (const auto self = weak.lock()) {
        what(*self);
        self->settle();
      }
    };
    to.agenda->post(std::move(task), in);
  }

  [[nodiscard]] lease_link link_to(holder_id who) {
    return {agenda_, weak_from_this(), who, source_.body->endings};
  }

  void admit(const std::shared_ptr<lease_order>& order, const contender_terms& terms,
             const std::stop_token& stop) {
    if (stop.stop_requested()) {
      order->fail_wait(cancelled());
    } else if (orders_.size() >= orders_max) {
      order->fail_wait(public_failure(
          errc::overloaded, formatted("this process has {} waits and leases", orders_max)));
    } else {
      const auto who = draw_id();
      if (stop.stop_possible())
        orders_[who].on_stop.emplace(stop, [own = link_to(who)] {
          post(
              own,
              [name = own.who, ends = own.endings->open()](lease_handler& self) {
                self.cancel(name, ends);
              },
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

  void cancel(holder_id who, const ending& ends) {
    const auto found = orders_.find(who);
    if (found != orders_.end() && found->second.order->fail_wait(cancelled()))
      release(who, ends);
  }

  void release(holder_id who, const ending& ends) {
    if (const auto found = orders_.find(who); found != orders_.end() && !found->second.ends)
      found->second.ends = ends;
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

  /// A request and a release keep their place among the application's commands. Their repetitions
  /// overtake those, as each renewal does. So the first release has the whole lease for its wait.
  void send(holder_id who, const lease_call& call) override {
    auto& own = orders_.at(who);
    renews_ = std::exchange(own.last_call, call.what) == call.what
              || call.what == lease_call::kind::renew;
    auto sent = call;
    sent.deadline *= call.what == lease_call::kind::release && !renews_ ? 2 : 1;
    own.order->send(sent, link_to(who));
    renews_ = false;
  }

  /// The changes are decoded in a thread of the library, as those for a future are.
  void read_changes(std::optional<log_index> from) override {
    if (from)
      changes_ = std::make_shared<watch_cursor>(source_.body, *from, source_.route);
    const auto next = std::make_shared<std::vector<holder_id>>();
    const auto add = [next, read = source_.read_grants](const applied_command& change) {
      read(change, *next);
      return expected<void>{};
    };
    const auto done = [next, to = link_to({})](const expected<void>& good) {
      post(to, [all = good.transform([&] { return std::move(*next); })](lease_handler& self) {
        self.pool_.on_changes(all, lease_clock_now());
      });
    };
    changes_->next(std::chrono::seconds{10}, {add, done, true});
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
  const lease_source source_;
  std::shared_ptr<watch_cursor> changes_;
  std::atomic<std::uint64_t> seed_ = understudy::detail::fresh_seed();
  contender_pool pool_{*this, waiter_calls_max};
  std::map<holder_id, open_order> orders_;
  lease_alarm alarm_;
  bool renews_ = false; ///< the call that an order is sending may pass a burst
  std::shared_ptr<lease_handler> while_busy_; ///< this handler, while it has orders
};

UNDERSTUDY_SEAM std::shared_ptr<lease_handler> handler_for(caf::actor_system& system,
                                                           const lease_source& from) {
  return shared_for<lease_handler>(std::tuple{&system, from.body.get(), from.route}, [&] {
    return std::make_shared<lease_handler>(lease_keeper::of(system), from);
  });
}

UNDERSTUDY_SEAM void begin_wait(lease_handler& at, std::shared_ptr<lease_order> order,
                                const contender_terms& terms, const std::stop_token& stop) {
  at.wait(std::move(order), terms, stop);
}

UNDERSTUDY_SEAM void call_application(std::function<void()> callback) {
  lease_keeper::call_application(std::move(callback));
}

UNDERSTUDY_SEAM void lease_link::send(expected<request_body>&& what, interval deadline,
                                      call_slot&& slot) const {
  const auto at = handler.lock();
  if (at->source_.route)
    understudy::detail::address_to(*at->source_.route, what);
  using understudy::detail::call_lane;
  slot.use_lane(at->renews_ ? call_lane::leases : call_lane::claims);
  if (what && at->orders_.at(who).ends)
    at->source_.body->call_for_ending(std::move(*what), deadline, std::move(slot));
  else
    at->source_.body->call(std::move(what), deadline, std::move(slot));
}

UNDERSTUDY_SEAM void lease_link::post_while_open(std::function<void()> task) const {
  lease_handler::post(*this, [name = who, task = std::move(task)](lease_handler& self) {
    if (self.orders_.contains(name))
      task();
  });
}

UNDERSTUDY_SEAM lease_link lease_link::keep(std::shared_ptr<lease_order> order,
                                            const contender& state) const {
  return handler.lock()->keep(std::move(order), state);
}

UNDERSTUDY_SEAM void lease_link::take_result(const expected<lease_reply>& result) const {
  handler.lock()->pool_.on_result(who, result, lease_clock_now());
}

UNDERSTUDY_SEAM void lease_link::release() const {
  lease_handler::post(*this, [name = who, ends = endings->open()](lease_handler& self) {
    self.release(name, ends);
  });
}

UNDERSTUDY_SEAM void lease_link::drop() const {
  lease_handler::post(*this, [name = who](lease_handler& self) {
    self.pool_.drop(name, lease_clock_now());
    self.orders_.erase(name);
  });
}

} // namespace understudy::structures::detail
