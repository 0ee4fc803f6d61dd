// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the message that has ended a host of `mailboxes`.
///
/// The first messages of a dead host are suspect, or only those that it has claimed. The next host
/// records each of them as a trial before it runs. If that host dies too, its open trials are set
/// aside. From version 5 on, their names are then on trial: each further message is a trial, and a
/// death with only that trial pauses the name.

#include <understudy/core/refusal.hpp>
#include <understudy/structures/mailboxes/host_requests.hpp>
#include <understudy/structures/mailboxes/mail_store.hpp>

#include <algorithm>
#include <cstdint>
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
    if (std::ranges::count(open, of.turn, &mail::attempt::turn) > 0)
      return;
    // The end of a pause opens the trials again that the host has dropped.
    if (open.size() >= mail::trials_max * (in.format >= 5 ? 2 : 1))
      refuse("the host has " + std::to_string(mail::trials_max) + " open trials");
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

/// Marks the messages that a host has claimed, and those of its allowance.
inline void suspect_claims_of(mail_store& in, holder_id host, const newest_claim& terms) {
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
    in.messages.mark_suspect(turn);
}

/// The turns up to `suspect_through` may have ended the host, in the slots that it has got after
/// `spared_placement`.
inline void remove_host(mail_store& in, holder_id host, mail::turn_number suspect_through,
                        const applied_at& at, std::uint64_t spared_placement = 0) {
  in.slots.suspect(host, spared_placement, suspect_through);
  in.slots.remove(host, at);
  in.takeovers.forget(host);
  in.claims.erase(host);
  in.layouts.forget(host);
}

/// With `defers_trials`, the successors of its trials are suspect too. They may be just as fatal,
/// and must not run at once.
inline void remove_dead_host(mail_store& in, holder_id host, const applied_at& at,
                             bool defers_trials = false) {
  if (in.format >= 2 && in.takeovers.precedes_restore(host, in.slots, at))
    return remove_host(in, host, {}, at);
  const auto newest = in.messages.newest_turn();
  const auto* stored = in.claims.find_value(host);
  // Messages that a pause or a doubt has hidden from the host would use up its allowance.
  const bool saw_all
      = in.knows_pauses(host) && (in.takeovers.is_enlisted(host) || in.takeovers.doubts().empty());
  const auto claim = stored && stored->is_complete && saw_all ? *stored : newest_claim{};
  if (claim.is_complete)
    suspect_claims_of(in, host, claim);
  auto trials = open_trials(in, host);
  // An enlisted host has dropped all other trials before it begins that of a name on trial.
  const bool is_lone = trials.size() == 1 || (!trials.empty() && in.takeovers.is_enlisted(host));
  if (is_lone && in.is_on_trial(trials.back().name)) {
    in.pause({trials.back().name},
             "its handlers keep ending their hosts, the last time with "
                 + mail_store::label_of(in.messages.first().at(trials.back().turn)),
             at);
    trials.clear();
  }
  for (const auto& one : trials) {
    std::string why{mail::two_deaths};
    if (const auto last = trials.back().turn; one.turn != last)
      why += ", probably because of " + mail_store::label_of(in.messages.first().at(last));
    in.set_aside(one.turn, why, at);
  }
  for (const auto& one : trials)
    if (const auto box = in.messages.mailbox_of(one.name);
        claim.is_complete && defers_trials && box.size > 0)
      in.messages.mark_suspect(box.turn);
  remove_host(in, host, defers_trials ? in.messages.newest_turn() : newest, at, claim.placement);
}

/// Removes hosts before the deadlines of their leases.
inline void take_over(mail_store& in, const std::vector<holder_id>& ended, bool defers_trials,
                      const applied_at& at) {
  for (const auto host : ended) {
    in.takeovers.contest_slots_of(host, in.slots, defers_trials);
    remove_dead_host(in, host, at, defers_trials);
  }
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
    if (!in.takeovers.is_enlisted(id))
      return 0;
    if (its.origin.node != c.node)
      has_successor = has_successor || !host.leaves;
    else if (its.may_end_early() && its.renewed <= c.through && open_trials(in, id).empty())
      ended.push_back(id);
  }
  if (!has_successor)
    return 0;
  for (const auto host : ended) { // the next of them can get these slots
    in.takeovers.doubt_slots_of(host, in.slots);
    take_over(in, {host}, c.defers_trials, at);
  }
  return ended.size();
}

} // namespace understudy::structures::detail
