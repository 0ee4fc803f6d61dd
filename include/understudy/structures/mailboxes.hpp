// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the state machine of named actors: their states, messages, answers and hosts.
///
/// named.hpp runs the actors and calls them. docs/named-actors.md is the manual.

#include <understudy/containers/cow_map.hpp>
#include <understudy/core/usage_meter.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/mailboxes/answer_table.hpp>
#include <understudy/structures/mailboxes/message_table.hpp>
#include <understudy/structures/mailboxes/requests.hpp>
#include <understudy/structures/mailboxes/slot_table.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::structures {

class mailboxes {
public:
  using list_aside = mail::list_aside;
  using revive = mail::revive;
  using erase = mail::erase;
  using raise_version = mail::raise_version;
  using set_limits = mail::set_limits;
  using get_usage = mail::get_usage;

  using commands = understudy::commands<mail::letter, mail::send, mail::join, mail::renew,
                                        mail::leave, mail::hand_over, mail::begin, mail::finish,
                                        revive, erase, raise_version, set_limits>;
  using queries = understudy::queries<mail::take, mail::read_answers, mail::read_states, list_aside,
                                      get_usage>;

  static constexpr structure_version machine_version{1};

  // -- senders ------------------------------------------------------------------------------------

  mail::message_number apply(const mail::letter& c, const applied_at& at) {
    const auto id = accept({c}, at);
    if (!id)
      refuse(id.error().detail);
    return *id;
  }

  mail::send::reply apply(const mail::send& c, const applied_at& at) {
    detail::refuse_if(detail::check_holder("caller", c.caller));
    detail::refuse_if(detail::check_duration("keep", c.keep));
    answers_.drop_seen(c.caller, c.seen);
    mail::send::reply reply;
    bool expects = false;
    for (const auto& [what, request, wants_answer] : c.items) {
      if (const auto id = accept({what, wants_answer ? c.caller : holder_id{}, request}, at); !id)
        reply.refused.push_back({request, id.error().code, bytes{id.error().detail}});
      else
        expects = expects || wants_answer;
    }
    if (expects)
      answers_.expect(c.caller, at.stamp + c.keep);
    return reply;
  }

  [[nodiscard]] mail::read_answers::reply query(const mail::read_answers& q) const {
    return answers_.read(q);
  }

  [[nodiscard]] mail::read_states::reply query(const mail::read_states& q) const {
    mail::read_states::reply found;
    mail::batch_space space;
    for (auto name = q.names.begin(); name != q.names.end() && !space.is_full(); ++name) {
      const auto* state = states_.find_value(*name);
      found.states.push_back(state ? std::optional{*state} : std::nullopt);
      space.add(size_of(*name, state));
    }
    return found;
  }

  // -- hosts --------------------------------------------------------------------------------------

  fencing_token apply(const mail::join& c, const applied_at& at) {
    detail::refuse_if(detail::check_holder("host", c.host));
    if (const auto token = apply(mail::renew{c.host, c.lease}, at); token.value != 0)
      return token;
    if (c.version < version_)
      refuse("the host knows version " + std::to_string(c.version) + " of the kinds, but version "
             + std::to_string(version_) + " is in use");
    if (slots_.hosts().size() >= mail::slot_count)
      refuse("there are already " + std::to_string(mail::slot_count) + " hosts");
    if (is_new())
      version_ = c.version;
    return slots_.add(c, at);
  }

  fencing_token apply(const mail::renew& c, const applied_at& at) {
    detail::refuse_if(detail::check_duration("lease", c.lease, std::chrono::milliseconds{1}));
    const auto token = slots_.extend(c.host, at.stamp + c.lease);
    if (token.value != 0)
      messages_.offer_space(free_bytes(), at);
    return token;
  }

  fencing_token apply(const mail::leave& c, const applied_at& at) {
    slots_.remove(c.host, {}, at);
    return {};
  }

  bool apply(const mail::hand_over& c, const applied_at& at) { return slots_.take_back(c, at); }

  bool apply(const mail::begin& c, const applied_at&) {
    const auto turn = turn_of(c.of);
    if (turn) {
      messages_.mark_suspect(*turn);
      slots_.set_trial(c.of);
    }
    return turn.has_value();
  }

  mail::finish::reply apply(const mail::finish& c, const applied_at& at) {
    mail::finish::reply reply;
    for (const auto& one : c.results) {
      const auto turn = turn_of(one.of);
      reply.verdicts.push_back(turn ? conclude(*turn, one, at) : mail::verdict::outdated);
      messages_.offer_space(free_bytes(), at);
    }
    return reply;
  }

  [[nodiscard]] mail::take::reply query(const mail::take& q) const {
    const auto host = slots_.host_with(q.host);
    mail::take::reply found{.seen = q.seen, .version = version_};
    if (q.seen.placement != slots_.placement()) {
      found.slots = slots_.shares_of(host);
      found.seen = {slots_.placement()};
    }
    if (!host)
      return found;
    mail::batch_space space;
    auto next = messages_.first().upper_bound(found.seen.turn);
    for (; next != messages_.first().end() && !space.is_full() && found.first.size() < q.count;
         ++next) {
      const auto& [turn, one] = *next;
      const auto& slot = slots_.of(one.what.to);
      found.seen.turn = turn;
      space.add(slot.owner == host ? one.what.size() : 0);
      if (slot.owner == host)
        found.first.push_back({{one.what.to, slot.token, turn},
                               one.id,
                               one.what.body.data,
                               static_cast<bool>(one.caller),
                               one.is_suspect || turn <= slot.suspect_through});
    }
    found.has_more = next != messages_.first().end();
    return found;
  }

  // -- operators ----------------------------------------------------------------------------------

  bool apply(const revive& c, const applied_at& at) { return messages_.revive(c.id, at); }
  bool apply(const erase& c, const applied_at&) { return messages_.take_aside(c.id).has_value(); }

  mail::usage apply(const raise_version& c, const applied_at&) {
    if (slots_.hosts().empty())
      refuse("no host runs that knows version " + std::to_string(c.version) + " of the kinds");
    for (const auto& [id, host] : slots_.hosts())
      if (host.version < c.version)
        refuse("a host knows only version " + std::to_string(host.version) + " of the kinds");
    version_ = std::max(version_, c.version);
    return query(get_usage{});
  }

  mail::usage apply(const set_limits& c, const applied_at&) {
    limits_ = c.limits;
    return query(get_usage{});
  }

  [[nodiscard]] list_aside::reply query(const list_aside& q) const {
    list_aside::reply found;
    mail::batch_space space;
    const auto& all = messages_.aside();
    for (auto i = all.upper_bound(q.after); i != all.end() && !space.is_full(); ++i) {
      const auto& what = i->second.message.what;
      found.items.push_back({i->first, what.to, what.body, i->second.reason});
      space.add(what.size() + i->second.reason.size());
    }
    return found;
  }

  [[nodiscard]] mail::usage query(const get_usage&) const {
    return {slots_.hosts().size(),
            states_.size(),
            messages_.waiting(),
            messages_.delayed(),
            messages_.aside().size(),
            total_bytes(),
            version_,
            limits_};
  }

  void measure(usage_meter& to) const noexcept {
    const auto now = query(get_usage{});
    to.add("mailboxes", "hosts", now.hosts, mail::slot_count);
    to.add("mailboxes", "states", now.states);
    to.add("mailboxes", "waiting", now.waiting);
    to.add("mailboxes", "delayed", now.delayed);
    to.add("mailboxes", "set_aside", now.set_aside);
    to.add("mailboxes", "bytes", now.bytes, limits_.bytes_max);
  }

  // -- deadlines and snapshots --------------------------------------------------------------------

  [[nodiscard]] std::optional<log_time> due() const {
    std::optional<log_time> earliest;
    for (const auto one : {slots_.due(), messages_.due(), answers_.due()})
      if (one && (!earliest || one < earliest))
        earliest = one;
    return earliest;
  }

  /// Returns the host whose lease has ended, or 0 for another deadline.
  holder_id expire(const applied_at& at) {
    if (slots_.due() == due())
      return end_lease(slots_.earliest(), at);
    messages_.due() == due() ? messages_.end_delay(at) : answers_.expire();
    return {};
  }

  [[nodiscard]] mailboxes freeze() const { return *this; }

  template <class Archive> void serialize(Archive& archive) {
    archive(limits_, version_, slots_, states_, state_bytes_, messages_, answers_);
  }

private:
  [[nodiscard]] static std::uint64_t size_of(const mail::address& name,
                                             const mail::payload* state) {
    return state ? mail::item_bytes + name.size() + state->data.size() : 0;
  }

  [[nodiscard]] std::uint64_t total_bytes() const {
    return state_bytes_ + messages_.total_bytes() + answers_.total_bytes();
  }

  /// Returns the space for handlers, which must drain their mailboxes when senders are refused.
  [[nodiscard]] std::uint64_t free_bytes() const {
    const auto most = 2 * std::min<std::uint64_t>(limits_.bytes_max, UINT64_MAX / 2);
    return most - std::min(most, total_bytes());
  }

  /// Returns true until the first host joins. Its version is then in use.
  [[nodiscard]] bool is_new() const { return slots_.placement() == 0; }

  [[nodiscard]] expected<void> check_payload(std::string_view what, const mail::payload& data,
                                             std::string_view limit_name,
                                             std::uint64_t limit) const {
    if (auto bad = detail::check_size(what, data.data.size(), limit_name, limit))
      return fail(errc::too_large, std::move(*bad));
    if (data.version > version_ && !is_new())
      return fail(errc::version_not_in_use,
                  std::string{what} + " needs version " + std::to_string(data.version)
                      + " of the kinds: update all hosts, and submit raise_version");
    return {};
  }

  [[nodiscard]] expected<void> check_letter(const mail::letter& what) const {
    if (auto bad = detail::check_range("the size of kind and name", what.to.size(), 1,
                                       mail::address_bytes_max))
      return fail(errc::rejected, std::move(*bad));
    if (auto bad = detail::check_duration("delay", what.delay))
      return fail(errc::rejected, std::move(*bad));
    return check_payload("a message", what.body, "message_bytes_max", limits_.message_bytes_max);
  }

  [[nodiscard]] expected<void> check_result(const mail::result& r) const {
    if (auto bad = detail::check_growth("the handler's messages", 0, r.letters.size(),
                                        "letters_max", limits_.letters_max))
      return fail(errc::too_large, std::move(*bad));
    for (const auto& one : r.letters)
      if (auto good = check_letter(one); !good)
        return good;
    if (auto good
        = check_payload("the reply", {r.reply}, "message_bytes_max", limits_.message_bytes_max);
        !good || !r.state)
      return good;
    const auto* before = states_.find_value(r.of.name); // may shrink above a lowered limit
    const bool grows = !before || r.state->data.size() > before->data.size();
    return check_payload("the state", *r.state, "state_bytes_max",
                         grows ? limits_.state_bytes_max : UINT64_MAX);
  }

  /// Takes a message from outside. Full mailboxes accept those of handlers, or two actors could
  /// block each other.
  expected<mail::message_number> accept(mail::stored_message added, const applied_at& at) {
    const auto& what = added.what;
    if (auto good = check_letter(what); !good)
      return tl::unexpected{std::move(good.error())};
    if (messages_.mailbox_of(what.to).size >= limits_.mailbox_max)
      return fail(errc::overloaded, "the mailbox of " + what.to + " is full: mailbox_max is "
                                        + std::to_string(limits_.mailbox_max));
    if (auto bad = detail::check_growth("bytes", 0, total_bytes() + what.size(), "bytes_max",
                                        limits_.bytes_max))
      return fail(errc::overloaded, std::move(*bad));
    return messages_.add(std::move(added), at);
  }

  /// Returns the turn of the name's first message, unless the attempt is outdated.
  [[nodiscard]] std::optional<mail::turn_number> turn_of(const mail::attempt& of) const {
    const auto& slot = slots_.of(of.name);
    const auto box = messages_.mailbox_of(of.name);
    const bool holds_slot = slot.owner && slot.token == of.token;
    const bool is_first = box.size > 0 && box.turn == of.turn;
    return holds_slot && is_first ? std::optional{box.turn} : std::nullopt;
  }

  mail::verdict conclude(mail::turn_number turn, const mail::result& r, const applied_at& at) {
    if (r.how == mail::ending::handled)
      return commit(turn, r, at);
    const std::string reason{r.reply.text().substr(0, mail::reason_bytes_max)};
    if (r.how == mail::ending::refused) {
      answer(messages_.consume(turn, at), errc::rejected, bytes{reason}, at);
      return mail::verdict::done;
    }
    if (r.how == mail::ending::too_large)
      return set_aside(turn, reason, at);
    if (messages_.first().at(turn).attempts + 1 >= mail::attempts_max)
      return set_aside(turn, "its last attempt has failed: " + reason, at);
    messages_.repeat(turn, at);
    return mail::verdict::repeated;
  }

  mail::verdict commit(mail::turn_number turn, const mail::result& r, const applied_at& at) {
    if (const auto good = check_result(r); !good)
      return set_aside(turn, good.error().detail, at);
    const auto space = free_bytes();
    const auto message = messages_.consume(turn, at);
    const auto& name = r.of.name;
    const auto* before = states_.find_value(name);
    const auto* after = r.erases ? nullptr : r.state ? &*r.state : before;
    const auto freed = message.what.size() + size_of(name, before);
    auto added = size_of(name, after) + (message.caller ? mail::item_bytes + r.reply.size() : 0);
    for (const auto& one : r.letters)
      added += one.size();
    if (added > freed && added - freed > space) {
      messages_.put_aside({message, "it waits for space below twice bytes_max", added - freed});
      return mail::verdict::set_aside;
    }
    state_bytes_ = state_bytes_ - size_of(name, before) + size_of(name, after);
    if (r.erases)
      states_.erase(name);
    else if (r.state)
      states_.insert_or_assign(name, *r.state);
    answer(message, errc::none, r.reply, at);
    for (const auto& one : r.letters)
      messages_.add({one}, at);
    return mail::verdict::done;
  }

  /// The outcome is unknown, because an operator may revive the message.
  mail::verdict set_aside(mail::turn_number turn, const std::string& why, const applied_at& at) {
    auto message = messages_.consume(turn, at);
    const auto text = "message " + std::to_string(message.id.value) + " to " + message.what.to
                      + " is set aside, because " + why;
    answer(message, errc::outcome_unknown, bytes{text}, at);
    message.caller = {};
    messages_.put_aside({message, why});
    return mail::verdict::set_aside;
  }

  void answer(const mail::stored_message& to, errc error, bytes body, const applied_at& at) {
    answers_.add(to.caller, {to.request, error, std::move(body)}, at);
  }

  holder_id end_lease(holder_id host, const applied_at& at) {
    const auto newest = messages_.newest_turn();
    if (const auto turn = turn_of(slots_.hosts().at(host).trial))
      set_aside(*turn, "two hosts have died with it", at);
    slots_.remove(host, newest, at);
    return host;
  }

  mail::limits limits_;
  std::uint32_t version_ = 1; ///< of the kinds
  mail::slot_table slots_;
  cow_map<mail::address, mail::payload> states_;
  std::uint64_t state_bytes_ = 0;
  mail::message_table messages_;
  mail::answer_table answers_;
};

} // namespace understudy::structures
