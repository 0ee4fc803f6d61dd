// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a `mail::host` control a `serving_actor`.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/actors/blocking_pool.hpp>
#include <understudy/detail/named/actors/kind_counts.hpp>
#include <understudy/detail/named/actors/open_calls.hpp>
#include <understudy/detail/named/actors/serving_actor.hpp>
#include <understudy/detail/named/host/host_driver.hpp>
#include <understudy/named/named_host.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// One kind in one process. It outlives a lease, as a blocking handler can.
struct served_kind {
  std::shared_ptr<const hosted_kind> given; ///< an actor can outlive its host
  std::shared_ptr<kind_counts> counts;
  std::shared_ptr<blocking_pool> pool;
  std::shared_ptr<const std::vector<std::string>> type_names; ///< of its messages

  [[nodiscard]] const char* type_of(const mail::timed_work& what) const {
    return type_in(*type_names, what);
  }
};

using served_kinds = std::map<std::string, served_kind, std::less<>>;

/// Without `has_threads`, the caller runs the blocking handlers, and their number has no limit.
[[nodiscard]] inline served_kinds serve_kinds(caf::actor_system& system,
                                              const std::vector<hosted_kind>& kinds,
                                              bool has_threads, const log_sink& warn = {}) {
  served_kinds all;
  for (const auto& one : kinds) {
    const auto counts = std::make_shared<kind_counts>();
    blocking_pool::terms terms{.threads_max = has_threads ? one.options.threads_max : SIZE_MAX,
                               .has_threads = has_threads};
    if (warn)
      terms.on_lack = [warn, name = one.name](std::size_t threads) {
        warn(formatted("the process is at its limit of threads, so the kind {} has only {} and its "
                       "blocking handlers wait: raise that limit",
                       name, threads));
      };
    const std::shared_ptr<std::atomic<std::size_t>> used{counts, &counts->blocking};
    const auto names = std::make_shared<std::vector<std::string>>();
    for (const auto& message : one.table->types->messages)
      names->push_back(understudy::detail::readable_name(*message.type));
    all[one.name] = {std::make_shared<const hosted_kind>(one), counts,
                     std::make_shared<blocking_pool>(system, terms, used), names};
  }
  return all;
}

class actor_activation final : public mail::activation {
public:
  using task_runner = std::function<void(std::function<void()>)>;

  /// `kind` must outlive this object. `runner` takes the place of the pool's threads.
  actor_activation(caf::actor actor, const served_kind& kind, task_runner runner = {})
      : actor_{std::move(actor)}, serving_{*caf::actor_cast<serving_actor*>(actor_)}, kind_{kind},
        runner_{std::move(runner)} {
    ++kind_.counts->actors;
  }
  actor_activation(const actor_activation&) = delete;
  actor_activation& operator=(const actor_activation&) = delete;

  ~actor_activation() override {
    --kind_.counts->actors;
    serving_.link->is_discarded = true;
    serving_.link->grant.exchange({});
    understudy::detail::kill_urgently(forget_type(actor_));
    if (const auto in_use = place_.lock())
      in_use->abandon();
    if (const std::uint64_t open = serving_.link->message; open != 0)
      serving_.link->calls->stop(open);
  }

  void handle(const mail::timed_work& what, std::uint32_t version) override {
    if (!std::exchange(is_new_, false)) {
      serving_.link->clock.reset();
      serving_.link->has_doubted = false;
    }
    post_from_outside(forget_type(actor_),
                      actor_task{[&to = serving_, work = what, version]() mutable {
                        to.handle(std::move(work), version);
                      }});
  }

  [[nodiscard]] bool take_thread() override {
    const auto place = kind_.pool->reserve();
    if (!place)
      return false;
    place_ = place;
    serving_.link->calls->use(place);
    const auto run = [place, runner = runner_](std::function<void()> task) {
      auto holding = [place, task = std::move(task)] { task(); };
      runner ? runner(std::move(holding)) : place->run(std::move(holding));
    };
    serving_.link->clock.reset();
    serving_.link->grant.exchange(thread_grant::thread{run, place->stop_token()});
    post_from_outside(forget_type(actor_), actor_task{[&to = serving_] { to.on_grant(); }});
    return true;
  }

  [[nodiscard]] bool waits_in_vain() const override { return kind_.pool->is_clogged(); }

  [[nodiscard]] handler_times times(instant now) const override {
    return serving_.link->clock.read(now);
  }

  [[nodiscard]] bool has_doubted() const override { return serving_.link->has_doubted; }
  void end_doubt() override { serving_.link->is_doubted = false; }

  [[nodiscard]] mail::address awaited() const override {
    return serving_.link->calls->awaited(serving_.link->message);
  }

  void stop() override { caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown); }

private:
  caf::actor actor_;
  serving_actor& serving_;
  const served_kind& kind_;
  task_runner runner_;
  std::weak_ptr<blocking_pool::place> place_;
  bool is_new_ = true;
};

} // namespace understudy::structures::detail
