// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Prints the changes of keys for `nodectl watch`, each once and in order, from any of the nodes.

#include <nlohmann/json.hpp>

#include "admin_client.hpp"
#include "event_reader.hpp"
#include "exit_code.hpp"
#include "json_text.hpp"
#include "key_text.hpp"
#include "options.hpp"

#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

namespace nodectl {

class key_watch {
public:
  key_watch(const options& told, admin_client& nodes, std::ostream& out, std::ostream& err)
      : told_{told}, nodes_{nodes}, out_{out}, err_{err} {}

  /// Prints a change, such as `{"op": "put", "key": "a", "value": "red"}`.
  void print(std::uint64_t index, nlohmann::json change) {
    ++printed_;
    if (told_.keys.as_json) {
      change["index"] = index;
      out_ << change.dump() << '\n';
    } else {
      out_ << index << '\t' << text_in(change, "op") << '\t' << columns_of(change) << '\n';
    }
  }

  /// Refuses the nodes of other clusters. By default the first stream names the cluster.
  void stay_in(std::string cluster) { cluster_ = std::move(cluster); }

  /// Watches from `first` on, or from the present. Tries the nodes in turn, with a `pause` after
  /// each round. Gives up if all nodes refuse, if no node can begin the watch, or after
  /// `refused_rounds_max` rounds with a refusal and without a stream.
  [[nodiscard]] exit_code run(std::optional<std::uint64_t> first,
                              std::chrono::milliseconds pause = std::chrono::seconds{1}) {
    next_ = first;
    for (;; std::this_thread::sleep_for(pause)) {
      std::size_t refusals = 0;
      for (const auto& at : told_.addresses)
        if (!is_over() && !read_stream(at))
          ++refusals;
      if (is_over())
        return exit_code::done;
      refused_rounds_ = refusals > 0 ? refused_rounds_ + 1 : 0;
      if (refusals == told_.addresses.size() || (refusals > 0 && !has_begun_)
          || refused_rounds_ > refused_rounds_max)
        return exit_code::no;
      if (!has_begun_)
        return exit_code::unknown;
    }
  }

private:
  /// One entry can change many keys.
  static constexpr std::size_t line_bytes_max = 256 << 20;
  static constexpr int refused_rounds_max = 10;

  [[nodiscard]] bool is_over() {
    return !out_.flush() || (told_.count > 0 && printed_ >= told_.count);
  }

  /// Reads one stream to its end. Returns false if the node refuses the request for good.
  bool read_stream(const std::string& at) {
    request what{.method = "GET",
                 .path = "/watch",
                 .query = {{"prefix", told_.keys.key}},
                 .cluster = cluster_};
    if (next_)
      what.query.emplace_back("from", std::to_string(*next_));
    event_reader events{line_bytes_max};
    std::string why = "the stream ended";
    what.on_stream = [&](std::string_view part) {
      has_begun_ = true;
      refused_rounds_ = 0;
      if (!complaints_.empty())
        err_ << "nodectl: " << at << ": connected\n";
      complaints_.clear();
      return events.read(part, [&](const sent_event& event) { return take(event, why); });
    };
    const auto got = nodes_.ask(at, what);
    if (got.succeeded() && cluster_.empty())
      cluster_ = got.cluster;
    const bool is_foreign = what.excludes(got.cluster);
    const auto complaint = is_foreign        ? "nodectl: " + at + ": " + other_cluster(what, got)
                           : got.succeeded() ? "nodectl: " + at + ": " + why + "; resuming\n"
                                             : complaint_about(at, got);
    if (!is_over() && std::exchange(complaints_[at], complaint) != complaint)
      err_ << complaint;
    return !is_foreign && (got.status < 400 || got.status >= 500);
  }

  /// Prints all changes of an entry. Returns false to end the stream, and then may set `why`.
  bool take(const sent_event& event, std::string& why) {
    const auto data = nlohmann::json::parse(event.data, nullptr, false);
    if (event.type == "failure") {
      why = text_in(data, "error") + ": " + text_in(data, "detail");
      return false;
    }
    std::uint64_t index = 0;
    if (std::from_chars(event.id.data(), event.id.data() + event.id.size(), index).ec
        != std::errc{})
      return true; // a comment
    for (auto& change : items_in(data, "changes"))
      if (change.is_object())
        print(index, std::move(change));
    next_ = index + 1;
    return !is_over();
  }

  const options& told_;
  admin_client& nodes_;
  std::ostream& out_;
  std::ostream& err_;
  std::optional<std::uint64_t> next_; ///< the first index that is not printed yet
  std::string cluster_;               ///< in which `next_` counts
  std::uint64_t printed_ = 0;
  int refused_rounds_ = 0;
  bool has_begun_ = false;                        ///< a node has sent a stream
  std::map<std::string, std::string> complaints_; ///< by address, since the last stream
};

} // namespace nodectl
