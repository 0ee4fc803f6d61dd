// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Replies to requests while a node loads its data.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/storage/load_progress.hpp>

#include <atomic>
#include <cstdint>
#include <string>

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
    return formatted("the node is loading its data: {} of {} MB are read ({} %)", mb(read),
                     mb(total), read * 100 / total);
  }

  void answer(const http_request& asked, const http_reply& reply) const {
    reply(asked.path == "/livez" ? http_answer{.body = dump(nlohmann::ordered_json{{"live", true}})}
                                 : error_answer("not_ready", text(), may_be_retry(asked)));
  }

private:
  std::atomic<std::uint64_t> read_ = 0;
  std::atomic<std::uint64_t> total_ = 0;
};

} // namespace understudy::web
