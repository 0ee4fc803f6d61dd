// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Models handlers that ask in chains, branch on replies, check `is_held`, set timers, block and
/// crash. A message says what its handler does. Only a transfer also depends on what it reads.

#include "unit/named/mailboxes/support/mail_process.hpp"
#include "unit/named/mailboxes/support/mail_world.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace structure_support {

using world_process = basic_mail_process<mail_world>;

/// The work of one handler.
struct chain_step {
  mail::address name = {};
  interval time{0};
  bool checks_hold = false;
  bool sets_timer = false;
  bool refuses = false;
  bool crashes = false;
  /// At an account, the change of its balance. Elsewhere the price of a transfer, whose further
  /// steps are the wallet, the card and the payee.
  int cents = 0;
  mail::message_number transfer = {}; ///< to which a change of a balance belongs
  std::uint32_t failures = 0;         ///< at an account, or of a transfer after its withdrawal
  bool has_limit = false;             ///< the requests of a transfer have a time limit
  bool repeats = false;               ///< a transfer only sets a periodic timer for itself
  int found = 0;                      ///< in the reply of an account: the balance that it has seen
  template <class Archive> void serialize(Archive& archive) {
    archive(name, time, checks_hold, sets_timer, refuses, crashes, cents, transfer, failures,
            has_limit, repeats, found);
  }
};

/// A message. Its handler takes the first step, and asks for the rest.
using chain_steps = std::vector<chain_step>;

/// An operator may have set other bytes.
[[nodiscard]] inline int balance_in(const std::optional<mail::payload>& state) {
  return wire::decode<int>(state.value_or(mail::payload{}).data.view()).value_or(100);
}

class chain_handlers {
protected:
  static constexpr interval handle_limit = std::chrono::seconds{30};
  /// Only the handlers of these two kinds need no thread of a pool.
  static constexpr std::string_view quick_kind = "quick";
  static constexpr std::string_view account_kind = "account";

  virtual ~chain_handlers() = default;

  [[nodiscard]] virtual const mail_world& world() const = 0;
  virtual void on_crash(world_process& in, const mail::timed_work& of) = 0;
  virtual void require(bool holds, const std::string& otherwise) = 0;

  [[nodiscard]] static mail::letter letter_for(const chain_steps& what) {
    return {what.front().name, {wire::encode(what)}};
  }

  std::unique_ptr<mail::activation> start(world_process& in, const mail::activation_start& what) {
    return std::make_unique<actor>(*this, in, what);
  }

  std::size_t threads_max = 1; ///< of each kind in each process
  std::uint64_t doubts = 0;    ///< that handlers have seen
  std::uint64_t followers = 0; ///< that have run ahead

private:
  using handler_step = structures::detail::handler_step;

  class actor final : public mail::activation {
  public:
    actor(chain_handlers& all, world_process& in, mail::activation_start what)
        : all_{all}, in_{in}, start_{std::move(what)} {
      all_.actors_[start_.name].insert(this);
      check_sole();
    }
    actor(const actor&) = delete;
    actor& operator=(const actor&) = delete;
    ~actor() override { all_.actors_[start_.name].erase(this); }

    void handle(const mail::timed_work& what, std::uint32_t) override {
      followers_ = {what.followers.begin(), what.followers.end()};
      run_ends_ = in_.now() + structures::detail::thread_slice;
      open(what);
      const bool blocks = mail::kind_in(start_.name) != quick_kind && !is_account();
      report(blocks ? handler_step::needs_thread : handler_step::returned);
      if (!blocks)
        run();
    }

    [[nodiscard]] bool take_thread() override {
      auto& pool = all_.pools_[{&in_, std::string{mail::kind_in(start_.name)}}];
      pool = pool ? pool : std::make_shared<bool>();
      if (std::cmp_greater(pool.use_count(), all_.threads_max))
        return false;
      thread_ = pool;
      began_ = in_.now();
      run();
      return true;
    }

    [[nodiscard]] structures::detail::handler_times times(instant) const override {
      return {began_};
    }
    [[nodiscard]] bool has_doubted() const override { return has_doubted_; }
    [[nodiscard]] mail::address awaited() const override { return awaited_; }

    void end_doubt() override {
      start_.is_doubted = false;
      check_sole();
    }

    void stop() override {
      after({}, [this] { in_.host->on_ended(start_.name, start_.number, "", in_.now()); });
    }

  private:
    void open(const mail::timed_work& what) {
      work_ = what;
      steps_ = wire::decode<chain_steps>(what.body.view()).value();
      began_ = in_.now();
      has_doubted_ = false;
      journal_ = {};
    }

    [[nodiscard]] bool is_held() const { return in_.is_held() && !start_.is_doubted; }

    [[nodiscard]] bool is_account() const { return mail::kind_in(start_.name) == account_kind; }

    void check_sole() const {
      for (const auto* other : all_.actors_[start_.name])
        all_.require(other == this || !is_held() || !other->is_held(),
                     "A7: two actors hold one name");
    }

    /// Runs the task, unless this actor has ended by then.
    void after(interval time, std::function<void()> task) {
      in_.after(time, [life = std::weak_ptr{life_}, task = std::move(task)] {
        if (!life.expired())
          task();
      });
    }

    void report(handler_step what) {
      after({}, [this, what] { in_.host->on_step(start_.name, start_.number, what, in_.now()); });
    }

    void run() {
      has_doubted_ = steps_.front().checks_hold && start_.is_doubted;
      all_.doubts += has_doubted_ ? 1 : 0;
      after(has_doubted_ ? interval{0} : steps_.front().time, [this] {
        if (has_doubted_)
          conclude({});
        else if (is_account())
          book();
        else if (steps_.front().cents != 0)
          begin_transfer();
        else if (steps_.size() > 1)
          ask({steps_.begin() + 1, steps_.end()}, 0);
        else
          finish();
      });
    }

    /// Calls `then(true)` after a reply, and `then(false)` after a certain no.
    void request(const chain_steps& what, std::uint32_t count, mail::request_terms terms,
                 const std::function<void(bool)>& then) {
      awaited_ = what.front().name;
      report(handler_step::waits);
      terms.run = mail::run_terms::of(start_.number.value).number;
      terms.seen = journal_.take().value();
      terms.version = work_.format >= 7 ? work_.version : 0;
      in_.sender.add_inner(
          letter_for(what), {{work_.of, count}, terms}, in_.now() + 2 * handle_limit,
          [this, then, life = std::weak_ptr{life_}](const expected<bytes>& got) {
            if (!life.expired())
              after({}, [=, this] { on_reply(got ? errc::none : got.error().code, then); });
          });
    }

    void on_reply(errc code, const std::function<void(bool)>& then) {
      awaited_.clear();
      if (code == errc::overloaded)
        conclude({{.how = mail::ending::crashed},
                  {},
                  mail::retry_terms::cut_short(std::chrono::seconds{1})});
      else if (code == errc::none || had_no_effect(code))
        then(code == errc::none);
      else
        conclude({{.how = mail::ending::crashed}});
    }

    /// After a refusal, the handler asks for something harmless instead.
    void ask(const chain_steps& rest, std::uint32_t count) {
      request(rest, count, {.may_stay = steps_.front().refuses}, [=, this](bool has_reply) {
        has_reply || count > 0 ? finish() : ask({{rest.front().name}}, 1);
      });
    }

    // -- money ------------------------------------------------------------------------------------

    /// The reply is the step, for the ledger.
    void book() {
      auto& own = steps_.front();
      own.found = balance_in(start_.state);
      const int next = own.found + own.cents;
      if (work_.failures < own.failures)
        return conclude({{.how = mail::ending::crashed}});
      if (next < 0 || own.refuses)
        return conclude({{.how = mail::ending::refused, .reply = wire::encode(own)}});
      start_.state = {wire::encode(next)};
      mail::timed_result done{
          {.reply = wire::encode(own), .state = own.cents != 0 ? start_.state : std::nullopt}};
      if (own.sets_timer) // this cancels the previous bonus, which may be the next follower
        done.timers.push_back({"bonus", letter_for({{.name = own.name, .cents = 1}}).body});
      conclude(std::move(done));
    }

    [[nodiscard]] int query_balance(const mail::address& of) {
      const auto key = journal_.key_for(of, {});
      const auto earlier
          = journal_.replay(all_.world().read(mail::read_observation{work_.id, key}));
      const auto got = earlier.value_or(
          wire::encode(balance_in(all_.world().read(mail::read_states{{of}}).states.at(0))));
      journal_.note(key, got, work_.format);
      return wire::decode<int>(got->view()).value();
    }

    /// Takes the price from the wallet if that seems to have it, or else from the card.
    void begin_transfer() {
      auto& own = steps_.front();
      if (std::exchange(own.repeats, false))
        return conclude(
            {{}, {{"fee", letter_for(steps_).body}, {"fee", {}, std::chrono::seconds{3}}}});
      if (work_.format >= 7) // the price follows `me.version()`
        own.cents += static_cast<int>(work_.version % 5);
      const auto withdraw = [this, own](std::size_t from, const std::function<void()>& otherwise) {
        auto step = steps_.at(from);
        step.cents = -own.cents;
        step.transfer = work_.id;
        request({step}, 0,
                {.limit = own.has_limit ? std::chrono::seconds{2} : structures::duration_max},
                [=, this](bool is_paid) {
                  is_paid ? after(steps_.front().time, [this] { end_transfer(); }) : otherwise();
                });
      };
      const auto by_card
          = [=, this] { withdraw(2, [this] { conclude({{.how = mail::ending::refused}}); }); };
      query_balance(steps_.at(1).name) >= own.cents ? withdraw(1, by_card) : by_card();
    }

    void end_transfer() {
      const auto& own = steps_.front();
      if (work_.failures < own.failures || own.refuses)
        return conclude({{.how = own.refuses ? mail::ending::refused : mail::ending::crashed}});
      auto deposit = steps_.at(3);
      deposit.cents = own.cents;
      deposit.transfer = work_.id;
      conclude({{.letters = {letter_for({deposit})}}});
    }

    // -- results ----------------------------------------------------------------------------------

    void finish() {
      const auto& own = steps_.front();
      if (own.crashes)
        return all_.on_crash(in_, work_);
      mail::timed_result done{{.how = own.refuses ? mail::ending::refused : mail::ending::handled,
                               .state = mail::payload{wire::encode(work_.id)}}};
      if (own.sets_timer)
        done.timers.push_back({"t", letter_for({{own.name}}).body, std::chrono::seconds{1}});
      conclude(std::move(done));
    }

    /// The host may destroy this actor.
    void conclude(mail::timed_result what) {
      thread_ = nullptr;
      what.of = work_.of;
      if (what.how != mail::ending::crashed)
        what.again = mail::retry_terms::of_run(start_.number.value);
      if (what.how == mail::ending::crashed || followers_.empty() || has_doubted_ || !in_.is_held()
          || in_.now() >= run_ends_)
        return in_.host->on_handled(start_.number, std::move(what), in_.now());
      const auto took = in_.now() - began_;
      open(followers_.front());
      followers_.pop_front();
      ++all_.followers;
      run();
      in_.host->on_followed(start_.number, std::move(what), took, in_.now());
    }

    chain_handlers& all_;
    world_process& in_;
    mail::activation_start start_;
    std::shared_ptr<bool> life_ = std::make_shared<bool>();
    std::shared_ptr<bool> thread_;
    mail::timed_work work_;
    std::deque<mail::timed_work> followers_;
    instant run_ends_;
    chain_steps steps_;
    structures::detail::attempt_journal journal_;
    instant began_;
    mail::address awaited_;
    bool has_doubted_ = false;
  };

  std::map<mail::address, std::set<const actor*>> actors_;
  /// Each thread in use has a copy.
  std::map<std::pair<const world_process*, std::string>, std::shared_ptr<bool>> pools_;
};

} // namespace structure_support
