// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The HTTP API of a node: the table of its routes.
///
/// \code
/// http_api api{store, counters};
/// api.answer(request, [](http_answer answer) { ... });
/// \endcode

#include "../library.hpp"
#include "claim_handlers.hpp"
#include "http_call.hpp"
#include "key_handlers.hpp"
#include "lock_handlers.hpp"
#include "queue_handlers.hpp"
#include "rate_handlers.hpp"
#include "state_handlers.hpp"
#include "store_types.hpp"

#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace node_program {

/// Handles the requests to one node, in the thread of its `service`. No function blocks.
class http_api {
public:
  using port_certificates = api_state::port_certificates;

  http_api(service& of, http_counters& counters, port_certificates ports = {})
      : state_{of, counters, std::move(ports)} {}

  /// Makes /readyz return 503 from now on, so that load balancers skip this node. Also ends the
  /// waits for locks and jobs. Safe from any thread, as is `draining`.
  void begin_to_drain() {
    state_.draining = true;
    state_.store.after({}, [weak = std::weak_ptr{state_.waits}] {
      if (const auto waits = weak.lock())
        waits->close();
    });
  }
  [[nodiscard]] bool draining() const { return state_.draining; }

  /// This object must exist until it has called `reply`.
  void answer(const http_request& asked, http_reply reply) {
    const auto found = find_route(routes, asked);
    if (found && (*found)->shape.gives == "events")
      reply = understudy::web::detail::with_retry_event(asked, std::move(reply));
    const auto counted = counted_reply(state_.counters, std::move(reply));
    try {
      if (!found)
        return counted(found.error());
      http_call call{state_, asked, asked.path.substr((*found)->path.size()), counted};
      (*found)->serve(call);
    } catch (const std::exception& e) { // such as out of memory
      counted(error_answer("internal", e.what()));
    }
  }

  /// Returns the routes as the table in docs/node/overview.md.
  [[nodiscard]] static std::string routes_as_markdown() { return as_markdown(routes); }

private:
  using route = http_route<void (*)(http_call&)>;

  static const std::vector<route> routes;

  /// Returns the parameters of a read, after those in `own`.
  [[nodiscard]] static std::string of_read(const std::string& own = {}) {
    return own + (own.empty() ? "" : ", ") + "`consistency`, `max_age`, `at_least`, `timeout`";
  }

  /// Adds the headers of `http_call::read`.
  [[nodiscard]] static route_shape read(route_shape own) {
    own.returns.insert(own.returns.end(), {"Understudy-Index", "Understudy-Age"});
    return own;
  }

  /// Adds the headers of `http_call::write`.
  [[nodiscard]] static route_shape write(route_shape own) {
    own.headers.insert(own.headers.end(),
                       {"Understudy-Session", "Understudy-Number", "Understudy-Answered-Below"});
    own.returns.emplace_back("Understudy-Index");
    return own;
  }

  static void serve_session(http_call& c) { http_sessions::answer(c.api.store, c.asked, c.reply); }
  static void list_routes(http_call& c) { c.reply(list_of(routes)); }
  static void describe_routes(http_call& c) {
    c.reply(openapi_answer("understudy store", routes, store_types()));
  }

  api_state state_;
};

// clang-format off
inline const std::vector<http_api::route> http_api::routes{
    {"GET", "/kv/", true, "KEY", key_handlers::get, of_read(),
     "returns the value of a key, with its revision as `ETag`",
     read({.gives = "bytes", .statuses = {200, 304}, .headers = {"If-Match", "If-None-Match"},
           .returns = {"ETag", "Understudy-TTL"}})},
    {"PUT", "/kv/", true, "KEY", key_handlers::put, "`ttl`, `keep_ttl`, `conditional`, `timeout`",
     "sets a key to the body",
     write({.takes = "bytes", .gives = "Written", .statuses = {200, 201},
            .headers = {"If-Match", "If-None-Match"}, .returns = {"ETag"}})},
    {"DELETE", "/kv/", true, "KEY", key_handlers::erase, "`conditional`, `timeout`",
     "deletes a key",
     write({.gives = "Written", .headers = {"If-Match", "If-None-Match"}})},
    {"GET", "/kv", false, "", key_handlers::list,
     of_read("`prefix`, `start`, `end`, `after`, `cursor`, `limit`, `values`"),
     "returns a page of keys, and the index from which to watch",
     read({.gives = "KeyPage"})},
    {"POST", "/cas", false, "", key_handlers::compare_and_set, "`ttl`, `timeout`",
     R"(`{"key": K, "expected": V, "value": W}`: sets K to W if its value is V; )"
     "V null: if K does not exist",
     write({.takes = "CompareAndSet", .gives = "Written", .statuses = {200, 201}})},
    {"POST", "/add", false, "", key_handlers::add, "`ttl`, `keep_ttl`, `timeout`",
     R"(`{"key": K, "by": N}`: adds N to a decimal 64-bit integer; )"
     "a missing key counts as 0",
     write({.takes = "Addition", .gives = "Added", .statuses = {200, 201}})},
    {"POST", "/clear", false, "", key_handlers::clear, "`timeout`",
     R"(`{"prefix": P}`: deletes all keys that begin with P)",
     write({.takes = "KeyPrefix", .gives = "Cleared"})},
    {"POST", "/touch", false, "", key_handlers::touch, "`ttl`, `timeout`",
     R"(`{"key": K}`: restarts the time to live of a key)",
     write({.takes = "KeyName", .gives = "Written"})},
    {"POST", "/transact", false, "", key_handlers::transact, "`timeout`",
     R"(`{"if": [...], "then": [...], "else": [...]}`: tests, reads and writes keys in one step)",
     write({.takes = "Transaction", .gives = "Transacted"})},
    {"GET", "/watch", false, "", key_handlers::watch, "`prefix`, `from`",
     "streams the changes of keys as server-sent events",
     {.gives = "events", .headers = {"Last-Event-ID"}}},
    {"GET", "/locks/", true, "KEY", lock_handlers::describe, of_read(),
     "returns the value of a lock, and the number of its waiters",
     read({.gives = "LockState"})},
    {"PUT", "/locks/", true, "KEY", lock_handlers::lock, "`owner`, `ttl`, `wait`, `timeout`",
     "creates a key that ends with the caller's session, or waits in line for it",
     write({.takes = "bytes", .gives = "Locked", .statuses = {200, 201},
            .required = {"Understudy-Session", "Understudy-Number"}})},
    {"DELETE", "/locks/", true, "KEY", lock_handlers::unlock, "`owner`, `timeout`",
     "deletes a lock that the caller's session holds",
     write({.gives = "Written", .required = {"Understudy-Session", "Understudy-Number"}})},
    http_sessions::opening_route(serve_session),
    http_sessions::keeping_route(serve_session),
    http_sessions::closing_route(serve_session),
    {"POST", "/queues/", true, "QUEUE", queue_handlers::push,
     "`delay`, `attempts`, `backoff`, `backoff_max`, `unique_id`, `unique_for`, `unique_until`, "
     "`timeout`",
     "adds the body to a queue as a job",
     write({.takes = "bytes", .gives = "Pushed", .statuses = {200, 201}})},
    {"GET", "/queues/", true, "QUEUE", queue_handlers::count, of_read(),
     "returns the number of jobs in each state, and of waiting workers",
     read({.gives = "QueueCounts"})},
    {"DELETE", "/queues/", true, "QUEUE", queue_handlers::purge, "`state`, `cursor`, `timeout`",
     "removes up to 1,000 jobs; repeat it with `cursor` while `more` is true",
     write({.gives = "JobsChanged"})},
    {"GET", "/queues", false, "", queue_handlers::list_queues,
     of_read("`after`, `cursor`, `limit`"),
     "returns a page of queues, with their counts and the age of their oldest ready job",
     read({.gives = "QueuePage"})},
    {"POST", "/claim", false, "", claim_handlers::claim_many, "`ttl`, `wait`, `timeout`",
     R"(`{"queues": [Q], "count": N}`: returns up to N jobs, the first queue's first, or 204)",
     {.takes = "Claim", .gives = "Claimed", .statuses = {200, 204},
      .returns = {"Understudy-Index"}}},
    {"POST", "/claim/", true, "QUEUE", claim_handlers::claim, "`ttl`, `wait`, `timeout`",
     "returns the oldest ready job with a token, or 204",
     {.gives = "bytes", .statuses = {200, 204},
      .returns = {"Understudy-Job", "Understudy-Token", "Understudy-Attempts",
                  "Understudy-Index"}}},
    {"POST", "/acknowledge/", true, "QUEUE", queue_handlers::acknowledge, "`token`, `timeout`",
     "removes a claimed job, because it is done",
     write({.gives = "Written", .required = {"token"}})},
    {"POST", "/acknowledge", false, "", queue_handlers::acknowledge_many, "`timeout`",
     R"(`{"queue": Q, "tokens": [T]}`: removes several claimed jobs)",
     write({.takes = "Acknowledgment", .gives = "JobsChanged"})},
    {"POST", "/extend/", true, "QUEUE", queue_handlers::extend, "`token`, `ttl`, `timeout`",
     "gives a claim more time",
     write({.gives = "Written", .required = {"token"}})},
    {"POST", "/retry/", true, "QUEUE", queue_handlers::retry, "`token`, `delay`, `timeout`",
     "ends a claim as a failed attempt",
     write({.gives = "Written", .required = {"token"}})},
    {"POST", "/put-back/", true, "QUEUE", queue_handlers::put_back, "`token`, `delay`, `timeout`",
     "ends a claim without counting its attempt",
     write({.gives = "Written", .required = {"token"}})},
    {"POST", "/fail/", true, "QUEUE", queue_handlers::fail, "`token`, `timeout`",
     "makes a claimed job failed at once, with the body as the reason",
     write({.takes = "bytes", .gives = "Written", .required = {"token"}})},
    {"GET", "/jobs/", true, "QUEUE", queue_handlers::list,
     of_read("`state`, `after`, `cursor`, `limit`"),
     "returns a page of jobs, by default of failed jobs",
     read({.gives = "JobPage"})},
    {"DELETE", "/jobs/", true, "QUEUE", queue_handlers::erase, "`job`, `timeout`",
     "removes a job in any state",
     write({.gives = "Written", .required = {"job"}})},
    {"POST", "/revive/", true, "QUEUE", queue_handlers::revive, "`job`, `timeout`",
     "gives a failed job its attempts again",
     write({.gives = "Written", .required = {"job"}})},
    {"POST", "/revive-all/", true, "QUEUE", queue_handlers::revive_all, "`cursor`, `timeout`",
     "revives up to 1,000 failed jobs; repeat it with `cursor` while `more` is true",
     write({.gives = "JobsChanged"})},
    {"POST", "/pause/", true, "QUEUE", queue_handlers::set_paused<true>, "`timeout`",
     "stops handing out the jobs of a queue",
     write({.gives = "Written"})},
    {"POST", "/resume/", true, "QUEUE", queue_handlers::set_paused<false>, "`timeout`",
     "ends the pause of a queue",
     write({.gives = "Written"})},
    {"POST", "/rates/", true, "KEY", rate_handlers::take,
     "`rate`, `per`, `burst`, `permits`, `timeout`",
     "takes permits from the bucket of a key, or returns 429",
     write({.gives = "Permitted", .required = {"rate"}})},
    {"GET", "/rates/", true, "KEY", rate_handlers::peek,
     of_read("`rate`, `per`, `burst`, `permits`"),
     "returns the permits in a bucket, and takes none",
     read({.gives = "Bucket", .required = {"rate"}})},
    {"DELETE", "/rates/", true, "KEY", rate_handlers::refill, "`timeout`", "fills a bucket",
     write({.gives = "Written"})},
    {"GET", "/limits", false, "", key_handlers::get_limits, of_read(),
     "returns the size of the table and its limits",
     read({.gives = "KeyUsage"})},
    {"PUT", "/limits", false, "", key_handlers::put_limits, "`timeout`",
     R"(`{"keys_max": N, "bytes_max": N}`: sets the limits of the table)",
     write({.takes = "KeyLimits", .gives = "Written"})},
    {"GET", "/limits/queues", false, "", queue_handlers::get_limits, of_read(),
     "returns the size of all queues and their limits",
     read({.gives = "JobUsage"})},
    {"PUT", "/limits/queues", false, "", queue_handlers::put_limits, "`timeout`",
     R"(`{"jobs_max": N, "bytes_max": N}`: sets the limits of all queues together)",
     write({.takes = "JobLimits", .gives = "Written"})},
    {"GET", "/limits/rates", false, "", rate_handlers::get_limits, of_read(),
     "returns the size of all buckets and their limits",
     read({.gives = "KeyUsage"})},
    {"PUT", "/limits/rates", false, "", rate_handlers::put_limits, "`timeout`",
     R"(`{"keys_max": N, "bytes_max": N}`: sets the limits of all buckets together)",
     write({.takes = "KeyLimits", .gives = "Written"})},
    {"GET", "/status", false, "", state_handlers::status, "",
     "returns the state of this node and its view of the cluster",
     {.gives = "Status"}},
    {"GET", "/metrics", false, "", state_handlers::metrics, "", "returns metrics for Prometheus",
     {.gives = "text"}},
    {"GET", "/livez", false, "", state_handlers::live, "",
     "returns 200 unless the node or its table has stopped permanently; then restart the process",
     {.gives = "Liveness"}},
    {"GET", "/readyz", false, "", state_handlers::readiness, "",
     "returns 200 if the node is a member, has caught up, reaches a leader and is not stopping",
     {.gives = "Readiness"}},
    {"GET", "/openapi.json", false, "", describe_routes, "",
     "returns these routes as an OpenAPI document",
     {.gives = "object"}},
    {"GET", "/", false, "", list_routes, "", "returns this list",
     {.gives = "text"}},
};
// clang-format on

} // namespace node_program
