// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the commands, queries and deadlines of `mailboxes`.

#include <understudy/detail/base/core/errors/old_texts.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/named/mailboxes/host_rules.hpp>
#include <understudy/detail/named/mailboxes/journal_rules.hpp>
#include <understudy/detail/named/mailboxes/kind_census.hpp>
#include <understudy/detail/named/mailboxes/message_rules.hpp>
#include <understudy/detail/named/mailboxes/name_rules.hpp>
#include <understudy/detail/named/mailboxes/old/replies.hpp>
#include <understudy/detail/named/mailboxes/repair_rules.hpp>
#include <understudy/detail/named/mailboxes/run_rules.hpp>
#include <understudy/detail/named/mailboxes/send_rules.hpp>
#include <understudy/detail/named/mailboxes/work_finder.hpp>
#include <understudy/detail/structures/tables/before_switch.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/mailboxes.hpp>
#include <understudy/structures/mailboxes/kind.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures {

UNDERSTUDY_SEAM mailboxes::mailboxes() = default;
UNDERSTUDY_SEAM mailboxes::mailboxes(const mailboxes&) = default;
UNDERSTUDY_SEAM mailboxes::mailboxes(mailboxes&&) noexcept = default;
UNDERSTUDY_SEAM mailboxes& mailboxes::operator=(const mailboxes&) = default;
UNDERSTUDY_SEAM mailboxes& mailboxes::operator=(mailboxes&&) noexcept = default;
UNDERSTUDY_SEAM mailboxes::~mailboxes() = default;

UNDERSTUDY_SEAM void mailboxes::require_version(std::uint32_t needed) const {
  if (all_.format < needed)
    refuse(formatted("the command needs version {} of mailboxes", needed));
}

UNDERSTUDY_SEAM void mailboxes::note_renewal(holder_id host, const applied_at& at) {
  if (all_.format < 2)
    return;
  all_.takeovers.change(host).renewed = at.index;
  all_.first_renewal = all_.first_renewal.value_or(at.stamp);
  all_.last_renewal = at.stamp;
  if (all_.format >= 3)
    all_.changes.begin(at.index);
  all_.messages.offer_salt(host, at);
}

template <class Result>
mail::finish::reply mailboxes::apply_results(const std::vector<Result>& results,
                                             const applied_at& at) {
  mail::finish::reply reply;
  for (const auto& one : results) {
    reply.verdicts.push_back(detail::apply_result(all_, {one}, at));
    all_.messages.offer_space(all_.free_bytes(), at);
  }
  return reply;
}

UNDERSTUDY_SEAM void mailboxes::use_version(std::uint32_t version) {
  all_.use_format(version);
}

UNDERSTUDY_SEAM mail::message_number mailboxes::apply(const mail::letter& c, const applied_at& at) {
  const auto id = detail::accept_message(all_, {c}, at);
  if (!id)
    throw refusal{id.error()};
  return *id;
}

UNDERSTUDY_SEAM mail::send::reply mailboxes::apply(const mail::send& c, const applied_at& at) {
  return detail::accept_batch(all_, c, {}, {}, at);
}

UNDERSTUDY_SEAM mail::send::reply mailboxes::apply(const mail::send_keyed& c,
                                                   const applied_at& at) {
  require_version(3);
  return detail::accept_batch(all_, c.batch, c.keys, {}, at);
}

UNDERSTUDY_SEAM mail::send::reply mailboxes::apply(const mail::send_inner& c,
                                                   const applied_at& at) {
  require_version(5);
  return detail::accept_batch(all_, c.keyed.batch, c.keyed.keys, c.askers, at);
}

UNDERSTUDY_SEAM mail::send::reply mailboxes::apply(const mail::send_journaled& c,
                                                   const applied_at& at) {
  require_version(6);
  const auto& [keyed, askers] = c.inner;
  return detail::accept_batch(all_, keyed.batch, keyed.keys, askers, at, c.terms);
}

UNDERSTUDY_SEAM mail::read_observation::reply
mailboxes::query(const mail::read_observation& q) const {
  return detail::find_observation(all_, q);
}

UNDERSTUDY_SEAM bool mailboxes::lags_behind(const mail::letter& c, std::uint32_t version) const {
  return !all_.is_new() && c.body.version > all_.version && c.body.version <= version;
}

UNDERSTUDY_SEAM mail::read_changes::reply mailboxes::query(const mail::read_changes& q) const {
  return all_.changes.read(q.after);
}

UNDERSTUDY_SEAM mail::read_answers::reply mailboxes::query(const mail::read_answers& q) const {
  return all_.answers.read(q);
}

UNDERSTUDY_SEAM mail::read_states::reply mailboxes::query(const mail::read_states& q) const {
  mail::read_states::reply found;
  mail::batch_space space;
  for (auto name = q.names.begin(); name != q.names.end() && !space.is_full(); ++name) {
    const auto* state = all_.states.find_value(*name);
    if (const auto* entries = all_.entries.find_value(*name))
      found.entries[found.states.size()] = entries->summary();
    if (const auto since = state ? all_.structs.struct_in(*name, state->version) : 0; since > 0)
      found.structs[found.states.size()] = since;
    found.states.push_back(state ? std::optional{*state} : std::nullopt);
    space.add(detail::mail_store::size_of(*name, state));
  }
  return found;
}

UNDERSTUDY_SEAM mail::read_entries::reply mailboxes::query(const mail::read_entries& q) const {
  return detail::find_entries(all_, q);
}

UNDERSTUDY_SEAM fencing_token mailboxes::apply(const mail::join& c, const applied_at& at) {
  detail::refuse_if(detail::check_holder("host", c.host));
  if (const auto token = apply(mail::renew{c.host, c.lease}, at); token.value != 0)
    return token;
  if (c.version < all_.version)
    throw refusal{detail::caused_by(
        detail::cause::host_too_old, errc::rejected,
        formatted("the host knows version {} of the kinds, but version {} is in use", c.version,
                  all_.version),
        all_.version)};
  if (all_.slots.hosts().size() >= mail::slot_count)
    refuse(formatted("there are already {} hosts", mail::slot_count));
  if (all_.is_new())
    all_.version = c.version;
  note_renewal(c.host, at);
  return all_.slots.add(c, at);
}

UNDERSTUDY_SEAM fencing_token mailboxes::apply(const mail::renew& c, const applied_at& at) {
  detail::refuse_if(detail::check_duration("lease", c.lease, std::chrono::milliseconds{1}));
  const auto token = all_.slots.extend(c.host, at.stamp + c.lease);
  if (token.value != 0) {
    note_renewal(c.host, at);
    all_.messages.offer_space(all_.free_bytes(), at);
    detail::order_conversions(all_, at);
  }
  return token;
}

UNDERSTUDY_SEAM fencing_token mailboxes::apply(const mail::leave& c, const applied_at& at) {
  const bool was_doubted = all_.takeovers.end_doubt(c.host);
  if (all_.takeovers.end_contests_of(c.host) || was_doubted) // all its actors have ended
    all_.slots.change_placement(at);
  detail::remove_host(all_, c.host, {}, at);
  return {};
}

UNDERSTUDY_SEAM bool mailboxes::apply(const mail::hand_over& c, const applied_at& at) {
  all_.note_release();
  return all_.slots.take_back(c, at);
}

UNDERSTUDY_SEAM bool mailboxes::apply(const mail::introduce& c, const applied_at& at) {
  require_version(2);
  const auto host = all_.slots.host_with(c.host);
  if (!host)
    return false;
  detail::take_over(all_, all_.takeovers.take(c, host, all_.slots, at), {}, at);
  all_.slots.change_placement(at); // `take` may have hidden contested slots from this host
  return true;
}

UNDERSTUDY_SEAM std::uint64_t mailboxes::apply(const mail::report_end& c, const applied_at& at) {
  require_version(2);
  return detail::take_over_ended(all_, c, {c.defers_trials}, at);
}

UNDERSTUDY_SEAM std::uint64_t mailboxes::apply(const mail::report_end_timed& c,
                                               const applied_at& at) {
  require_version(6);
  return detail::take_over_ended(all_, c.report, {c.report.defers_trials, c.reached}, at);
}

UNDERSTUDY_SEAM bool mailboxes::apply(const mail::enlist& c, const applied_at&) {
  require_version(5);
  const auto host = all_.slots.host_with(c.host);
  if (host)
    all_.takeovers.enlist(host);
  return static_cast<bool>(host);
}

UNDERSTUDY_SEAM std::uint64_t mailboxes::apply(const mail::report_silence& c,
                                               const applied_at& at) {
  require_version(5);
  detail::follow_risk(all_, c, at);
  return detail::take_over_silent(all_, c, at);
}

UNDERSTUDY_SEAM bool mailboxes::apply(const mail::set_calendar& c, const applied_at& at) {
  require_version(7);
  all_.messages.calendar().set(c, at);
  return true;
}

UNDERSTUDY_SEAM mail::claim::reply mailboxes::apply(const mail::claim& c, const applied_at&) {
  require_version(3);
  return detail::record_claim(all_, c);
}

UNDERSTUDY_SEAM bool mailboxes::apply(const mail::declare_layouts& c, const applied_at&) {
  require_version(4);
  if (c.host == fencing_token{}) {
    const auto& states = all_.states; // a stored state proves that an older host has run the kind
    for (const auto& [kind, layout] : c.kinds)
      if (const auto next = states.lower_bound(kind + '/');
          next == states.end() || !next->first.starts_with(kind + '/'))
        all_.layouts.add_provisional(kind, layout);
    return true;
  }
  const auto host = all_.slots.host_with(c.host);
  if (!host || c.version != all_.version)
    return false;
  const bool is_settled = all_.layouts.declare(host, c, all_.slots.hosts().size());
  if (all_.format >= 7)
    all_.layouts.raise_own_versions(c.own_versions);
  return is_settled;
}

UNDERSTUDY_SEAM mail::read_layouts::reply mailboxes::query(const mail::read_layouts&) const {
  mail::read_layouts::reply found{all_.layouts.recorded(), all_.format >= 4};
  if (!found.can_record || all_.is_new())
    return found;
  found.own_versions = all_.layouts.own_versions();
  for (const auto& [kind, all] : all_.structs.recorded)
    for (const auto since : all)
      found.structs[kind] = since;
  for (const auto& [key, count] : all_.structs.counts)
    if (found.states.size() < detail::layout_table::kinds_max)
      found.states[key.first][key.second] = count;
  auto& census = found.census = {all_.version};
  for (auto next = all_.states.begin();
       next != all_.states.end() && census.kinds.size() < detail::layout_table::kinds_max;) {
    const auto kind = std::string{mail::kind_in(next->first)};
    census.kinds[kind].is_stored = true;
    next = all_.states.lower_bound(kind + '0'); // the character after the slash
  }
  const auto count = [&](const std::string& kind, std::uint64_t digest) {
    if (!mail::lacks_name(kind)) // such a row has the initial state
      census.kinds[kind].add_host(understudy::detail::kind_digest::messages_in(digest));
  };
  if (all_.layouts.visit_votes(all_.version, count) < all_.slots.hosts().size())
    for (auto& [kind, one] : census.kinds) // a host has all until it has declared its kinds
      one.add_host(UINT16_MAX);
  detail::old_replies::add_census_row(found);
  return found;
}

UNDERSTUDY_SEAM bool mailboxes::apply(const mail::use_structs& c, const applied_at& at) {
  require_version(7);
  detail::record_structs(all_, c, at);
  return true;
}

UNDERSTUDY_SEAM mail::list_conversions::reply
mailboxes::query(const mail::list_conversions& q) const {
  return detail::find_conversions(all_, q);
}

UNDERSTUDY_SEAM bool mailboxes::apply(const mail::begin& c, const applied_at& at) {
  if (!all_.is_open(c.of))
    return false;
  if (all_.takeovers.defers_trials_of(all_.slots.of(c.of.name).owner)) {
    all_.messages.mark_suspect(c.of.turn);
    all_.messages.renew_turn(c.of.turn, at); // a host takes each turn once
    return false;
  }
  detail::begin_trial(all_, c.of);
  return true;
}

UNDERSTUDY_SEAM mail::finish::reply mailboxes::apply(const mail::finish& c, const applied_at& at) {
  return apply_results(c.results, at);
}

UNDERSTUDY_SEAM mail::finish::reply mailboxes::apply(const mail::finish_timed& c,
                                                     const applied_at& at) {
  require_version(2);
  return apply_results(c.results, at);
}

UNDERSTUDY_SEAM mailboxes::carrier::reply mailboxes::apply(const carrier& c, const applied_at& at) {
  return apply_carrier(c, at, [](std::span<const bytes>) -> expected<void> {
    return fail_publicly(errc::rejected, "the mailboxes must be a member of a combined machine");
  });
}

UNDERSTUDY_SEAM mailboxes::carrier::reply
mailboxes::apply_carrier(const carrier& c, const applied_at& at,
                         const understudy::detail::carried_applier& apply_carried) {
  require_version(3);
  carrier::reply reply;
  const auto note_refusal = [&](const failure& why) {
    reply.refusals.back() = all_.cut_reason(understudy::detail::old_texts::write_result(why));
    if (all_.format >= mail::reasons_since)
      reply.reasons[reply.refusals.size() - 1] = wire::encode_reason(mail::with_cut_texts(why));
  };
  const detail::result_submitter submit = [&](const bytes& submitted) {
    const auto done
        = all_.format >= 4
              ? apply_carried(understudy::detail::command_group::split_marked(submitted))
              : apply_carried({&submitted, 1});
    if (!done)
      note_refusal(done.error());
    return done.has_value();
  };
  const detail::result_submitter without_command;
  detail::run_applier results{all_, at};
  for (const auto& one : c.results) {
    reply.refusals.emplace_back();
    std::optional<failure> excess;
    try {
      reply.verdicts.push_back(
          results.apply(one, one.command.empty() ? without_command : submit, excess));
    } catch (understudy::detail::carried_failure& failed) {
      failed.submitter = one.of.name;
      failed.attempt = one.of.turn.value;
      throw;
    }
    if (excess)
      note_refusal(*excess);
    all_.messages.offer_space(all_.free_bytes(), at);
  }
  detail::order_conversions(all_, at);
  return reply;
}

UNDERSTUDY_SEAM void mailboxes::set_aside_submitter(const understudy::detail::carried_failure& of,
                                                    const applied_at& at) {
  const auto why = "it has stopped the cluster: " + all_.cut_reason(of.text());
  if (auto follower = all_.messages.take_unfinished({of.attempt}, at))
    all_.set_aside(std::move(*follower), why, at);
  else
    all_.set_aside(all_.messages.mailbox_of(of.submitter).turn, why, at);
}

UNDERSTUDY_SEAM void mailboxes::forget_lost_history(const applied_at& at) {
  all_.messages.renew_salt(at);
  all_.messages.calendar().doubt();
  detail::outdate_hosts(all_, at);
}

UNDERSTUDY_SEAM mail::take_guarded::reply mailboxes::query(const mail::take_guarded& q,
                                                           const read_at& at) const {
  auto found = detail::work_finder::find(all_, q, at.stamp);
  found.replaced_through = all_.replaced.read(q.replaced_through, found.replaced);
  if (!q.knows_fields)
    detail::old_replies::mark_work(found);
  return found;
}

UNDERSTUDY_SEAM bool mailboxes::apply(const revive& c, const applied_at& at) {
  const bool is_revived = all_.messages.revive(c.id, at);
  if (is_revived)
    all_.trim_journal(c.id);
  return is_revived;
}

UNDERSTUDY_SEAM bool mailboxes::apply(const erase& c, const applied_at& at) {
  return detail::apply_erase(all_, c.id, at).is_erased;
}

UNDERSTUDY_SEAM mail::erase_aside::reply mailboxes::apply(const erase_aside& c,
                                                          const applied_at& at) {
  require_version(6);
  return detail::apply_erase(all_, c.id, at);
}

UNDERSTUDY_SEAM mail::revive_many::reply mailboxes::apply(const revive_many& c,
                                                          const applied_at& at) {
  require_version(6);
  detail::refuse_if(detail::check_range("the number of ids", c.ids.size(), 0, mail::batch_max));
  mail::revive_many::reply done;
  for (const auto id : c.ids)
    if (!apply(revive{id}, at))
      done.skipped.push_back(id);
  return done;
}

UNDERSTUDY_SEAM mail::erase_many::reply mailboxes::apply(const erase_many& c,
                                                         const applied_at& at) {
  require_version(6);
  detail::refuse_if(detail::check_range("the number of ids", c.ids.size(), 0, mail::batch_max));
  return detail::apply_erase(all_, c, at);
}

UNDERSTUDY_SEAM mail::usage mailboxes::apply(const raise_version& c, const applied_at& at) {
  if (all_.slots.hosts().empty())
    throw refusal{detail::caused_by(
        detail::cause::no_host_knows, errc::rejected,
        formatted("no host runs that knows version {} of the kinds", c.version), c.version)};
  for (const auto& [id, host] : all_.slots.hosts())
    if (host.version < c.version) {
      const auto label = all_.takeovers.of(id).origin.label; // always empty in version 1
      throw refusal{detail::caused_by(detail::cause::old_host_runs, errc::rejected,
                                      formatted("a host knows only version {} of the kinds{}",
                                                host.version, label.empty() ? "" : ": " + label),
                                      host.version)};
    }
  if (all_.format >= 7 && c.version > all_.version)
    all_.slots.change_placement(at); // even an idle host may have to use a new struct
  all_.version = std::max(all_.version, c.version);
  return query(get_usage{});
}

UNDERSTUDY_SEAM mail::usage mailboxes::apply(const set_limits& c, const applied_at&) {
  if (std::exchange(all_.limits, c.limits).state_bytes_max != c.limits.state_bytes_max)
    all_.count_large_states();
  return query(get_usage{});
}

UNDERSTUDY_SEAM mail::drop_replies::reply mailboxes::apply(const mail::drop_replies& c,
                                                           const applied_at&) {
  require_version(6);
  return {detail::drop_key_replies(all_, c.from).rest,
          all_.answers.drop_replies(c.answers_through)};
}

UNDERSTUDY_SEAM mail::drop_replies_of::reply mailboxes::apply(const mail::drop_replies_of& c,
                                                              const applied_at&) {
  require_version(7);
  return detail::drop_key_replies(all_, c.from, &c.caller);
}

UNDERSTUDY_SEAM mail::list_callers::reply mailboxes::query(const mail::list_callers& q) const {
  return detail::find_callers(all_, q);
}

UNDERSTUDY_SEAM mail::count_kinds::reply mailboxes::query(const mail::count_kinds&) const {
  return detail::count_by_kind(all_);
}

UNDERSTUDY_SEAM mail::key_usage mailboxes::apply(const set_key_limits& c, const applied_at&) {
  require_version(3);
  detail::refuse_if(detail::check_duration("keep", c.limits.keep, std::chrono::seconds{1}));
  all_.keys.set_limits(c.limits);
  return all_.keys.usage();
}

UNDERSTUDY_SEAM mail::key_usage mailboxes::query(const get_key_usage&) const {
  return all_.keys.usage();
}

UNDERSTUDY_SEAM mail::erase_names::reply mailboxes::apply(const erase_names& c,
                                                          const applied_at& at) {
  require_version(2);
  detail::request_list told{all_};
  return detail::erase_some(all_, c, told, at);
}

UNDERSTUDY_SEAM mail::erase_actors::reply mailboxes::apply(const erase_actors& c,
                                                           const applied_at& at) {
  require_version(6);
  detail::request_list told{all_};
  return {detail::erase_some(all_, c, told, at), std::move(told.items)};
}

UNDERSTUDY_SEAM mail::cancel_timers::reply mailboxes::apply(const cancel_timers& c,
                                                            const applied_at& at) {
  require_version(6);
  return detail::apply_cancel(all_, c, at);
}

UNDERSTUDY_SEAM mail::list_requests::reply mailboxes::query(const list_requests& q) const {
  return detail::find_requests(all_, q);
}

UNDERSTUDY_SEAM mail::list_delayed::reply mailboxes::query(const list_delayed& q,
                                                           const read_at& at) const {
  return detail::find_delayed(all_, q, at.stamp);
}

UNDERSTUDY_SEAM bool mailboxes::apply(const pause_names& c, const applied_at& at) {
  require_version(5);
  return detail::apply_pause(all_, c, at);
}

UNDERSTUDY_SEAM bool mailboxes::apply(const resume_names& c, const applied_at& at) {
  require_version(5);
  const bool has_ended = detail::apply_resume(all_, c, at);
  if (has_ended)
    detail::start_cursors(all_, at);
  return has_ended;
}

UNDERSTUDY_SEAM bool mailboxes::apply(const set_aside& c, const applied_at& at) {
  require_version(5);
  return detail::apply_set_aside(all_, c, at);
}

UNDERSTUDY_SEAM mail::set_state::reply mailboxes::apply(const set_state& c, const applied_at& at) {
  require_version(5);
  return detail::apply_set_state(all_, c, {}, at);
}

UNDERSTUDY_SEAM mail::set_state::reply mailboxes::apply(const mail::set_entries& c,
                                                        const applied_at& at) {
  require_version(7);
  for (const auto number : c.kept)
    if (all_.entries_of(detail::with_kind(c.kind, c.name)).count(number) == 0)
      refuse("a container with by_entry has no stored entries: set by_entry to false, and list all "
             "its items");
  return detail::apply_set_state(all_, c, c.entries, at);
}

UNDERSTUDY_SEAM mail::list_pauses::reply mailboxes::query(const list_pauses&,
                                                          const read_at& at) const {
  return detail::find_pauses(all_, at.stamp);
}

UNDERSTUDY_SEAM mail::inspect_name::reply mailboxes::query(const inspect_name& q,
                                                           const read_at& at) const {
  return detail::inspection_of(all_, detail::with_kind(q.kind, q.name), at.stamp);
}

UNDERSTUDY_SEAM mail::list_states::reply mailboxes::query(const list_states& q) const {
  return detail::find_states(all_, q);
}

UNDERSTUDY_SEAM mail::list_largest::reply mailboxes::query(const list_largest& q) const {
  return detail::find_largest(all_, q);
}

UNDERSTUDY_SEAM mail::list_void_results::reply
mailboxes::query(const mail::list_void_results& q) const {
  mail::list_void_results::reply found;
  const auto& all = all_.void_results;
  for (auto i = all.upper_bound({q.after, {UINT64_MAX}}); i != all.end(); ++i)
    found.items.push_back(i->second);
  return found;
}

UNDERSTUDY_SEAM mail::name_page mailboxes::query(const list_names& q, const read_at& at) const {
  return detail::find_names(all_, q, at.stamp);
}

UNDERSTUDY_SEAM mail::name_page mailboxes::query(const list_oldest& q, const read_at& at) const {
  return detail::find_oldest(all_, q, at.stamp);
}

UNDERSTUDY_SEAM mail::describe_name::reply mailboxes::query(const describe_name& q,
                                                            const read_at& at) const {
  return detail::description_of(all_, detail::with_kind(q.kind, q.name), at.stamp);
}

UNDERSTUDY_SEAM mail::list_aside::reply mailboxes::query(const list_aside& q) const {
  list_aside::reply found;
  mail::batch_space space;
  const auto& all = all_.messages.aside();
  for (auto i = all.upper_bound(q.after); i != all.end() && !space.is_full(); ++i) {
    const auto& what = i->second.message.what;
    found.items.push_back({i->first, what.to, what.body, i->second.reason,
                           all_.messages.has_ended_hosts(what.to, i->first)});
    space.add(what.size() + i->second.reason.size());
  }
  return found;
}

UNDERSTUDY_SEAM mail::usage mailboxes::query(const get_usage&) const {
  return {all_.slots.hosts().size(),
          all_.states.size(),
          all_.messages.waiting(),
          all_.messages.delayed(),
          all_.messages.aside().size(),
          all_.total_bytes(),
          all_.version,
          all_.limits};
}

UNDERSTUDY_SEAM void mailboxes::measure(usage_meter& to) const noexcept {
  const auto now = query(get_usage{});
  to.add("mailboxes", "hosts", now.hosts, mail::slot_count);
  to.add("mailboxes", "states", now.states);
  to.add("mailboxes", "waiting", now.waiting);
  to.add("mailboxes", "delayed", now.delayed);
  to.add("mailboxes", "set_aside", now.set_aside);
  to.add("mailboxes", "bytes", now.bytes, all_.limits.bytes_max);
  const auto& arrivals = all_.messages.arrivals();
  const auto oldest
      = arrivals.empty() ? interval{0} : all_.age_of(arrivals.begin()->first, all_.last_renewal);
  to.add("mailboxes", "oldest_seconds",
         static_cast<std::uint64_t>(oldest / std::chrono::seconds{1}));
  auto known = now.hosts > 0 ? UINT32_MAX : now.version;
  auto newest = now.version;
  for (const auto& [id, host] : all_.slots.hosts()) {
    known = std::min(known, host.version);
    newest = std::max(newest, host.version);
  }
  to.add("mailboxes", "kinds_version", now.version);
  to.add("mailboxes", "kinds_version_of_hosts", known);
  if (newest > known)
    to.add("mailboxes", "kinds_version_of_newest_host", newest);
  if (const auto keys = all_.keys.usage(); all_.format >= 3) {
    to.add("mailboxes", "keys", keys.keys);
    to.add("mailboxes", "key_bytes", keys.bytes, keys.limits.bytes_max);
  }
  to.add("mailboxes", "large_states", all_.large_states);
  std::uint64_t previous = 0;
  for (const auto& [kind, all] : all_.structs.recorded)
    previous += all.empty() ? 0 : all_.structs.count_below(kind, *all.rbegin());
  if (!all_.structs.recorded.empty())
    to.add("mailboxes", "previous_states", previous);
  if (all_.format < 5)
    return;
  const auto& pauses = all_.messages.pauses().all();
  auto earliest = all_.last_renewal;
  for (const auto& one : pauses)
    earliest = std::min(earliest, one.second.since);
  if (all_.format >= 6)
    to.add("mailboxes", "deferred_trials", all_.deferred_trials());
  to.add("mailboxes", "pauses", pauses.size(), mail::pauses_max);
  to.add("mailboxes", "oldest_pause_seconds",
         static_cast<std::uint64_t>((all_.last_renewal - earliest) / std::chrono::seconds{1}));
}

UNDERSTUDY_SEAM std::optional<log_time> mailboxes::due() const {
  std::optional<log_time> earliest;
  for (const auto one : {all_.slots.due(), all_.messages.due(), all_.answers.due(),
                         all_.messages.pause_due(), all_.takeovers.due(), all_.keys.due(),
                         all_.takeovers.doubt_due(), all_.takeovers.risk_due(), all_.journal.due()})
    if (one && (!earliest || one < earliest))
      earliest = one;
  return earliest;
}

UNDERSTUDY_SEAM holder_id mailboxes::expire(const applied_at& at) {
  const auto next = due();
  const auto host = all_.slots.due() == next ? all_.slots.earliest() : holder_id{};
  if (host) {
    detail::remove_dead_host(all_, host, at);
  } else if (all_.messages.due() == next) {
    all_.messages.end_delay(at);
  } else if (all_.answers.due() == next) {
    all_.answers.expire();
  } else if (all_.messages.pause_due() == next) {
    all_.messages.end_pause(at);
  } else if (all_.keys.due() == next) {
    all_.keys.expire();
  } else if (all_.takeovers.doubt_due() == next) {
    all_.takeovers.end_doubt(holder_id{all_.takeovers.earliest_doubt()->first});
    all_.slots.change_placement(at);
  } else if (all_.journal.due() == next) {
    all_.withdraw(all_.journal.expire(), at);
  } else if (all_.takeovers.risk_due() == next) {
    all_.takeovers.end_risk();
    all_.slots.change_placement(at);
  } else {
    all_.takeovers.expire();
    all_.slots.change_placement(at);
  }
  return host;
}

UNDERSTUDY_SEAM bool mailboxes::needs_ticks() const noexcept {
  return all_.format >= 2 && all_.messages.waiting() > 0;
}

} // namespace understudy::structures

#ifdef UNDERSTUDY_COMPILED
template struct understudy::detail::machine_code<understudy::structures::mailboxes>;
#endif
