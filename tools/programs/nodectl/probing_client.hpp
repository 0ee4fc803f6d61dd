// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps requests away from a hung node, so that nodectl moves on to the next address.

#include "admin_client.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace nodectl {

/// Probes all addresses at once before a request. A node counts as unreachable if its probe stays
/// open for `patience` while another node has replied. The request is then never sent to that node,
/// so the next node can safely execute it. The destructor waits for the open probes.
class probing_client final : public admin_client {
public:
  probing_client(admin_client& nodes, const std::vector<std::string>& addresses,
                 std::chrono::milliseconds timeout,
                 std::chrono::milliseconds patience = std::chrono::seconds{1})
      : nodes_{nodes}, timeout_{timeout}, patience_{std::min(patience, timeout)} {
    for (const auto& at : addresses)
      probes_.try_emplace(at);
  }

  reply ask(const std::string& address, const request& what) override {
    if (probes_.size() > 1 && is_hung(address, what.timeout.value_or(timeout_)))
      return {.how = contact::unreachable, .why = "no reply to a probe, so nothing was sent"};
    return nodes_.ask(address, what);
  }

private:
  using clock = std::chrono::steady_clock;
  enum class state { none, open, replied, failed, timed_out };

  struct probe {
    state is = state::none;
    clock::time_point since = {}; ///< of that state
    std::jthread thread = {};
  };

  /// Waits for up to `limit` while no node replies, because all nodes may be slow or far away.
  [[nodiscard]] bool is_hung(const std::string& address, std::chrono::milliseconds limit) {
    std::unique_lock lock{mutex_};
    const auto now = clock::now();
    for (auto& [at, one] : probes_)
      if (one.is == state::none || (one.is != state::open && now > one.since + patience_))
        begin(at, one);
    const auto& own = probes_[address];
    const auto has_ended = [&] { return own.is != state::open; };
    const auto has_replied = [](const auto& one) { return one.second.is == state::replied; };
    ended_.wait_until(lock, own.since + patience_, has_ended);
    ended_.wait_until(lock, now + limit,
                      [&] { return has_ended() || std::ranges::any_of(probes_, has_replied); });
    return own.is == state::open || own.is == state::timed_out;
  }

  void begin(const std::string& address, probe& one) {
    one.is = state::open;
    one.since = clock::now();
    one.thread = std::jthread{[this, address, &one] {
      const auto got
          = nodes_.ask(address, {.method = "GET", .path = "/livez", .timeout = timeout_});
      const std::lock_guard lock{mutex_};
      one.is = got.how == contact::answered           ? state::replied
               : clock::now() < one.since + patience_ ? state::failed // the request gets the reason
                                                      : state::timed_out;
      one.since = clock::now();
      ended_.notify_all();
    }};
  }

  admin_client& nodes_;
  const std::chrono::milliseconds timeout_;
  const std::chrono::milliseconds patience_;
  std::mutex mutex_;
  std::condition_variable ended_;
  std::map<std::string, probe> probes_; ///< by address
};

} // namespace nodectl
