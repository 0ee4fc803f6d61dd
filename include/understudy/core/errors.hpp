// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists all error codes.
///
/// `had_no_effect()` identifies the errors after which a command was certainly not applied. The API
/// returns errors in an `expected<T>` and never throws them.

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/errors/causes.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>
#include <understudy/detail/base/core/text/plain_text.hpp>

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <format>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy {

/// The reason why a call failed. The numbers are part of the wire format and are never reused.
enum class errc : std::uint8_t {
  none = 0,
  // This attempt was certainly not applied, unless `is_reply_lost` or `declined`. With
  // `session_unknown`, `already_answered` and `sequence_reused`, an earlier attempt may have been.
  invalid_option = 1,       ///< options are invalid or in conflict; the text names them
  cluster_exists = 2,       ///< a cluster's only member met another cluster of its service
  another_founder = 3,      ///< another node was started with `found` set, and goes first
  cluster_mismatch = 4,     ///< the peer or the directory belongs to another cluster
  duplicate_id = 5,         ///< a member with this id, from another start, is in the roster
  no_seed_answers = 6,      ///< none of the seeds answered in time
  removed = 7,              ///< this incarnation has left the roster and cannot rejoin
  too_large = 8,            ///< the command, or what it would store, is over its limit
  overloaded = 9,           ///< a bounded queue is full; try again after `retry_after`
  no_leader = 10,           ///< the cluster has no leader at the moment
  not_leader = 11,          ///< the node is not the leader; `leader` may name the leader
  stopped = 12,             ///< the node is stopped
  rejected = 13,            ///< the state machine refused the request, or its query threw
  machine_stopped = 14,     ///< this node's state machine has stopped; the text has the reason
  undecodable = 15,         ///< the bytes are not a valid command, query or snapshot
  session_unknown = 16,     ///< no such session: expired, closed, or never opened
  too_many_sessions = 17,   ///< the cluster's session limit is reached
  sequence_reused = 18,     ///< a request number or an idempotency key belongs to another request
  already_answered = 19,    ///< a request number below `answered_below`: its reply is gone
  not_applied = 20,         ///< the number was settled as never to be applied
  reply_too_large = 21,     ///< applied, but the reply was too large to store
  stale = 22,               ///< a local read is older than the caller allowed
  settings_differ = 23,     ///< the cluster runs with other settings than this node was given
  busy = 24,                ///< a change of the same kind is under way
  timed_out = 25,           ///< a wait reached its limit; no write is in doubt
  version_unsupported = 26, ///< a build lacks the required protocol or state machine version
  node_broken = 27,         ///< an invariant broke and this node stopped itself
  not_admitted = 28,        ///< the admission policy refused the node; the text has the reason
  storage_missing = 29,     ///< there is no such directory
  storage_in_use = 30,      ///< a running process holds the directory
  storage_foreign = 31,     ///< the directory has content that this node did not write
  storage_damaged = 32,     ///< a file is corrupt; the text has the position
  storage_full = 33,        ///< no space is left on the disk
  storage_failed = 34,      ///< a file system call failed; the text names it
  format_unsupported = 35,  ///< the files were written by a newer release
  quorum_intact = 36,       ///< a majority of the voters remains, so no recovery is needed
  not_trusted = 37,         ///< the peer's identity was not proved; the text has the reason
  version_not_in_use = 38,  ///< the command needs a state machine version that is not in use yet
  service_mismatch = 39,    ///< the peer or the directory belongs to another service
  directory_copied = 40, ///< another process has this node's identity, and a copy of its directory
  directory_outdated
  = 41,              ///< the directory is an old copy, which lacks what the node has confirmed
  history_lost = 42, ///< the node no longer has the changes that a watcher needs
  out_of_order = 43, ///< an earlier command is missing at the leader; callers never receive this
  reply_purged = 44, ///< applied, but `nodectl purge` has deleted the reply
  declined = 45,     ///< applied, and its handler has ended with `named::decline`
  // The request may have been applied.
  outcome_unknown = 64, ///< the deadline passed, or the node stopped, with the request in flight
};

namespace detail {

inline constexpr std::array<std::pair<errc, std::string_view>, 47> errc_names{{
    {errc::none, "none"},
    {errc::invalid_option, "invalid_option"},
    {errc::cluster_exists, "cluster_exists"},
    {errc::another_founder, "another_founder"},
    {errc::cluster_mismatch, "cluster_mismatch"},
    {errc::duplicate_id, "duplicate_id"},
    {errc::no_seed_answers, "no_seed_answers"},
    {errc::removed, "removed"},
    {errc::too_large, "too_large"},
    {errc::overloaded, "overloaded"},
    {errc::no_leader, "no_leader"},
    {errc::not_leader, "not_leader"},
    {errc::stopped, "stopped"},
    {errc::rejected, "rejected"},
    {errc::machine_stopped, "machine_stopped"},
    {errc::undecodable, "undecodable"},
    {errc::session_unknown, "session_unknown"},
    {errc::too_many_sessions, "too_many_sessions"},
    {errc::sequence_reused, "sequence_reused"},
    {errc::already_answered, "already_answered"},
    {errc::not_applied, "not_applied"},
    {errc::reply_too_large, "reply_too_large"},
    {errc::stale, "stale"},
    {errc::settings_differ, "settings_differ"},
    {errc::busy, "busy"},
    {errc::timed_out, "timed_out"},
    {errc::version_unsupported, "version_unsupported"},
    {errc::node_broken, "node_broken"},
    {errc::not_admitted, "not_admitted"},
    {errc::storage_missing, "storage_missing"},
    {errc::storage_in_use, "storage_in_use"},
    {errc::storage_foreign, "storage_foreign"},
    {errc::storage_damaged, "storage_damaged"},
    {errc::storage_full, "storage_full"},
    {errc::storage_failed, "storage_failed"},
    {errc::format_unsupported, "format_unsupported"},
    {errc::quorum_intact, "quorum_intact"},
    {errc::not_trusted, "not_trusted"},
    {errc::version_not_in_use, "version_not_in_use"},
    {errc::service_mismatch, "service_mismatch"},
    {errc::directory_copied, "directory_copied"},
    {errc::directory_outdated, "directory_outdated"},
    {errc::history_lost, "history_lost"},
    {errc::out_of_order, "out_of_order"},
    {errc::reply_purged, "reply_purged"},
    {errc::declined, "declined"},
    {errc::outcome_unknown, "outcome_unknown"},
}};

} // namespace detail

/// Returns the name of the error, as written in this header.
[[nodiscard]] constexpr std::string_view to_string(errc code) {
  for (const auto& [known, name] : detail::errc_names)
    if (known == code)
      return name;
  return "unlisted";
}

/// Returns true if a call has ended with its request in flight. See also `had_no_effect`.
[[nodiscard]] constexpr bool is_uncertain(errc code) {
  return code == errc::outcome_unknown;
}

/// Returns true if a command with this error was applied.
[[nodiscard]] constexpr bool is_reply_lost(errc code) {
  return code == errc::reply_too_large || code == errc::reply_purged;
}

/// Returns true if a command with this error was not applied, and never will be. Otherwise a new
/// command in its place can have its effect twice. An earlier call with `outcome_unknown` stays in
/// doubt.
[[nodiscard]] constexpr bool had_no_effect(errc code) {
  return code != errc::none && code != errc::outcome_unknown && !is_reply_lost(code)
         && code != errc::declined && code != errc::session_unknown
         && code != errc::already_answered && code != errc::sequence_reused;
}

inline std::ostream& operator<<(std::ostream& out, errc code) {
  return out << to_string(code);
}

/// The HTTP status with which a caller gets the result of `refuse` or of `named::decline`.
enum class refusal_status : std::uint16_t {
  usual = 0, ///< 409
  bad_request = 400,
  payment_required = 402,
  forbidden = 403,
  not_found = 404,
  conflict = 409,
  gone = 410,
  unprocessable = 422,
};

/// An error code with the details that a caller needs to act on it.
struct failure {
  errc code = errc::none;
  std::string detail = {};           ///< the whole text, for operators; programs must not parse it
  member_id leader = {};             ///< the presumed leader; none if no leader is known
  std::string application_code = {}; ///< the code that the application has passed to `refuse`
  std::string public_text = {};      ///< the text that any caller may read. Empty: all is private
  understudy::detail::cause cause = {}; ///< internal
  std::uint32_t version = 0;            ///< internal: belongs to some causes
  refusal_status status = {};           ///< that the application has chosen

  /// Compares the fields that a program reads, so a test can write its expected error briefly.
  friend bool operator==(const failure& a, const failure& b) {
    return a.code == b.code && a.detail == b.detail && a.leader == b.leader
           && a.application_code == b.application_code;
  }
  friend std::ostream& operator<<(std::ostream& out, const failure& f) {
    out << f.code;
    if (!f.application_code.empty())
      out << " (" << f.application_code << ')';
    return f.detail.empty() ? out : out << ": " << f.detail;
  }

  /// The states of applications contain these bytes, so they never gain a field.
  template <class Archive> void serialize(Archive& archive) { archive(code, detail, leader); }
};

/// A value or a `failure`.
template <class T> using expected = std::expected<T, failure>;

/// Returns an error that converts to any `expected`. Its text is private, so the HTTP port logs it,
/// and does not send it.
[[nodiscard]] inline std::unexpected<failure> fail(errc code, std::string detail = {},
                                                   member_id leader = {}) {
  return std::unexpected<failure>{failure{code, std::move(detail), leader}};
}

/// Returns a failure whose text any caller may read.
[[nodiscard]] inline failure public_failure(errc code, std::string text, member_id leader = {}) {
  return {code, text, leader, {}, std::move(text)};
}

/// Acts as `fail`, but any caller may read the text.
[[nodiscard]] inline std::unexpected<failure> fail_publicly(errc code, std::string text,
                                                            member_id leader = {}) {
  return std::unexpected<failure>{public_failure(code, std::move(text), leader)};
}

namespace detail {

inline constexpr std::size_t code_bytes_max = 64;

/// Returns an application's code in the form that its caller receives.
[[nodiscard]] inline std::string plain_code(std::string_view code) {
  std::string plain{code.substr(0, code_bytes_max)};
  for (auto& c : plain)
    c = c <= ' ' || c > '~' || c == ']' ? '_' : c;
  return plain;
}

/// Returns a public failure with a cause.
[[nodiscard]] inline failure caused_by(cause is, errc code, std::string text,
                                       std::uint32_t version = 0) {
  return {code, text, {}, {}, std::move(text), is, version};
}

/// Returns a failure whose text continues privately after `shown`, as with that of an exception.
[[nodiscard]] inline failure partly_public(errc code, std::string shown, const std::string& rest) {
  return {code, shown + rest, {}, {}, std::move(shown)};
}

/// Makes the text public, unless its author has chosen a public text.
[[nodiscard]] inline failure published(failure why) {
  if (why.public_text.empty())
    why.public_text = why.detail;
  return why;
}

/// Returns a failure with the texts of `inner` after the public words `before`, and no cause.
[[nodiscard]] inline failure wrapped(errc code, const std::string& before, const failure& inner) {
  return {code,
          before + inner.detail,
          {},
          {},
          inner.public_text.empty() ? std::string{} : before + inner.public_text};
}

/// Appends public words to both texts.
inline void append_public(failure& why, const std::string& more) {
  why.detail += more;
  if (!why.public_text.empty())
    why.public_text += more;
}

[[nodiscard]] inline expected<void> one_failure(const std::vector<std::string>& complaints) {
  std::string all;
  for (const auto& complaint : complaints)
    all += (all.empty() ? "" : "; ") + complaint;
  if (all.empty())
    return {};
  return fail(errc::invalid_option, std::move(all));
}

} // namespace detail

} // namespace understudy

/// Formats a failure as `operator<<` prints it. An application's own formatter takes precedence.
template <std::same_as<understudy::failure> Failure>
struct std::formatter<Failure> : formatter<string_view> {
  auto format(const Failure& why, auto& context) const {
    return formatter<string_view>::format(understudy::detail::plainly_printed(why), context);
  }
};

/// The exception of `value()` on a failure. Its text is the code and the reason.
template <> class std::bad_expected_access<understudy::failure> : public bad_expected_access<void> {
public:
  explicit bad_expected_access(understudy::failure why)
      : why_{std::move(why)}, text_{to_string(why_.code)} {
    if (!why_.detail.empty())
      text_.append(": ").append(why_.detail);
  }

  [[nodiscard]] const char* what() const noexcept override { return text_.c_str(); }
  [[nodiscard]] const understudy::failure& error() const& { return why_; }
  [[nodiscard]] understudy::failure& error() & { return why_; }
  [[nodiscard]] understudy::failure&& error() && { return std::move(why_); }

private:
  understudy::failure why_;
  std::string text_;
};
