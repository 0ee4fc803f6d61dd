// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves the routes that open, keep and close the sessions of HTTP callers.

#include <understudy/api/calls.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/service/http/body_types.hpp>
#include <understudy/detail/service/http/call_parameters.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/http_routes.hpp>
#include <understudy/detail/service/http/session_token.hpp>
#include <understudy/status/status.hpp>

#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::web::http_sessions {

/// The calls of a node that sessions need. Calls and results share one thread.
class session_service {
public:
  using done_taker = std::function<void(expected<void>)>;

  session_service() = default;
  session_service(const session_service&) = delete;
  session_service& operator=(const session_service&) = delete;
  virtual ~session_service() = default;

  virtual void open_session(interval limit,
                            std::function<void(expected<answered<session_id>>)> then)
      = 0;
  virtual void keep_session(const understudy::keep_session& what, interval limit, done_taker then)
      = 0;
  virtual void close_session(session_id which, interval limit, done_taker then) = 0;
  [[nodiscard]] virtual node_status status() const = 0;
};

/// The path of a session, before its token.
inline constexpr std::string_view session_path = "/sessions/";

[[nodiscard]] inline http_answer opened_answer(const answered<session_id>& opened,
                                               cluster_id cluster) {
  if (const auto known = check_known(cluster); !known)
    return error_answer(known.error()); // the session has no token, and expires
  const auto token = session_token(cluster, opened.value);
  const auto index = opened.receipt.index.value;
  return {.status = 201,
          .body = dump({{"session", token}, {"index", index}}),
          .headers = {{"Location", std::string{session_path} + token},
                      {"Understudy-Index", std::to_string(index)}}};
}

/// A session with its own expiry takes two entries. If the second fails, the session expires
/// unused.
inline void open(session_service& node, interval expiry, interval limit, const http_reply& reply) {
  node.open_session(limit, [=, &node](const expected<answered<session_id>>& opened) {
    if (!opened)
      return reply(error_answer(opened.error()));
    const auto finish = [=, &node](const expected<void>& kept) {
      reply(kept ? opened_answer(*opened, node.status().cluster) : error_answer(kept.error()));
    };
    if (expiry.count() > 0)
      node.keep_session({opened->value, expiry}, limit, finish);
    else
      finish({});
  });
}

/// Handles a request to one of the three routes.
inline void answer(session_service& node, const http_request& asked, const http_reply& reply) {
  constexpr auto ttl_max = std::chrono::floor<std::chrono::seconds>(keep_session::expiry_max);
  const bool opens = asked.method == "POST";
  const bool closes = asked.method == "DELETE";
  call_parameters parameters{asked};
  const auto session = opens ? session_id{}
                             : parameters.take(session_of(asked.path.substr(session_path.size()),
                                                          node.status().cluster));
  const auto expiry = closes ? interval{0} : parameters.seconds("ttl", ttl_max);
  const auto limit = parameters.limit();
  if (const auto good = parameters.finish(); !good)
    return reply(error_answer(good.error()));
  if (opens)
    return open(node, expiry, limit, reply);
  const auto then = [reply](const expected<void>& done) {
    reply(done ? http_answer{.status = 204, .type = {}} : error_answer(done.error()));
  };
  closes ? node.close_session(session, limit, then)
         : node.keep_session({session, expiry}, limit, then);
}

// In each route, `serve` calls `answer`.

template <class Handler> [[nodiscard]] http_route<Handler> opening_route(Handler serve) {
  return {
      "POST",
      "/sessions",
      false,
      "",
      serve,
      "`ttl`, `timeout`",
      "opens a session, in which retried writes are applied only once",
      {.gives = "OpenedSession", .statuses = {201}, .returns = {"Location", "Understudy-Index"}}};
}

template <class Handler> [[nodiscard]] http_route<Handler> keeping_route(Handler serve) {
  return {"PUT",
          std::string{session_path},
          true,
          "SESSION",
          serve,
          "`ttl`, `timeout`",
          "keeps a session alive",
          {.statuses = {204}}};
}

template <class Handler> [[nodiscard]] http_route<Handler> closing_route(Handler serve) {
  return {"DELETE",           std::string{session_path}, true, "SESSION", serve, "`timeout`",
          "closes a session", {.statuses = {204}}};
}

[[nodiscard]] inline body_type opened_type() {
  return {"OpenedSession", "session:string index:integer"};
}

} // namespace understudy::web::http_sessions
