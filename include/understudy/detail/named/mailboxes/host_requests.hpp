// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the requests of hosts that later versions of `mailboxes` have added.

#include <understudy/core/machine_version.hpp>
#include <understudy/detail/base/core/errors/old_texts.hpp>
#include <understudy/detail/base/core/log/calendar_report.hpp>
#include <understudy/detail/base/core/members/member_silent.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/hex.hpp>
#include <understudy/detail/base/core/versions/protocol_fields.hpp>
#include <understudy/detail/named/mailboxes/old/replies.hpp>
#include <understudy/detail/structures/combined/command_group.hpp>
#include <understudy/structures/mailboxes/repair_requests.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::mail {

// Stored commands depend on these constants, so they never change.
inline constexpr std::size_t trials_max = 100;                  ///< that run at one host
inline constexpr std::size_t open_trials_max = 10'000;          ///< including those that wait
inline constexpr interval risk_time = std::chrono::seconds{10}; ///< see `report_end`
inline constexpr std::size_t old_timers_max = 1'000;            ///< of one name, before version 7
inline constexpr std::size_t timer_key_bytes_max = 256;
inline constexpr std::size_t label_bytes_max = 256; ///< a longer label of a host is cut
inline constexpr interval period_min = std::chrono::milliseconds{1};
inline constexpr interval retry_pause_min = std::chrono::milliseconds{100};
/// Only a restored log skips as many indexes, and no lease lasts for as many entries.
inline constexpr std::uint64_t restore_gap = std::uint64_t{1} << 32;

// -- messages -------------------------------------------------------------------------------------

/// The first message of a mailbox, with its history.
struct timed_work : work {
  interval age{0};             ///< time since it has entered its mailbox
  std::uint32_t failures = 0;  ///< attempts that have failed
  std::uint64_t deferrals = 0; ///< times that its handler has asked to get it again
  bool is_stateless = false;   ///< the name has no state, even if its actor has loaded one
  // Only a `full_work` encodes the next fields.
  std::uint64_t salt = 0;  ///< the random part of its key. 0: it is older than version 4
  bool is_pressed = false; ///< it has no caller, but a later message of its mailbox has
  // Only a `take_guarded` reports the next fields.
  bool is_replaced = false;   ///< an operator has set the state, which its actor may lack
  bool is_lone_trial = false; ///< its name is on trial, so it runs beside no other trial
  std::string caller = {};    ///< see `named::caller`
  /// The next messages of its mailbox that may run ahead: see run_rules.hpp.
  std::vector<timed_work> followers = {};
  // The host adds the next fields.
  std::uint32_t format = 0;  ///< the version of `mailboxes`
  log_index read_at = {};    ///< no earlier attempt has made a request after this entry
  std::uint32_t version = 0; ///< see `named::version`. 0: the version in use
  interval time{0};          ///< as in `stored_message`. Only a `full_work` encodes it
  template <class Archive> void serialize(Archive& archive) {
    archive(static_cast<work&>(*this), age, failures, deferrals, is_stateless);
  }
};

struct full_work : timed_work {
  template <class Archive> void serialize(Archive& archive) {
    archive(static_cast<timed_work&>(*this), salt, is_pressed);
    understudy::detail::added_in_protocol<13>(archive, time);
  }
};

/// A `take` that also returns the salts, the messages behind which a caller waits, and the
/// contested slots, whose previous host has ended before its lease. It stops before a message whose
/// salt is not drawn yet.
struct take_full : take {
  static constexpr structure_version since{4};
  static constexpr bool idle_ticks = false;
  struct reply {
    std::vector<share> slots = {};
    std::vector<full_work> first = {};
    position seen = {};
    bool has_more = false;
    std::uint32_t version = 1;                 ///< of the kinds
    std::uint32_t format = 1;                  ///< the version of `mailboxes` that is in use
    std::vector<std::uint16_t> contested = {}; ///< positions in `slots`
    std::vector<full_work> pressed = {};       ///< before `take::seen`, and pressed since then
    std::uint64_t other_hosts = 0;             ///< that take slots
    template <class Archive> void serialize(Archive& archive) {
      archive(slots, first, seen, has_more, version, format, contested, pressed, other_hosts);
    }
  };

  /// A position that has moved far is news, because each repetition passes those messages again.
  [[nodiscard]] bool lacks_news(const reply& got) const {
    constexpr std::uint64_t passed_max = 1'024;
    return got.slots.empty() && got.first.empty() && got.pressed.empty()
           && got.seen.turn.value - seen.turn.value < passed_max;
  }
};

/// A `take_full` with all further facts that a host needs. Hosts send only this query.
struct take_guarded : take_full {
  static constexpr structure_version since{5};
  struct reply : take_full::reply {
    // The next two fields are empty if the placement is unchanged.
    std::vector<std::uint16_t> doubted = {}; ///< slots whose silent host may still run handlers
    std::vector<pause_scope> pauses = {};

    std::vector<turn_number> reloads = {};     ///< the work that `is_replaced`
    std::vector<turn_number> lone_trials = {}; ///< the work that `is_lone_trial`
    std::vector<address> replaced = {};        ///< names whose states an operator has set
    std::uint64_t replaced_through = 0;        ///< for the next query
    std::uint64_t state_bytes_max = 0;
    bool has_ended = false; ///< the lease of the host has ended

    // Version 6 has added the next fields.
    std::map<turn_number, std::string> callers = {};
    std::map<turn_number, std::vector<full_work>> followers = {}; ///< only of `first`

    std::map<turn_number, std::uint32_t> versions = {}; ///< of the work with a request that counts
    turn_number released_through = {}; ///< as in `mail_store`, if the placement has changed

    template <class Archive> void serialize(Archive& archive) {
      archive(static_cast<take_full::reply&>(*this), doubted, pauses, reloads, lone_trials,
              replaced, replaced_through, state_bytes_max, has_ended);
      if (!detail::old_replies::serialize_work(archive, *this))
        understudy::detail::added_in_protocol<13>(archive, callers, followers);
      understudy::detail::added_in_protocol<13>(archive, versions, released_through);
    }
  };
  std::uint64_t replaced_through = UINT64_MAX; ///< a new host skips all earlier replacements
  bool knows_fields = false; ///< the host reads the fields of protocol version 13 in the reply

  [[nodiscard]] bool lacks_news(const reply& got) const {
    return take_full::lacks_news(got) && got.replaced.empty();
  }
  template <class Archive> void serialize(Archive& archive) {
    archive(static_cast<take&>(*this), replaced_through);
    understudy::detail::added_in_protocol<13>(archive, knows_fields);
  }
};

/// Returns true from 80 % of the limit on.
[[nodiscard]] inline bool nears_limit(const payload& state, std::uint64_t state_bytes_max) {
  return state.data.size() >= state_bytes_max - state_bytes_max / 5;
}

/// Returns the text that identifies a message among all clusters.
[[nodiscard]] inline std::string key_of(std::uint64_t salt, message_number id) {
  std::string key;
  for (int shift = 56; salt != 0 && shift >= 0; shift -= 8)
    key += understudy::detail::hex_of(static_cast<char>(salt >> shift));
  return key + (salt != 0 ? "-" : "") + std::to_string(id.value);
}

/// Cancels the timer with this key, and sets a new timer if there is a body.
struct timer_change {
  std::string key = {};
  std::optional<payload> body = {};
  interval delay{0};
  interval period{0}; ///< of the new timer, from version 5 on. 0: it rings once
  interval date{0};   ///< as in `letter`

  /// A period is stored as a further change of that key, with the period as its delay.
  [[nodiscard]] static std::vector<timer_change> stored(const std::vector<timer_change>& all) {
    std::vector<timer_change> list;
    for (const auto& one : all) {
      list.push_back({one.key, one.body, one.delay, {}, one.date});
      if (one.period > interval{0})
        list.push_back({one.key, {}, one.period});
    }
    return list;
  }

  /// Reverses `stored`.
  [[nodiscard]] static std::vector<timer_change> from_stored(std::vector<timer_change> list) {
    std::vector<timer_change> all;
    for (auto& one : list)
      if (auto* set = all.empty() ? nullptr : &all.back();
          set && set->body && set->period == interval{0} && set->key == one.key && !one.body
          && one.delay > interval{0})
        set->period = one.delay;
      else
        all.push_back(std::move(one));
    return all;
  }

  template <class Archive> void serialize(Archive& archive) {
    archive(key, body, delay);
    understudy::detail::added_in_protocol<13>(archive, date);
  }
};

/// One run of a handler, from version 6 on. A host can run one attempt again.
struct run_terms {
  static constexpr std::uint32_t numbers = std::uint32_t{1} << 21;

  std::uint32_t number = 0; ///< below `numbers`, and different in the next run of the attempt
  /// Claims up to 511 messages behind the first one, which may run ahead until the next result.
  std::uint32_t followers = 0;
  bool acts_outside = false; ///< the handler may have had an effect in another service

  [[nodiscard]] static run_terms of(std::uint64_t count) {
    return {static_cast<std::uint32_t>(count % numbers)};
  }
};

/// The next attempt after `ending::crashed`, or the run that has led to a reply or a refusal.
struct retry_terms {
  interval pause{0};
  std::uint32_t attempts = attempts_max; ///< the message is set aside after so many failures
  bool is_deferral = false;              ///< the handler has asked for it, so no attempt counts
  std::optional<run_terms> run = {};     ///< in place of `attempts`
  bool needs_calendar = false;           ///< the handler has asked for the time. It is not encoded

  /// Returns a deferral for which the host has kept the handler from its end. It has no `attempts`.
  [[nodiscard]] static retry_terms cut_short(interval pause = {}) { return {pause, 0, true}; }
  [[nodiscard]] bool is_cut_short() const { return is_deferral && attempts == 0; }

  [[nodiscard]] static retry_terms of_run(std::uint64_t count) {
    return {.run = run_terms::of(count)};
  }

  /// Version 6 has stored a run in the bits of `attempts`.
  template <class Archive> void serialize(Archive& archive) {
    constexpr std::uint32_t run_mark = std::uint32_t{1} << 31;
    constexpr std::uint32_t outside_mark = std::uint32_t{1} << 30;
    if constexpr (Archive::is_loading::value) {
      archive(pause, attempts, is_deferral);
      if (attempts & run_mark)
        run = {attempts % run_terms::numbers, attempts % outside_mark / run_terms::numbers,
               (attempts & outside_mark) != 0};
    } else if (run) {
      const std::uint32_t bits = run_mark | (run->acts_outside ? outside_mark : 0)
                                 | (run->followers * run_terms::numbers) | run->number;
      archive(pause, bits, is_deferral);
    } else {
      archive(pause, attempts, is_deferral);
    }
  }
};

/// Shortens both texts of a failure to `reason_bytes_max`.
[[nodiscard]] inline failure with_cut_texts(failure why) {
  for (auto* text : {&why.detail, &why.public_text})
    *text = understudy::detail::cut_text(*text, reason_bytes_max);
  return why;
}

/// Returns the result that refuses a message. `reply` has the text for the log and the history.
[[nodiscard]] inline result refusal_of(attempt of, const failure& why) {
  return {.of = std::move(of),
          .how = ending::refused,
          .reply = bytes{understudy::detail::old_texts::write(why)},
          .reason = wire::encode_reason(with_cut_texts(why))};
}

struct timed_result : result {
  std::vector<timer_change> timers = {}; ///< apply in their order, and after `erases`
  retry_terms again = {};
  // Only a `submitting_result` encodes the next fields.
  bytes command = {}; ///< for the combined machine
  understudy::detail::entry_changes entries = {};
  std::optional<name_limits> limits = {}; ///< none: the defaults

  /// Returns true if only version 7 can store the result, or let its handler continue.
  [[nodiscard]] bool needs_version_7() const {
    return declines() || how == ending::converted || again.needs_calendar || !entries.empty()
           || std::ranges::any_of(letters, &letter::has_date)
           || std::ranges::any_of(timers, [](const auto& one) { return one.date != interval{0}; });
  }

  /// Returns the bytes that the new timers count for.
  [[nodiscard]] std::uint64_t timer_bytes() const {
    std::uint64_t sum = 0;
    for (const auto& one : timers)
      sum += one.body ? item_bytes + of.name.size() + one.key.size() + one.body->data.size() : 0;
    return sum;
  }
  [[nodiscard]] std::uint64_t total_bytes() const {
    return size() + timer_bytes() + command.size() + entries.total_bytes();
  }
  template <class Archive> void serialize(Archive& archive) {
    const auto repeats = [](const timer_change& one) { return one.period > interval{0}; };
    if constexpr (Archive::is_loading::value) {
      archive(static_cast<result&>(*this), timers, again);
      timers = timer_change::from_stored(std::move(timers));
    } else if (std::ranges::any_of(timers, repeats)) {
      archive(static_cast<result&>(*this), timer_change::stored(timers), again);
    } else {
      archive(static_cast<result&>(*this), timers, again);
    }
  }
};

struct submitting_result : timed_result {
  template <class Archive> void serialize(Archive& archive) {
    archive(static_cast<timed_result&>(*this), command);
    understudy::detail::added_in_protocol<13>(archive, entries, limits);
  }
};

/// Each result consumes its message, stores the state and the answer, and sends the letters. With
/// any other verdict than `done`, it does none of that.
///
/// The command of a result is applied after that result is validated, and before it is stored.
/// From version 4 on, it can be a `command_group`.
struct finish_submitting {
  static constexpr structure_version since{3};
  struct reply {
    std::vector<verdict> verdicts = {};
    /// For each result, the old text of the reason for which its command was refused. The verdict
    /// is then `outdated`, but the attempt stays open until its host reports the failure. So the
    /// state never depends on the wording of a reason. From version 7 on, a result beyond a limit
    /// takes this way too, if its caller may get a certain error.
    std::vector<std::optional<std::string>> refusals = {};
    std::map<std::uint64_t, bytes> reasons = {}; ///< of `refusals`, by position, from version 7 on

    /// Returns the error of the command of the result at `position`, if it was refused.
    [[nodiscard]] std::optional<failure> refusal_at(std::size_t position) const {
      if (const auto found = reasons.find(position); found != reasons.end())
        return wire::decode_reason(errc::rejected, found->second);
      return refusals.at(position).transform([](const std::string& text) {
        return understudy::detail::old_texts::read_result(errc::rejected, text);
      });
    }
    template <class Archive> void serialize(Archive& archive) {
      archive(verdicts, refusals);
      understudy::detail::added_in_protocol<13>(archive, reasons);
    }
  };
  std::vector<submitting_result> results = {};

  [[nodiscard]] std::vector<bytes> carried() const {
    std::vector<bytes> all;
    for (const auto& one : results)
      if (!one.command.empty())
        for (auto& part : understudy::detail::command_group::split(one.command))
          all.push_back(std::move(part));
    return all;
  }
  template <class Archive> void serialize(Archive& archive) { archive(results); }
};

// -- the calendar ---------------------------------------------------------------------------------

/// Moves the offset of the calendar into the bounds of a `calendar_report`.
struct set_calendar {
  static constexpr structure_version since{7};
  using reply = bool; ///< always true
  bool is_known = false;
  interval least{0};
  interval most{0};

  [[nodiscard]] static set_calendar of(const understudy::detail::calendar_report& what) {
    return {what.is_known, what.least, what.most};
  }
  template <class Archive> void serialize(Archive& archive) { archive(is_known, least, most); }
};

// -- processes ------------------------------------------------------------------------------------

/// The process of a host.
struct host_origin {
  member_id node = {};      ///< none: the host runs on a client
  std::uint64_t start = 0;  ///< random, and equal for all hosts of one start of the node
  std::string label = {};   ///< human-readable
  bool keeps_lease = false; ///< only the host itself or its deadline ends the lease
  template <class Archive> void serialize(Archive& archive) {
    archive(node, start, label, keeps_lease);
  }
};

/// Records the process of a host, which reads its work with `take_guarded` from now on. Ends the
/// hosts of earlier starts of its node, and all hosts on nodes from before a restore.
struct introduce {
  static constexpr structure_version since{2};
  using reply = bool; ///< false: the lease has ended
  fencing_token host = {};
  host_origin origin = {};
  template <class Archive> void serialize(Archive& archive) { archive(host, origin); }
};

/// Records messages that a host may begin. If it dies while its newest claim is complete, only
/// these messages are suspect: those of all its claims, those of its allowance, and those in the
/// slots that it has got after `placement`.
struct claim {
  static constexpr structure_version since{3};
  struct reply {
    std::vector<turn_number> outdated = {}; ///< ascending. These turns have ended
    template <class Archive> void serialize(Archive& archive) { archive(outdated); }
  };
  fencing_token host = {};
  std::uint64_t number = 0; ///< rises with each claim of the host
  bool is_complete = false; ///< the host has begun no other message, and will begin none
  std::vector<turn_number> turns = {};
  std::uint64_t placement = 0; ///< as in `take::position`
  std::uint64_t allowance = 0; ///< number of the host's oldest first messages that need no claim
  template <class Archive> void serialize(Archive& archive) {
    archive(host, number, is_complete, turns, placement, allowance);
  }
};

/// Ends the hosts of a node that refuses connections, but only once for each start. From version 6
/// on, their slots are doubted as after a silence.
///
/// `defers_trials` makes suspect messages wait for the deadline of the old lease. From version 6
/// on, they wait for `risk_time` instead. A report without a node then extends that wait, or ends
/// it.
struct report_end {
  static constexpr structure_version since{2};
  using reply = std::uint64_t; ///< number of hosts that have ended
  member_id node = {};
  log_index through = {};     ///< a host that was introduced after this entry stays
  member_id yields_to = {};   ///< the command has no effect if this node has a host
  bool defers_trials = false; ///< one more death could lose the data

  [[nodiscard]] static report_end of(const understudy::detail::member_silent& what) {
    return {what.who, what.through, {}, what.risks_data};
  }
  template <class Archive> void serialize(Archive& archive) {
    archive(node, through, yields_to, defers_trials);
  }
};

/// A `report_end` that suspects no message which has arrived after `reached`. Suspect messages may
/// wait for another node, and such a message cannot have caused the end.
struct report_end_timed {
  static constexpr structure_version since{6};
  using reply = report_end::reply;
  report_end report = {};
  log_time reached = {}; ///< the newest stamp that the node can have received

  [[nodiscard]] static report_end_timed of(const understudy::detail::member_silent& what) {
    return {report_end::of(what), what.reached.value_or(log_time{interval::max()})};
  }
  template <class Archive> void serialize(Archive& archive) { archive(report, reached); }
};

/// Ends the hosts of a node from which the leader receives nothing. Their slots are doubted until
/// their leases would have ended, until they `leave`, or until their end is known.
struct report_silence {
  static constexpr structure_version since{5};
  using reply = std::uint64_t; ///< number of hosts that have ended
  member_id node = {};
  log_index through = {};     ///< a host that has renewed its lease after this entry stays
  bool defers_trials = false; ///< as in `report_end`

  [[nodiscard]] static report_silence of(const understudy::detail::member_silent& what) {
    return {what.who, what.through, what.risks_data};
  }
  template <class Archive> void serialize(Archive& archive) {
    archive(node, through, defers_trials);
  }
};

} // namespace understudy::structures::mail
