// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks those rules of named actors that compare the log with the actors of a random run.
///
/// mail_audit.hpp checks the rules that the log alone decides.

#include <understudy/structures/mailboxes.hpp>

#include "unit/named/mailboxes/support/mail_audit.hpp"
#include "unit/named/mailboxes/support/mail_process.hpp"
#include "unit/structures/support/structure_run.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace structure_support {

/// Counts the events of all runs, which show that the rules had something to check.
using event_totals = std::map<std::string_view, std::uint64_t>;

/// The data of a modeled actor.
struct test_actor {
  mail_process* in = nullptr;
  mail::activation_start start = {};
  test_state state = {};
  mail::timed_work work = {}; ///< its newest message
  mail::address awaited = {}; ///< the target of its open request
  bool is_doubted = start.is_doubted;
  bool has_doubted = false;
  bool is_stopping = false;
};

class mail_witness : public structure_run<updatable_mailboxes, mail_audit> {
public:
  explicit mail_witness(event_totals& all) : seen_{all} {}

protected:
  using fencing_token = structures::fencing_token;

  static constexpr std::uint64_t names = 12;
  static constexpr const char* always_on = "k/0";

  [[nodiscard]] static mail::address name_of(std::uint64_t number) {
    return "k/" + std::to_string(number % names);
  }

  [[nodiscard]] static bool covers(const auto& pause, const mail::address& name) {
    return pause.is_prefix ? name.starts_with(pause.name) : name == pause.name;
  }

  void count(std::string_view event, std::uint64_t times = 1) {
    if (times > 0)
      seen_[event] += times;
  }

  [[nodiscard]] std::uint32_t format() const { return format_; }
  [[nodiscard]] log_index last_index() const { return last_index_; }
  [[nodiscard]] bool trusts_clocks() const { return drift_permille() && !is_restored_; }
  /// Returns true while only deadly messages have ended processes, and no other lease has expired.
  [[nodiscard]] bool is_undisturbed() const { return trusts_clocks() && !is_disturbed_; }

  /// Returns true if the process was silent for so long that a leader may have reported it.
  [[nodiscard]] virtual bool is_silent(const mail_process& one) const = 0;

  // -- callers ------------------------------------------------------------------------------------

  void on_request(const mail::letter& what) {
    if (const auto message = test_message::in(what.body.data); message.is_deadly)
      deadly_[message.id()] = {what.to};
  }

  void on_answer(const test_message& what, const bytes& got) {
    count("answers");
    // A recovery can apply entries that no node has reported.
    require(got == wire::encode(what) && (finished_.contains(what.id()) || is_restored_), "A2",
            "an answer is not that of a finished message");
  }

  void on_refusal(const test_message& what) { unsent_.insert(what.id()); }

  /// Takes a reply to `list_pauses`.
  void on_pauses(const mail::list_pauses::reply& got, log_index index) {
    if (!got.unaware.empty() || index < resumed_at_)
      return;
    for (std::uint64_t i = 0; i < names; ++i)
      if (std::ranges::any_of(got.items, [&](const auto& one) { return covers(one, name_of(i)); }))
        count("pauses that all hosts knew", barred_.insert(name_of(i)).second ? 1 : 0);
    for (const auto& one : actors())
      require(!is_barred(*one) || one->is_stopping
                  || one->work.of.turn > one->in->judged[one->start.name],
              "A17", "an actor of the paused name " + one->start.name + " continues");
  }

  // -- actors -------------------------------------------------------------------------------------

  [[nodiscard]] std::vector<std::shared_ptr<test_actor>> actors() {
    std::erase_if(actors_, [](const auto& one) { return one.expired(); });
    return {actors_.begin(), actors_.end()};
  }

  void on_start(const std::shared_ptr<test_actor>& added) {
    const auto& what = added->start;
    actors_.push_back(added);
    check_sole(*added);
    require(!is_barred(*added), "A17", "an actor of the paused name " + what.name + " starts");
    if (what.token > lost_tokens_)
      newest_[what.name] = std::max(newest_[what.name], what.token);
    highest_ = std::max(highest_, what.token);
  }

  /// Call it whenever `is_held` may have become true.
  void check_sole(const test_actor& self) {
    if (!trusts_clocks() || !is_held(self))
      return;
    for (const auto& other : actors())
      if (other.get() != &self && other->start.name == self.start.name)
        require(!is_held(*other), has_silence_ ? "A7, A14" : "A7",
                "two actors hold " + self.start.name);
  }

  void on_message(const test_actor& self) {
    const auto& what = self.work;
    doubted_.erase({what.of.turn, what.of.token}); // a lagging node can offer a turn again
    require(salts_.try_emplace(what.id, what.salt).first->second == what.salt, "A13",
            "two attempts of a message have different keys");
    require(what.failures <= faults_[what.id], "A15",
            "an attempt counts as failed, but its handler is not at fault");
    require(!self.is_doubted || !doubters_.contains({what.of.name, what.of.token}), "A14",
            "a handler that has seen a doubt runs again before its end");
  }

  /// A blocking handler begins twice: in its actor, and in its pool.
  void on_begin(const test_actor& self) {
    const auto& in = *self.in;
    const auto& name = self.start.name;
    require(in.is_held(), "A10", "a handler begins while its lease has lapsed");
    require(!is_barred(self), "A17", "a handler of the paused name " + name + " begins");
    const bool is_cut_off = cut_off_.contains(in.token()) && !accused_.contains(in.token());
    require(!is_cut_off || self.start.token >= newest_[name] || in.has_slow_leader()
                || !trusts_clocks(),
            "A16", "a cut-off host begins a handler of " + name + " after the takeover");
  }

  /// Models a call of `named::is_held` in a handler.
  void ask_is_held(test_actor& self) {
    if (!self.is_doubted)
      return;
    count("doubts");
    self.has_doubted = true;
    doubted_.emplace(self.work.of.turn, self.work.of.token);
    doubters_.emplace(self.work.of.name, self.work.of.token);
  }

  /// Takes a reason for which the open attempt may fail.
  void on_fault(const test_actor& self) { faults_[self.work.id] += self.has_doubted ? 0 : 1; }

  void on_death(const test_actor& of) {
    killed_.insert(of.in->token());
    if (const auto one = deadly_.find(test_message::in(of.work.body).id()); one != deadly_.end())
      require(++one->second.deaths <= 2 || !trusts_clocks(), "A9",
              "a message has ended three hosts");
  }

  // -- processes ----------------------------------------------------------------------------------

  /// Takes the newest process of a node.
  void on_process(const mail_process& added) { processes_[added.origin().node] = &added; }
  [[nodiscard]] const mail_process& process_of(member_id node) const {
    return *processes_.at(node);
  }

  void on_end(const mail_process& ended) {
    count("lapses", ended.lapses);
    count("stalls", ended.has_stalled ? 1 : 0);
    is_disturbed_ = is_disturbed_ || !killed_.contains(ended.token());
  }

  // -- the log ------------------------------------------------------------------------------------

  void follow(const change<updatable_mailboxes>& what) override {
    last_index_ = what.index;
    follow_leases(what);
    follow_takeovers(what);
    follow_operators(what);
    if (const auto* begun = what.as<mail::begin>())
      count("trials", begun->reply ? 1 : 0);
    if (const auto* claimed = what.as<mail::claim>())
      count("claims", claimed->command.turns.size());
    if (const auto* ended = what.as<mail::finish_submitting>())
      follow_results(*ended);
  }

  void lose_history() override {
    is_restored_ = true;
    format_ = 1;
    salts_.clear(); // a backup can precede the salt of a waiting message
    lost_tokens_ = highest_ + mail::restore_gap; // above all that the lost cluster drew
    newest_.clear();
    barred_.clear();
  }

  void check_run() override {
    for (const auto& id : unsent_)
      require(!finished_.contains(id), "A1", "a message has run although its caller was refused");
  }

private:
  struct deadly_message {
    mail::address to = {};
    int deaths = 0;
  };

  /// A false alarm takes all names from a process, except for those that are always on.
  [[nodiscard]] bool is_held(const test_actor& self) const {
    const auto& in = *self.in;
    return in.is_held() && !self.is_doubted
           && (self.start.name == always_on || in.origin().keeps_lease
               || !accused_.contains(in.token()));
  }

  /// A pause binds the hosts that know it, and that still have their leases.
  [[nodiscard]] bool is_barred(const test_actor& self) const {
    const auto& in = *self.in;
    return barred_.contains(self.start.name) && drift_permille() && in.is_held()
           && in.token() > lost_tokens_ && !accused_.contains(in.token())
           && !silenced_.contains(in.token());
  }

  /// A recovery can apply a `join` that no node has reported. Its repetition returns that token.
  [[nodiscard]] bool is_recovered(fencing_token token) const {
    return token <= lost_tokens_ && token + mail::restore_gap > lost_tokens_;
  }

  void follow_leases(const change<updatable_mailboxes>& what) {
    if (const auto* joined = what.as<mail::join>();
        joined && hosts_.emplace(joined->command.host, joined->reply).second
        && !is_recovered(joined->reply))
      require(std::exchange(highest_, joined->reply) < joined->reply, "A5",
              "a token does not rise");
    if (const auto* joined = what.as<mail::introduce>())
      leases_[joined->command.origin.node].insert(joined->command.host);
    if (const auto* ended = std::get_if<expired<updatable_mailboxes>>(&what.what))
      if (const auto host = hosts_.find(ended->results.front()); host != hosts_.end())
        is_disturbed_ = is_disturbed_ || !killed_.contains(host->second);
  }

  /// The replies name no host, so each lease of the node counts.
  void follow_takeovers(const change<updatable_mailboxes>& what) {
    if (const auto* report = what.as<mail::report_end>()) {
      count("takeovers", report->reply);
      for (const auto token : leases_[report->command.node])
        if (report->reply > 0 || silenced_.contains(token)) // it also ends a doubt
          accused_.insert(token);
    }
    if (const auto* report = what.as<mail::report_silence>(); report && report->reply > 0) {
      count("silences");
      has_silence_ = true;
      const auto& all = leases_[report->command.node];
      silenced_.insert(all.begin(), all.end());
      if (const auto& one = process_of(report->command.node); is_silent(one))
        cut_off_.insert(one.token());
      else
        cut_off_.erase(one.token()); // the report is late
    }
  }

  void follow_operators(const change<updatable_mailboxes>& what) {
    if (const auto* raised = what.as<mail::raise_version>())
      format_ = std::max(format_, raised->command.version);
    if (const auto* erased = what.as<mail::erase_names>())
      count("erasures", erased->reply.states);
    if (const auto* done = what.as<mail::set_aside>())
      count("messages set aside by an operator", done->reply ? 1 : 0);
    if (const auto* done = what.as<mail::set_state>(); done && done->reply.is_set) {
      count("replaced states");
      excuse({done->command.name});
    }
    if (const auto* done = what.as<mail::pause_names>(); done && done->reply)
      excuse({done->command.name, done->command.is_prefix});
    if (const auto* done = what.as<mail::resume_names>(); done && done->reply) {
      excuse({done->command.name, done->command.is_prefix});
      std::erase_if(barred_, [&](const auto& name) { return covers(done->command, name); });
      resumed_at_ = what.index;
    }
  }

  /// An operator has ended the trials of these names, or has begun them again.
  void excuse(const mail::pause_scope& scope) {
    for (auto& [id, one] : deadly_)
      one.deaths -= covers(scope, one.to) ? 1 : 0;
  }

  void follow_results(const auto& ended) {
    static constexpr std::array verdicts{"done", "outdated", "repeated", "set aside"};
    for (std::size_t i = 0; i < ended.reply.verdicts.size(); ++i) {
      const mail::timed_result one{ended.command.results[i]};
      const auto verdict = ended.reply.verdicts[i];
      count(verdicts.at(static_cast<std::size_t>(verdict)));
      require(verdict == mail::verdict::outdated || one.of.token >= newest_[one.of.name], "A4",
              "a finish applies after a later actor of " + one.of.name + " has begun");
      require(one.again.is_deferral || !doubted_.contains({one.of.turn, one.of.token}), "A14",
              "an attempt counts although its handler has seen a doubt");
      if (verdict != mail::verdict::done)
        continue;
      const auto message = test_message::in(one.reply);
      finished_.insert(message.id());
      count("timers", one.timers.size());
      count("commands", one.command.empty() ? 0 : 1);
      count("ticks", message.tick != 0 ? 1 : 0);
      if (const auto state = test_state::in(one.state); state.asked != 0)
        count(state.was_served ? "inner replies" : "inner refusals");
    }
  }

  event_totals& seen_;
  std::uint32_t format_ = 1;
  log_index last_index_;
  bool is_restored_ = false;
  bool is_disturbed_ = false;
  bool has_silence_ = false;

  std::vector<std::weak_ptr<test_actor>> actors_;
  std::map<mail::address, fencing_token> newest_; ///< of each name's actors
  fencing_token highest_;
  fencing_token lost_tokens_;
  std::set<mail::address> barred_; ///< paused, and all hosts know that
  log_index resumed_at_;

  std::map<member_id, const mail_process*> processes_;
  std::map<structures::holder_id, fencing_token> hosts_;
  std::map<member_id, std::set<fencing_token>> leases_;
  std::set<fencing_token> accused_;  ///< the leases that the report of an end may have ended
  std::set<fencing_token> silenced_; ///< the leases that a silence may have ended
  std::set<fencing_token> cut_off_;  ///< those whose processes were still silent then
  std::set<fencing_token> killed_;   ///< by a deadly message

  std::set<test_message::key> finished_;
  std::set<test_message::key> unsent_;
  std::map<test_message::key, deadly_message> deadly_;
  std::map<mail::message_number, std::uint64_t> salts_;
  std::map<mail::message_number, std::uint32_t> faults_;
  std::set<std::pair<mail::turn_number, fencing_token>> doubted_; ///< attempts that saw a doubt
  std::set<std::pair<mail::address, fencing_token>> doubters_;    ///< their names and slots
};

} // namespace structure_support
