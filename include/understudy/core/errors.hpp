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
  /// An option, argument, parameter or header is invalid. The text names it.
  invalid_option = 1,
  /// `bootstrap` reached an existing cluster, or a cluster's only member met another cluster of its
  /// service. See `docs/reference/membership.md#restarts`.
  cluster_exists = 2,
  /// Another node with the option `found` is creating the cluster. Wait for it.
  another_founder = 3,
  /// The peer or the directory belongs to another cluster.
  cluster_mismatch = 4,
  /// Two processes have the same id, or two bootstrapping nodes the same name. Stop one.
  duplicate_id = 5,
  /// No seed replied. Start the seeds, or correct their addresses.
  no_seed_answers = 6,
  /// The node is no longer a member. Use another node.
  ///
  /// This incarnation has left the roster. The node can rejoin only under a new id.
  removed = 7,
  /// The request, its data or a query's reply exceeds a limit. See
  /// `docs/reference/guarantees.md#the-size-of-a-call`.
  ///
  /// Split the request, or raise the limit.
  too_large = 8,
  /// Too many calls are open, a buffer or mailbox is full, an actor is paused, or a burst leaves no
  /// time before the deadline. Retry later, with fewer calls at once. See
  /// `docs/operating/troubleshooting.md#bursts`.
  ///
  /// Wait for `retry_after`. A retry in your own session may need a new number.
  overloaded = 9,
  /// The node cannot reach a leader. Retry after a pause.
  no_leader = 10,
  /// Only the leader accepts this request. `failure::leader` or `detail` may name it.
  not_leader = 11,
  /// The node or the wait was stopped. Use another node.
  stopped = 12,
  /// The state machine, a handler or your `call_gate` refused the request, or a query or snapshot
  /// threw.
  rejected = 13,
  /// The state machine cannot apply an entry. See
  /// `docs/operating/rescue.md#all-commands-fail-with-machine_stopped`.
  ///
  /// The text has the reason.
  machine_stopped = 14,
  /// This build cannot parse the request or snapshot. Correct the body, or update the program.
  undecodable = 15,
  /// The session expired, was closed, or belongs to another cluster. Check with a query whether an
  /// earlier attempt was applied.
  session_unknown = 16,
  /// Too many sessions are open. Close some, or raise `sessions_max`.
  ///
  /// The sessions of nodes count, but are never refused.
  too_many_sessions = 17,
  /// A request with other content used this number or idempotency key. Give each request its own.
  ///
  /// A retry must keep the content of its request.
  sequence_reused = 18,
  /// The request's number is below `answered_below`, so its reply is gone.
  already_answered = 19,
  /// The command with this number will never be applied. Use a new number.
  not_applied = 20,
  /// The command was applied, but its reply is too large. Read the result with a query.
  ///
  /// The reply exceeds `session_bytes_max` or the limit of a connection.
  reply_too_large = 21,
  /// The node's data is older than the caller allows. Retry, or use another node.
  stale = 22,
  /// The cluster keeps its settings, which differ from this node's option `rules`.
  settings_differ = 23,
  /// A similar change is in progress, or old data is being opened. Retry after a pause.
  ///
  /// See `docs/internals/rules.md#opening-old-data`.
  busy = 24,
  /// A read or a wait timed out, and no write is in doubt.
  timed_out = 25,
  /// A build or a peer is too old, or its types would misread the data. See
  /// `docs/developing/evolving.md#a-node-refuses-your-build`.
  version_unsupported = 26,
  /// The node stopped after an internal error or a failed part. Restart it.
  node_broken = 27,
  /// The admission policy refused the node.
  ///
  /// The text has the reason.
  not_admitted = 28,
  /// The directory does not exist, so create or mount it. If a running node lost its files, take a
  /// backup before you restart it. See `docs/operating/storage.md#files-were-removed`.
  storage_missing = 29,
  /// Another process or node uses the directory.
  storage_in_use = 30,
  /// The directory has files of another program or node.
  storage_foreign = 31,
  /// A file is missing or damaged. Replace the node. See
  /// `docs/operating/storage.md#a-directory-is-damaged`.
  ///
  /// The text has the position.
  storage_damaged = 32,
  /// Disk space or file descriptors ran out, or snapshots keep failing. See
  /// `docs/operating/storage.md#the-disk-is-full`.
  storage_full = 33,
  /// A system call failed. The text names it.
  storage_failed = 34,
  /// A newer release wrote the files. Start that release.
  format_unsupported = 35,
  /// A majority of the voters remains. Start them instead of recovering.
  quorum_intact = 36,
  /// The peer's certificate or cluster key was refused. See
  /// `docs/operating/access.md#between-nodes`.
  ///
  /// The text has the reason.
  not_trusted = 37,
  /// The request needs a newer version than the cluster, a node or a host has. Finish the update.
  /// See docs/operating/updating.md.
  version_not_in_use = 38,
  /// The peer or the data belongs to another service. If you renamed the state machine, declare the
  /// old name as `service_name`.
  service_mismatch = 39,
  /// Another process used a copy of the directory. Restart the node. See
  /// `docs/reference/membership.md#with-a-copied-directory`.
  ///
  /// It then joins under a new id.
  directory_copied = 40,
  /// The directory is an old copy. Restart the node.
  ///
  /// The copy does not have all that the node has confirmed. A service restarts its node by itself.
  directory_outdated = 41,
  /// The node no longer has the changes or events that you follow. Read the data again.
  history_lost = 42,
  /// Callers never receive this code, because the library resends the command.
  ///
  /// An earlier command is missing at the leader.
  out_of_order = 43,
  /// The command was applied, but `nodectl purge` deleted its reply.
  ///
  /// A client of 0.11.0 gets `reply_too_large`.
  reply_purged = 44,
  /// The handler committed its changes, and returned this error. See
  /// `docs/developing/calling-others.md#decline-after-an-effect`.
  ///
  /// The handler ended with `named::decline`. A client of 0.11.0 gets `reply_too_large`.
  declined = 45,
  // The request may have been applied.
  /// The deadline passed, the node stopped, or the message was set aside. The command may have been
  /// applied, so retry only with an id, a condition or a session. See
  /// `docs/developing/retries.md#retry-a-command`.
  outcome_unknown = 64,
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
