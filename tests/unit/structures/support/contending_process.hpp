// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a `contender_pool` in the simulator, as a process with its own clock that can pause or die.

#include <understudy/detail/base/wire/watch.hpp>
#include <understudy/detail/testing/simulator/pace.hpp>
#include <understudy/detail/testing/simulator/simulated_run.hpp>
#include <understudy/structures/contender_pool.hpp>
#include <understudy/structures/lease_request.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace structure_support {

using namespace understudy;
using structures::contender;
using structures::holder_id;
using structures::lease_call;
using structures::lease_reply;

/// The waiters that each entry has granted. A `modeled` hides the results of `expire` from
/// watchers. So a process gets the progress and the failures from a watcher, and the grants here.
using grant_book = std::multimap<log_index, holder_id>;

/// The parts of a random run that its processes use.
struct process_host {
  testing::simulated_run* run = nullptr;
  const grant_book* grants = nullptr;
  std::function<member_id()> any_caller = {};
  /// Sends the command for a call.
  std::function<void(holder_id, const lease_call&, std::function<void(expected<lease_reply>)>)> send
      = {};
  /// See `contender_driver::report`. The instant is `held_until` in global time.
  std::function<bool(holder_id, const contender&, instant)> report = {};
};

class contending_process final : structures::contender_driver {
public:
  contending_process(process_host host, std::int64_t clock_permille)
      : host_{std::move(host)}, clock_{{.clock_permille = clock_permille}} {}

  void add(holder_id who, const structures::contender_terms& terms) {
    after({}, [=, this] { pool_.add(who, terms, now()); });
  }

  void release_after(interval delay, holder_id who) {
    after(delay, [=, this] { pool_.release(who, now()); });
  }

  void pause_for(interval time) { resumes_ = std::max(resumes_, host_.run->now() + time); }
  /// Delays each later reply, as a slow link does.
  void slow_down(interval time) { reply_delay_ = time; }
  [[nodiscard]] interval reply_delay() const { return reply_delay_; }
  void crash() { is_dead_ = true; }
  [[nodiscard]] std::size_t size() const { return pool_.size(); }

private:
  [[nodiscard]] instant now() const { return clock_.local(host_.run->now()); }

  /// Runs `step` in this process after `delay`, and after its pause.
  void after(interval delay, std::function<void()> step) {
    host_.run->schedule(delay, [this, step = std::move(step)] {
      if (is_dead_)
        return;
      if (host_.run->now() < resumes_)
        return after(resumes_ - host_.run->now(), step);
      step();
      set_timer();
    });
  }

  void set_timer() {
    const auto wake = pool_.wake_time();
    if (!wake || std::exchange(timer_, wake) == wake)
      return;
    after(std::max(clock_.global(*wake) - host_.run->now(), interval{0}),
          [this] { pool_.on_time(now()); });
  }

  /// A command may still be applied after its deadline.
  void send(holder_id who, const lease_call& call) override {
    const auto finish
        = [this, who, is_open = std::make_shared<bool>(true)](const expected<lease_reply>& result) {
            if (std::exchange(*is_open, false))
              pool_.on_result(who, result, now());
          };
    after(call.deadline, [finish] { finish(fail(errc::outcome_unknown)); });
    host_.send(who, call, [this, finish](const expected<lease_reply>& result) {
      after(reply_delay_, [finish, result] { finish(result); });
    });
  }

  void read_changes(std::optional<log_index> from) override {
    if (from)
      watcher_ = wire::watch_reader{*from};
    host_.run->call(host_.any_caller(), watcher_.request(std::chrono::milliseconds{300}),
                    [this](const expected<reply>& result) {
                      after({}, [this, result] { pool_.on_changes(granted_in(result), now()); });
                    });
  }

  expected<std::vector<holder_id>> granted_in(const expected<reply>& result) {
    const auto from = watcher_.position();
    if (!result || result->index.next() < from)
      return fail(result ? errc::stale : result.error().code);
    return watcher_.read(result->body).transform([&](const auto&) {
      std::vector<holder_id> all;
      for (auto i = host_.grants->lower_bound(from);
           i != host_.grants->end() && i->first < watcher_.position(); ++i)
        all.push_back(i->second);
      return all;
    });
  }

  bool report(holder_id who, const contender& state) override {
    const bool holds = state.state() == contender::phase::holding;
    return host_.report(who, state, holds ? clock_.global(state.held_until()) : instant{});
  }

  process_host host_;
  testing::pace clock_;
  structures::contender_pool pool_{*this};
  wire::watch_reader watcher_{log_index{}};
  std::optional<instant> timer_;
  instant resumes_ = {};
  interval reply_delay_{0};
  bool is_dead_ = false;
};

} // namespace structure_support
