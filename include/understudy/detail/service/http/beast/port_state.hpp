// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The state that the connections of one port share. Only the thread of the loop uses it.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/service/http/cors_rules.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/http_limits.hpp>
#include <understudy/detail/service/http/http_server.hpp>

#include <array>
#include <chrono>
#include <cstddef>
#include <functional>
#include <future>
#include <list>
#include <memory>
#include <set>
#include <string>
#include <utility>

namespace understudy::web {

class http_connection;

struct memory_pool {
  std::size_t bytes_max;
  std::size_t bytes = 0;
};

struct port_state {
  using clock = std::chrono::steady_clock;
  using connection_list = std::list<std::shared_ptr<http_connection>>;

  /// Minimum time between two log lines about the same trouble.
  static constexpr std::chrono::seconds complaint_interval{10};

  const http_limits limits;
  http_counters& counters;
  http_server::answerer answer = {};
  http_server::trouble_listener trouble = {};
  http_server::certificate_source certificate = {};
  http_server::upload_check check_upload = {};
  http_server::cluster_source cluster = {};
  cors_rules origins = {};
  http_server::caller_rank rank_of = {};
  bool finds_users = false;

  // Each open connection is in one of these lists, oldest first.
  connection_list regular = {};
  connection_list streams = {};
  connection_list extra = {};     ///< beyond `connections_max`
  connection_list displaced = {}; ///< beyond `extra_max`; they close without waiting for the caller

  memory_pool messages{limits.buffered_bytes_max};
  /// Incomplete headers have their own space, because their callers have not shown a token yet.
  memory_pool heads{limits.buffered_bytes_max / 8};
  std::function<void()> on_next_close = {};
  bool draining = false;
  bool closed = false;
  std::promise<void> ended = {};                     ///< the port is closed, and has no connection
  std::array<clock::time_point, 3> complain_at = {}; ///< by `http_shortage`
  std::set<std::string> logged_details = {};         ///< since `details_since`
  clock::time_point details_since = {};

  [[nodiscard]] bool has_space_for(int socket) const {
    return regular.size() < limits.connections_max && std::cmp_less(socket, limits.descriptor_end);
  }

  /// Call it when the port closes, and after each connection that ends.
  void check_for_end() {
    if (closed && regular.empty() && streams.empty() && extra.empty() && displaced.empty())
      std::exchange(ended, {}).set_value(); // another thread may now destroy this object
  }

  /// Logs the text that an error withholds from its caller: in each `complaint_interval`, up to
  /// twenty texts, and each once.
  void log_private(const std::string& text) {
    if (const auto now = clock::now(); now >= details_since + complaint_interval) {
      details_since = now;
      logged_details.clear();
    }
    if (trouble && logged_details.size() < 20 && logged_details.insert(text).second)
      trouble("a caller got an error without this text: " + text, false);
  }

  /// Counts and logs a refusal, and returns its response. See `error_answer` for `retry`.
  [[nodiscard]] http_answer refusal(http_shortage of, bool retry) {
    const auto which = static_cast<std::size_t>(of);
    const auto count = ++counters.refusals[which];
    ++counters.answers[5];
    if (clock::now() >= complain_at[which] && trouble) {
      complain_at[which] = clock::now() + complaint_interval;
      trouble(formatted("refuses requests ({} so far): {}", count, reason(of)), false);
    }
    return error_answer("overloaded", reason(of) + "; try again later", retry);
  }

  [[nodiscard]] std::string reason(http_shortage of) const {
    if (of == http_shortage::connections && regular.size() < limits.connections_max
        && limits.descriptor_end != SIZE_MAX)
      return "the process is near its limit of open files";
    if (of == http_shortage::connections)
      return formatted("the port already serves {} connections", limits.connections_max);
    if (of == http_shortage::streams)
      return formatted("the node already serves {} streams", limits.streams_max);
    if (messages.bytes <= messages.bytes_max)
      return formatted("incomplete headers already use {} bytes", heads.bytes_max);
    return formatted("open requests and responses already use {} bytes", limits.buffered_bytes_max);
  }
};

} // namespace understudy::web
