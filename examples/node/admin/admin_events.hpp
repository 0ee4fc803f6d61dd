// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the newest events of a node, and serves them as `GET /admin/events`.

#include <understudy/core/node_event.hpp>
#include <understudy/core/time.hpp>
#include <understudy/observe/events.hpp>
#include <understudy/status/status.hpp>

#include <nlohmann/json.hpp>

#include "../http/http_message.hpp"
#include "../process/log.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace node_program {

/// The newest events of this process as JSON, numbered from 1. Safe from any thread.
class event_history {
public:
  static constexpr std::size_t events_max = 1'024;
  static constexpr std::size_t detail_bytes_max = 1'000;

  /// Adds an event, and drops the oldest event if the history is full.
  void add(const understudy::node_event& e) {
    const bool cut = e.detail.size() > detail_bytes_max;
    const std::lock_guard lock{mutex_};
    if (events_.size() == events_max)
      events_.pop_front();
    events_.push_back({{"process", process_},
                       {"number", ++newest_},
                       {"when", as_utc(std::chrono::system_clock::now())},
                       {"node", e.node_name},
                       {"role", to_string(e.role)},
                       {"leader", e.leader_name},
                       {"what", to_string(e.what)},
                       {"who", e.who_name},
                       {"index", e.index.value},
                       {"error", e.code == understudy::errc::none ? "" : to_string(e.code)},
                       {"detail", e.detail.substr(0, detail_bytes_max) + (cut ? "..." : "")}});
    added_.notify_all();
  }

  /// Returns the events after `number`, oldest first. Waits up to `wait` if there are none yet.
  [[nodiscard]] std::vector<nlohmann::ordered_json> after(std::uint64_t number,
                                                          understudy::interval wait = {}) const {
    std::unique_lock lock{mutex_};
    if (!added_.wait_for(lock, wait, [&] { return newest_ > number; }))
      return {};
    const auto count = std::min<std::uint64_t>(newest_ - number, events_.size());
    return {events_.end() - static_cast<std::ptrdiff_t>(count), events_.end()};
  }

private:
  /// Identifies this process, because the numbers begin at 1 again after a restart.
  const std::string process_ = std::to_string(std::random_device{}());
  mutable std::mutex mutex_;
  mutable std::condition_variable added_;
  std::deque<nlohmann::ordered_json> events_;
  std::uint64_t newest_ = 0;
};

/// Returns the history and all later events as server-sent events. `from` must outlive the stream.
[[nodiscard]] inline http_answer event_stream(const event_history& from) {
  auto more = [&from, sent = std::uint64_t{0}]() mutable -> std::optional<std::string> {
    std::string text;
    for (const auto& event : from.after(sent, std::chrono::seconds{1})) {
      sent = event.at("number").get<std::uint64_t>();
      text
          += "data: " + event.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace)
             + "\n\n";
    }
    return text.empty() ? ":\n\n" : text; // a comment shows that the connection still works
  };
  return {.type = "text/event-stream",
          .headers = {{"Cache-Control", "no-store"}},
          .more = std::move(more)};
}

} // namespace node_program
