// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the real host, its lease and the real sender in the simulator, as a process with its own
/// clock that can pause or die. Only the actors are models.

#include <understudy/detail/named/host/host.hpp>
#include <understudy/detail/named/sender/sender.hpp>
#include <understudy/detail/structures/leases/renewal/singleton_runner.hpp>
#include <understudy/detail/testing/simulator/pace.hpp>
#include <understudy/detail/testing/simulator/simulated_run.hpp>
#include <understudy/structures/contender.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

namespace structure_support {

using namespace understudy;
namespace mail = structures::mail;

/// `World` has the clock, the events and the log, as a `simulated_run` does.
template <class World>
class basic_mail_process final : structures::detail::singleton_driver, mail::call_driver {
public:
  /// The parts of a run that its processes use.
  struct surroundings {
    World* run = nullptr;
    /// Converts a request for `mailboxes` to a request for the run's state machine.
    std::function<request_body(const request_body&)> convert = {};
    std::function<std::unique_ptr<mail::activation>(basic_mail_process&,
                                                    const mail::activation_start&)>
        start = {};
    /// Returns the delay of a command of the host, which may then arrive after its own repetition.
    std::function<interval()> lag = {};
    bool outlives_host = false; ///< false: the process ends once its host has given up
  };

  basic_mail_process(surroundings in, member_id node, std::int64_t clock_permille,
                     mail::host_terms terms, std::uint64_t seed)
      : at{node}, sender{*this, {seed}}, in_{std::move(in)},
        clock_{{.clock_permille = clock_permille}}, terms_{std::move(terms)},
        runner_{*this, {terms_.lease, terms_.lease / 10, terms_.lease / 2}, seed}, holder_{seed} {
    after({}, [] {});
  }

  [[nodiscard]] instant now() const { return clock_.local(in_.run->now()); }
  [[nodiscard]] bool is_dead() const { return is_dead_; }
  /// Returns true if its node has long failed all commands, such as after an eviction.
  [[nodiscard]] bool is_cut_off() const { return failing_since_ < now() - std::chrono::seconds{5}; }
  /// Returns what `singleton_lease::is_held` would return, even during a pause.
  [[nodiscard]] bool is_held() const { return !is_dead_ && now() < held_until_; }
  [[nodiscard]] interval lease() const { return terms_.lease; }
  [[nodiscard]] structures::fencing_token token() const { return token_; }
  [[nodiscard]] const mail::host_origin& origin() const { return terms_.origin; }

  /// Returns the time since its last call that got through, or 0 while its node would probe.
  [[nodiscard]] interval silence() const {
    const auto time = in_.run->now();
    return is_dead_ || time < std::max(resumes_, isolated_until_) ? time - heard_ : interval{0};
  }

  /// Returns true if the leader was slow twice in a row, after which its host trusts late replies.
  [[nodiscard]] bool has_slow_leader() const { return slow_replies_ >= 2; }

  void pause_for(interval time) { resumes_ = std::max(resumes_, in_.run->now() + time); }
  /// Its queries get no reply for that time, as at a node with a full disk.
  void stall_for(interval time) { stalls_until_ = in_.run->now() + time; }
  /// Its calls wait for that time, as in a partition.
  void isolate_for(interval time) { isolated_until_ = in_.run->now() + time; }
  void crash() { is_dead_ = true; }
  void leave() {
    after({}, [this] { runner_.stop(now()); });
  }

  /// Runs `task` in this process after `delay`, and after its pause.
  void after(interval delay, std::function<void()> task) {
    in_.run->schedule(delay, [this, task = std::move(task)] {
      if (!has_node())
        crash();
      if (is_dead_)
        return;
      if (in_.run->now() < resumes_)
        return after(resumes_ - in_.run->now(), task);
      task();
      step();
    });
  }

  const member_id at;
  mail::sender sender;
  std::optional<mail::host> host;
  std::map<mail::address, mail::turn_number> judged; ///< the newest attempts with a verdict
  std::uint64_t lapses = 0;                          ///< that the cluster has ended
  bool has_stalled = false;                          ///< its host has given up for that reason

private:
  /// Drops the replies for a host that has ended.
  class lease_driver final : public mail::host_driver {
  public:
    explicit lease_driver(basic_mail_process& in) : in_{in} {}

    void call(request_body what, interval deadline, taker then) override {
      const auto take = [this, then, token = in_.token_](const expected<reply>& got, instant time) {
        if (in_.host && in_.token_ == token)
          then(got, time);
      };
      const auto lag = std::holds_alternative<command>(what) ? in_.in_.lag() : interval{0};
      in_.call_after(lag, what, deadline,
                     [this, what, take, sent = in_.now()](expected<reply> got, instant time) {
                       if (got && checks_contact(what) && !in_.has_slow_leader())
                         in_.slow_replies_ = time - sent > in_.terms_.contact_limit / 2
                                                 ? in_.slow_replies_ + 1
                                                 : 0;
                       take(got, time);
                     });
    }
    std::unique_ptr<mail::activation> start(const mail::activation_start& what) override {
      return in_.in_.start(in_, what);
    }
    void warn(const std::string&) override {}
    void probe_threads() override {
      in_.after(std::chrono::milliseconds{1}, [this, token = in_.token_] {
        if (in_.host && in_.token_ == token)
          in_.host->on_probe(in_.now());
      });
    }
    [[nodiscard]] structures::detail::lease_state lease() const override {
      return {in_.is_held() ? in_.held_until_ - in_.now() : interval{0}, in_.lapses};
    }
    void record(const mail::timed_work& what, const structures::detail::attempt_record&) override {
      in_.judged[what.of.name] = what.of.turn;
    }
    void on_unfit(structures::detail::unfitness why) override {
      in_.has_stalled = why == structures::detail::unfitness::node_stalls;
      in_.fitness_.give_up(why);
      if (!in_.in_.outlives_host)
        in_.leave();
    }

  private:
    template <class Query> [[nodiscard]] static bool is(const request_body& what) {
      constexpr auto tag = detail::queries_traits<structures::mailboxes>::position<Query>;
      const auto* asked = std::get_if<query>(&what);
      return asked && wire::split_request(asked->body.view()).value().tag == tag;
    }

    [[nodiscard]] static bool checks_contact(const request_body& what) {
      static const auto tag
          = encode_command<structures::mailboxes>(mail::introduce{}).text().front();
      if (const auto* written = std::get_if<command>(&what))
        return written->body.text().front() == tag;
      return is<mail::take_guarded>(what)
             && std::get<query>(what).at_least == detail::only_at_leader;
    }

    basic_mail_process& in_;
  };

  [[nodiscard]] bool has_node() const { return !is_on_node_ || in_.run->runs(at); }

  void step() {
    if (is_dead_)
      return;
    auto wake
        = std::min(sender.step(now()),
                   host && !host->has_ended() ? host->step_and_skip_pause(now()) : instant::max());
    if (host && host->has_ended())
      end_host();
    runner_.on_time(now());
    if (lease_)
      step_lease();
    wake = std::min({wake, runner_.wake_time().value_or(wake),
                     lease_ ? lease_->wake_time().value_or(wake) : wake});
    if (wake < timer_) {
      timer_ = wake;
      after(std::max(clock_.global(std::clamp(wake, now(), now() + std::chrono::hours{1}))
                         - in_.run->now(),
                     interval{1}),
            [this, wake] {
              if (timer_ == wake)
                timer_ = instant::max();
            });
    }
  }

  void step_lease() {
    if (const auto due = lease_->next_call(now())) {
      const auto take = [this, holder = holder_](const expected<reply>& got, instant time) {
        const auto as_lease = [&](structures::fencing_token token) {
          return structures::lease_reply{token, false, got->index};
        };
        if (lease_ && holder == holder_)
          lease_->on_result(understudy::detail::decode_result<mail::join>(got).transform(as_lease),
                            time);
      };
      const auto send = [this, due, take] {
        mail::submit_lease_call(*due, terms_.version, [&](const auto& what) {
          call(command{.body = encode_command<structures::mailboxes>(what)}, due->deadline, take);
        });
      };
      due->what == structures::lease_call::kind::ask ? await_fitness(due->deadline, send, take)
                                                     : send();
    }
    const auto state = *lease_;
    if (state.state() == structures::contender::phase::ended)
      lease_.reset();
    runner_.on_lease(state, now());
  }

  /// Follows `host_fitness`, as `send_host_call` does.
  void await_fitness(interval deadline, const std::function<void()>& join, const taker& refuse) {
    const auto terms = fitness_.to_return(false);
    if (terms.joins == terms.now)
      return await_switch(deadline, join, refuse);
    const auto what = encode_query<structures::mailboxes>(mail::get_usage{});
    call(query{what}, deadline, [=, this](const expected<reply>& got, instant time) {
      const auto found = understudy::detail::decode_result<mail::get_usage>(got);
      if (found && terms.checks_node)
        fitness_.on_caught_up();
      if (found && found->hosts == 0 && terms.joins == terms.if_alone)
        await_switch(deadline, join, refuse);
      else
        refuse(fail(errc::busy), time);
    });
  }

  /// A real cluster accepts no command before the raise of its old data.
  void await_switch(interval deadline, const std::function<void()>& join, const taker& refuse) {
    const auto what = encode_query<structures::mailboxes>(mail::take_guarded{});
    call(query{what}, deadline, [join, refuse](const expected<reply>& got, instant time) {
      const auto found = understudy::detail::decode_result<mail::take_guarded>(got);
      if (found && found->format >= 6)
        join();
      else
        refuse(fail(errc::busy), time);
    });
  }

  void end_host() {
    host.reset();
    runner_.on_actor_ended("", now());
  }

  void call(request_body what, interval deadline, taker then) override {
    call_after({}, what, deadline, then);
  }

  /// A command may still be applied after its deadline, and after the death of this process.
  void call_after(interval lag, const request_body& what, interval deadline, const taker& then) {
    const auto end
        = [this, then, is_open = std::make_shared<bool>(true)](const expected<reply>& got) {
            if (std::exchange(*is_open, false))
              then(got, now());
          };
    after(deadline, [end] { end(fail(errc::outcome_unknown)); });
    transmit(lag, what, now() + deadline, end);
  }

  void transmit(interval lag, const request_body& what, instant deadline,
                const std::function<void(const expected<reply>&)>& end) {
    if (const auto left = isolated_until_ - in_.run->now(); left > interval{0}) {
      if (now() + left < deadline) // its node repeats the call
        after(left, [=, this] { transmit(lag, what, deadline, end); });
      return;
    }
    heard_ = in_.run->now();
    if (in_.run->now() < stalls_until_ && std::holds_alternative<query>(what))
      return;
    in_.run->schedule(lag, [this, what, end] {
      if (has_node())
        in_.run->call(at, in_.convert(what), [this, end, what](const expected<reply>& got) {
          if (std::holds_alternative<command>(what))
            failing_since_ = got ? instant::max() : std::min(failing_since_, now());

          after({}, [end, got] { end(got); });
        });
    });
  }

  void acquire_lock() override {
    ++holder_.value;
    const structures::contender_terms terms{.lease = terms_.lease, .lapse_limit = 3 * terms_.lease};
    lease_.emplace(holder_, terms, now());
  }
  void release_lock() override { lease_->release(now()); }

  void start_actor(structures::fencing_token token, instant held_until) override {
    token_ = token;
    held_until_ = held_until;
    slow_replies_ = 0;
    host.emplace(driver_, token, terms_);
    after({}, [] {});
  }
  void set_held_until(instant until) override {
    const auto before = std::exchange(held_until_, until);
    lapses += before < until && before <= now() ? 1 : 0;
  }
  void stop_actor() override { host->stop(now()); }

  /// The kill is slow, so that the host continues for a while without its lease.
  void kill_actor() override {
    after(terms_.lease / 5, [this, token = token_] {
      if (host && token == token_)
        end_host();
    });
  }
  void warn(const std::string&) override {}
  void finish(const expected<void>&) override { crash(); }

  surroundings in_;
  testing::pace clock_;
  mail::host_terms terms_;
  lease_driver driver_{*this};
  structures::detail::host_fitness fitness_;
  structures::detail::singleton_runner runner_;
  structures::holder_id holder_;
  std::optional<structures::contender> lease_;
  structures::fencing_token token_;
  instant held_until_ = instant::min();
  instant timer_ = instant::max();
  instant resumes_ = {};
  instant stalls_until_ = {};
  instant isolated_until_ = {};
  instant heard_ = in_.run->now();
  int slow_replies_ = 0; ///< in a row, to the calls with which its host checks its contact
  instant failing_since_ = instant::max();
  bool is_on_node_ = std::ranges::count(in_.run->nodes(), at) > 0;
  bool is_dead_ = false;
};

using mail_process = basic_mail_process<testing::simulated_run>;

} // namespace structure_support
