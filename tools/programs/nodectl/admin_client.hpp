// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The interface through which nodectl sends requests to nodes. Tests replace it.

#include <understudy/detail/service/admin/admin_table.hpp>
#include <understudy/detail/service/http/http_target.hpp>

#include <nlohmann/json.hpp>

#include "json_text.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <format>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nodectl {

struct request {
  std::string method = {};
  std::string path = {};
  std::vector<std::pair<std::string, std::string>> query = {};
  std::string body = {};
  std::optional<std::chrono::milliseconds> timeout = {}; ///< replaces `--timeout`
  /// Receives the parts of a response that is a stream. Returns false to end the stream.
  std::function<bool(std::string_view)> on_stream = {};
  /// Receives the parts of a response that is a file, and its approximate size. Returns false to
  /// end the transfer.
  std::function<bool(std::string_view, std::uint64_t size)> on_file = {};
  std::vector<std::pair<std::string, std::string>> headers = {};
  bool takes_bytes = false;   ///< the response is a value
  std::string cluster = {};   ///< `on_stream` receives nothing from another cluster
  bool is_repeatable = false; ///< a repetition changes nothing, although its method is not GET
  std::size_t name_at = std::string::npos; ///< position of a key, a name or a topic in `path`

  /// Returns this request with a key, a name or a topic at the end of its path.
  [[nodiscard]] request about(const std::string& name) && {
    name_at = path.size();
    path += name;
    return std::move(*this);
  }

  /// Returns the encoded path and query. Proxies remove empty, `.` and `..` segments, so a name
  /// with one has its slashes and dots encoded. Others keep them, as some proxies refuse `%2F`.
  [[nodiscard]] std::string target() const {
    namespace web = understudy::web;
    const auto name = path.substr(std::min(name_at, path.size()));
    const auto has = [all = '/' + name + '/'](const char* part) {
      return all.find(part) != std::string::npos;
    };
    if (!has("//") && !has("/./") && !has("/../"))
      return web::target_text({path, query});
    auto text = web::escaped(path.substr(0, name_at));
    for (const char c : name)
      text += c == '/' ? "%2F" : c == '.' ? "%2E" : web::escaped({&c, 1});
    return text + web::target_text({{}, query});
  }

  /// Returns true if a response names another cluster. A node without a cluster names none.
  [[nodiscard]] bool excludes(const std::string& named) const {
    return !cluster.empty() && !named.empty() && named != cluster;
  }
};

/// Returns the request of a command in `admin_table`, without arguments.
[[nodiscard]] inline request plain_request(std::string_view command) {
  const auto* row = understudy::web::find_admin_request(command);
  return row ? request{row->method, row->path()} : request{};
}

enum class contact : std::uint8_t {
  answered = 0,
  unreachable = 1, ///< nothing was sent
  silent = 2,      ///< the request was sent, but no valid reply came
};

struct reply {
  contact how = contact::answered;
  int status = 0;
  nlohmann::json body = {}; ///< an object, if the node replied
  std::string why = {};     ///< reason, if the node did not reply
  std::string bytes = {};   ///< the body, unless it is a stream or a file
  std::string cluster = {}; ///< empty if the response names none
  std::string tag = {};     ///< the header `ETag`
  std::string warning = {}; ///< the reason why a restore from a file may fail

  [[nodiscard]] bool succeeded() const { return how == contact::answered && status < 400; }
};

/// Returns the line that reports a failed request.
[[nodiscard]] inline std::string complaint_about(const std::string& address, const reply& got) {
  const auto prefix = "nodectl: " + address + ": ";
  if (got.how == contact::unreachable)
    return std::format("{}cannot be reached: {}\n", prefix, got.why);
  if (got.how == contact::silent)
    return std::format("{}sent no valid reply: {}\n", prefix, got.why);
  const auto error = text_in(got.body, "error");
  const auto* fix = error == "unauthorized" || error == "forbidden" ? "; check --token-file"
                    : error == "no_such_route"
                        ? "; the node is of an older release, or this is its other port"
                        : "";
  return prefix + error + ": " + text_in(got.body, "detail") + fix + '\n';
}

/// Returns the reason why a command cannot continue with a response that its request excludes.
[[nodiscard]] inline std::string other_cluster(const request& what, const reply& got) {
  return std::format(
      "the node is in cluster {}, but the earlier keys came from cluster {}; read the keys again\n",
      got.cluster, what.cluster);
}

/// Sends requests to the admin port or the HTTP port of nodes.
class admin_client {
public:
  admin_client() = default;
  admin_client(const admin_client&) = delete;
  admin_client& operator=(const admin_client&) = delete;
  virtual ~admin_client() = default;

  /// Blocks until the response has ended. Safe from any thread.
  [[nodiscard]] virtual reply ask(const std::string& address, const request& what) = 0;
};

} // namespace nodectl
