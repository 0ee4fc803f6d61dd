// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Models handlers that ask in chains, branch on replies, check `is_held`, set timers, block and
/// crash. A message says what its handler does. Only a transfer also depends on what it reads.
/// The handlers that ask are coroutines with the real `attempt_calls`.

#include <understudy/detail/named/sender/attempt_calls.hpp>

#include "unit/named/mailboxes/support/mail_process.hpp"
#include "unit/named/mailboxes/support/mail_world.hpp"
#include "unit/named/mailboxes/support/twin_seats.hpp"

#include <algorithm>
#include <array>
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
  bool is_split = false;              ///< a transfer asks the wallet and the card at once
  bool declines = false;  ///< an account commits with an error, so the transfer returns the money
  interval posted{0};     ///< the true date of its acceptance, if the handler reads its time
  interval alarm{0};      ///< sets a timer for a date that lies so far ahead
  interval date{0};       ///< of the timer that has sent it
  std::uint64_t seed = 0; ///< of the handler at an event
  template <class Archive> void serialize(Archive& archive) {
    archive(name, time, checks_hold, sets_timer, refuses, crashes, cents, transfer, failures,
            has_limit, repeats, found, is_split, declines, posted, alarm, date, seed);
  }
};

/// A message. Its handler takes the first step, and asks for the rest.
using chain_steps = std::vector<chain_step>;

/// The new struct of an account has thousandths of a cent, in as many bytes as the first one.
[[nodiscard]] inline int units_in(std::uint32_t version) {
  return version > 1 ? 1'000 : 1;
}

/// An operator may have set other bytes.
[[nodiscard]] inline int balance_in(const std::optional<mail::payload>& state) {
  const auto [data, version] = state.value_or(mail::payload{});
  return wire::decode<int>(data.view()).value_or(100 * units_in(version)) / units_in(version);
}

class chain_handlers {
protected:
  static constexpr interval handle_limit = std::chrono::seconds{30};
  /// Only the handlers of these three kinds need no thread of a pool.
  static constexpr std::string_view quick_kind = "quick";
  static constexpr std::string_view account_kind = "account";
  static constexpr std::string_view event_kind = "event";

  virtual ~chain_handlers() = default;

  [[nodiscard]] virtual mail_world& world() = 0;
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
  std::map<std::string_view, std::uint64_t> events;
  std::size_t value_bytes = 1;   ///< at an event
  std::set<std::uint64_t> acted; ///< the seeds of the messages that may have had an outside effect
  std::uint32_t struct_since = UINT32_MAX; ///< of the new structs of accounts and transfers
  double conversion_failures = 0;          ///< the chance that a conversion throws

private:
  using handler_step = structures::detail::handler_step;

  using attempt_calls = detail::attempt_calls;

  class actor final : public mail::activation, attempt_calls::owner {
  public:
    actor(chain_handlers& all, world_process& in, mail::activation_start what)
        : all_{all}, in_{in}, start_{std::move(what)} {
      all_.actors_[start_.name].insert(this);
      all_.events["loads of several pages"] += start_.entries.total_bytes() > mail::batch_bytes_max;
      check_sole();
    }
    actor(const actor&) = delete;
    actor& operator=(const actor&) = delete;
    ~actor() override { all_.actors_[start_.name].erase(this); }

    void handle(const mail::timed_work& what, std::uint32_t version) override {
      version_ = version;
      followers_ = {what.followers.begin(), what.followers.end()};
      run_ends_ = in_.now() + structures::detail::thread_slice;
      open(what);
      if (what.body.empty() || (start_.state && start_.state->version < own_struct()))
        return run_conversion();
      all_.require(!start_.state || !is_reshaped() || start_.state->version == own_struct(),
                   "A30: a handler gets the state of another struct");
      all_.events["handlers of a previous struct after the switch"]
          += is_reshaped() && own_struct() == 1
             && all_.world().read(mail::get_usage{}).version >= all_.struct_since;
      if (mail::kind_in(start_.name) == event_kind)
        return run_first_at_event();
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
    [[nodiscard]] mail::address awaited() const override {
      for (const auto& one : awaited_)
        if (!one->empty())
          return *one;
      return {};
    }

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
      steps_ = what.body.empty() ? chain_steps(1)
                                 : wire::decode<chain_steps>(what.body.view()).value();
      began_ = in_.now();
      has_doubted_ = acts_outside_ = false;
    }

    [[nodiscard]] bool is_reshaped() const {
      return is_account() || mail::kind_in(start_.name) == "transfer";
    }

    /// Returns the version of the states that this actor stores.
    [[nodiscard]] std::uint32_t own_struct() const {
      return is_reshaped() && start_.version >= all_.struct_since ? all_.struct_since : 1;
    }

    [[nodiscard]] mail::payload state_with(int balance) const {
      return {wire::encode(balance * units_in(own_struct())), own_struct()};
    }

    void run_conversion() {
      after(all_.world().random.between(interval{0}, std::chrono::milliseconds{5}),
            [this] { convert(); });
    }

    void convert() {
      mail::timed_result done{{.how = mail::ending::converted}};
      if (start_.state && start_.state->version < own_struct()) {
        const bool fails = all_.world().random.chance(all_.conversion_failures);
        ++all_.events[fails                ? "failed conversions"
                      : work_.body.empty() ? "conversions in the background"
                                           : "conversions for a message"];
        if (fails)
          done.reply = bytes{"it threw"};
        else
          done.state = state_with(balance_in(start_.state));
      }
      conclude(std::move(done));
    }

    /// Each attempt decides anew whether it awaits something, or takes its key.
    void run_first_at_event() {
      auto& random = all_.world().random;
      const bool awaits = random.chance(0.05);
      acts_outside_ = random.chance(0.1);
      if (awaits)
        report(handler_step::returned);
      if ((awaits || acts_outside_) && !in_.is_dead())
        all_.acted.insert(steps_.front().seed);
      run();
    }

    void hold_seats() {
      if (work_.failures < steps_.front().failures)
        return conclude({{.how = mail::ending::crashed}});
      if (!seats_)
        seats_.emplace(start_.state, start_.entries);
      auto done
          = seats_->handle(steps_.front().seed, all_.value_bytes, work_.format >= 7 ? version_ : 0);
      all_.require(seats_->agrees, "A28: a container differs from its twin");
      all_.events["changed entries"] += done.entries.items.size();
      conclude(std::move(done));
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
        else if (work_.body.empty()) // a follower
          convert();
        else if (!has_time())
          conclude({{.how = mail::ending::crashed}, {}, mail::retry_terms::cut_short()});
        else if (is_account())
          book();
        else if (mail::kind_in(start_.name) == event_kind)
          hold_seats();
        else if (steps_.size() > 1)
          begin(steps_.front().cents != 0 ? transfer() : ask());
        else
          finish();
      });
    }

    /// Returns false if the handler needs `me.now()`, and must wait for it.
    [[nodiscard]] bool has_time() {
      constexpr std::chrono::seconds slack{1};
      const auto& own = steps_.front();
      if (own.posted == interval{0} || work_.time == interval{0}) {
        all_.events["waits for the calendar"] += own.posted != interval{0} ? 1 : 0;
        return own.posted == interval{0};
      }
      const auto today = all_.world().date();
      all_.events["dates"] += own.date != interval{0} ? 1 : 0;
      all_.require(own.date <= today + slack, "A27: a timer rings before its date");
      all_.require(work_.time >= own.posted - slack && work_.time <= today + slack,
                   "A27: a message has a time before its acceptance, or in the future");
      all_.require(all_.times_.emplace(work_.id, work_.time).first->second == work_.time,
                   "A27: two attempts of a message see different times");
      return true;
    }

    // -- coroutines -------------------------------------------------------------------------------

    void begin(task<> handler) {
      calls_ = std::make_shared<attempt_calls>(
          static_cast<attempt_calls::owner&>(*this),
          attempt_calls::terms{work_.of, work_.id, mail::run_terms::of(start_.number.value).number,
                               work_.version, work_.format},
          [&in = in_](std::function<void()> next) { in.after({}, std::move(next)); });
      calls_->adopt(std::move(handler));
      on_result();
    }

    /// A request of a split transfer can overtake the other one, or miss the end of its attempt.
    void send_request(const mail::letter& what, mail::inner_origin by, const detail::kind_outline*,
                      attempt_calls::taker then) override {
      const auto target = awaited_.emplace_back(std::make_shared<mail::address>(what.to));
      report(handler_step::waits);
      const auto take = [&all = all_, target, then](const expected<bytes>& got) {
        target->clear();
        all.require(got || got.error().code != errc::sequence_reused,
                    "A26: an attempt asks for something else than an earlier one");
        then(got);
      };
      auto& random = all_.world().random;
      const bool lags = steps_.front().is_split && random.chance(0.5);
      in_.after(lags ? random.between(interval{0}, std::chrono::milliseconds{600}) : interval{0},
                [&in = in_, what, by, take] {
                  in.sender.add_inner(what, by, in.now() + 2 * handle_limit, take);
                });
    }

    void ask_mailboxes(query what, attempt_calls::taker then) override {
      then(all_.world().result_of(what));
    }

    void end_attempt(detail::decided_end why, std::optional<interval> pause) override {
      if (std::exchange(decided_, std::move(why)))
        return;
      result_ = {{.how = mail::ending::crashed}};
      if (pause)
        result_->again = mail::retry_terms::cut_short(*pause);
    }

    [[nodiscard]] const std::optional<detail::decided_end>& decision() const override {
      return decided_;
    }

    void on_result() override {
      if (!calls_->resume())
        return;
      all_.require(!std::exchange(calls_, nullptr)->drop_handler(), "a handler has thrown");
      awaited_.clear();
      decided_.reset();
      const auto result = std::exchange(result_, std::nullopt);
      result ? conclude(*result) : finish();
    }

    [[nodiscard]] pending<errc> request(const chain_steps& what, const mail::request_terms& terms) {
      return {calls_->request(letter_for(what), nullptr, terms), [](detail::open_call& of) {
                of.note_read();
                return of.reply ? errc::none : of.reply.error().code;
              }};
    }

    [[nodiscard]] pending<void> sleep(interval time) {
      const auto call = std::make_shared<detail::open_call>();
      after(time, completion<void>{calls_->callback(call)});
      return {call, completion<void>::read};
    }

    /// After a refusal, the handler asks for something harmless instead. It may not await that.
    task<> ask() {
      const chain_steps rest{steps_.begin() + 1, steps_.end()};
      const mail::request_terms terms{.may_stay = steps_.front().refuses};
      if (co_await request(rest, terms) == errc::none)
        co_return;
      const auto second = request({{rest.front().name}}, terms);
      if (work_.id.value % 3 != 0)
        co_await second;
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
      start_.state = state_with(next);
      mail::timed_result done{
          {.reply = wire::encode(own), .state = own.cents != 0 ? start_.state : std::nullopt}};
      if (own.declines)
        done.reason = wire::encode_reason(public_failure(errc::declined, "it is booked anyway"));
      if (own.sets_timer) // this cancels the previous bonus, which may be the next follower
        done.timers.push_back({"bonus", letter_for({{.name = own.name, .cents = 1}}).body});
      conclude(std::move(done));
    }

    [[nodiscard]] pending<int> query_balance(const mail::address& of) {
      const auto read = [this, of](const attempt_calls::taker& then) {
        then(wire::encode(balance_in(all_.world().read(mail::read_states{{of}}).states.at(0))));
      };
      return {calls_->query(of, {}, read), [](detail::open_call& call) {
                call.note_read();
                return wire::decode<int>(call.reply.value().view()).value();
              }};
    }

    /// Returns the step that adds `cents` to the account at a position of the transfer.
    [[nodiscard]] chain_step change_of(std::size_t position, int cents) const {
      auto step = steps_.at(position);
      step.cents = cents;
      step.transfer = work_.id;
      step.is_split = steps_.front().is_split;
      step.declines = step.declines && cents < 0;
      return step;
    }

    [[nodiscard]] pending<errc> withdraw(std::size_t from, int cents) {
      const bool has_limit = steps_.front().has_limit;
      return request({change_of(from, -cents)},
                     {.limit = has_limit ? std::chrono::seconds{2} : structures::duration_max});
    }

    /// Takes the price from the wallet if that seems to have it, or else from the card. A split
    /// transfer takes a part from each, which depends on the balance of the wallet.
    task<> transfer() {
      auto own = steps_.front();
      if (std::exchange(steps_.front().repeats, false)) {
        result_ = {{}, {{"fee", letter_for(steps_).body}, {"fee", {}, std::chrono::seconds{3}}}};
        co_return;
      }
      if (work_.format >= 7) // the price follows the struct, `me.version()` and `me.now()`
        own.cents += static_cast<int>(own_struct() + work_.version % 5
                                      + work_.time / std::chrono::seconds{1} % 3);
      const int balance = co_await query_balance(steps_.at(1).name);
      std::array<int, 2> parts{own.cents, own.cents};
      std::array ends{errc::rejected, errc::rejected};
      if (own.is_split) {
        parts = {1 + balance % 7, own.cents};
        const auto from_wallet = withdraw(1, parts[0]);
        const auto from_card = withdraw(2, parts[1]);
        ends[1] = co_await from_card;
        ends[0] = co_await from_wallet;
        ++all_.events["split transfers"];
      } else {
        if (balance >= own.cents)
          ends[0] = co_await withdraw(1, parts[0]);
        if (had_no_effect(ends[0]))
          ends[1] = co_await withdraw(2, parts[1]);
      }
      if (!std::ranges::all_of(ends, had_no_effect))
        co_await sleep(own.time);
      result_ = end_of_transfer(parts, ends);
    }

    /// Passes the money on, or returns it and declines.
    [[nodiscard]] mail::timed_result end_of_transfer(const std::array<int, 2>& parts,
                                                     const std::array<errc, 2>& ends) {
      const auto& own = steps_.front();
      if (std::ranges::all_of(ends, had_no_effect) || own.refuses)
        return {{.how = mail::ending::refused}};
      if (work_.failures < own.failures)
        return {{.how = mail::ending::crashed}};
      const bool is_paid = std::ranges::count(ends, errc::none) == (own.is_split ? 2 : 1);
      mail::timed_result done;
      for (std::size_t i = 0; i < 2; ++i)
        if (!had_no_effect(ends.at(i)))
          done.letters.push_back(letter_for({change_of(is_paid ? 3 : i + 1, parts.at(i))}));
      if (!is_paid && work_.format >= 7)
        done.reason = wire::encode_reason(public_failure(errc::declined, "it is not paid"));
      all_.events["declines"] += done.declines() ? 1 : 0;
      return done;
    }

    // -- results ----------------------------------------------------------------------------------

    void finish() {
      const auto& own = steps_.front();
      if (own.crashes)
        return all_.on_crash(in_, work_);
      mail::timed_result done{{.how = own.refuses ? mail::ending::refused : mail::ending::handled,
                               .state = mail::payload{wire::encode(work_.id), own_struct()}}};
      if (own.sets_timer)
        done.timers.push_back({"t", letter_for({{own.name}}).body, std::chrono::seconds{1}});
      if (const auto date = work_.time + own.alarm; own.alarm > interval{0})
        done.timers.push_back({"alarm",
                               letter_for({{.name = own.name, .posted = date, .date = date}}).body,
                               {},
                               {},
                               date});
      conclude(std::move(done));
    }

    /// The host may destroy this actor.
    void conclude(mail::timed_result what) {
      thread_ = nullptr;
      what.of = work_.of;
      if (what.how != mail::ending::crashed)
        what.again = mail::retry_terms::of_run(start_.number.value);
      if (what.again.run)
        what.again.run->acts_outside = acts_outside_;
      if (what.how == mail::ending::crashed || what.how == mail::ending::converted
          || followers_.empty() || has_doubted_ || !in_.is_held() || in_.now() >= run_ends_)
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
    std::shared_ptr<attempt_calls> calls_;
    std::optional<detail::decided_end> decided_;
    std::optional<mail::timed_result> result_; ///< none: the coroutine ends as a plain handler does
    instant began_;
    std::vector<std::shared_ptr<mail::address>> awaited_; ///< empty after the reply
    bool has_doubted_ = false;
    bool acts_outside_ = false;
    std::uint32_t version_ = 1; ///< of the kinds
    std::optional<twin_seats> seats_;
  };

  std::map<mail::address, std::set<const actor*>> actors_;
  std::map<mail::message_number, interval> times_; ///< that the first attempts have seen
  /// Each thread in use has a copy.
  std::map<std::pair<const world_process*, std::string>, std::shared_ptr<bool>> pools_;
};

} // namespace structure_support
