// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides who may send the requests of the ready-made structures as JSON.

#include <understudy/detail/base/core/versions/service_name.hpp>

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>

namespace understudy::web::detail {

/// Returns the structure that declares a request, for any key and payload, if it has rules here.
[[nodiscard]] inline std::string structure_of(const std::type_info& request) {
  const auto name = understudy::detail::readable_name(request);
  const auto is_in = [&](const char* scope) {
    return name.starts_with(std::string{"understudy::structures::"} + scope);
  };
  if (is_in("topics<") || is_in("detail::topic_requests::")
      || name == "understudy::detail::fetch_events")
    return "topics";
  return is_in("mail::")            ? "mailboxes"
         : is_in("queue_requests<") ? "queue"
         : is_in("locks<")          ? "locks"
                                    : "";
}

[[nodiscard]] inline bool is_among(std::string_view name,
                                   std::initializer_list<std::string_view> all) {
  return std::ranges::contains(all, name);
}

/// Returns true if a request of a queue or of topics has the same bytes and reply with each
/// payload.
[[nodiscard]] inline bool ignores_payload(std::string_view request) {
  return is_among(request,
                  {"revive", "erase", "set_limits", "purge", "revive_all", "set_paused", "count",
                   "get_usage", "list_queues", "describe_queue", "describe_queues", "describe_job",
                   "fetch_events", "newest", "list_topics"});
}

/// Returns false for the requests of hosts, senders and lease keepers. From an operator, these
/// would take a lease from a holder that still works. A new request is closed until it is listed
/// here.
[[nodiscard]] inline bool suits_operators(std::string_view structure, std::string_view request) {
  if (structure == "mailboxes")
    return is_among(request, {"revive",        "erase",        "raise_version",   "set_limits",
                              "erase_names",   "read_states",  "list_aside",      "get_usage",
                              "list_names",    "list_oldest",  "describe_name",   "set_key_limits",
                              "get_key_usage", "pause_names",  "resume_names",    "list_pauses",
                              "set_aside",     "inspect_name", "list_states",     "list_largest",
                              "set_state",     "erase_aside",  "erase_actors",    "cancel_timers",
                              "list_requests", "list_delayed", "drop_replies",    "revive_many",
                              "erase_many",    "list_callers", "list_conversions"});
  if (structure == "topics")
    return request != "fetch_events";
  if (structure == "queue")
    return ignores_payload(request)
           || is_among(request,
                       {"push", "enqueue", "enqueue_unique", "list", "list_details", "claimed_by"});
  return structure.empty() || is_among(request, {"set_limits", "describe", "get_usage"});
}

} // namespace understudy::web::detail
