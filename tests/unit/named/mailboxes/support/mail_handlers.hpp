// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Models the named actors of a random run.
///
/// Their handlers pass messages on, set timers, submit commands, ask other names, check `is_held`,
/// block, fail, hang and end their process.

#include "unit/named/mailboxes/support/mail_witness.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace structure_support {

using namespace std::chrono_literals;

class mail_handlers : public mail_witness {
public:
  using mail_witness::mail_witness;

protected:
  static constexpr interval handle_limit = 700ms;

  /// Returns true with this chance, in a run whose handlers and operators make mistakes.
  [[nodiscard]] virtual bool fails(double chance) = 0;
  /// Returns true if the handlers of the name set a timer that ends their process.
  [[nodiscard]] virtual bool sets_deadly_timer(const mail::address& name) const = 0;
  virtual void on_kill() = 0;
  /// Takes a process in which the handler of a suspect message begins.
  virtual void on_trial(mail_process& in) = 0;

  /// Returns true with this chance until the faults end.
  [[nodiscard]] bool happens(double chance) { return !is_stopped() && random().chance(chance); }

  [[nodiscard]] mail::address any_name() { return name_of(random().below(names)); }
  [[nodiscard]] test_message next_message(std::uint64_t sender) { return {sender, ++last_number_}; }

  [[nodiscard]] mail::letter any_letter(const test_message& what) {
    return {any_name(),
            {wire::encode(what)},
            random().chance(0.1) ? random().between(1ms, 500ms) : 0ms};
  }

  std::unique_ptr<mail::activation> start(mail_process& in, const mail::activation_start& what) {
    auto added = std::make_shared<test_actor>(test_actor{&in, what, test_state::in(what.state)});
    on_start(added);
    return std::make_unique<modeled_actor>(*this, std::move(added));
  }

private:
  using handler_step = structures::detail::handler_step;
  using task = std::function<void(test_actor&)>;

  class modeled_actor final : public mail::activation {
  public:
    modeled_actor(mail_handlers& run, std::shared_ptr<test_actor> own)
        : run_{run}, own_{std::move(own)} {}

    void handle(const mail::timed_work& what, std::uint32_t) override {
      if (own_->in->is_dead()) // of another message in this step
        return;
      own_->work = what;
      own_->has_doubted = false;
      run_.on_message(*own_);
      begin();
      if (run_.random().chance(0.2))
        return report(handler_step::needs_thread);
      report(handler_step::returned);
      run();
    }

    /// The pool has one thread for each process.
    [[nodiscard]] bool take_thread() override {
      auto& in_use = run_.threads_[own_->in];
      if (!in_use.expired() || own_->in->is_dead())
        return false;
      in_use = thread_ = std::make_shared<bool>();
      begin();
      run();
      return true;
    }

    [[nodiscard]] structures::detail::handler_times times(instant) const override {
      return {began_};
    }
    [[nodiscard]] bool has_doubted() const override { return own_->has_doubted; }
    [[nodiscard]] mail::address awaited() const override { return own_->awaited; }

    void end_doubt() override {
      if (std::exchange(own_->is_doubted, false))
        run_.check_sole(*own_);
    }

    void stop() override {
      own_->is_stopping = true;
      after(run_.any_duration(), end);
    }

  private:
    void begin() {
      run_.on_begin(*own_);
      began_ = own_->in->now();
    }

    void report(handler_step what) {
      after({}, [what](test_actor& self) {
        self.in->host->on_step(self.start.name, self.start.number, what, self.in->now());
      });
    }

    /// The end of the faults also fixes the handlers of the deadly messages.
    void run() {
      if (test_message::in(own_->work.body).is_deadly && !run_.is_stopped())
        return run_.kill(*own_);
      if (own_->work.is_suspect)
        run_.on_trial(*own_->in);
      if (own_->work.id.value % 2 == 0)
        run_.ask_is_held(*own_);
      const auto time = run_.any_duration();
      if (time > handle_limit / 2)
        run_.on_fault(*own_);
      after(time, [this](test_actor& self) {
        thread_ = nullptr;
        if (self.has_doubted && run_.random().chance(0.5))
          end(self);
        else
          run_.handle(own_);
      });
    }

    void after(interval time, const task& what) { mail_handlers::after(own_, time, what); }

    mail_handlers& run_;
    std::shared_ptr<test_actor> own_;
    instant began_ = {};
    std::shared_ptr<bool> thread_;
  };

  /// Runs a task of an actor, unless that has ended by then.
  static void after(const std::weak_ptr<test_actor>& of, interval time, const task& what) {
    if (const auto now = of.lock())
      now->in->after(time, [of, what] {
        if (const auto self = of.lock())
          what(*self);
      });
  }

  static void end(test_actor& self) {
    self.in->host->on_ended(self.start.name, self.start.number, "", self.in->now());
  }

  [[nodiscard]] interval any_duration() {
    return random().between(0ms, fails(0.04) ? 900ms : happens(0.1) ? 150ms : 3ms);
  }

  void kill(const test_actor& self) {
    on_death(self);
    on_kill();
    self.in->crash();
  }

  void fail_attempt(test_actor& self) {
    on_fault(self);
    end(self);
  }

  void handle(const std::shared_ptr<test_actor>& self) {
    self->state.asked = 0;
    const auto id = self->work.id.value;
    const bool is_inner = test_message::in(self->work.body).sender == test_message::inner;
    if (id % 5 == 0 && !is_inner && fails(0.9))
      ask(self);
    else
      conclude(*self);
  }

  /// All attempts of a message send the same request to the same name.
  void ask(const std::shared_ptr<test_actor>& self) {
    const test_message what{test_message::inner, self->work.id.value};
    const auto own = number_of(*self);
    const auto to = name_of(own + 1 + what.number / 5 % (names - 1));
    self->awaited = to;
    const auto take = [this, what](const expected<bytes>& got, test_actor& asking) {
      asking.awaited.clear();
      if (!got
          && (got.error().code == errc::outcome_unknown || got.error().code == errc::overloaded))
        return fail_attempt(asking);
      require(got || got.error().code != errc::sequence_reused, "A19",
              "a request gets a wrong key");
      if (got)
        on_answer(what, *got);
      asking.state.asked = what.number;
      asking.state.was_served = got.has_value();
      conclude(asking);
    };
    on_fault(*self); // the wait can exceed `handle_limit`
    count("repeated inner requests", self->work.failures > 0 ? 1 : 0);
    self->in->sender.add_inner({to, {wire::encode(what)}}, {{self->work.of}, {.may_stay = true}},
                               self->in->now() + random().between(20ms, 800ms),
                               [take, weak = std::weak_ptr{self}](const expected<bytes>& got) {
                                 after(weak, {}, std::bind_front(take, got));
                               });
  }

  void conclude(test_actor& self) {
    const auto& what = self.work;
    if (fails(what.id.value % 16 == 0 ? 0.8 : 0.01))
      return fail_attempt(self);
    auto message = test_message::in(what.body);
    message.tick = message.tick != 0 ? what.id.value : 0;
    mail::timed_result done{{what.of, mail::ending::handled, wire::encode(message)}};
    if (fails(message.sender == test_message::inner ? 0.2 : 0.03)) {
      done.how = mail::ending::refused;
    } else if (fails(0.04)) {
      done.how = mail::ending::crashed;
      done.again = {.pause = random().between(0ms, 400ms), .is_deferral = true};
    } else {
      change_state(self, done);
      change_timers(self, done, message.tick != 0);
    }
    if (done.how == mail::ending::refused || !done.command.empty())
      on_fault(self); // the kind may retry errors, and the command may be refused
    self.in->host->on_handled(self.start.number, done, self.in->now());
  }

  [[nodiscard]] static std::uint64_t number_of(const test_actor& self) {
    return std::stoull(self.start.name.substr(2));
  }

  void change_state(test_actor& self, mail::timed_result& done) {
    auto& state = self.state;
    ++state.count;
    state.previous_mark = std::exchange(state.mark, random().next());
    done.state = {wire::encode(state)};
    done.erases = fails(0.03);
    if (done.erases)
      state = {};
    if (fails(0.2))
      done.command
          = fails(0.2) ? bytes{"refused"} : wire::encode(any_letter(next_message(number_of(self))));
    if (happens(0.3))
      done.letters.push_back(any_letter(next_message(number_of(self))));
  }

  /// Periodic and other timers share their keys. A tick ends all of them after the faults.
  void change_timers(const test_actor& self, mail::timed_result& done, bool is_tick) {
    if (is_tick && (is_stopped() || random().chance(0.1)))
      done.timers = {{"0"}, {"1"}};
    while (fails(0.25)) {
      const auto key = std::to_string(random().below(2));
      const auto delay = random().chance(0.3) ? 0ms : random().between(0ms, 600ms);
      auto what = next_message(number_of(self));
      what.tick = random().chance(0.5) ? 1 : 0;
      if (random().chance(0.3))
        done.timers.push_back({key});
      else
        done.timers.push_back({key, mail::payload{wire::encode(what)}, delay});
      if (done.timers.back().body && what.tick != 0)
        done.timers.back().period = random().between(20ms, 250ms);
    }
    if (sets_deadly_timer(self.start.name) && !is_stopped()) {
      auto what = next_message(number_of(self));
      what.is_deadly = true;
      done.timers.push_back({"deadly", mail::payload{wire::encode(what)}, 20ms});
    }
  }

  std::map<const mail_process*, std::weak_ptr<bool>> threads_;
  std::uint64_t last_number_ = 0;
};

} // namespace structure_support
