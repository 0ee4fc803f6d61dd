// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Polls a node's status, and keeps the newest reply.

#include <nlohmann/json.hpp>

#include "programs/processes/support/http_clients.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace lives {

/// The parts of a node's status that the test uses.
struct sighting {
  clock::time_point at = {}; ///< send time of the request, or the epoch without a reply
  std::string id = {};
  std::string cluster = {}; ///< empty: the node knows none
  std::string leader = {};
  std::uint64_t term = 0;
  std::uint64_t last = 0; ///< the newest entry of the log
  std::vector<std::string> voters = {};
  std::size_t members = 0;
  bool ready = false;
  bool leads = false;
  bool changing = false;
  bool settled = false; ///< at the leader
  std::string text = {};

  [[nodiscard]] static sighting read(const std::string& body, clock::time_point at) {
    const auto all = nlohmann::json::parse(body);
    sighting s{.at = at};
    s.id = all.at("id");
    s.cluster = all.at("cluster");
    s.leader = all.at("leader");
    s.term = all.at("term");
    s.last = all.at("log").at("last");
    s.voters = all.at("voters").get<std::vector<std::string>>();
    s.members = all.at("members").size();
    s.ready = all.at("ready");
    s.leads = all.at("role") == "leader";
    s.changing = all.at("changing");
    s.settled = all.at("plan_settled");
    s.text = "id " + s.id + ", " + all.at("role").get<std::string>() + " in term "
             + std::to_string(s.term) + ", entry " + std::to_string(s.last) + ", "
             + (s.ready ? "ready" : "not ready") + ", leader " + s.leader + ", "
             + std::to_string(s.voters.size()) + " voters, " + std::to_string(s.members)
             + " members, plan " + all.at("plan").get<std::string>() + ", no vote because "
             + all.at("why_not_voter").get<std::string>();
    return s;
  }
};

/// Polls one node from a thread of its own.
class status_watch {
public:
  /// `hear` receives each status, on that thread.
  status_watch(std::uint16_t port, std::function<void(const sighting&)> hear)
      : hear_{std::move(hear)}, at_{port, 500ms},
        thread_{[this](const std::stop_token& over) { look(over); }} {}

  /// The newest status.
  [[nodiscard]] sighting latest() const {
    const std::lock_guard lock{mutex_};
    return latest_;
  }

  /// The newest status with a cluster.
  [[nodiscard]] sighting as_member() const {
    const std::lock_guard lock{mutex_};
    return as_member_;
  }

  /// Discards the recorded status, after the node has lost its directory.
  void forget() {
    const std::lock_guard lock{mutex_};
    latest_ = as_member_ = {};
    forgotten_ = clock::now();
  }

private:
  void look(const std::stop_token& over) {
    while (!over.stop_requested()) {
      const auto asked = clock::now();
      const auto got = at_.ask("GET", "/status");
      if (got.status == 200) {
        const auto seen = sighting::read(got.body, asked);
        const std::lock_guard lock{mutex_};
        if (asked > forgotten_) {
          latest_ = seen;
          if (!seen.cluster.empty())
            as_member_ = seen;
          hear_(seen);
        }
      }
      pause(over, 50ms);
    }
  }

  std::function<void(const sighting&)> hear_;
  test_support::http_caller at_;
  mutable std::mutex mutex_;
  sighting latest_;
  sighting as_member_;
  clock::time_point forgotten_ = {};
  std::jthread thread_;
};

} // namespace lives
