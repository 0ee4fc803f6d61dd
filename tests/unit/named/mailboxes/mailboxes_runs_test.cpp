// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/mail_handlers.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

namespace mailboxes_runs_test {

using namespace structure_support;

/// The faults that a run adds to those of its cluster.
enum class trouble : std::uint8_t {
  any,
  operators,   ///< handlers fail and operators act, but no process is disturbed
  pauses,      ///< processes stand still for less than their leases, and no handler fails
  deadly_name, ///< one name ends its processes, and no other handler fails
};

/// Three processes host twelve names and send to them. The limits of the hosts are so low that
/// those names make a backlog. The runs begin in version 1, whose messages wait for the switch.
class mail_run : public mail_handlers {
public:
  mail_run(event_totals& all, trouble kind) : mail_handlers{all}, trouble_{kind} {}

private:
  /// The messages of the deadly name that end their process.
  enum class poison : std::uint8_t { all, every_second, timers };

  static constexpr const char* deadly_name = "k/5";
  static constexpr std::uint32_t newest = structures::mailboxes::version_in(protocol_newest);
  static constexpr interval long_lease = 6s;

  [[nodiscard]] bool fails(double chance) override {
    return trouble_ <= trouble::operators && happens(chance);
  }

  void act() override {
    if (all_.empty())
      begin_run();
    if (format() < newest && random().chance(format() < 6 ? 0.5 : update_chance_))
      send(any_caller(), mail::raise_version{is_hasty_ ? newest : format() + 1});
    auto& process = *running_.at(random().below(running_.size()));
    if (trouble_ == trouble::any && random().chance(0.15))
      disturb(process);
    else if (fails(trouble_ == trouble::any ? 0.2 : 0.3))
      operate();
    else if (trouble_ == trouble::pauses && run().now() >= paused_until_ && random().chance(0.2))
      pause_with_backlog(process);
    else if (trouble_ >= trouble::pauses && random().chance(0.1))
      look_for_victims();
    else
      request(process, random().chance(0.03) ? 2 * names : random().below(3));
  }

  void begin_run() {
    is_hasty_ = trouble_ != trouble::any || random().chance(0.6);
    update_chance_ = trouble_ != trouble::any || random().chance(0.7) ? 0.5 : 0.02;
    if (trouble_ == trouble::any)
      death_chance_ = random().chance(0.5) ? 0.04 : 0.005;
    contact_limit_ = random().between(60ms, 200ms);
    poison_ = static_cast<poison>(random().below(3));
    keep_processes();
  }

  // -- processes ----------------------------------------------------------------------------------

  /// Some clusters are too slow for short leases, even without faults.
  [[nodiscard]] bool is_slow() const { return calm_for_ > 10s; }
  [[nodiscard]] bool needs_longer_lease(const mail_process& one) const {
    return is_slow() && !one.is_held() && one.lease() < long_lease;
  }

  /// After a recovery, most nodes may be outside the cluster.
  [[nodiscard]] member_id place_for_process() {
    for (const auto* one : running_)
      if (is_slow() && one->is_held() && random().chance(0.3))
        return one->at;
    return any_caller();
  }

  /// Replaces each process that has ended. After the faults, the processes run until the mailboxes
  /// have drained.
  void keep_processes() {
    if (is_stopped())
      calm_down();
    const bool ends = undone_.empty();
    for (auto*& one : running_) {
      if (one && (ends || one->is_cut_off() || needs_longer_lease(*one)))
        one->crash();
      if (ends || (one && !one->is_dead()))
        continue;
      if (one)
        on_end(*one);
      if (one && random().chance(0.75))
        announce_end(*one);
      one = &add_process(one && fails(0.4) ? one->origin().node : member_id{all_.size() + 1});
    }
    if (!ends)
      run().schedule(20ms, [this] { keep_processes(); });
  }

  /// The node of the process is a model too, so that it can die without a fault of the cluster.
  mail_process& add_process(member_id node) {
    const auto slowest_clock = ((1'000 + drift_permille().value_or(0)) * 9 + 9) / 10 + 1;
    const bool is_brief
        = (trouble_ == trouble::any || trouble_ == trouble::deadly_name) && !is_stopped();
    mail::host_terms terms{is_brief    ? random().between(500ms, 1'200ms)
                           : is_slow() ? long_lease
                                       : 2s,
                           handle_limit,
                           300ms,
                           400ms,
                           2 + random().below(8),
                           {always_on},
                           {{"k", {3, {50ms, 300ms}, random().chance(0.3)}}},
                           {node, random().next(), "", fails(0.15)},
                           1 + random().below(4),
                           1 + random().below(3),
                           1 + random().below(2)};
    terms.contact_limit = contact_limit_;
    const auto lag = [this] { return fails(0.04) ? random().between(0ms, 2s) : 0ms; };
    auto& added = all_.emplace_back(
        mail_process::surroundings{&run(), convert, std::bind_front(&mail_run::start, this), lag},
        place_for_process(), random().chance(0.7) ? slowest_clock : 1'100, terms, random().next());
    senders_[&added] = names + all_.size();
    on_process(added);
    watch(added, 0);
    return added;
  }

  /// The first command and the first query of a `modeled` are its own.
  static request_body convert(const request_body& what) {
    auto result = what;
    auto* written = std::get_if<command>(&result);
    auto& body = written ? written->body : std::get<query>(result).body;
    auto parts = wire::split_request(body.view()).value();
    ++parts.tag;
    body = wire::join_request(parts);
    return result;
  }

  void request(mail_process& from, std::uint64_t times) {
    for (; times > 0; --times)
      from.after({}, [this, &from] { request(from); });
  }

  void request(mail_process& from) {
    auto what = next_message(senders_.at(&from));
    auto sent = any_letter(what);
    what.is_deadly = fails(death_chance_) || is_poisoned(sent.to);
    sent.body = {wire::encode(what)};
    on_request(sent);
    const bool wants_answer = random().chance(0.7);
    from.sender.add(sent, wants_answer, from.now() + random().between(50ms, 4s),
                    [=, this](const expected<bytes>& got) {
                      if (got && wants_answer)
                        on_answer(what, *got);
                      else if (!got && got.error().code != errc::outcome_unknown
                               && got.error().code != errc::rejected)
                        on_refusal(what);
                    });
  }

  // -- faults -------------------------------------------------------------------------------------

  void disturb(mail_process& process) {
    if (random().chance(death_chance_))
      process.crash();
    else if (random().chance(0.07))
      process.leave();
    else if (random().chance(0.04))
      process.stall_for(random().chance(0.5) ? 1h : random().between(0ms, 4s));
    else if (random().chance(0.05 + 5 * death_chance_))
      raise_false_alarm(process);
    else
      pause(process);
  }

  /// Cuts one process off. Or pauses one process, two in turn, or all processes and nodes.
  void pause(mail_process& first) {
    if (run().now() < paused_until_)
      return;
    const auto time = random().between(0ms, fails(0.3) ? 1'500ms : 700ms);
    paused_until_ = run().now() + time;
    if (random().chance(0.1))
      return pause_all(time);
    if (random().chance(0.3))
      return first.isolate_for(time);
    first.pause_for(time);
    auto* second = running_.at(random().below(running_.size()));
    if (second == &first)
      return;
    const auto gap = random().between(time / 2, time); // the second has the slots of the first
    run().schedule(gap, [second, time] { second->pause_for(time); });
    paused_until_ += gap;
  }

  /// The process then has messages that it has yet to begin.
  void pause_with_backlog(mail_process& one) {
    request(one, 2 * names);
    run().schedule(random().between(0ms, 40ms), [this, &one] {
      if (!is_stopped())
        pause(one);
    });
  }

  /// The process that has taken over pauses in turn.
  void on_trial(mail_process& in) override {
    if (trouble_ == trouble::pauses && happens(0.05))
      in.pause_for(random().between(0ms, 700ms));
  }

  void pause_all(interval time) {
    count("pauses of all nodes");
    for (auto* one : running_)
      one->pause_for(time);
    for (const auto node : run().nodes()) {
      if (run().paused(node))
        continue;
      run().pause(node);
      run().schedule(time, [this, node] {
        if (std::ranges::count(run().nodes(), node) > 0 && run().paused(node))
          run().resume(node);
      });
    }
  }

  /// Reports a refusal, as a leader does. It can be late, and it is wrong if the process runs.
  void announce_end(const mail_process& of) {
    report(mail::report_end{of.origin().node, last_index(), {}, random().chance(0.3)},
           random().between(0ms, random().chance(0.2) ? 500ms : 50ms));
  }

  /// A risk to the data soon ends.
  void report(const auto& what, interval delay) {
    if (format() < 6)
      return;
    run().schedule(delay, [this, what] { send(any_caller(), what); });
    if (what.defers_trials)
      run().schedule(delay + random().between(50ms, 1s), [this] { end_risk(); });
  }

  void end_risk() { send(any_caller(), mail::report_end{{}, last_index()}); }

  /// The process keeps its actors while it is paused.
  void raise_false_alarm(mail_process& of) {
    of.pause_for(random().between(0ms, 300ms));
    announce_end(of);
  }

  /// The margin covers the slowest clock.
  [[nodiscard]] interval silence_limit() const { return contact_limit_ * 6 / 5; }
  [[nodiscard]] bool is_silent(const mail_process& one) const override {
    return one.silence() >= silence_limit();
  }

  /// Reports each silence of a process up to three times, as a leader does. A report can be late.
  void watch(const mail_process& one, int reports) {
    const auto node = one.origin().node;
    if (is_stopped() || &process_of(node) != &one || (one.is_dead() && reports == 3))
      return;
    if (!is_silent(one)) {
      reports = 0;
    } else if (reports < 3 && one.silence() >= (reports + 1) * silence_limit()) {
      ++reports;
      report(mail::report_silence{node, last_index(), random().chance(0.2)},
             random().chance(0.2) ? random().between(0ms, 600ms) : 0ms);
    }
    run().schedule(30ms, [this, &one, reports] { watch(one, reports); });
  }

  // -- the deadly name ----------------------------------------------------------------------------

  [[nodiscard]] bool is_poisoned(const mail::address& name) {
    if (trouble_ != trouble::deadly_name || name != deadly_name || format() < 6)
      return false;
    return poison_ == poison::all || (poison_ == poison::every_second && ++offered_ % 2 == 0);
  }

  /// Each message of the name renews that timer, as a watchdog would.
  [[nodiscard]] bool sets_deadly_timer(const mail::address& name) const override {
    return trouble_ == trouble::deadly_name && poison_ == poison::timers && name == deadly_name;
  }

  void on_kill() override {
    if (trouble_ == trouble::deadly_name)
      require(++deaths_ <= 5 + resumptions_ || !trusts_clocks(), "A18",
              "a name has ended a sixth host");
  }

  /// Checks that the only trouble of the run has cost no more than it may.
  void look_for_victims() {
    if (trouble_ == trouble::pauses)
      return send(any_caller(), mail::get_usage{}, [this](const auto& got) {
        require(!got.reply || got.reply->set_aside == 0 || !is_undisturbed(), "A15",
                "pauses have set a message aside");
      });
    list_pauses([this](const mail::list_pauses::item& one) {
      require(one.name == deadly_name || !is_undisturbed(), "A18",
              "the bystander " + one.name + " is paused");
      count("pauses of a deadly name", std::exchange(deaths_seen_, deaths_) != deaths_ ? 1 : 0);
      if (happens(0.2)) {
        ++resumptions_;
        resume(one);
      }
    });
  }

  // -- operators ----------------------------------------------------------------------------------

  void operate() {
    if (random().chance(0.1))
      send(any_caller(), mail::erase_names{.name = busy_name()});
    else if (random().chance(0.08))
      send(any_caller(), mail::set_limits{{.mailbox_max = 2 + random().below(20),
                                           .bytes_max = fails(0.2) ? 1'000U : 1'000'000U}});
    else if (random().chance(0.2))
      empty_aside();
    else if (random().chance(0.35))
      send(any_caller(), mail::set_state{.name = busy_name(),
                                         .state = {wire::encode(test_state{0, random().next()})}});
    else if (random().chance(0.25))
      set_aside_any();
    else if (random().chance(0.5))
      pause_names();
    else
      list_pauses([this](const mail::list_pauses::item& one) { resume(one); });
  }

  /// Prefers the names that have actors.
  [[nodiscard]] mail::address busy_name() {
    auto all = actors();
    std::erase_if(all, [](const auto& one) { return one->in->is_dead(); });
    return all.empty() || random().chance(0.3) ? any_name() : random().pick(all)->start.name;
  }

  /// Sends a command after the reply that is being handled.
  void send_next(const auto& what) {
    run().schedule(0ms, [this, what] { send(any_caller(), what); });
  }

  /// Revives the harmless messages, and erases some of all.
  void empty_aside() {
    send(any_caller(), mail::list_aside{}, [this](const auto& got) {
      for (const auto& one : got.reply.value_or(mail::list_aside::reply{}).items) {
        if (happens(0.3))
          send_next(mail::erase{one.id});
        else if (!test_message::in(one.body.data).is_deadly && !is_stopped())
          send_next(mail::revive{one.id});
      }
    });
  }

  void set_aside_any() {
    send(any_caller(), mail::describe_name{.name = busy_name()}, [this](const auto& got) {
      if (got.reply && !got.reply->messages.empty())
        send_next(mail::set_aside{random().pick(got.reply->messages).id});
      if (got.reply && !got.reply->timers.empty())
        send_next(mail::set_aside{random().pick(got.reply->timers).id});
    });
  }

  /// The prefix "k/1" covers three names. The operator then waits for the hosts.
  void pause_names() {
    const bool is_prefix = random().chance(0.4);
    const auto name = !is_prefix ? busy_name() : random().chance(0.3) ? "k/" : "k/1";
    send(any_caller(), mail::pause_names{.name = name, .is_prefix = is_prefix},
         [this](const auto& got) {
           for (const auto time : {0ms, 10ms, 100ms})
             if (got.reply && !is_stopped())
               run().schedule(time, [this] { list_pauses([](const auto&) {}); });
         });
  }

  void list_pauses(const std::function<void(const mail::list_pauses::item&)>& each) {
    send(any_caller(), mail::list_pauses{}, [this, each](const auto& got) {
      if (!got.reply || got.is_lost)
        return;
      on_pauses(*got.reply, got.index);
      std::ranges::for_each(got.reply->items, each);
    });
  }

  void resume(const mail::pause_scope& one) {
    send_next(mail::resume_names{.name = one.name, .is_prefix = one.is_prefix});
  }

  // -- the end ------------------------------------------------------------------------------------

  /// The node of one host may apply nothing from now on. A restore may have undone the switch.
  void calm_down() {
    if (calm_for_ == 0ms && random().chance(0.4))
      running_.front()->stall_for(1h);
    if (calm_for_ % 500ms == 0ms && !undone_.empty()) {
      if (format() < newest)
        send(any_caller(), mail::raise_version{newest});
      end_risk();
      list_pauses([this](const mail::list_pauses::item& one) { resume(one); });
      look_for_rest();
    }
    calm_for_ += 20ms;
  }

  std::string left_in(const updatable_mailboxes& last) override {
    return undone_.empty() ? structure_run::left_in(last) : undone_;
  }

  void look_for_rest() {
    const auto open = std::make_shared<std::size_t>(running_.size() + 2);
    const auto judge = [this, open](bool holds, const std::string& otherwise) {
      if (!holds && !undone_.empty())
        undone_ = "A8: " + otherwise;
      else if (--*open == 0)
        undone_.clear();
    };
    const auto is_always_on = [](const auto& one) {
      return one->start.name == always_on && one->in->is_held() && !one->is_stopping;
    };
    judge(std::ranges::any_of(actors(), is_always_on), "the name that is always on has no actor");
    ask_anyone(mail::get_usage{}, [judge](const mail::usage& got) {
      judge(got.waiting + got.delayed == 0, "messages still wait");
    });
    for (const auto* one : running_)
      ask_anyone(mail::take_guarded{{mail::take{one->token()}}},
                 [judge](const mail::take_guarded::reply& got) {
                   const auto owned = std::ranges::count_if(
                       got.slots, [](auto slot) { return slot.token.value != 0; });
                   judge(owned == 85 || owned == 86,
                         "one of three hosts has " + std::to_string(owned) + " slots");
                 });
  }

  /// Repeats a query, because a node may be outside the cluster, or have a low `calls_max`.
  template <class Query, class Then> void ask_anyone(const Query& what, const Then& then) {
    send(any_caller(), what, [=, this](const auto& got) {
      if (got.reply)
        then(*got.reply);
      else if (!undone_.empty())
        run().schedule(100ms, [=, this] { ask_anyone(what, then); });
    });
  }

  trouble trouble_;
  bool is_hasty_ = false; ///< it skips versions
  double update_chance_ = 0;
  double death_chance_ = 0;
  interval contact_limit_{0};
  std::deque<mail_process> all_;
  std::array<mail_process*, 3> running_ = {};
  std::map<const mail_process*, std::uint64_t> senders_;
  instant paused_until_ = {};
  poison poison_ = poison::all;
  int offered_ = 0;     ///< messages to the deadly name
  int deaths_ = 0;      ///< that they have caused
  int deaths_seen_ = 0; ///< at its newest pause
  int resumptions_ = 0;
  std::string undone_ = "A8: there is no leader";
  interval calm_for_{0};
};

/// Requires each of the events, and prints the numbers of all.
void check_runs(trouble kind, std::uint64_t seeds, std::initializer_list<std::string_view> events) {
  event_totals seen;
  if (check_random_runs<mail_run>(seeds, seen, kind) >= seeds)
    for (const auto event : events)
      CHECK_MESSAGE(seen[event] > 0, "the runs had no ", event);
  std::string text;
  for (const auto& [event, times] : seen)
    text += (text.empty() ? "" : ", ") + std::to_string(times) + " " + std::string{event};
  MESSAGE(text);
}

TEST_CASE(
    "A1 to A10, A13: each message changes the state of its named actor once, under all faults") {
  check_runs(trouble::any, 16,
             {"done", "outdated", "repeated", "set aside", "answers", "trials", "takeovers",
              "timers", "erasures", "claims", "commands", "lapses", "stalls", "silences",
              "replaced states", "messages set aside by an operator"});
}

TEST_CASE(
    "A17, A19, A20: operators pause and repair actors that ask each other and repeat timers") {
  check_runs(trouble::operators, 8,
             {"pauses that all hosts knew", "replaced states", "messages set aside by an operator",
              "ticks", "inner replies", "inner refusals", "repeated inner requests"});
}

TEST_CASE("A14 to A16: processes that pause in turn hold no name twice, and fail no attempt") {
  check_runs(trouble::pauses, 8, {"silences", "doubts", "trials"});
}

TEST_CASE("A18: a name whose messages end their process is paused after at most five deaths") {
  check_runs(trouble::deadly_name, 8, {"pauses of a deadly name"});
}

} // namespace mailboxes_runs_test
