// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the state machine of named actors: their states, messages, answers and hosts.
///
/// named.hpp runs the actors and calls them. docs/developing/named-actors.md is the manual.

#include <understudy/core/usage_meter.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/detail/named/mailboxes/caller_requests.hpp>
#include <understudy/detail/named/mailboxes/conversion_requests.hpp>
#include <understudy/detail/named/mailboxes/entry_requests.hpp>
#include <understudy/detail/named/mailboxes/history.hpp>
#include <understudy/detail/named/mailboxes/host_requests.hpp>
#include <understudy/detail/named/mailboxes/journal_requests.hpp>
#include <understudy/detail/named/mailboxes/mail_store.hpp>
#include <understudy/detail/named/mailboxes/old/commands.hpp>
#include <understudy/detail/named/mailboxes/old/queries.hpp>
#include <understudy/detail/structures/combined/carrier.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/mailboxes/name_requests.hpp>
#include <understudy/structures/mailboxes/repair_requests.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <cstdint>
#include <optional>
#include <vector>

namespace understudy::structures {

class mailboxes {
public:
  using list_aside = mail::list_aside;
  using revive = mail::revive;
  using erase = mail::erase;
  using raise_version = mail::raise_version;
  using set_limits = mail::set_limits;
  using get_usage = mail::get_usage;
  using list_names = mail::list_names;
  using list_oldest = mail::list_oldest;
  using describe_name = mail::describe_name;
  using erase_names = mail::erase_names;
  using set_key_limits = mail::set_key_limits;
  using get_key_usage = mail::get_key_usage;
  using pause_names = mail::pause_names;
  using resume_names = mail::resume_names;
  using list_pauses = mail::list_pauses;
  using set_aside = mail::set_aside;
  using set_state = mail::set_state;
  using inspect_name = mail::inspect_name;
  using list_states = mail::list_states;
  using list_largest = mail::list_largest;
  using erase_aside = mail::erase_aside;
  using revive_many = mail::revive_many;
  using erase_many = mail::erase_many;
  using erase_actors = mail::erase_actors;
  using cancel_timers = mail::cancel_timers;
  using list_requests = mail::list_requests;
  using list_delayed = mail::list_delayed;

  using commands = understudy::commands<
      mail::letter, mail::send, mail::join, mail::renew, mail::leave, mail::hand_over, mail::begin,
      mail::finish, revive, erase, raise_version, set_limits, mail::finish_timed, mail::introduce,
      mail::report_end, erase_names, mail::send_keyed, mail::finish_submitting, set_key_limits,
      mail::claim, mail::declare_layouts, mail::enlist, mail::report_silence, mail::send_inner,
      pause_names, resume_names, set_aside, set_state, mail::send_journaled, erase_aside,
      erase_actors, cancel_timers, mail::drop_replies, mail::report_end_timed, revive_many,
      erase_many, mail::drop_replies_of, mail::set_calendar, mail::set_entries, mail::use_structs>;
  using queries = understudy::queries<
      mail::take, mail::read_answers, mail::read_states, list_aside, get_usage, mail::take_timed,
      list_names, list_oldest, describe_name, get_key_usage, mail::read_changes, mail::take_full,
      mail::read_layouts, mail::take_guarded, list_pauses, inspect_name, list_states, list_largest,
      mail::list_void_results, mail::read_observation, list_requests, list_delayed,
      mail::list_callers, mail::count_kinds, mail::read_entries, mail::list_conversions>;
  using carrier = mail::finish_submitting;
  using silence_command = mail::report_silence;
  using end_command = mail::report_end;
  using timed_end_command = mail::report_end_timed;
  using calendar_command = mail::set_calendar;

  static constexpr structure_version machine_version{5};
  using structure_type = mailboxes;
  using structure_for_strings = mailboxes; ///< every service describes that type

  /// Returns the version in a cluster that uses protocol 12 or a later one.
  [[nodiscard]] static constexpr std::uint32_t version_in(std::uint32_t protocol) {
    return protocol >= 13 ? 7 : 6;
  }

  void use_version(std::uint32_t version);

  // -- senders ------------------------------------------------------------------------------------

  mail::message_number apply(const mail::letter& c, const applied_at& at);
  mail::send::reply apply(const mail::send& c, const applied_at& at);
  mail::send::reply apply(const mail::send_keyed& c, const applied_at& at);
  mail::send::reply apply(const mail::send_inner& c, const applied_at& at);
  mail::send::reply apply(const mail::send_journaled& c, const applied_at& at);
  [[nodiscard]] mail::read_observation::reply query(const mail::read_observation& q) const;
  /// Internal: returns true if a message needs `raise_version{version}` first.
  [[nodiscard]] bool lags_behind(const mail::letter& c, std::uint32_t version) const;
  [[nodiscard]] mail::read_changes::reply query(const mail::read_changes& q) const;
  [[nodiscard]] mail::read_answers::reply query(const mail::read_answers& q) const;
  [[nodiscard]] mail::read_states::reply query(const mail::read_states& q) const;
  [[nodiscard]] mail::read_entries::reply query(const mail::read_entries& q) const;

  // -- hosts --------------------------------------------------------------------------------------

  fencing_token apply(const mail::join& c, const applied_at& at);
  fencing_token apply(const mail::renew& c, const applied_at& at);
  fencing_token apply(const mail::leave& c, const applied_at& at);
  bool apply(const mail::hand_over& c, const applied_at& at);
  bool apply(const mail::introduce& c, const applied_at& at);
  std::uint64_t apply(const mail::report_end& c, const applied_at& at);
  std::uint64_t apply(const mail::report_end_timed& c, const applied_at& at);
  std::uint64_t apply(const mail::report_silence& c, const applied_at& at);
  bool apply(const mail::set_calendar& c, const applied_at& at);
  mail::claim::reply apply(const mail::claim& c, const applied_at&);
  bool apply(const mail::declare_layouts& c, const applied_at&);
  [[nodiscard]] mail::read_layouts::reply query(const mail::read_layouts&) const;
  bool apply(const mail::use_structs& c, const applied_at& at);
  bool apply(const mail::begin& c, const applied_at& at);
  /// Refuses the commands of the results, because only a combined machine can apply them.
  carrier::reply apply(const carrier& c, const applied_at& at);
  carrier::reply apply_carrier(const carrier& c, const applied_at& at,
                               const understudy::detail::carried_applier& apply_carried);
  /// Internal: sets aside the message whose command has thrown in a copy of this state.
  void set_aside_submitter(const understudy::detail::carried_failure& of, const applied_at& at);
  /// Internal: outdates all that the cluster may have done after its backup. The indexes show a
  /// restore only if they skip `restore_gap`, which they do not soon after another restore.
  void forget_lost_history(const applied_at& at);
  [[nodiscard]] mail::take_guarded::reply query(const mail::take_guarded& q,
                                                const read_at& at) const;

  // -- old logs -----------------------------------------------------------------------------------

  mail::finish::reply apply(const mail::finish& c, const applied_at& at);
  mail::finish::reply apply(const mail::finish_timed& c, const applied_at& at);
  bool apply(const mail::enlist& c, const applied_at&);
  template <mail::retired_query Q> [[nodiscard]] typename Q::reply query(const Q&) const {
    refuse("only the hosts of releases before 0.11.0 send this query: update that host");
  }

  // -- operators ----------------------------------------------------------------------------------

  bool apply(const revive& c, const applied_at& at);
  bool apply(const erase& c, const applied_at& at);
  mail::usage apply(const raise_version& c, const applied_at& at);
  mail::usage apply(const set_limits& c, const applied_at&);
  mail::key_usage apply(const set_key_limits& c, const applied_at&);
  mail::drop_replies::reply apply(const mail::drop_replies& c, const applied_at&);
  mail::drop_replies_of::reply apply(const mail::drop_replies_of& c, const applied_at&);
  erase_names::reply apply(const erase_names& c, const applied_at& at);
  bool apply(const pause_names& c, const applied_at& at);
  bool apply(const resume_names& c, const applied_at& at);
  bool apply(const set_aside& c, const applied_at& at);
  set_state::reply apply(const set_state& c, const applied_at& at);
  set_state::reply apply(const mail::set_entries& c, const applied_at& at);
  erase_aside::reply apply(const erase_aside& c, const applied_at& at);
  revive_many::reply apply(const revive_many& c, const applied_at& at);
  erase_many::reply apply(const erase_many& c, const applied_at& at);
  erase_actors::reply apply(const erase_actors& c, const applied_at& at);
  cancel_timers::reply apply(const cancel_timers& c, const applied_at& at);
  [[nodiscard]] list_requests::reply query(const list_requests& q) const;
  [[nodiscard]] list_delayed::reply query(const list_delayed& q, const read_at& at) const;
  [[nodiscard]] mail::list_callers::reply query(const mail::list_callers& q) const;
  [[nodiscard]] mail::count_kinds::reply query(const mail::count_kinds&) const;
  [[nodiscard]] mail::list_conversions::reply query(const mail::list_conversions& q) const;
  [[nodiscard]] list_pauses::reply query(const list_pauses&, const read_at& at) const;
  [[nodiscard]] inspect_name::reply query(const inspect_name& q, const read_at& at) const;
  [[nodiscard]] list_states::reply query(const list_states& q) const;
  [[nodiscard]] list_largest::reply query(const list_largest& q) const;
  [[nodiscard]] mail::list_void_results::reply query(const mail::list_void_results& q) const;
  [[nodiscard]] mail::name_page query(const list_names& q, const read_at& at) const;
  [[nodiscard]] mail::name_page query(const list_oldest& q, const read_at& at) const;
  [[nodiscard]] describe_name::reply query(const describe_name& q, const read_at& at) const;
  [[nodiscard]] list_aside::reply query(const list_aside& q) const;
  [[nodiscard]] mail::usage query(const get_usage&) const;
  [[nodiscard]] mail::key_usage query(const get_key_usage&) const;
  void measure(usage_meter& to) const noexcept;

  // -- deadlines and snapshots --------------------------------------------------------------------

  [[nodiscard]] std::optional<log_time> due() const;

  /// Returns the host whose lease has ended, or 0 for another deadline.
  holder_id expire(const applied_at& at);

  /// Returns true while a message ages, even without a host.
  [[nodiscard]] bool needs_ticks() const noexcept;

  [[nodiscard]] mailboxes freeze() const { return *this; }

  template <class Archive> void serialize(Archive& archive) { all_.serialize(archive); }

  // Implicit versions would be inline, so each file would compile them for all containers.
  mailboxes();
  mailboxes(const mailboxes&);
  mailboxes(mailboxes&&) noexcept;
  mailboxes& operator=(const mailboxes&);
  mailboxes& operator=(mailboxes&&) noexcept;
  ~mailboxes();

private:
  /// A type that derives from `mailboxes` can stay at version 1 in any version of its cluster.
  void require_version(std::uint32_t needed) const;
  void note_renewal(holder_id host, const applied_at& at);
  template <class Result>
  mail::finish::reply apply_results(const std::vector<Result>& results, const applied_at& at);

  detail::mail_store all_;
};

} // namespace understudy::structures

#ifdef UNDERSTUDY_COMPILED
UNDERSTUDY_COMPILED_MACHINE(understudy::structures::mailboxes);
#else
#include <understudy/detail/named/mailboxes/compiled/mailboxes.ipp>
#endif
