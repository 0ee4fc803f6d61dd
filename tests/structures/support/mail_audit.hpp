// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Follows every message of `mailboxes` in a random run. It is replicated in place of a model, so
/// it loses the same history in a restore. It refuses a command that breaks a rule.

#include <understudy/structures/mailboxes.hpp>

#include <algorithm>
#include <cstdint>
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

  using key = std::pair<std::uint64_t, std::uint64_t>;
  [[nodiscard]] key id() const { return {sender, number}; }
  [[nodiscard]] static test_message in(const bytes& body) {
    return wire::decode<test_message>(body.view()).value();
  }
  template <class Archive> void serialize(Archive& archive) { archive(sender, number, is_deadly); }
};

/// A state of a run. Handlers are random, so two attempts give different states.
struct test_state {
  std::uint64_t count = 0;
  std::uint64_t mark = 0;
  std::uint64_t previous_mark = 0;

  [[nodiscard]] static test_state in(const std::optional<mail::payload>& stored) {
    return stored ? wire::decode<test_state>(stored->data.view()).value() : test_state{};
  }
  template <class Archive> void serialize(Archive& archive) { archive(count, mark, previous_mark); }
};

/// Begins a version at `raise_version`, so that a run can update at any time. It applies a
/// submitted command as a combined machine would, if that command is a letter.
struct updatable_mailboxes : structures::mailboxes {
  using mailboxes::apply;

  mail::usage apply(const raise_version& what, const applied_at&) {
    mailboxes::use_version(std::max(query(mail::take_timed{}, {}).format, what.version));
    return {};
  }

  carrier::reply apply(const carrier& what, const applied_at& at) {
    return apply_carrier(what, at, [&](std::span<const bytes> submitted) -> expected<void> {
      try {
        return wire::decode<mail::letter>(submitted[0].view()).map([&](const mail::letter& one) {
          mailboxes::apply(one, at);
        });
      } catch (const refusal& refused) {
        return fail(errc::rejected, refused.what());
      }
    });
  }

  static void use_version(std::uint32_t) {}
};

class mail_audit {
public:
  template <class C> typename C::reply apply(const C& what, const applied_at& at) {
    for (const auto& one : real_.query(mail::list_aside{}).items)
      open_.at(test_message::in(one.body.data).id()).keeps_order = false;
    now_ = at.stamp;
    const auto reply = real_.apply(what, at);
    follow(what, reply);
    const auto all = real_.query(mail::get_usage{});
    require(all.waiting + all.delayed + all.set_aside == open_.size(), "A1: a message is lost");
    for (const auto& [name, mark] : marks_)
      require(test_state::in(real_.query(mail::read_states{{name}}).states.at(0)).mark == mark,
              "A2: a state is not that of the last finished message");
    return reply;
  }

  template <class Q> [[nodiscard]] typename Q::reply query(const Q& what, const read_at& at) const {
    return understudy::detail::ask_of(real_, what, at);
  }
  [[nodiscard]] std::optional<log_time> due() const { return real_.due(); }
  structures::holder_id expire(const applied_at& at) { return real_.expire(at); }

  template <class Archive> void serialize(Archive& archive) {
    archive(real_, hosts_, open_, newest_, marks_);
  }

private:
  struct open_message {
    mail::address to = {};
    bool keeps_order = false;
    std::string timer = {};
    log_time earliest = {}; ///< the end of its delay or pause
    template <class Archive> void serialize(Archive& archive) {
      archive(to, keeps_order, timer, earliest);
    }
  };

  static void require(bool holds, const char* otherwise) {
    if (!holds)
      refuse(otherwise);
  }

  void accept(const mail::letter& what, const std::string& timer = {}) {
    const open_message added{what.to, what.delay == interval{0}, timer, now_ + what.delay};
    require(open_.emplace(test_message::in(what.body.data).id(), added).second,
            "A1: a message is accepted twice");
  }

  /// Forgets the messages of a name for which `is_gone(timer)` holds.
  void drop(const mail::address& name, auto is_gone) {
    std::erase_if(
        open_, [&](const auto& one) { return one.second.to == name && is_gone(one.second.timer); });
  }

  void follow(const auto&, const auto&) {}

  void follow(const mail::join&, structures::fencing_token host) { hosts_.insert(host); }

  /// Returns false if the slot has moved, so that a later actor can have begun.
  [[nodiscard]] bool has_slot(const mail::attempt& of) const {
    return std::any_of(hosts_.rbegin(), hosts_.rend(), [&](auto host) {
      return real_.query(mail::take_timed{{host}}, {}).slots.at(mail::slot_of(of.name)).token
             == of.token;
    });
  }

  void follow(const mail::send& what, const mail::send::reply& reply) {
    for (const auto& one : what.items)
      if (std::ranges::count(reply.refused, one.request, &mail::answer::request) == 0)
        accept(one.what);
  }

  void follow(const mail::erase_names& what, const mail::erase_names::reply&) {
    drop(what.name, [](const std::string&) { return true; });
    marks_[what.name] = 0;
  }

  void follow(const mail::finish_submitting& what, const mail::finish_submitting::reply& reply) {
    follow(what, static_cast<const mail::finish::reply&>(reply));
  }

  void follow(const auto& what, const mail::finish::reply& reply) {
    for (std::size_t i = 0; i < what.results.size(); ++i) {
      const mail::timed_result one{what.results[i]};
      if (reply.verdicts.at(i) == mail::verdict::done)
        finish(one);
      else if (reply.verdicts.at(i) == mail::verdict::repeated && one.again.is_deferral)
        open_.at(test_message::in(one.reply).id()).earliest = now_ + one.again.pause;
    }
  }

  void finish(const mail::timed_result& what) {
    require(has_slot(what.of), "A4: a finish applies after its slot has moved");
    const auto message = test_message::in(what.reply);
    const auto open = open_.extract(message.id());
    require(!open.empty(), "A1: a message is finished twice, or after its erasure");
    require(now_ >= open.mapped().earliest, "A6: a message has run during its delay or pause");
    require(!open.mapped().keeps_order
                || std::exchange(newest_[{message.sender, what.of.name}], message.number)
                       < message.number,
            "A6: a message has overtaken another");
    if (what.how == mail::ending::refused)
      return;
    const auto state = test_state::in(what.state);
    require(std::exchange(marks_[what.of.name], what.erases ? 0 : state.mark)
                == state.previous_mark,
            "A3: a state does not derive from the stored state");
    if (!what.command.empty())
      accept(wire::decode<mail::letter>(what.command.view()).value());
    for (const auto& one : what.letters)
      accept(one);
    if (what.erases)
      drop(what.of.name, [](const std::string& timer) { return !timer.empty(); });
    for (const auto& one : what.timers) {
      drop(what.of.name, [&](const std::string& timer) { return timer == one.key; });
      if (one.body)
        accept({what.of.name, *one.body, one.delay}, one.key);
    }
  }

  updatable_mailboxes real_;
  log_time now_;
  std::set<structures::fencing_token> hosts_;
  std::map<test_message::key, open_message> open_; ///< all unfinished messages
  std::map<std::pair<std::uint64_t, mail::address>, std::uint64_t> newest_; ///< by sender and name
  std::map<mail::address, std::uint64_t> marks_;
};

} // namespace structure_support
