// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the connections of a switchboard, and hands over their writes.

#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/base/security/nonce.hpp>
#include <understudy/detail/base/security/side.hpp>
#include <understudy/detail/cluster/protocol/channel.hpp>
#include <understudy/detail/cluster/protocol/connection_counters.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/hello.hpp>
#include <understudy/detail/cluster/protocol/line.hpp>
#include <understudy/detail/cluster/protocol/start_report.hpp>
#include <understudy/detail/cluster/protocol/switchboard_options.hpp>
#include <understudy/detail/cluster/protocol/switchboard_outbox.hpp>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// The open connections of a switchboard. Not thread-safe.
class line_table {
public:
  explicit line_table(switchboard_inputs options) : options_{std::move(options)} {}

  /// Adds a connection, and begins to identify the peer. `dialed` is empty if the peer opened it.
  /// Closes the oldest unidentified connection if there are too many.
  void add(line_id id, std::optional<endpoint> dialed, hello own, start_report starts, instant now,
           switchboard_outbox& out) {
    if (!dialed) {
      strangers_.push_back(id);
      if (strangers_.size() > options_.strangers_max) {
        complain(out, "closed the oldest unidentified connection, because there are too many");
        ++counters.refused;
        const auto oldest = strangers_.front();
        remove(oldest);
        out.close.push_back(oldest);
      }
    }
    if (options_.trust.key) {
      const auto drawn = security::fresh_nonce();
      UNDERSTUDY_ASSERT(drawn, "a nonce needs random numbers from the system");
      own.nonce = *drawn;
    }
    const auto which = dialed ? security::side::opener : security::side::acceptor;
    std::optional<security::tls_context> tls;
    if (options_.certificates)
      tls = options_.certificates->current();
    lines_.emplace(id, line{channel{std::move(own),
                                    which,
                                    {options_.connection, options_.trust},
                                    tls,
                                    now,
                                    std::move(starts)},
                            std::move(dialed), now});
    touch(id);
  }

  [[nodiscard]] bool is_full_for_clients() const {
    return lines_.size() - strangers_.size() >= options_.connections_max;
  }
  [[nodiscard]] bool is_full() const {
    const auto most = options_.connections_max;
    return lines_.size() >= most && lines_.size() - most >= options_.strangers_max;
  }

  /// Returns a connection; null if it is closed.
  [[nodiscard]] line* find(line_id id) {
    const auto found = lines_.find(id);
    return found == lines_.end() ? nullptr : &found->second;
  }

  /// Returns a connection that is open.
  [[nodiscard]] line& at(line_id id) { return lines_.at(id); }

  [[nodiscard]] std::vector<line_id> ids() const {
    return lines_ | std::views::keys | std::ranges::to<std::vector>();
  }

  /// Returns true if this node is connecting to a node that it has not identified.
  [[nodiscard]] bool is_calling() const {
    return std::ranges::any_of(lines_,
                               [](const auto& l) { return l.second.dialed && !l.second.peer; });
  }

  /// The peer of the connection `id` is identified.
  void identified(line_id id) { std::erase(strangers_, id); }

  void remove(line_id id) {
    identified(id);
    lines_.erase(id);
  }

  /// Sends `what` over a connection that is open.
  void send(line_id to, frame what) {
    if (!at(to).end.send(std::move(what)))
      ++counters.dropped;
    touch(to);
  }

  /// The connection `id` may have something to write.
  void touch(line_id id) { touched_.insert(id); }
  [[nodiscard]] std::set<line_id> take_touched() { return std::exchange(touched_, {}); }

  /// Hands over the next write of a connection. Returns why the connection has ended; none if it
  /// continues.
  std::optional<failure> write(line_id id, line& l, instant now, switchboard_outbox& out) {
    channel_outbox left;
    l.end.settle(now, left);
    for (const auto& f : left.said.write)
      counters.sent_bytes += frame_header_bytes + f.body.size();
    counters.sent_bytes += left.sealed.size();
    if (!left.said.write.empty() || !left.sealed.empty())
      out.write.push_back({id, std::move(left.said.write), std::move(left.sealed)});
    if (std::exchange(l.listens, l.end.listens()) != l.listens)
      out.listen.push_back({id, l.listens});
    if (left.said.wake_at)
      wake_at = wake_at ? std::min(*wake_at, *left.said.wake_at) : *left.said.wake_at;
    return std::move(left.said.end);
  }

  /// Logs only the 1st, 2nd, 4th, 8th ... problem, so that a faulty peer cannot fill the log.
  void complain(switchboard_outbox& out, const std::string& what) {
    if (std::has_single_bit(++complaints_))
      out.complaints.push_back(formatted("{} ({} connection problems so far)", what, complaints_));
  }

  /// Counts and logs why a connection has failed.
  void complain(switchboard_outbox& out, const std::string& peer, const failure& why) {
    ++counters.faulty;
    complain(out, peer + ": " + std::string{to_string(why.code)} + ": " + why.detail);
  }

  [[nodiscard]] std::size_t size() const { return lines_.size(); }

  connection_counters counters = {};
  std::optional<instant> wake_at = {}; ///< the earliest wake time of all connections

private:
  switchboard_inputs options_;
  std::map<line_id, line> lines_;
  std::deque<line_id> strangers_; ///< unidentified connections, oldest first
  std::set<line_id> touched_;
  std::uint64_t complaints_ = 0;
};

} // namespace understudy::protocol
