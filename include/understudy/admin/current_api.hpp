// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes requests to the API of the running node. Replies itself while the node loads its data.

#include <understudy/http/error_answer.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/storage/load_progress.hpp>

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace understudy::web {

/// The loading progress of a node. Safe from any thread.
class load_state {
public:
  void report(const understudy::load_progress& now) {
    total_ = now.total_bytes;
    read_ = now.read_bytes;
  }

  /// Returns text such as `the node is loading its data: 150 of 412 MB are read (36 %)`.
  [[nodiscard]] std::string text() const {
    const std::uint64_t total = total_;
    const std::uint64_t read = read_;
    if (total == 0)
      return "the node is starting";
    const auto mb = [](std::uint64_t bytes) { return std::to_string(bytes / 1'000'000); };
    return "the node is loading its data: " + mb(read) + " of " + mb(total) + " MB are read ("
           + std::to_string(read * 100 / total) + " %)";
  }

private:
  std::atomic<std::uint64_t> read_ = 0;
  std::atomic<std::uint64_t> total_ = 0;
};

/// The API of the node that currently runs in this process. Safe from any thread.
template <class Api> class current_api {
public:
  explicit current_api(const load_state& loading) : loading_{loading} {}

  /// Sets the API, or null while the node loads its data.
  void set(std::shared_ptr<Api> api) {
    const std::lock_guard lock{mutex_};
    std::swap(api_, api);
  }

  /// An API that is replaced still exists until it has replied.
  void answer(const http_request& asked, http_reply reply) const {
    if (const auto api = get())
      api->answer(
          asked, [api, reply = std::move(reply)](http_answer result) { reply(std::move(result)); });
    else if (asked.path == "/livez")
      reply({.body = dump(nlohmann::ordered_json{{"live", true}})});
    else
      reply(error_answer("not_ready", loading_.text(), may_be_retry(asked)));
  }

private:
  [[nodiscard]] std::shared_ptr<Api> get() const {
    const std::lock_guard lock{mutex_};
    return api_;
  }

  const load_state& loading_;
  mutable std::mutex mutex_;
  std::shared_ptr<Api> api_;
};

} // namespace understudy::web
