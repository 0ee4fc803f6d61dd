// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Simulates TCP connections between processes, in virtual time.

#include <understudy/detail/cluster/protocol/dial_plan.hpp>
#include <understudy/detail/cluster/protocol/switchboard_outbox.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/timeline.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

namespace understudy::testing::wired {

using namespace std::chrono_literals;
using protocol::endpoint;
using protocol::line_id;
using port_number = std::uint16_t;

/// A process with sockets. It must outlive the events of the network.
struct socket_owner {
  virtual ~socket_owner() = default;
  virtual void accepted(line_id id) = 0;
  virtual void dialed(const endpoint& where, line_id id) = 0;
  virtual void unreachable(const endpoint& where, bool refused) = 0;
  virtual void received(line_id id, const std::vector<std::byte>& data) = 0;
  virtual void closed(line_id id) = 0;

  port_number port = 0;
  bool runs = true;
};

/// The clock and the network of a run. Each port stands for a host.
class sockets {
public:
  explicit sockets(random_stream random) : random_{random} { events_.pass_until(instant{1h}); }

  [[nodiscard]] instant now() const { return events_.now(); }
  void at(instant when, std::function<void()> what) { events_.add(when, std::move(what)); }

  /// Runs events until `done` returns true, for at most `limit`.
  void run_until(const std::function<bool()>& done, interval limit) {
    const auto end = now() + limit;
    while (!done()) {
      if (events_.empty() || events_.next() > end)
        return events_.pass_until(end);
      events_.take()();
    }
  }

  /// Holds all data between the ports in `side` and the other ports. An empty side ends that.
  void partition(std::vector<port_number> side) { side_ = std::move(side); }

  void listen(socket_owner& who) { listeners_[who.port] = &who; }
  [[nodiscard]] const socket_owner& peer_at(line_id id) const { return *ends_[id ^ 1].owner; }

  /// Ends a process. Its peers notice nothing if its host has lost power.
  void end(socket_owner& who, bool loses_power) {
    who.runs = false;
    listeners_.erase(who.port);
    for (line_id id = first_line; id < ends_.size() && !loses_power; ++id)
      if (ends_[id].owner == &who)
        close(id);
  }

  void dial(socket_owner& from, const protocol::dial_plan::call& call) {
    if (is_cut(from.port, call.at.port))
      return at(now() + 1s, [&from, call] { from.unreachable(call.to, false); });
    const auto delay = random_.between(100us, random_.chance(0.3) ? 150ms : 2ms);
    at(now() + delay, [this, &from, call] { connect(from, call); });
  }

  void write(line_id id, std::vector<std::byte> data) {
    auto& from = ends_[id];
    if (!from.is_open)
      return;
    from.sent.push_back(std::move(data));
    if (from.sent.size() == 1)
      at(now() + random_.between(100us, 2ms), [this, id] { deliver(id); });
  }

  void close(line_id id) {
    write(id, {});
    ends_[id].is_open = false;
  }

private:
  /// One end of a connection. The ids of both ends differ in the lowest bit.
  struct socket {
    socket_owner* owner = nullptr;
    std::vector<std::vector<std::byte>> sent = {}; ///< in transit; an empty part ends the stream
    bool is_open = true;
  };

  static constexpr line_id first_line = 2;

  [[nodiscard]] bool is_cut(port_number a, port_number b) const {
    return (std::ranges::count(side_, a) > 0) != (std::ranges::count(side_, b) > 0);
  }

  void connect(socket_owner& from, const protocol::dial_plan::call& call) {
    const auto found = listeners_.find(call.at.port);
    if (found == listeners_.end() || !from.runs)
      return from.unreachable(call.to, true);
    auto& to = *found->second;
    const line_id id = ends_.size();
    ends_.push_back({&from});
    ends_.push_back({&to});
    from.dialed(call.to, id);
    to.accepted(id + 1);
  }

  void deliver(line_id id) {
    auto& to = ends_[id ^ 1];
    if (is_cut(ends_[id].owner->port, to.owner->port))
      return at(now() + 200ms, [this, id] { deliver(id); });
    for (const auto& data : std::exchange(ends_[id].sent, {}))
      if (data.empty())
        to.owner->closed(id ^ 1);
      else
        to.owner->received(id ^ 1, data);
  }

  random_stream random_;
  timeline<std::function<void()>> events_;
  std::deque<socket> ends_ = std::deque<socket>(first_line);
  std::map<port_number, socket_owner*> listeners_;
  std::vector<port_number> side_;
};

} // namespace understudy::testing::wired
