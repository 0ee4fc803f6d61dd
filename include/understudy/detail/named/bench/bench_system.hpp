// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the CAF actors of a test bench step by step, in the caller's thread and in virtual time.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/config.hpp>
#include <understudy/detail/named/bench/manual_scheduler.hpp>

#include <map>
#include <utility>

namespace understudy::structures::detail {

class bench_system {
public:
  bench_system() { system_.await_actors_before_shutdown(false); }
  bench_system(const bench_system&) = delete;
  bench_system& operator=(const bench_system&) = delete;

  /// Kills all actors, because a mock with a timer or an open promise never ends by itself.
  ~bench_system() {
    do {
      scheduler_.clock().cancel_all();
      if (!scheduler_.jobs.empty())
        track_next();
      for (const auto& [id, address] : std::exchange(living_, {}))
        if (const auto one = forget_type(address))
          understudy::detail::kill_urgently(one);
    } while (run_once());
  }

  [[nodiscard]] caf::actor_system& get() { return system_; }
  [[nodiscard]] instant now() const { return scheduler_.clock().now(); }

  /// Returns the time of the next timeout or delayed message.
  [[nodiscard]] instant wake_time() const {
    const auto& all = scheduler_.clock().schedule();
    return all.empty() ? instant::max() : all.begin()->first;
  }

  void advance(interval length) { scheduler_.advance_time(length); }

  /// Lets one actor handle a message. Returns false if all actors wait.
  bool run_once() {
    advance({}); // a delay may be 0
    if (scheduler_.jobs.empty())
      return false;
    const auto actor = track_next();
    scheduler_.run_once();
    if (actor) // CAF 0.17 leaves a dangling context, which a promise uses outside its actor
      caf::actor_cast<caf::scheduled_actor*>(actor)->context(nullptr);
    return true;
  }

private:
  using scheduler = understudy::detail::manual_scheduler;

  /// Records and returns the actor that runs next. Returns null for another kind of job.
  any_actor track_next() {
    auto* actor = dynamic_cast<caf::scheduled_actor*>(scheduler_.jobs.front());
    if (!actor)
      return nullptr;
    if (living_.emplace(actor->id(), actor->address()).second)
      actor->attach_functor([this, id = actor->id()] { living_.erase(id); });
    return forget_type(actor->ctrl());
  }

  std::map<caf::actor_id, caf::actor_addr> living_;
  config config_;
  caf::actor_system system_ = understudy::detail::manual_system(config_);
  scheduler& scheduler_ = dynamic_cast<scheduler&>(system_.scheduler());
};

} // namespace understudy::structures::detail
