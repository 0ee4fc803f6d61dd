// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes a snapshot after the table has shrunk.
///
/// The last snapshot and the log still contain the deleted keys, in memory or on the disk. The next
/// regular snapshot waits until the log has reached the size of the last one, which may be never.

#include <understudy/node.hpp>

#include "../store/store_machine.hpp"
#include "shrink_rule.hpp"

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <thread>
#include <utility>

namespace node_program {

/// Returns a thread that reads the size of the table once a second. A query would count as a
/// request on the page.
[[nodiscard]] inline std::jthread watch_for_shrinking(understudy::node<store_machine> of) {
  return std::jthread{[node = std::move(of)](const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock{mutex};
    std::condition_variable_any pause;
    shrink_rule rule;
    while (!pause.wait_for(lock, stop, std::chrono::seconds{1},
                           [&] { return stop.stop_requested(); })) {
      const auto now = node.status();
      for (const auto& one : now.measures.usage)
        if (now.serves() && one.structure == "table" && one.resource == "bytes"
            && rule.has_shrunk(one.used))
          node.snapshot_now().wait();
    }
  }};
}

} // namespace node_program
