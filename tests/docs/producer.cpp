// SPDX-License-Identifier: BSL-1.0
//
// The producer of docs/developing/retries.md.

#include <understudy/understudy.hpp>

#include "../support/detached_task.hpp"
#include "../support/inventory.hpp"

#include <vector>

using test_support::inventory;

void report(const std::vector<understudy::expected<int>>& results);

test_support::detached_task produce(understudy::async_calls<inventory> calls,
                                    std::vector<std::vector<inventory::restock>> deliveries) {
  for (const auto& batch : deliveries) {
    const auto space = co_await calls.reserve(batch.size());
    if (!space)
      break;
    calls.submit_all(batch).then(report);
  }
}
