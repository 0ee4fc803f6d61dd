// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Prints the events of a topic for `nodectl follow`, each once and in order, from any of the
/// nodes.

#include "admin_client.hpp"
#include "data_client.hpp"
#include "data_text.hpp"
#include "event_reader.hpp"
#include "options.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <ostream>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

namespace nodectl {

class topic_follower {
public:
  topic_follower(const options& told, admin_client& nodes, std::ostream& out, std::ostream& err)
      : told_{told}, nodes_{nodes}, out_{out}, err_{err}, after_{told.data.after} {}

  /// Tries the nodes in turn. Throws `command_end` if a node refuses, or if no node can begin.
  void run() {
    for (;; std::this_thread::sleep_for(std::chrono::seconds{1})) {
      for (const auto& at : told_.addresses)
        if (read_stream(at); is_over())
          return;
      if (!has_begun_)
        throw command_end{exit_code::unknown};
    }
  }

private:
  static constexpr std::size_t line_bytes_max = 64 << 20;
  /// An idle stream reports its progress every five seconds.
  static constexpr std::chrono::seconds silence_max{15};

  [[nodiscard]] bool is_over() {
    return !out_.flush() || (printed_ > 0 && printed_ == told_.data.count);
  }

  /// After a failure in the stream, the next request gets the reason as its response.
  void read_stream(const std::string& at) {
    event_reader events{line_bytes_max};
    const auto on_part = [&](std::string_view part) {
      has_begun_ = true;
      complaints_.clear();
      return events.read(part, [this](const sent_event& one) { return take(one); });
    };
    const auto got
        = nodes_.ask(at, request{.method = "GET",
                                 .path = "/admin/data/topics/",
                                 .query = {{"member", told_.data.member}, {"after", after_}},
                                 .timeout = silence_max,
                                 .on_stream = on_part}
                             .about(told_.data.name.value_or("")));
    const auto complaint = got.succeeded() ? "nodectl: " + at + ": the stream ended; resuming\n"
                                           : complaint_about(at, got);
    if (!is_over() && std::exchange(complaints_[at], complaint) != complaint)
      err_ << complaint;
    if (got.status >= 400 && got.status < 500)
      throw command_end{exit_code::no};
  }

  /// Returns false to end the stream.
  bool take(const sent_event& one) {
    if (!one.id.empty())
      after_ = one.id;
    if (!one.type.empty() || one.data.empty())
      return true;
    auto data = understudy::web::detail::parse_json_tree(one.data);
    if (!data) {
      err_ << "nodectl: cannot read event " << printable(one.id + ": " + data.error().detail)
           << '\n';
      throw command_end{exit_code::unknown};
    }
    data->items.push_back({json_tree::kind::string, one.id, "id"});
    out_ << (told_.keys.as_json ? data->dump()
                                : printable(one.id) + '\t' + value_text(*data, "payload"))
         << '\n';
    ++printed_;
    return !is_over();
  }

  const options& told_;
  admin_client& nodes_;
  std::ostream& out_;
  std::ostream& err_;
  std::string after_;
  std::uint64_t printed_ = 0;
  bool has_begun_ = false;                        ///< a node has sent a stream
  std::map<std::string, std::string> complaints_; ///< by address, since the last stream
};

} // namespace nodectl
