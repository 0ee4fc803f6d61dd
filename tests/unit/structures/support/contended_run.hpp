// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adds processes that wait for locks or jobs to a random run.

#include <understudy/structures/lease_request.hpp>

#include "unit/structures/support/contending_process.hpp"
#include "unit/structures/support/structure_run.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

namespace structure_support {

/// `Request` is a `lock_request` or a `claim_request`.
template <class Structure, class Model, class Request>
class contended_run : public structure_run<Structure, Model> {
protected:
  struct attempt {
    Request request = {};
    contending_process* in = nullptr;
    bool is_lost = false; ///< the newest reply is from a cluster that has been lost
    holder_id newest_id = {};
    int futile_asks = 0; ///< under that id, while no reply can arrive in time
  };

  /// See `process_host::report`.
  virtual bool report(holder_id who, const contender& state, instant held_until) = 0;
  /// Receives the jobs that a reply to a process contains.
  virtual void receive(holder_id, const bytes& /*encoded jobs*/) {}

  void follow(const change<Structure>& what) override {
    for (const auto who : structures::granted_in(std::vector{what}))
      grants_.emplace(what.index, who);
  }

  void lose_history() override {
    for (auto& one : attempts)
      one.second.is_lost = true;
  }

  /// Lets one of three processes begin a request. At times the process pauses, slows down or dies
  /// instead.
  void contend(const Request& request) {
    using namespace std::chrono_literals;
    auto& random = this->random();
    auto*& process = running_.at(random.below(running_.size()));
    if (!process)
      process = &all_.emplace_back(host(), random.chance(0.7) ? slowest_clock() : 1'100);
    if (random.chance(0.03)) {
      std::exchange(process, nullptr)->crash();
    } else if (random.chance(0.03)) {
      process->pause_for(random.between(0ms, 1'500ms));
    } else if (random.chance(0.05)) {
      process->slow_down(random.chance(0.5) ? 0ms : random.between(100ms, 700ms));
    } else if (process->size() < 3) {
      const holder_id who{first_holder + attempts.size()};
      attempts[who] = {request, process};
      process->add(who, {request.lease, request.wait});
      if (random.chance(0.1))
        process->release_after(random.between(1ms, 500ms), who);
    }
  }

  /// Lower ids are free for the test's own commands.
  static constexpr std::uint64_t first_holder = 100;

  std::map<holder_id, attempt> attempts;

private:
  /// Returns the rate at which the margin of a holder only just covers the fastest leader.
  [[nodiscard]] std::int64_t slowest_clock() const {
    return ((1'000 + this->drift_permille().value_or(0)) * 9 + 9) / 10 + 1;
  }

  [[nodiscard]] process_host host() {
    return {.run = &this->run(),
            .grants = &grants_,
            .any_caller = [this] { return this->any_caller(); },
            .send = std::bind_front(&contended_run::send_call, this),
            .report = std::bind_front(&contended_run::report, this)};
  }

  /// A call without a reply ends after half a lease. Further calls allow for the drift of clocks.
  void check_gives_way(attempt& own, const lease_call& call) {
    if (std::exchange(own.newest_id, call.holder) != call.holder
        || own.in->reply_delay() < own.request.lease)
      own.futile_asks = 0;
    else if (call.what == lease_call::kind::ask)
      this->require(++own.futile_asks <= 4, "L11",
                    "a caller that cannot use its replies does not give way");
  }

  void send_call(holder_id who, const lease_call& call,
                 const std::function<void(expected<lease_reply>)>& then) {
    check_gives_way(attempts.at(who), call);
    if (this->is_stopped())
      return attempts.at(who).in->crash();
    const auto submit = [&]<class Command>(const Command& what) {
      this->send(this->any_caller(), what,
                 [=, this](const structure_support::outcome<Command>& result) {
                   if (!result.reply)
                     return then(std::unexpected{result.reply.error()});
                   attempts.at(who).is_lost = result.is_lost;
                   if constexpr (requires { typename Structure::claimed_job; })
                     receive(who, wire::encode(structures::jobs_in<Structure>(
                                      *result.reply, attempts.at(who).request, call)));
                   then(structures::as_lease_reply(*result.reply, result.index));
                 });
    };
    structures::send_command<Structure>(attempts.at(who).request, call, submit);
  }

  grant_book grants_;
  std::deque<contending_process> all_;
  std::vector<contending_process*> running_ = std::vector<contending_process*>(3);
};

} // namespace structure_support
