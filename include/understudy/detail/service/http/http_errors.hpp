// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Maps each error to its HTTP status, certainty and meaning.
///
/// The server builds its error responses from this table, and tools/tables writes
/// docs/reference/errors.md from it.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace understudy::web {

/// The outcome of a request that received an error response.
enum class certainty : std::uint8_t {
  not_applied = 0, ///< this request was certainly not applied
  unknown = 1,     ///< the request may have been applied, or may still be applied
  applied = 2,     ///< the request was applied, but its reply is lost or is an error
};

[[nodiscard]] constexpr std::string_view to_string(certainty c) {
  constexpr std::array<std::string_view, 3> names{"not_applied", "unknown", "applied"};
  return names[static_cast<std::size_t>(c)];
}

/// One line of the table.
struct http_error {
  std::string_view name;
  int status = 500;
  enum certainty certainty = certainty::not_applied;
  bool later = false; ///< the response has the header `Retry-After`
  std::string_view meaning = {};
};

namespace detail {

using enum certainty;

/// Errors of the framework that a call can return, by the name of their `errc`.
inline constexpr std::array call_errors{
    http_error{"invalid_option", 400, not_applied, false,
               "a parameter, a header or a value is invalid; `detail` names it"},
    http_error{"undecodable", 400, not_applied, false,
               "the request or its body cannot be parsed; `detail` has the reason"},
    http_error{"session_unknown", 404, not_applied, false,
               "the session is closed, has expired or belongs to another cluster; earlier writes "
               "are unaffected"},
    http_error{"rejected", 409, not_applied, false,
               "the write is invalid, or exceeds a limit of the queues or of the rates; `detail` "
               "has the reason"},
    http_error{"declined", 409, applied, false,
               "the message was handled, and ended with an error; `detail` has the reason"},
    http_error{"not_applied", 409, not_applied, false,
               "the number is used up, but its write was never applied; use a new number"},
    http_error{"version_not_in_use", 409, not_applied, false,
               "the request needs a newer state machine version or protocol version than the "
               "cluster uses"},
    http_error{
        "version_unsupported", 409, not_applied, false,
        "`/admin/use-version`: a member does not support this version; `detail` names the member"},
    http_error{"already_answered", 410, unknown, false,
               "the number is below `Understudy-Answered-Below`, so its reply is no longer stored"},
    http_error{"history_lost", 410, not_applied, false,
               "`/watch`: the node no longer has the changes at `from`; read the keys again"},
    http_error{"too_large", 413, not_applied, false,
               "a key, a value, a job, a transaction, a path or a body exceeds its limit"},
    http_error{"sequence_reused", 422, unknown, false,
               "a write with other content has used this number or this `Idempotency-Key`"},
    http_error{"reply_too_large", 500, applied, false,
               "the write was applied, but its reply was too large to store"},
    http_error{"reply_purged", 410, applied, false,
               "the write was applied, but `nodectl purge` has deleted its reply"},
    http_error{
        "machine_stopped", 500, not_applied, false,
        "the state machine has stopped before an entry that it cannot apply; `detail` names it"},
    http_error{"node_broken", 500, not_applied, false,
               "this node has stopped after an internal error; use another node"},
    http_error{"no_leader", 503, not_applied, true, "the cluster has no leader at the moment"},
    http_error{"not_leader", 503, not_applied, true,
               "the leader is changing; for `/admin`, `detail` names the leader"},
    http_error{"overloaded", 503, not_applied, true,
               "a queue is full, or the session has too many open requests"},
    http_error{"busy", 503, not_applied, true, "a change of the same kind is in progress"},
    http_error{"stale", 503, not_applied, true,
               "this node's data is older than `max_age`, or ends before `from`"},
    http_error{"stopped", 503, not_applied, true, "the node is stopping; use another node"},
    http_error{"removed", 503, not_applied, true,
               "the node is no longer a member of its cluster; use another node"},
    http_error{"too_many_sessions", 503, not_applied, true,
               "the cluster has reached its maximum number of sessions"},
    http_error{"timed_out", 504, not_applied, false,
               "no reply in time to a read; `/admin/transfer`: no new leader in time"},
    http_error{
        "outcome_unknown", 504, unknown, false,
        "no reply in time; retry a write with its session and number, an admin request as it is"},
    http_error{"storage_full", 507, not_applied, false, "the disk is full"},
};

/// Results of valid writes that changed nothing.
inline constexpr std::array verdict_errors{
    http_error{"key_missing", 404, not_applied, false, "the key does not exist"},
    http_error{"job_missing", 404, not_applied, false,
               "the queue has no such job; `/revive`: the job has not failed"},
    http_error{"claim_ended", 409, not_applied, false,
               "the claim of this token has ended; another worker may have the job"},
    http_error{"not_a_number", 409, not_applied, false,
               "the value is not a decimal 64-bit integer"},
    http_error{"overflow", 409, not_applied, false, "the sum does not fit into 64 bits"},
    http_error{"key_exists", 412, not_applied, false, "the key already exists"},
    http_error{"value_differs", 412, not_applied, false,
               "the key does not have the expected value"},
    http_error{"precondition_failed", 412, not_applied, false,
               "`If-Match` or `If-None-Match` does not hold; `ETag` has the current revision"},
    http_error{"reads_too_large", 413, not_applied, false,
               "the transaction reads more than 64 KiB of values; use `head`, or `GET /kv/KEY`"},
    http_error{"locked", 423, not_applied, false,
               "the key is a lock; only its holder can renew or release it, at `/locks`"},
    http_error{"rate_limited", 429, not_applied, true, "the bucket does not have the permits"},
    http_error{"too_many_waiters", 429, not_applied, true,
               "100,000 callers already wait for locks; retry with a new number"},
    http_error{"too_many_keys", 507, not_applied, false,
               "the table has reached its maximum number of keys; `PUT /limits` raises it"},
    http_error{"too_many_bytes", 507, not_applied, false,
               "the table has reached its maximum size; `PUT /limits` raises it"},
};

/// Errors that only the admin API returns.
inline constexpr std::array admin_errors{
    http_error{"member_unknown", 404, not_applied, false,
               "`/admin`: no member has this name or id"},
    http_error{"member_ambiguous", 409, not_applied, false,
               "`/admin`: several members have this name; `detail` lists their ids"},
    http_error{"cluster_exists", 409, not_applied, false,
               "`/admin/bootstrap`: the node already has a cluster"},
    http_error{"still_needed", 409, not_applied, false,
               "`/admin/leave`: the other members need this node's vote; `detail` has the reason"},
    http_error{"not_left", 500, unknown, false,
               "`/admin/leave`: the node stops with an unfinished step; `detail` names the step"},
};

/// Errors of the HTTP layer.
inline constexpr std::array protocol_errors{
    http_error{"unauthorized", 401, not_applied, false,
               "the token of this port is missing or wrong"},
    http_error{"forbidden", 403, not_applied, false,
               "the caller, its `Origin` or its `Host` is not allowed; `detail` has the remedy"},
    http_error{"no_such_route", 404, not_applied, false, "the path does not exist"},
    http_error{"method_not_allowed", 405, not_applied, false,
               "the path does not support this method; `Allow` lists the supported methods"},
    http_error{"retired", 410, not_applied, false, "the service no longer has this message"},
    http_error{"unsupported_media_type", 415, not_applied, false,
               "compressed and multipart bodies are not supported"},
    http_error{"draining", 503, not_applied, true, "`/readyz`: the node is about to stop"},
    http_error{"not_ready", 503, not_applied, true,
               "the node is loading its data; `/readyz` and `/livez` also report other reasons"},
};

/// Stands for every error that is missing from the tables. The write may have been applied.
inline constexpr http_error internal_error{
    "internal", 500, unknown, false, "this node had an internal error; its log may have details"};

} // namespace detail

/// Calls `use(line)` for each error, in the order of the documentation.
template <class Use> void each_http_error(Use use) {
  for (const auto& line : detail::call_errors)
    use(line);
  for (const auto& line : detail::verdict_errors)
    use(line);
  for (const auto& line : detail::admin_errors)
    use(line);
  for (const auto& line : detail::protocol_errors)
    use(line);
  use(detail::internal_error);
}

/// Returns the error with this name, or `internal_error` if the tables have none.
[[nodiscard]] inline http_error http_error_named(std::string_view name) {
  auto result = detail::internal_error;
  each_http_error([&](const http_error& line) {
    if (line.name == name)
      result = line;
  });
  return result;
}

/// Returns the certainty of an error for a write that may have been sent before. Most errors only
/// show that the latest attempt has failed.
[[nodiscard]] inline certainty certainty_of_retry(const http_error& line) {
  constexpr std::array<std::string_view, 6> for_every_attempt{
      "invalid_option", "rejected", "declined", "not_applied", "reply_too_large", "reply_purged"};
  return std::ranges::contains(for_every_attempt, line.name) ? line.certainty : certainty::unknown;
}

/// Returns all errors as a Markdown table, for the OpenAPI document.
[[nodiscard]] inline std::string http_errors_as_markdown() {
  std::string text
      = "| status | `error` | `certainty` | | meaning |\n| --- | --- | --- | --- | --- |\n";
  each_http_error([&](const http_error& line) {
    text += formatted("| {} | `{}` | `{}` | {} | {} |\n", line.status, line.name,
                      to_string(line.certainty), line.later ? "`Retry-After`" : "", line.meaning);
  });
  return text;
}

} // namespace understudy::web
