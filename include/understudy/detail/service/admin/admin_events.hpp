// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the newest events of a node, and serves them as `GET /admin/events`.
///
/// `process` and `number` identify an event, and `when` is in UTC. `who`, `index` and `error` are
/// empty or 0 if the event has none. `detail` is cut after 1,000 bytes.

#include <understudy/core/node_event.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/service/admin/event_log.hpp>
#include <understudy/detail/service/http/event_stream.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/status/events.hpp>
#include <understudy/status/status.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace understudy::web {

/// The newest events of this process as JSON, numbered from 1. Safe from any thread.
class event_history {
public:
  static constexpr std::size_t events_max = 1'024;
  static constexpr std::size_t detail_bytes_max = 1'000;

  /// Adds an event, and drops the oldest event if the history is full.
  void add(const node_event& e) {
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
                       {"error", e.code == errc::none ? "" : to_string(e.code)},
                       {"detail", e.detail.substr(0, detail_bytes_max) + (cut ? "..." : "")}});
  }

  /// Returns the events after `number`, oldest first. With `hides`, it leaves out the details that
  /// may have the text of an exception.
  [[nodiscard]] std::vector<nlohmann::ordered_json> after(std::uint64_t number, bool hides) const {
    using enum node_event::kind;
    const std::lock_guard lock{mutex_};
    const auto count = std::min<std::uint64_t>(newest_ - number, events_.size());
    std::vector<nlohmann::ordered_json> all(events_.end() - static_cast<std::ptrdiff_t>(count),
                                            events_.end());
    for (auto& one : all)
      for (const auto kind : {machine_failed, node_stopped, snapshot_warning})
        if (hides && one.at("what").get_ref<const std::string&>() == to_string(kind))
          one["detail"] = "the node's log has the details";
    return all;
  }

private:
  /// Identifies this process, because the numbers begin at 1 again after a restart.
  const std::string process_ = std::to_string(std::random_device{}());
  mutable std::mutex mutex_;
  std::deque<nlohmann::ordered_json> events_;
  std::uint64_t newest_ = 0;
};

/// Returns the history and all later events as server-sent events. `from` must outlive the stream.
[[nodiscard]] inline http_answer event_stream(const event_history& from, bool hides) {
  constexpr std::chrono::milliseconds period{100};
  constexpr unsigned parts_a_second = std::chrono::seconds{1} / period;
  auto more = [&from, hides, sent = std::uint64_t{0}, parts = 0U](const part_taker& take) mutable {
    std::string text;
    for (const auto& event : from.after(sent, hides)) {
      sent = event.at("number").get<std::uint64_t>();
      text += "data: " + event_json(event) + "\n\n";
    }
    if (++parts % parts_a_second == 0 && text.empty())
      text = ":\n\n"; // a comment shows that the connection still works
    take(std::move(text));
  };
  auto stream = event_answer();
  stream.more = std::move(more);
  stream.period = period;
  return stream;
}

} // namespace understudy::web
