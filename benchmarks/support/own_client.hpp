// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes to nodes of the example program through the library's client.

#include <understudy/client.hpp>
#include <understudy/options/tcp_network.hpp>

#include "checked.hpp"
#include "node_processes.hpp"
#include "write_load.hpp"
#include <node/store/key_value.hpp>
#include <node/store/key_value_messages.hpp>

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

namespace benchmarks {

/// The client looks for a node that replies.
class own_client {
public:
  using key_value = node_program::key_value;

  explicit own_client(const node_processes& nodes)
      : calls_{checked(understudy::spawn_client<key_value>(system_, contacts(nodes), {}, 0,
                                                           understudy::over_tcp({})))} {}
  own_client(const own_client&) = delete;
  own_client& operator=(const own_client&) = delete;
  ~own_client() { calls_.stop(); }

  [[nodiscard]] const understudy::cluster_client<key_value>& calls() const { return calls_; }

  /// Returns a caller that writes 256 bytes under its own key.
  [[nodiscard]] one_write caller(std::size_t number) const {
    return [this, what = key_value::put{"caller" + std::to_string(number), std::string(256, 'v')}] {
      return calls_.submit(what, std::chrono::seconds{10}).get().has_value();
    };
  }

private:
  static std::vector<understudy::contact> contacts(const node_processes& nodes) {
    std::vector<understudy::contact> places;
    for (const auto& at : nodes.places())
      places.push_back(checked(understudy::tcp_seed(at)));
    return places;
  }

  /// The client calls the table's `check` in CAF's threads.
  struct shared_work_config : understudy::networked_config {
    shared_work_config() { share_work(); }
  } config_;
  caf::actor_system system_{config_};
  understudy::cluster_client<key_value> calls_;
};

} // namespace benchmarks
