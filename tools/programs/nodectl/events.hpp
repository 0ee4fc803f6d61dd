// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Prints the events of nodes, for `nodectl events`.

#include <nlohmann/json.hpp>

#include "admin_client.hpp"
#include "event_reader.hpp"
#include "json_text.hpp"
#include "tables.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <ostream>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace nodectl {

/// Returns a line such as `2025-01-31T12:00:00.123Z  b (follower)  leader_changed a at entry 7`.
[[nodiscard]] inline std::string event_line(const nlohmann::json& event) {
  auto line = text_in(event, "when") + "  " + text_in(event, "node") + " (" + text_in(event, "role")
              + ")  " + text_in(event, "what");
  const auto add = [&](const char* separator, const char* field) {
    if (const auto value = text_in(event, field); !value.empty())
      line += separator + value;
  };
  add(" ", "who");
  if (detail::number_in(event, "index") > 0)
    add(" at entry ", "index");
  add(": ", "error");
  add(": ", "detail");
  return line + '\n';
}

/// Prints each event of several nodes once, although every stream repeats its node's history.
class event_printer {
public:
  /// An address and its reply to `GET /admin/events`.
  using history = std::pair<std::string, nlohmann::json>;

  event_printer(std::ostream& out, std::ostream& err) : out_{out}, err_{err} {}

  /// Prints the events of all nodes, sorted by time.
  void print(const std::vector<history>& histories) {
    std::vector<std::pair<std::string, std::string>> lines; // with their times
    for (const auto& [at, body] : histories)
      for (const auto& event : items_in(body, "events"))
        if (advance(at, event))
          lines.emplace_back(text_in(event, "when"), event_line(event));
    std::ranges::stable_sort(lines, {}, [](const auto& line) { return line.first; });
    for (const auto& line : lines)
      out_ << line.second;
    out_.flush();
  }

  /// Prints new events as they arrive, until the output closes. Reconnects after `pause`.
  void follow(const std::vector<std::string>& addresses, admin_client& nodes,
              std::chrono::milliseconds pause = std::chrono::seconds{1}) {
    std::vector<std::jthread> readers;
    for (const auto& at : addresses)
      readers.emplace_back([&] {
        while (read_stream(at, nodes))
          std::this_thread::sleep_for(pause);
      });
  }

private:
  static constexpr std::size_t line_bytes_max = 64 << 10;

  struct source {
    std::string process = {};   ///< process that sent the last printed event
    std::uint64_t number = 0;   ///< number of the last printed event
    std::string complaint = {}; ///< empty while the stream works
  };

  /// Reads one stream to its end. Returns true if the output is still open.
  bool read_stream(const std::string& at, admin_client& nodes) {
    event_reader reader{line_bytes_max};
    auto stream = plain_request("events");
    stream.query.emplace_back("follow", "true");
    stream.on_stream = [&](std::string_view part) { return take(at, reader, part); };
    const auto got = nodes.ask(at, stream);
    const auto complaint = got.succeeded() ? "nodectl: " + at + ": the stream ended; reconnecting\n"
                                           : complaint_about(at, got);
    const std::lock_guard lock{mutex_};
    if (out_ && std::exchange(sources_[at].complaint, complaint) != complaint)
      err_ << complaint;
    return out_.good();
  }

  /// Prints the events that `part` completes. Returns true if the stream may continue.
  bool take(const std::string& at, event_reader& reader, std::string_view part) {
    const std::lock_guard lock{mutex_};
    if (!std::exchange(sources_[at].complaint, {}).empty())
      err_ << "nodectl: " << at << ": connected\n";
    const bool is_valid = reader.read(part, [&](const sent_event& sent) {
      const auto event = nlohmann::json::parse(sent.data, nullptr, false);
      if (event.is_object() && advance(at, event))
        out_ << event_line(event);
      return true;
    });
    return out_.flush() && is_valid;
  }

  /// Returns true if the event is new. Reports events that the node dropped before this event.
  bool advance(const std::string& at, const nlohmann::json& event) {
    auto& last = sources_[at];
    if (auto process = text_in(event, "process"); process != last.process)
      last = {.process = std::move(process)};
    const auto number = detail::number_in(event, "number");
    if (number <= last.number)
      return false;
    if (number > last.number + 1)
      err_ << "nodectl: " << at << ": the node has dropped events " << last.number + 1 << " to "
           << number - 1 << '\n';
    last.number = number;
    return true;
  }

  std::mutex mutex_; ///< guards all members during `follow`
  std::ostream& out_;
  std::ostream& err_;
  std::map<std::string, source> sources_; ///< by address
};

} // namespace nodectl
