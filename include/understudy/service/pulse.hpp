// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks that a node's actors still reply.

#include <understudy/node.hpp>
#include <understudy/service/any_node.hpp>

#include <chrono>
#include <future>
#include <utility>

namespace understudy::web {

class pulse {
public:
  explicit pulse(any_node of) : node_{std::move(of)} {}

  /// Returns true if the node has replied to the last ping, and then sends the next ping.
  [[nodiscard]] bool beats() {
    if (answer_.valid() && answer_.wait_for(std::chrono::seconds{0}) != std::future_status::ready)
      return false;
    answer_ = node_.ping();
    return true;
  }

private:
  any_node node_;
  std::future<expected<void>> answer_;
};

} // namespace understudy::web
