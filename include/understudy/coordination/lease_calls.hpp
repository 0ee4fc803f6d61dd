// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Offers the wait for a lock or a job to futures, callbacks, coroutines and actors.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/caller.hpp>
#include <understudy/api/deferred_call.hpp>
#include <understudy/api/receiver.hpp>
#include <understudy/api/result_slot.hpp>
#include <understudy/coordination/contender_actor.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/lease_request.hpp>

#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// Returns the future of the result that `begin(result_taker<T>)` delivers.
template <class T, class Begin> [[nodiscard]] std::future<expected<T>> as_future(Begin begin) {
  const auto promise = std::make_shared<std::promise<expected<T>>>();
  auto result = promise->get_future();
  begin([promise](expected<T> value) { promise->set_value(std::move(value)); });
  return result;
}

/// Returns `begin(result_taker<T>)` as a call for a callback or a coroutine, which runs on `on`.
template <class T, class Begin> [[nodiscard]] auto as_deferred(executor on, Begin begin) {
  auto adapted = [begin = std::move(begin)]<class Then>(Then then) {
    begin([shared = std::make_shared<Then>(std::move(then))](expected<T> value) {
      (*shared)(std::move(value));
    });
  };
  return deferred_call<expected<T>, decltype(adapted)>{
      on ? std::make_shared<const executor>(std::move(on)) : nullptr, std::move(adapted)};
}

template <class Structure>
[[nodiscard]] lease_source lease_source_of(const caller<Structure>& from) {
  const auto read
      = [from, changes = from.watch({})](std::optional<log_index> anew, const executor& on,
                                         result_taker<std::vector<holder_id>> then) mutable {
          if (anew)
            changes = from.watch(*anew);
          changes.async_next(on).then([then = std::move(then)](const auto& batch) {
            then(batch.map(granted_in<Structure>));
          });
        };
  return {read, from.ended()};
}

/// Sends the command for `call`. Passes its reply to `keep`, and then to `then`. Both run on `on`.
template <class Structure, class Request, class Keep>
void submit_lease_call(const caller<Structure>& from, const Request& request, holder_id who,
                       const lease_call& call, const executor& on,
                       const result_taker<lease_reply>& then, Keep keep) {
  send_command<Structure>(request, who, call, [&](const auto& what) {
    from.async(on).submit_with_receipt(what, call.deadline).then([then, keep](auto result) {
      if (!result)
        return then(tl::unexpected{std::move(result.error())});
      const auto position = as_lease_reply(result->value, result->receipt.index);
      keep(result->value);
      then(position);
    });
  });
}

/// The part of an order that sends the commands of `Structure`, and ends the wait with a `Result`.
template <class Structure, class Request, class Result> class typed_order : public lease_order {
public:
  typed_order(caller<Structure> from, Request request, result_taker<Result> then)
      : caller_{std::move(from)}, request_{std::move(request)}, then_{std::move(then)} {}

  ~typed_order() override { finish(fail(errc::stopped, "the node or client has stopped")); }

  bool fail_wait(failure why) final { return finish(tl::unexpected{std::move(why)}); }

protected:
  /// Returns false if the wait has ended before.
  bool finish(expected<Result> result) {
    const auto then = std::exchange(then_, nullptr);
    if (then)
      then(std::move(result));
    return static_cast<bool>(then);
  }

  /// Implements `send`, and passes each reply to `keep` first.
  template <class Keep>
  void submit(holder_id who, const lease_call& call, const executor& on,
              const result_taker<lease_reply>& then, Keep keep) {
    submit_lease_call(caller_, request_, who, call, on, then, keep);
  }

private:
  caller<Structure> caller_;
  Request request_;
  result_taker<Result> then_;
};

/// The calls of a `lock_client` or a `queue_client`. Copies share one `contender_actor`.
template <class Request, class Result> class lease_calls {
public:
  using actor_type = caf::typed_actor<handles<Result, Request>>;

  /// `Order` derives from `typed_order`.
  template <class Order, class Structure>
  [[nodiscard]] static lease_calls of(caf::actor_system& system, const caller<Structure>& from) {
    const auto owner
        = std::make_shared<const actor_owner>(system.spawn<contender_actor>(lease_source_of(from)));
    return {system, [owner, from](const Request& request, const std::stop_token& stop,
                                  const result_taker<Result>& then) {
              if (auto bad = check(request))
                return then(fail(errc::rejected, std::move(*bad)));
              contender_actor::post(owner->actor,
                                    [order = std::make_shared<Order>(from, request, then),
                                     terms = contender_terms{request.lease, request.wait},
                                     stop](contender_actor& to) { to.begin(order, terms, stop); });
            }};
  }

  [[nodiscard]] std::future<expected<Result>> future(const Request& request,
                                                     const std::stop_token& stop) const {
    return as_future<Result>([&](auto then) { begin_(request, stop, std::move(then)); });
  }

  [[nodiscard]] auto deferred(executor on, const Request& request,
                              const std::stop_token& stop) const {
    return as_deferred<Result>(std::move(on), [begin = begin_, request, stop](auto then) {
      begin(request, stop, std::move(then));
    });
  }

  [[nodiscard]] actor_type spawn_actor() const {
    return caf::actor_cast<actor_type>(system_->spawn<gateway>(begin_));
  }

private:
  using beginner
      = std::function<void(const Request&, const std::stop_token&, const result_taker<Result>&)>;

  struct actor_owner {
    explicit actor_owner(caf::actor owned) : actor{std::move(owned)} {}
    actor_owner(const actor_owner&) = delete;
    actor_owner& operator=(const actor_owner&) = delete;
    ~actor_owner() {
      contender_actor::post(actor, [](contender_actor& to) { to.close(); });
    }

    caf::actor actor;
  };

  /// Takes requests from actors, and cancels the waits of an actor that has ended.
  class gateway final : public caf::event_based_actor {
  public:
    gateway(caf::actor_config& config, beginner begin)
        : caf::event_based_actor(config), begin_{std::move(begin)} {}

    caf::behavior make_behavior() override {
      return {[this](const Request& request) -> caf::result<Result> { return take(request); },
              [](actor_task& task) { task.run(); }};
    }

    void on_exit() override {
      for (auto& known : senders_)
        known.second.request_stop();
      begin_ = nullptr;
    }

    [[nodiscard]] const char* name() const override { return "understudy.lease_gateway"; }

  private:
    caf::response_promise take(const Request& request) {
      const auto stop = stop_token_of(current_sender());
      auto promise = make_response_promise();
      as_deferred<Result>(run_in(caf::actor_cast<caf::actor>(this)), [&](auto then) {
        begin_(request, stop, std::move(then));
      }).then([promise](expected<Result> result) mutable {
        if (result)
          promise.deliver(std::move(*result));
        else
          promise.deliver(as_caf_error(result.error()));
      });
      return promise;
    }

    std::stop_token stop_token_of(const any_actor& from) {
      const auto [known, is_new] = senders_.try_emplace(from ? from->id() : caf::actor_id{});
      if (is_new && from)
        watch_actor(*this, from, [this](caf::actor_id ended) {
          if (auto gone = senders_.extract(ended))
            gone.mapped().request_stop();
        });
      return known->second.get_token();
    }

    beginner begin_;
    std::map<caf::actor_id, std::stop_source> senders_;
  };

  lease_calls(caf::actor_system& system, beginner begin)
      : system_{&system}, begin_{std::move(begin)} {}

  /// The state machine checks the other fields.
  [[nodiscard]] static complaint check(const Request& request) {
    return check_duration("lease", request.lease, std::chrono::milliseconds{1});
  }

  caf::actor_system* system_;
  beginner begin_;
};

} // namespace understudy::structures::detail
