// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts between a `failure` and the single text that stands for it before protocol version 13.
///
/// Old logs and snapshots contain such texts, and the nodes and clients of release 0.11.0 exchange
/// them. So these forms never change. No other file reads the words of an error.
///
/// An old text does not show its author. An application's refusal that equals a whole form is
/// therefore taken for the library's.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace understudy::detail::old_texts {

/// Returns true if all of `text` fits `form`. A `*` stands for any text, and a `#` for a number.
/// `number` receives the last number.
[[nodiscard]] inline bool fits(std::string_view text, std::string_view form,
                               std::uint64_t& number) {
  const auto fixed = form.substr(0, form.find_first_of("*#"));
  if (!text.starts_with(fixed) || fixed == form)
    return text == form;
  const bool is_number = form[fixed.size()] == '#';
  text.remove_prefix(fixed.size());
  form.remove_prefix(fixed.size() + 1);
  if (is_number) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    return error == std::errc{} && fits({end, text.data() + text.size()}, form, number);
  }
  while (!form.empty() && !fits(text, form, number)) {
    if (text.empty())
      return false;
    text.remove_prefix(1);
  }
  return true;
}

struct form {
  std::string_view whole;
  cause is = cause::none;
  const char* shown = nullptr; ///< the public text. Null: all is public
};

inline constexpr form forms[]{
    {"the mailbox of * is full: mailbox_max is #", cause::mailbox_full, "a mailbox is full"},
    {"the mailboxes are full: *", cause::mailboxes_full, "the mailboxes are full"},
    {"the idempotency key belongs to another message to *", cause::key_reused},
    {"query: tag #, and this version knows #", cause::unknown_query},
    {"a bound or a condition is not met in * of *", cause::unmet_condition},
    {"it needs a newer version of the state machine than #", cause::needs_switch},
    {"the request for * needs version # of the state machine, but its receiver uses version #",
     cause::needs_switch},
    {"the request for * needs a newer version of its structure: update all nodes, and run nodectl "
     "finish-update",
     cause::needs_switch},
    {"a message needs version # of the kinds: update all hosts, and submit raise_version",
     cause::needs_kinds},
    {"the state needs version # of the kinds: update all hosts, and submit raise_version",
     cause::needs_kinds},
    {"a host knows only version # of the kinds", cause::old_host_runs},
    {"a host knows only version # of the kinds: *", cause::old_host_runs},
    {"no host runs that knows version # of the kinds", cause::no_host_knows},
    {"the host knows version # of the kinds, but version # is in use", cause::host_too_old},
    {"two hosts have died with it", cause::two_deaths},
    {"two hosts have died with it, probably because of message # to *", cause::shared_deaths},
    {"the query threw: *", cause::none, "the query threw"},
    {"check threw: *", cause::none, "check threw"},
    {"the request cannot be encoded: *", cause::none, "the request cannot be encoded"},
    {"the message cannot be encoded: *", cause::none, "the message cannot be encoded"},
    {"the query cannot be encoded: *", cause::none, "the query cannot be encoded"},
    {"the state machine cannot write a snapshot: *", cause::none,
     "the state machine cannot write a snapshot"}};

// -- answers of named actors, and results of queries ----------------------------------------------

inline constexpr std::string_view code_start = "[code ";
inline constexpr std::string_view code_end = "] ";

/// Puts the application's code before the reason, as in `[code sold_out] none left`. A reason that
/// looks as if it had a code gets an empty code.
[[nodiscard]] inline std::string write(const failure& why) {
  if (why.code != errc::rejected
      || (why.application_code.empty() && !why.detail.starts_with(code_start)))
    return why.detail;
  return std::string{code_start} + plain_code(why.application_code) + std::string{code_end}
         + why.detail;
}

/// The texts of these errors describe only the caller's request or session.
inline constexpr errc public_codes[]{
    errc::rejected,          errc::too_large,       errc::version_not_in_use, errc::overloaded,
    errc::too_many_sessions, errc::session_unknown, errc::history_lost,       errc::timed_out,
    errc::no_leader,         errc::not_applied,     errc::already_answered,   errc::sequence_reused,
    errc::reply_too_large};

/// Reverses `write`. A text without a form is public only with one of `public_codes`.
[[nodiscard]] inline failure read(errc code, std::string_view text) {
  failure why{code, std::string{text}};
  if (const auto end = text.find(code_end); code == errc::rejected && text.starts_with(code_start)
                                            && end <= code_start.size() + code_bytes_max) {
    why.application_code = text.substr(code_start.size(), end - code_start.size());
    why.public_text = why.detail = text.substr(end + code_end.size());
    return why;
  }
  std::uint64_t number = 0;
  for (const auto& one : forms)
    if (fits(text, one.whole, number)) {
      why.public_text = one.shown ? one.shown : text;
      why.cause = one.is;
      if (one.is >= cause::needs_kinds && one.is <= cause::host_too_old)
        why.version = static_cast<std::uint32_t>(number);
      return why;
    }
  if (code == errc::outcome_unknown && fits(text, "message # to * is set aside, because *", number))
    why.public_text = formatted("message {} is set aside until an operator revives it", number);
  else if (code == errc::overloaded && fits(text, "* is paused*", number))
    why.public_text = "the actor is paused";
  else if (std::ranges::contains(public_codes, code))
    why.public_text = text;
  return why;
}

// -- results of commands --------------------------------------------------------------------------

/// Returns true if release 0.11.0 takes a refusal for that of a full mailbox, apart from spaces.
[[nodiscard]] inline bool looks_full(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  return text.starts_with("the mailboxes are full: ")
         || (text.starts_with("the mailbox of ") && text.contains(" is full: mailbox_max is "));
}

/// Acts as `write`. A further space marks a refusal that only looks like that of a full mailbox.
[[nodiscard]] inline std::string write_result(const failure& why) {
  auto text = write(why);
  if (why.code == errc::rejected && !is_lack_of_space(why.cause) && looks_full(text))
    text.insert(0, 1, ' ');
  return text;
}

/// Reverses `write_result`.
[[nodiscard]] inline failure read_result(errc code, std::string_view text) {
  if (code == errc::rejected && text.starts_with(' ') && looks_full(text))
    return public_failure(code, std::string{text.substr(1)});
  return read(code, text);
}

// -- reports of members ---------------------------------------------------------------------------

/// Returns true if a slow disk is the only problem of a member.
[[nodiscard]] inline bool is_only_slow(std::string_view problem) {
  std::uint64_t time = 0;
  return fits(problem, "its disk is slow: a sync has taken # ms", time)
         || fits(problem, "its disk hangs: a sync has taken # ms", time);
}

/// Returns the text of a member's problem that any caller may read.
[[nodiscard]] inline std::string public_problem(const std::string& problem) {
  std::uint64_t unused = 0;
  for (const auto* whole : {"", "stopping", "catching up", "catching up: *", "knows no leader*",
                            "cannot reach the leader*", "its disk is full"})
    if (fits(problem, whole, unused))
      return problem;
  return is_only_slow(problem) ? problem : "has a problem: see nodectl status";
}

/// Returns true for the remark of a member that differs from another one.
[[nodiscard]] inline bool is_difference(std::string_view remark) {
  std::uint64_t unused = 0;
  return fits(remark, "it differs from * in *", unused);
}

/// Leaves out the reason for which the leader has refused an admin request.
[[nodiscard]] inline std::string public_decision(const std::string& sentence) {
  std::uint64_t unused = 0;
  return fits(sentence, "Request of * refused: *", unused) ? "An admin request was refused."
                                                           : sentence;
}

} // namespace understudy::detail::old_texts
