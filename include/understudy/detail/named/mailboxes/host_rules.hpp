// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the message that has ended a host of `mailboxes`.
///
/// The first messages of a dead host are suspect, or only those that it has claimed. The next host
/// records each of them as a trial before it runs. If that host dies too, its open trials are set
/// aside. From version 5 on, that can put their names on trial: each further message is a trial,
/// and a death during that trial pauses the name.

#include <understudy/core/refusal.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/host_requests.hpp>
#include <understudy/detail/named/mailboxes/mail_store.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// Returns the open trials of a host, oldest first. A host drops the trials of paused names.
[[nodiscard]] inline std::vector<mail::attempt> open_trials(const mail_store& in, holder_id host) {
  auto all = in.takeovers.of(host).earlier_trials;
  all.push_back(in.slots.hosts().at(host).trial);
  std::erase_if(all, [&](const mail::attempt& one) {
    return !in.is_open(one) || in.messages.pauses().of(one.name);
  });
  return all;
}

/// The attempt must be open. In version 1 it replaces the host's previous trial.
inline void begin_trial(mail_store& in, const mail::attempt& of) {
  if (in.format >= 2) {
    const auto host = in.slots.of(of.name).owner;
    auto open = open_trials(in, host);
    if (std::ranges::contains(open, of.turn, &mail::attempt::turn))
      return;
    // The end of a pause opens the trials again that the host has dropped.
    const auto most = in.format >= 6 ? mail::open_trials_max : mail::trials_max;
    if (open.size() >= most * (in.format == 5 ? 2 : 1))
      refuse(formatted("the host has {} open trials", most));
    in.takeovers.change(host).earlier_trials = std::move(open);
  }
  in.messages.mark_suspect(of.turn);
  in.slots.set_trial(of);
}

inline mail::claim::reply record_claim(mail_store& in, const mail::claim& c) {
  const auto host = in.slots.host_with(c.host);
  mail::claim::reply reply;
  for (const auto turn : c.turns) {
    if (host && in.messages.first().contains(turn))
      in.messages.claim(turn);
    else
      reply.outdated.push_back(turn);
  }
  std::ranges::sort(reply.outdated);
  if (host && c.number > in.claims[host].number)
    in.claims[host] = {c.number, c.is_complete, c.placement, c.allowance};
  return reply;
}

/// The facts that the leader has reported with the end of a host.
struct host_end {
  bool defers_trials = false;
  std::optional<log_time> reached = {}; ///< as in `report_end_timed`

  [[nodiscard]] bool may_have_seen(const mail::stored_message& one) const {
    return !reached || one.arrived <= *reached;
  }

  /// Returns the newest turn that the host may have begun.
  [[nodiscard]] mail::turn_number newest_turn(const mail_store& in) const {
    if (!reached)
      return in.messages.newest_turn();
    mail::turn_number newest;
    for (const auto& [turn, one] : in.messages.first())
      newest = may_have_seen(one) ? turn : newest;
    return newest;
  }
};

/// Marks the messages that a host has claimed, and those of its allowance.
inline void suspect_claims_of(mail_store& in, holder_id host, const newest_claim& terms,
                              const host_end& end) {
  const auto& all = in.messages.first();
  std::vector<mail::turn_number> found;
  for (auto i = all.begin(); i != all.end() && found.size() < terms.allowance; ++i) {
    const auto& [turn, one] = *i;
    const auto& slot = in.slots.of(one.what.to);
    // `work_finder` can hide a message that pauses or is suspect, so the host does not count it.
    if (slot.owner == host && slot.token.value <= terms.placement && !one.pauses()
        && !one.is_suspect && turn > slot.suspect_through && !in.is_on_trial(one.what.to)
        && !in.messages.pauses().of(one.what.to))
      found.push_back(turn);
  }
  for (const auto turn : in.messages.claimed())
    if (in.slots.of(all.at(turn).what.to).owner == host)
      found.push_back(turn);
  for (const auto turn : found)
    if (end.may_have_seen(all.at(turn)))
      in.messages.mark_suspect(turn);
}

/// Marks the messages that a host may have run ahead.
inline void suspect_followers_of(mail_store& in, holder_id host, const host_end& end) {
  for (const auto& [name, claim] : in.messages.followers())
    if (const auto& slot = in.slots.of(name); slot.owner == host && slot.token == claim.token)
      in.messages.suspect_run(name, [&](const auto& one) { return end.may_have_seen(one); });
}

/// The turns up to `suspect_through` may have ended the host, in the slots that it has got after
/// `spared_placement`.
inline void remove_host(mail_store& in, holder_id host, mail::turn_number suspect_through,
                        const applied_at& at, std::uint64_t spared_placement = 0) {
  in.slots.suspect(host, spared_placement, suspect_through);
  in.slots.remove(host, at);
  in.note_release();
  in.takeovers.forget(host);
  in.claims.erase(host);
  in.layouts.forget(host);
}

/// Ends the hosts on the nodes of a lost cluster, and blames no message. A host on a client can
/// survive, so it loses its attempts and the states of its actors.
inline void outdate_hosts(mail_store& in, const applied_at& at) {
  std::vector<holder_id> ended;
  for (const auto& [id, host] : in.slots.hosts())
    if (in.takeovers.of(id).may_end_early())
      ended.push_back(id);
  for (const auto id : ended)
    remove_host(in, id, {}, at);
  in.slots.replace_tokens(at);
  in.note_release();
}

/// Pauses the names on trial whose trials a death has ended, and sets the other trials aside.
/// Returns those.
inline std::vector<mail::attempt> judge_trials(mail_store& in, holder_id host,
                                               const applied_at& at) {
  auto trials = open_trials(in, host);
  const auto label_of = [&](const mail::attempt& one) {
    return mail_store::label_of(in.messages.first().at(one.turn));
  };
  const auto pauses = [&](const mail::attempt& one) {
    const bool is_on_trial = in.is_on_trial(one.name);
    if (is_on_trial)
      in.pause({one.name},
               "its handlers keep ending their hosts, the last time with " + label_of(one), at);
    return is_on_trial;
  };
  const bool ran_alone = trials.size() == 1;
  // In version 5, an enlisted host has dropped all other trials before that of a name on trial.
  if (in.format >= 6)
    std::erase_if(trials, pauses);
  else if ((ran_alone || (!trials.empty() && in.is_enlisted(host))) && pauses(trials.back()))
    trials.clear();
  for (const auto& one : trials) {
    const bool is_newest = &one == &trials.back();
    std::string why{"two hosts have died with it"};
    if (!is_newest)
      why += ", probably because of " + label_of(trials.back());
    const bool is_blamed = in.format >= 6 ? ran_alone : is_newest;
    in.set_aside(in.messages.consume(one.turn, at), why, at,
                 is_blamed ? cause::two_deaths : cause::shared_deaths);
  }
  return trials;
}

/// With `defers_trials`, the successors of its trials are suspect too. They may be just as fatal,
/// and must not run at once.
inline void remove_dead_host(mail_store& in, holder_id host, const applied_at& at,
                             const host_end& end = {}) {
  if (in.format >= 2 && in.takeovers.precedes_restore(host, in.slots, at))
    return remove_host(in, host, {}, at);
  const auto newest = in.messages.newest_turn();
  const auto* stored = in.claims.find_value(host);
  // Messages that a pause or a doubt has hidden from the host would use up its allowance.
  const bool saw_all
      = in.knows_pauses(host) && (in.is_enlisted(host) || in.takeovers.doubts().empty());
  const auto claim = stored && stored->is_complete && saw_all ? *stored : newest_claim{};
  if (claim.is_complete)
    suspect_claims_of(in, host, claim, end);
  suspect_followers_of(in, host, end);
  const auto trials = judge_trials(in, host, at);
  for (const auto& one : trials)
    if (const auto box = in.messages.mailbox_of(one.name);
        claim.is_complete && end.defers_trials && box.size > 0)
      in.messages.mark_suspect(box.turn);
  remove_host(in, host, end.defers_trials ? end.newest_turn(in) : newest, at, claim.placement);
}

/// Removes hosts before the deadlines of their leases.
inline void take_over(mail_store& in, const std::vector<holder_id>& ended, const host_end& end,
                      const applied_at& at) {
  for (const auto host : ended) {
    in.takeovers.contest_slots_of(host, in.slots, end.defers_trials && in.format < 6,
                                  in.format >= 6);
    remove_dead_host(in, host, at, end);
  }
}

/// Ends hosts whose processes may still run.
inline void take_over_in_doubt(mail_store& in, const std::vector<holder_id>& ended,
                               const host_end& end, const applied_at& at) {
  for (const auto host : ended) { // the next of them can get these slots
    in.takeovers.doubt_slots_of(host, in.slots);
    take_over(in, {host}, end, at);
  }
}

/// Takes the part of a `report_end` or a `report_silence` that concerns the whole cluster.
inline void follow_risk(mail_store& in, const auto& c, const applied_at& at) {
  if (in.format >= 6 && !in.is_new()
      && in.takeovers.take_risk(c.node, c.through, c.defers_trials, at))
    in.slots.change_placement(at);
}

/// Ends the hosts of a node that refuses connections, and returns their number.
inline std::uint64_t take_over_ended(mail_store& in, const mail::report_end& c, const host_end& end,
                                     const applied_at& at) {
  const auto doubts = in.takeovers.doubts().size();
  const bool is_proof = in.format < 6;
  const auto ended = in.takeovers.take(c, is_proof, in.slots, at);
  (is_proof ? take_over : take_over_in_doubt)(in, ended, end, at);
  follow_risk(in, c, at);
  if (in.takeovers.doubts().size() < doubts)
    in.slots.change_placement(at);
  return ended.size();
}

/// Ends the hosts of a silent node, and returns their number.
///
/// Each host must know the rules for doubted slots. A host with open trials stays, because its end
/// would set those messages aside for a mere pause.
inline std::uint64_t take_over_silent(mail_store& in, const mail::report_silence& c,
                                      const applied_at& at) {
  std::vector<holder_id> ended;
  bool has_successor = false;
  for (const auto& [id, host] : in.slots.hosts()) {
    const auto& its = in.takeovers.of(id);
    if (!in.is_enlisted(id))
      return 0;
    if (its.origin.node != c.node)
      has_successor = has_successor || !host.leaves;
    else if (its.may_end_early() && its.renewed <= c.through && open_trials(in, id).empty())
      ended.push_back(id);
  }
  if (!has_successor)
    return 0;
  take_over_in_doubt(in, ended, {c.defers_trials}, at);
  return ended.size();
}

} // namespace understudy::structures::detail
