// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "structures/support/mail_audit.hpp"
#include "structures/support/mail_process.hpp"
#include "structures/support/structure_run.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace mailboxes_runs_test {

using namespace structure_support;
using namespace std::chrono_literals;
using structures::fencing_token;
using structures::mailboxes;
using structures::detail::handler_step;

/// The events of all runs, which show that the rules had something to check.
struct totals {
  std::array<std::uint64_t, 4> verdicts = {};
  std::uint64_t answers = 0;
  std::uint64_t trials = 0;
  std::uint64_t takeovers = 0;
  std::uint64_t timers = 0;
  std::uint64_t erasures = 0;
  std::uint64_t claims = 0;
  std::uint64_t commands = 0; ///< that handlers have submitted
  std::uint64_t lapses = 0;
  std::uint64_t stalls = 0;
};

/// Three processes host ten names and send to them. Handlers pass messages on, set timers, submit
/// commands, block, fail and hang. The limits of the hosts are so low that ten names make a
/// backlog. Most runs update to versions 2 to 4, early or late.
class mail_run : public structure_run<updatable_mailboxes, mail_audit> {
public:
  explicit mail_run(totals& all) : seen_{all} {}

private:
  static constexpr std::uint64_t names = 10;
  static constexpr const char* always_on = "k/0";

  struct actor {
    mail_process* in = nullptr;
    mail::activation_start start = {};
    test_state state = {};
  };

  class modeled_actor final : public mail::activation {
  public:
    modeled_actor(mail_run& run, std::shared_ptr<actor> own) : run_{run}, own_{std::move(own)} {}

    void handle(const mail::timed_work& what, std::uint32_t) override {
      if (own_->in->is_dead()) // of another message in this step
        return;
      run_.require(own_->in->is_held(), "A10", "a handler begins while its lease has lapsed");
      run_.require(own_->in->is_old()
                       || run_.salts_.try_emplace(what.id, what.salt).first->second == what.salt,
                   "A13", "two attempts of a message have different keys");
      open_ = what;
      began_ = own_->in->now();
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
      run_.require(own_->in->is_held(), "A10", "a handler blocks while its lease has lapsed");
      in_use = thread_ = std::make_shared<bool>();
      began_ = own_->in->now();
      run();
      return true;
    }

    [[nodiscard]] structures::detail::handler_times times(instant) const override {
      return {began_};
    }
    void stop() override { later(end); }

  private:
    void report(handler_step what) {
      own_->in->after({}, [weak = std::weak_ptr{own_}, what] {
        if (const auto self = weak.lock())
          self->in->host->on_step(self->start.name, self->start.number, what, self->in->now());
      });
    }

    void run() {
      if (const auto message = test_message::in(open_.body); message.is_deadly)
        return run_.die_of(message, *own_->in);
      later([this](actor& self) {
        thread_ = nullptr;
        run_.handle(self, open_);
      });
    }

    void later(const std::function<void(actor&)>& task) {
      const auto time = run_.random().between(0ms, run_.fails(0.05) ? 900ms : 3ms);
      own_->in->after(time, [task, weak = std::weak_ptr{own_}] {
        if (const auto self = weak.lock())
          task(*self);
      });
    }

    mail_run& run_;
    std::shared_ptr<actor> own_;
    mail::timed_work open_;
    instant began_ = {};
    std::shared_ptr<bool> thread_;
  };

  [[nodiscard]] bool fails(double chance) { return !is_stopped() && random().chance(chance); }
  [[nodiscard]] bool trusts_clocks() const { return drift_permille() && !is_restored_; }

  // -- processes ----------------------------------------------------------------------------------

  void act() override {
    if (all_.empty()) {
      update_chance_ = random().chance(0.6) ? 0.5 : 0.005;
      keep_processes();
    }
    if (format_ < 4 && random().chance(format_ < 2 ? update_chance_ : update_chance_ / 2))
      send(any_caller(), mailboxes::raise_version{format_ + 1});
    auto& process = *running_.at(random().below(running_.size()));
    if (random().chance(0.007))
      process.crash();
    else if (random().chance(0.01))
      process.leave();
    else if (random().chance(0.05))
      raise_false_alarm(process);
    else if (random().chance(0.03))
      send(any_caller(), mailboxes::erase_names{.name = any_name()});
    else if (random().chance(0.015))
      process.pause_for(random().between(0ms, 1'500ms));
    else if (random().chance(0.015))
      process.isolate_for(random().between(0ms, 1'500ms));
    else if (random().chance(0.005))
      process.stall_for(random().chance(0.5) ? 1h : random().between(0ms, 4s));
    else if (random().chance(0.03))
      send_burst(process);
    else if (random().chance(0.01))
      send(any_caller(),
           mailboxes::set_limits{{.mailbox_max = 2 + random().below(20),
                                  .bytes_max = random().chance(0.2) ? 1'000U : 1'000'000U}});
    else if (random().chance(0.02))
      revive_harmless();
    else
      for (auto count = random().below(3); count > 0; --count)
        process.after({}, [this, &process] { request(process); });
  }

  void send_burst(mail_process& from) {
    for (std::uint64_t i = 0; i < 2 * names; ++i)
      from.after({}, [this, &from] { request(from); });
  }

  /// Replaces each process that has ended. After the faults, the processes run
  /// until the mailboxes have drained, or for a minute.
  void keep_processes() {
    if (is_stopped() && calm_for_ % 500ms == 0ms)
      look_for_rest();
    calm_for_ += is_stopped() ? 20ms : 0ms;
    const bool ends = undone_.empty() || calm_for_ > 1min;
    for (auto*& one : running_) {
      if (one && (ends || one->is_cut_off()))
        one->crash();
      if (ends || (one && !one->is_dead()))
        continue;
      if (one) {
        seen_.lapses += one->lapses;
        seen_.stalls += one->has_stalled ? 1 : 0;
      }
      if (one && random().chance(0.7))
        announce_end(*one);
      one = &add_process(one && random().chance(0.4) ? one->origin().node
                                                     : member_id{all_.size() + 1});
    }
    if (!ends)
      run().schedule(20ms, [this] { keep_processes(); });
  }

  /// Sends `process_ended` to the other hosts. It can be late, and it is wrong if the process runs.
  void announce_end(const mail_process& of) {
    const node_event ended{.what = node_event::kind::process_ended,
                           .who = of.origin().node,
                           .leader
                           = random().chance(0.3) ? running_.front()->origin().node : member_id{},
                           .risks_data = random().chance(0.3)};
    for (auto* one : running_)
      one->after(random().between(0ms, 50ms), [one, ended] {
        if (one->host && one->origin().node != ended.who)
          one->host->on_event(ended, one->now());
      });
  }

  /// The process keeps its actors while it is paused.
  void raise_false_alarm(mail_process& of) {
    of.pause_for(random().between(0ms, 300ms));
    announce_end(of);
  }

  /// `node` is a model too, so that a process can die without a fault of the cluster.
  mail_process& add_process(member_id node) {
    const auto slowest_clock = ((1'000 + drift_permille().value_or(0)) * 9 + 9) / 10 + 1;
    const mail::host_terms terms{is_stopped() ? 2s : random().between(500ms, 1'200ms),
                                 700ms,
                                 300ms,
                                 400ms,
                                 2 + random().below(8),
                                 {always_on},
                                 {{"k", {3, {50ms, 300ms}, random().chance(0.3)}}},
                                 {node, random().next(), "", random().chance(0.2)},
                                 1 + random().below(4),
                                 1 + random().below(3),
                                 1 + random().below(2)};
    const auto lag = [this] { return fails(0.04) ? random().between(0ms, 2s) : 0ms; };
    auto& added = all_.emplace_back(
        mail_process::surroundings{&run(), convert, std::bind_front(&mail_run::start, this), lag,
                                   fails(0.15)},
        any_caller(), random().chance(0.7) ? slowest_clock : 1'100, terms, random().next());
    senders_[&added] = names + all_.size();
    return added;
  }

  /// The first command and the first query of a `modeled` are its own.
  static request_body convert(const request_body& what) {
    auto result = what;
    auto* written = std::get_if<command>(&result);
    auto& body = written ? written->body : std::get<query>(result).body;
    std::string text{body.text()};
    ++text.front();
    body = bytes{text};
    return result;
  }

  [[nodiscard]] mail::address any_name() { return "k/" + std::to_string(random().below(names)); }

  [[nodiscard]] mail::letter any_letter(const test_message& what) {
    return {any_name(),
            {wire::encode(what)},
            random().chance(0.1) ? random().between(1ms, 500ms) : 0ms};
  }

  void request(mail_process& from) {
    const test_message what{senders_.at(&from), ++last_number_, fails(0.04)};
    const bool wants_answer = random().chance(0.7);
    from.sender.add(any_letter(what), wants_answer, from.now() + random().between(50ms, 4s),
                    [=, this](const expected<bytes>& got) {
                      if (got && wants_answer) {
                        ++seen_.answers;
                        // A recovery can apply entries that no node has reported.
                        const bool is_finished = finished_.contains(what.id()) || is_restored_;
                        require(*got == wire::encode(what) && is_finished, "A2",
                                "an answer is not that of a finished message");
                      } else if (!got && got.error().code != errc::outcome_unknown
                                 && got.error().code != errc::rejected) {
                        unsent_.insert(what.id());
                      }
                    });
  }

  void revive_harmless() {
    send(any_caller(), mailboxes::list_aside{}, [this](const auto& got) {
      const auto page = got.reply.value_or(mailboxes::list_aside::reply{});
      for (const auto& one : page.items)
        if (!test_message::in(one.body.data).is_deadly && !is_stopped())
          run().schedule(0ms, [this, id = one.id] { send(any_caller(), mailboxes::revive{id}); });
    });
  }

  // -- actors -------------------------------------------------------------------------------------

  /// A false alarm takes all names from a process, except for those that are always on.
  [[nodiscard]] bool holds(const mail_process& in, const mail::address& name) const {
    return in.is_held()
           && (name == always_on || in.origin().keeps_lease || !accused_.contains(in.token()));
  }

  std::unique_ptr<mail::activation> start(mail_process& in, const mail::activation_start& what) {
    std::erase_if(actors_, [](const auto& one) { return one.expired(); });
    for (const auto& weak : actors_)
      if (const auto other = weak.lock(); other->start.name == what.name && trusts_clocks())
        require(!holds(*other->in, what.name) || !holds(in, what.name), "A7",
                "two actors hold " + what.name);
    if (what.token > lost_tokens_)
      newest_[what.name] = std::max(newest_[what.name], what.token);
    highest_ = std::max(highest_, what.token);
    const auto added = std::make_shared<actor>(actor{&in, what, test_state::in(what.state)});
    actors_.push_back(added);
    return std::make_unique<modeled_actor>(*this, added);
  }

  static void end(actor& self) {
    self.in->host->on_ended(self.start.name, self.start.number, "", self.in->now());
  }

  void handle(actor& self, const mail::timed_work& what) {
    if (fails(what.id.value % 16 == 0 ? 0.8 : 0.01))
      return end(self);
    mail::timed_result done{{what.of, mail::ending::handled, what.body}};
    if (fails(0.03)) {
      done.how = mail::ending::refused;
    } else if (format_ >= 2 && fails(0.04)) {
      done.how = mail::ending::crashed;
      done.again = {.pause = random().between(0ms, 400ms), .is_deferral = true};
    } else {
      change_state(self, done);
    }
    self.in->host->on_handled(self.start.number, done, self.in->now());
  }

  void change_state(actor& self, mail::timed_result& done) {
    const auto next_message
        = [&] { return test_message{std::stoull(done.of.name.substr(2)), ++last_number_}; };
    self.state = {self.state.count + 1, random().next(), self.state.mark};
    done.state = {wire::encode(self.state)};
    done.erases = fails(0.03);
    if (done.erases)
      self.state = {};
    if (format_ >= 3 && fails(0.2))
      done.command = fails(0.2) ? bytes{"refused"} : wire::encode(any_letter(next_message()));
    if (fails(0.3))
      done.letters.push_back(any_letter(next_message()));
    while (format_ >= 2 && fails(0.25)) {
      auto& one = done.timers.emplace_back();
      one.key = std::to_string(random().below(2));
      one.delay = random().chance(0.3) ? 0ms : random().between(0ms, 600ms);
      if (random().chance(0.7))
        one.body = {wire::encode(next_message())};
    }
  }

  void die_of(const test_message& what, mail_process& in) {
    require(++deaths_[what.id()] <= 2 || !trusts_clocks(), "A9", "a message has ended three hosts");
    in.crash();
  }

  // -- rules --------------------------------------------------------------------------------------

  void follow(const change<updatable_mailboxes>& what) override {
    seen_.trials += what.as<mail::begin>() ? 1 : 0;
    if (const auto* joined = what.as<mail::join>();
        joined && hosts_.insert(joined->command.host).second)
      require(std::exchange(highest_, joined->reply) < joined->reply, "A5",
              "a token does not rise");
    if (const auto* raised = what.as<mailboxes::raise_version>())
      format_ = std::max(format_, raised->command.version);
    if (const auto* claimed = what.as<mail::claim>())
      seen_.claims += claimed->command.turns.size();
    if (const auto* erased = what.as<mail::erase_names>())
      seen_.erasures += erased->reply.states;
    if (const auto* joined = what.as<mail::introduce>())
      leases_.emplace(joined->command.origin.node, joined->command.host);
    if (const auto* report = what.as<mail::report_end>(); report && report->reply > 0) {
      ++seen_.takeovers;
      for (const auto& [node, token] : leases_)
        if (node == report->command.node)
          accused_.insert(token);
    }
    if (const auto* ended = what.as<mail::finish>())
      follow_results(*ended);
    if (const auto* ended = what.as<mail::finish_timed>()) {
      seen_.timers += ended->command.results.front().timers.size();
      follow_results(*ended);
    }
    if (const auto* ended = what.as<mail::finish_submitting>()) {
      seen_.commands += ended->command.carried().size();
      follow_results(*ended);
    }
  }

  void follow_results(const auto& ended) {
    for (std::size_t i = 0; i < ended.reply.verdicts.size(); ++i) {
      const auto& one = ended.command.results[i];
      const auto verdict = ended.reply.verdicts[i];
      ++seen_.verdicts.at(static_cast<std::size_t>(verdict));
      require(verdict == mail::verdict::outdated || one.of.token >= newest_[one.of.name], "A4",
              "a finish applies after a later actor of " + one.of.name + " has begun");
      if (verdict == mail::verdict::done)
        finished_.insert(test_message::in(one.reply).id());
    }
  }

  void lose_history() override {
    is_restored_ = true;
    format_ = 1;
    salts_.clear(); // a backup can precede the salt of a waiting message
    lost_tokens_ = highest_ + (std::uint64_t{1} << 32); // above all that the lost cluster drew
    newest_.clear();
  }

  std::string left_in(const updatable_mailboxes& last) override {
    return undone_.empty() ? structure_run::left_in(last) : undone_;
  }

  void look_for_rest() {
    const auto open = std::make_shared<std::size_t>(running_.size() + 1);
    const auto judge = [this, open](bool holds, const std::string& otherwise) {
      if (!holds && !undone_.empty())
        undone_ = "A8: " + otherwise;
      else if (--*open == 0)
        undone_.clear();
    };
    send(any_caller(), mailboxes::get_usage{}, [judge](const auto& got) {
      judge(got.reply && got.reply->waiting + got.reply->delayed == 0, "messages still wait");
    });
    for (const auto* one : running_)
      send(any_caller(), mail::take{one->token()}, [judge](const auto& got) {
        const auto slots = got.reply.value_or(mail::take::reply{}).slots;
        const auto owned
            = std::ranges::count_if(slots, [](auto slot) { return slot.token.value != 0; });
        judge(owned == 85 || owned == 86,
              "one of three hosts has " + std::to_string(owned) + " slots");
      });
  }

  void check_run() override {
    for (const auto& id : unsent_)
      require(!finished_.contains(id), "A1", "a message has run although its caller was refused");
  }

  totals& seen_;
  std::deque<mail_process> all_;
  std::array<mail_process*, 3> running_ = {};
  std::map<const mail_process*, std::uint64_t> senders_;
  std::vector<std::weak_ptr<actor>> actors_;
  std::map<const mail_process*, std::weak_ptr<bool>> threads_;
  std::map<mail::address, fencing_token> newest_; ///< of each name's actors
  fencing_token highest_;
  fencing_token lost_tokens_;
  std::set<structures::holder_id> hosts_;
  std::set<test_message::key> finished_;
  std::set<test_message::key> unsent_;
  std::map<test_message::key, int> deaths_;
  std::uint64_t last_number_ = 0;
  std::set<std::pair<member_id, fencing_token>> leases_;
  std::set<fencing_token> accused_; ///< the leases that a report may have ended
  double update_chance_ = 0;
  std::uint32_t format_ = 1;
  std::map<mail::message_number, std::uint64_t> salts_;
  bool is_restored_ = false;
  std::string undone_ = "A8: there is no leader";
  interval calm_for_{0};
};

TEST_CASE(
    "A1 to A10, A13: each message changes the state of its named actor once, under all faults") {
  totals seen;
  if (check_random_runs<mail_run>(20, seen) >= 10)
    CHECK(
        std::min({std::ranges::min(seen.verdicts), seen.answers, seen.trials, seen.takeovers,
                  seen.timers, seen.erasures, seen.claims, seen.commands, seen.lapses, seen.stalls})
        > 0);
  MESSAGE(seen.verdicts[0], " done, ", seen.verdicts[1], " outdated, ", seen.verdicts[2],
          " repeated, ", seen.verdicts[3], " set aside, ", seen.trials, " trials, ", seen.takeovers,
          " takeovers, ", seen.timers, " timers, ", seen.erasures, " erasures, ", seen.claims,
          " claims, ", seen.commands, " commands, ", seen.lapses, " lapses, ", seen.stalls,
          " stalls");
}

} // namespace mailboxes_runs_test
