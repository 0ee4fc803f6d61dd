// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Handles the requests that open, keep and close sessions.

#include "http_call.hpp"
#include "session_token.hpp"

#include <chrono>
#include <string>

namespace node_program::session_handlers {

/// Returns the parameter `ttl` of a session, or 0.
[[nodiscard]] inline understudy::interval expiry_of(http_call& c) {
  return c.parameters.seconds(
      "ttl", std::chrono::floor<std::chrono::seconds>(understudy::keep_session::expiry_max));
}

[[nodiscard]] inline understudy::session_id named_session(http_call& c) {
  return c.parameters.take(session_of(c.rest, c.api.store.status().cluster));
}

[[nodiscard]] inline service::done_taker without_content(const http_reply& reply) {
  return [reply](const understudy::expected<void>& done) {
    reply(done ? http_answer{.status = 204, .type = {}} : error_answer(done.error()));
  };
}

[[nodiscard]] inline http_answer
opened_answer(const understudy::answered<understudy::session_id>& opened,
              understudy::cluster_id cluster) {
  if (const auto known = check_known(cluster); !known)
    return error_answer(known.error()); // the session has no token, and expires
  const auto token = session_token(cluster, opened.value);
  const auto index = opened.receipt.index;
  return with_index({.status = 201,
                     .body = dump({{"session", token}, {"index", index.value}}),
                     .headers = {{"Location", "/sessions/" + token}}},
                    index);
}

/// A session with its own expiry takes two entries. If the second fails, the session expires
/// unused.
inline void open(http_call& c) {
  const auto expiry = expiry_of(c);
  const auto limit = c.parameters.limit();
  if (!c.is_valid())
    return;
  auto& store = c.api.store;
  if (expiry.count() > 0) // a refused request must leave no session behind
    if (const auto now = store.status();
        now.cluster && now.protocol_version < understudy::kept_sessions_since)
      return c.reply(
          error_answer("version_not_in_use",
                       "a session with ttl needs protocol version 6: see nodectl use-protocol"));
  store.open_session(limit, [=, &store, to = c.reply](const auto& opened) {
    if (!opened)
      return to(error_answer(opened.error()));
    const auto finish = [=, &store](const understudy::expected<void>& kept) {
      to(kept ? opened_answer(*opened, store.status().cluster) : error_answer(kept.error()));
    };
    if (expiry.count() > 0)
      store.keep_session({opened->value, expiry}, limit, finish);
    else
      finish({});
  });
}

inline void keep(http_call& c) {
  const understudy::keep_session what{named_session(c), expiry_of(c)};
  const auto limit = c.parameters.limit();
  if (c.is_valid())
    c.api.store.keep_session(what, limit, without_content(c.reply));
}

inline void close(http_call& c) {
  const auto session = named_session(c);
  const auto limit = c.parameters.limit();
  if (c.is_valid())
    c.api.store.close_session(session, limit, without_content(c.reply));
}

} // namespace node_program::session_handlers
