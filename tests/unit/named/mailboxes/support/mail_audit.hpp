// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Follows every message of `mailboxes` in a random run. It is replicated in place of a model, so
/// it loses the same history in a restore. It refuses a command that breaks a rule.

#include <understudy/structures/mailboxes.hpp>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace structure_support {

using namespace understudy;
namespace mail = structures::mail;

/// A message of a run. Its handler replies with the message itself.
struct test_message {
  std::uint64_t sender = 0;
  std::uint64_t number = 0; ///< rises with each message of its sender
  bool is_deadly = false;   ///< its handler ends the process
  std::uint64_t tick = 0;   ///< not 0 for a periodic timer. Its reply has the id of the tick here

  /// Sends the requests of handlers. Their numbers are the ids of the outer messages.
  static constexpr std::uint64_t inner = UINT64_MAX;
  /// Sends the ticks that have left their timers. Their numbers are their ids.
  static constexpr std::uint64_t spent = UINT64_MAX - 1;

  using key = std::pair<std::uint64_t, std::uint64_t>;
  [[nodiscard]] key id() const { return {sender, number}; }
  [[nodiscard]] static test_message in(const bytes& body) {
    return wire::decode<test_message>(body.view()).value();
  }
  template <class Archive> void serialize(Archive& archive) {
    archive(sender, number, is_deadly, tick);
  }
};

/// A state of a run. Handlers are random, so two attempts give different states.
struct test_state {
  std::uint64_t count = 0;
  std::uint64_t mark = 0;
  std::uint64_t previous_mark = 0;
  std::uint64_t asked = 0; ///< the number of the inner request of the newest handler, if any
  bool was_served = false; ///< that request got a reply, and not a refusal

  [[nodiscard]] static test_state in(const std::optional<mail::payload>& stored) {
    return stored ? wire::decode<test_state>(stored->data.view()).value() : test_state{};
  }
  template <class Archive> void serialize(Archive& archive) {
    archive(count, mark, previous_mark, asked, was_served);
  }
};

/// Begins a version at `raise_version`, so that a run can update at any time. It applies a
/// submitted command as a combined machine would, if that command is a letter.
struct updatable_mailboxes : structures::mailboxes {
  using mailboxes::apply;

  [[nodiscard]] std::uint32_t format() const { return query(mail::take_guarded{}, {}).format; }

  mail::usage apply(const raise_version& what, const applied_at&) {
    mailboxes::use_version(std::max(format(), what.version));
    return {};
  }

  carrier::reply apply(const carrier& what, const applied_at& at) {
    return apply_carrier(what, at, [&](std::span<const bytes> submitted) -> expected<void> {
      try {
        return wire::decode<mail::letter>(submitted[0].view())
            .transform([&](const mail::letter& one) { mailboxes::apply(one, at); });
      } catch (const refusal& refused) {
        return std::unexpected{refused.why()};
      }
    });
  }

  static void use_version(std::uint32_t) {}
};

class mail_audit {
public:
  template <class C> typename C::reply apply(const C& what, const applied_at& at) {
    now_ = at.stamp;
    const auto reply = real_.apply(what, at);
    follow(what, reply);
    check_all();
    return reply;
  }

  template <class Q> [[nodiscard]] typename Q::reply query(const Q& what, const read_at& at) const {
    return understudy::detail::ask_of(real_, what, at);
  }
  [[nodiscard]] std::optional<log_time> due() const { return real_.due(); }

  structures::holder_id expire(const applied_at& at) {
    now_ = at.stamp;
    const auto host = real_.expire(at);
    if (host)
      check_all();
    return host;
  }

  template <class Archive> void serialize(Archive& archive) {
    archive(real_, hosts_, introduced_, enlisted_, open_, aside_, newest_, marks_, served_);
    archive(not_stored(now_));
  }

private:
  /// A periodic timer is one such message, because it always has exactly one tick.
  struct open_message {
    mail::address to = {};
    bool keeps_order = false;
    std::string timer = {};
    log_time earliest = {}; ///< the end of its delay, or its beat
    interval period{0};
    log_time resumes = {}; ///< the end of its pause
    template <class Archive> void serialize(Archive& archive) {
      archive(to, keeps_order, timer, earliest, period, resumes);
    }
  };

  static void require(bool holds, const char* otherwise) {
    if (!holds)
      refuse(otherwise);
  }

  [[nodiscard]] bool is_complete() const {
    const auto all = real_.query(mail::get_usage{});
    return all.waiting + all.delayed + all.set_aside == open_.size();
  }

  /// Returns true if the journal of a message has an open request.
  [[nodiscard]] bool awaits_request(std::uint64_t asker) const {
    return std::ranges::any_of(real_.query(mail::list_requests{}).items, [&](const auto& one) {
      return one.asker_id.value == asker && one.is_open;
    });
  }

  /// From version 6 on, the end of a message can withdraw its request.
  void follow_withdrawals() {
    std::erase_if(open_, [this](const auto& one) {
      const auto is_it
          = [&](const auto& other) { return test_message::in(other.body.data).id() == one.first; };
      return one.first.first == test_message::inner && !awaits_request(one.first.second)
             && std::ranges::none_of(
                 real_.query(mail::describe_name{.name = one.second.to}, {}).messages, is_it)
             && std::ranges::none_of(real_.query(mail::list_aside{}).items, is_it);
    });
  }

  void check_all() {
    follow_aside();
    if (!is_complete() && real_.format() >= 6)
      follow_withdrawals();
    require(is_complete(), "A1: a message is lost or doubled");
    for (const auto& [name, mark] : marks_)
      require(test_state::in(real_.query(mail::read_states{{name}}).states.at(0)).mark == mark,
              "A2: a state is not that of the last finished message");
  }

  // -- senders ------------------------------------------------------------------------------------

  void accept(const mail::letter& what, const std::string& timer = {}, interval period = {}) {
    const auto message = test_message::in(what.body.data);
    const bool keeps_order
        = what.delay == interval{0} && message.tick == 0 && message.sender != test_message::inner;
    const open_message added{what.to, keeps_order, timer, now_ + what.delay, period};
    require(open_.emplace(message.id(), added).second, "A1: a message is accepted twice");
  }

  /// The repetition of an inner request adds no message, unless the target has refused the first.
  /// The journal can keep that refusal too.
  void accept_inner(const mail::letter& what, const test_message& message) {
    const auto known = served_.find(message.number);
    require(known == served_.end() || known->second,
            "A19: a request is accepted after its handler has committed a refusal");
    if (known == served_.end() && !open_.contains(message.id()) && awaits_request(message.number))
      accept(what);
  }

  void follow(const auto&, const auto&) {}

  void follow(const mail::send& what, const mail::send::reply& reply) {
    for (const auto& one : what.items) {
      if (std::ranges::count(reply.refused, one.request, &mail::answer::request) > 0)
        continue;
      const auto message = test_message::in(one.what.body.data);
      message.sender == test_message::inner ? accept_inner(one.what, message) : accept(one.what);
    }
  }

  /// A paused name accepts the request of a handler, although that handler gets `overloaded`.
  void follow(const mail::send_journaled& what, mail::send::reply reply) {
    const auto& batch = what.inner.keyed.batch;
    std::erase_if(reply.refused, [&](const mail::answer& one) {
      const auto item = std::ranges::find(batch.items, one.request, &mail::send::item::request);
      return one.error == errc::overloaded
             && test_message::in(item->what.body.data).sender == test_message::inner;
    });
    follow(batch, reply);
    require(is_complete(), "A19: a repeated attempt has repeated its request");
  }

  // -- hosts --------------------------------------------------------------------------------------

  void follow(const mail::join&, structures::fencing_token host) { hosts_.insert(host); }
  void follow(const mail::introduce& what, bool) { introduced_.insert(what.host); }
  void follow(const mail::enlist& what, bool) { enlisted_.insert(what.host); }

  void follow(const mail::report_silence&, std::uint64_t ended) {
    if (ended == 0)
      return;
    const auto all = real_.query(mail::get_usage{});
    require(all.set_aside == aside_.size(), "A15: a silence has set a message aside");
    require(all.hosts > 0, "A16: a silence has ended the last host");
    for (const auto host : hosts_)
      require((real_.format() >= 6 ? introduced_ : enlisted_).contains(host)
                  || real_.query(mail::take_guarded{{{host}}}, {}).has_ended,
              "A14: a silence has ended a host beside one that does not know doubts");
  }

  /// Returns false if the slot has moved, so that a later actor can have begun.
  [[nodiscard]] bool has_slot(const mail::attempt& of) const {
    return std::any_of(hosts_.rbegin(), hosts_.rend(), [&](auto host) {
      return real_.query(mail::take_guarded{{mail::take{host, {}, 0}}}, {})
                 .slots.at(mail::slot_of(of.name))
                 .token
             == of.token;
    });
  }

  // -- results ------------------------------------------------------------------------------------

  void follow(const mail::finish_submitting& what, const mail::finish_submitting::reply& reply) {
    follow(what, mail::finish::reply{reply.verdicts});
  }

  /// Only a handler's own deferral has the message as its reply.
  void follow(const auto& what, const mail::finish::reply& reply) {
    for (std::size_t i = 0; i < what.results.size(); ++i) {
      const mail::timed_result one{what.results[i]};
      const auto verdict = reply.verdicts.at(i);
      if (verdict == mail::verdict::done)
        finish(one);
      else if (verdict == mail::verdict::repeated && one.again.is_deferral
               && !one.again.is_cut_short() && !one.reply.empty())
        open_.at(key_of(test_message::in(one.reply))).resumes = now_ + one.again.pause;
    }
  }

  [[nodiscard]] test_message::key key_of(const test_message& what) const {
    const test_message::key spent{test_message::spent, what.tick};
    return open_.contains(spent) ? spent : what.id();
  }

  void finish(const mail::timed_result& what) {
    require(has_slot(what.of), "A4: a finish applies after its slot has moved");
    const auto message = test_message::in(what.reply);
    const auto open = open_.find(key_of(message));
    require(open != open_.end(), "A1: a message is finished twice, or after its erasure");
    require(now_ >= std::max(open->second.earliest, open->second.resumes),
            "A6: a message has run during its delay or pause");
    require(!open->second.keeps_order
                || std::exchange(newest_[{message.sender, what.of.name}], message.number)
                       < message.number,
            "A6: a message has overtaken another");
    end(open->first);
    if (what.how == mail::ending::handled)
      commit(what, message);
    check_beats(what.of.name);
  }

  void commit(const mail::timed_result& what, const test_message& message) {
    const auto state = test_state::in(what.state);
    require(std::exchange(marks_[what.of.name], what.erases ? 0 : state.mark)
                == state.previous_mark,
            "A3: a state does not derive from the stored state");
    if (message.sender == test_message::inner)
      require(served_.emplace(message.number, true).second,
              "A19: a request takes effect twice, or after its handler has committed a refusal");
    if (state.asked != 0)
      require(served_.emplace(state.asked, false).first->second == state.was_served,
              "A19: a handler has committed the wrong outcome of its request");
    if (!what.command.empty())
      accept(wire::decode<mail::letter>(what.command.view()).value());
    for (const auto& one : what.letters)
      accept(one);
    change_timers(what);
  }

  /// Forgets a message. A periodic timer continues with its first beat after now.
  void end(test_message::key which) {
    auto& one = open_.at(which);
    if (one.period == interval{0})
      return static_cast<void>(open_.erase(which));
    one.resumes = {};
    do
      one.earliest = one.earliest + one.period;
    while (one.earliest <= now_);
  }

  /// Forgets the messages of a name for which `is_gone(message)` holds.
  void drop(const mail::address& name, auto is_gone) {
    std::erase_if(open_,
                  [&](const auto& one) { return one.second.to == name && is_gone(one.second); });
  }

  // -- timers -------------------------------------------------------------------------------------

  /// Forgets the messages of one timer, or of all. A later tick drops only those that are set
  /// aside. From version 6 on, such a message can stay for the operator.
  void drop_timer(const mail::address& name, const std::string& key, bool by_later_tick) {
    std::set<test_message::key> was_aside;
    std::set<test_message::key> staying;
    for (const auto& one : aside_)
      was_aside.insert(one.second);
    for (const auto& one : real_.query(mail::list_aside{}).items)
      if (aside_.contains(one.id) && real_.format() >= 6)
        staying.insert(aside_.at(one.id));
    for (auto i = open_.begin(); i != open_.end();) {
      auto& [id, one] = *i;
      const bool is_hit
          = one.to == name && !one.timer.empty() && (key.empty() || one.timer == key)
            && (!by_later_tick || (one.period == interval{0} && was_aside.contains(id)));
      if (is_hit && staying.contains(id) && !by_later_tick)
        one = {name};
      i = is_hit && !staying.contains(id) ? open_.erase(i) : std::next(i);
    }
  }

  void change_timers(const mail::timed_result& what) {
    const auto& name = what.of.name;
    if (what.erases)
      drop_timer(name, {}, false);
    for (const auto& [key, body, delay, period, date] : what.timers) {
      drop_timer(name, key, false);
      if (body)
        accept({name, *body, delay}, key, period);
    }
  }

  void check_beats(const mail::address& name) const {
    for (const auto& entry : open_) {
      const auto& one = entry.second;
      if (one.to != name || one.period == interval{0})
        continue;
      const auto timers = real_.query(mail::describe_name{.name = name}, {{}, now_}).timers;
      const auto found = std::ranges::find(timers, one.timer, &mail::describe_name::timer::key);
      require(found != timers.end(), "A20: a periodic timer has ended");
      require(now_ + found->left == std::max(now_, one.earliest), "A20: a tick is off its beat");
    }
  }

  /// Replaces the previous spent tick of a timer. Returns the key of the new one.
  test_message::key spend(const test_message::key& tick, mail::message_number id) {
    const auto live = open_.at(tick);
    drop_timer(live.to, live.timer, true);
    end(tick);
    check_beats(live.to);
    const test_message::key spent{test_message::spent, id.value};
    open_[spent] = {live.to, false, live.timer};
    return spent;
  }

  // -- messages that are set aside ----------------------------------------------------------------

  void follow_aside() {
    decltype(aside_) next;
    for (const auto& one : real_.query(mail::list_aside{}).items)
      next[one.id] = aside_.contains(one.id) ? aside_.at(one.id) : set_aside(one);
    aside_ = std::move(next);
  }

  test_message::key set_aside(const mail::list_aside::item& what) {
    auto message = test_message::in(what.body.data);
    message.tick = what.id.value;
    auto key = key_of(message);
    require(open_.contains(key), "A1: a message is set aside after its end");
    const bool waits_for_space = what.reason.starts_with("it waits for space");
    if (open_.at(key).period > interval{0} && !waits_for_space)
      key = spend(key, what.id);
    auto& one = open_.at(key);
    one.keeps_order = false;
    if (!waits_for_space)
      one.earliest = one.resumes = {};
    if (is_second_death(understudy::detail::old_texts::read(errc::none, what.reason).cause)
        && real_.format() == 5)
      one.timer.clear();
    return key;
  }

  // -- operators ----------------------------------------------------------------------------------

  void follow(const mail::revive& what, bool has_revived) {
    if (has_revived && aside_.at(what.id).first == test_message::spent && real_.format() < 6)
      open_.at(aside_.at(what.id)).timer.clear();
  }

  void follow(const mail::erase& what, bool has_erased) {
    if (has_erased)
      end(aside_.at(what.id));
  }

  void follow(const mail::erase_names& what, const mail::erase_names::reply&) {
    drop(what.name, [](const open_message&) { return true; });
    marks_[what.name] = 0;
  }

  /// The first message runs again at once.
  void follow(const mail::set_state& what, const mail::set_state::reply& reply) {
    if (!reply.is_set)
      return;
    marks_[what.name] = test_state::in(what.state).mark;
    for (auto& [key, one] : open_)
      if (one.to == what.name)
        one.resumes = {};
  }

  updatable_mailboxes real_;
  log_time now_;
  std::set<structures::fencing_token> hosts_;
  std::set<structures::fencing_token> introduced_;
  std::set<structures::fencing_token> enlisted_;
  std::map<test_message::key, open_message> open_; ///< all unfinished messages
  std::map<mail::message_number, test_message::key> aside_;
  std::map<std::pair<std::uint64_t, mail::address>, std::uint64_t> newest_; ///< by sender and name
  std::map<mail::address, std::uint64_t> marks_;
  /// By the number of an inner request: true after its effect, false after a committed refusal.
  std::map<std::uint64_t, bool> served_;
};

} // namespace structure_support
