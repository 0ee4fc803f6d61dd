// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs of the durable store on a disk that fails.

#include <understudy/core/digest.hpp>
#include <understudy/detail/cluster/storage/durable_store.hpp>
#include <understudy/detail/testing/disks/store_model.hpp>
#include <understudy/detail/testing/disks/store_workload.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/testing/faulty_directory.hpp>

#include "unit/engine/raft_core/support/entries.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace support {

using namespace understudy::testing;

inline constexpr storage::file_owner store_owner{.node = {7}, .start = 99};

/// Small, so that a short run begins many segments.
inline constexpr storage::log_layout small_segments{.segment_bytes = 4096, .seed = 1};

inline expected<durable_store> open_store(const std::shared_ptr<faulty_disk>& disk,
                                          const storage::log_layout& layout = small_segments) {
  return durable_store::open(std::make_unique<faulty_directory>(disk), store_owner, layout);
}

/// A point of a recorded run, with the data that must and may survive a crash there.
struct run_point {
  store_extent certain = {};
  store_extent told = {};
};

/// Runs a store on a recorded disk, and notes the allowed content after each disk operation.
struct recorded_run {
  explicit recorded_run(std::uint64_t seed, int rounds, std::size_t body_bytes_max = 300)
      : work{seed, store_owner.node, body_bytes_max} {
    disk->record();
    auto store = open_store(disk);
    REQUIRE(store);
    random_stream random{seed + 1};
    std::shared_ptr<const snapshot> overtaken;
    run_point now;
    for (int i = 0; i < rounds; ++i) {
      for (auto left = random.between(1, 4); left > 0; --left) {
        const auto what = work.next();
        now.told = work.model().told();
        if (what.base && random.chance(0.6)) {
          REQUIRE(store->stager()(*what.base));
          reach(now);
        }
        if (overtaken && random.chance(0.1)) { // may replace the intended snapshot
          REQUIRE(store->stager()(*overtaken));
          reach(now);
        }
        if (what.base)
          overtaken = what.base;
        REQUIRE(store->write(what));
        reach(now);
      }
      REQUIRE(store->sync());
      reach(now);
      now.certain = now.told;
    }
    REQUIRE(store->close());
    reach(now);
  }

  /// Assigns `now` to all disk operations since the last call.
  void reach(const run_point& now) { points.resize(disk->recording().size() + 1, now); }

  store_workload work;
  std::shared_ptr<faulty_disk> disk = std::make_shared<faulty_disk>();
  std::vector<run_point> points; ///< by the number of operations done
};

/// Returns a write of the entries from `first` to `last`. Entry 1 is a configuration.
[[nodiscard]] inline store_write write_of_entries(std::uint64_t first, std::uint64_t last) {
  store_write what;
  for (auto i = first; i <= last; ++i)
    what.entries.push_back(i == 1 ? entry_of(1, 1, made_of({7}, {7})) : entry_of(i, 1, "x"));
  return what;
}

} // namespace support
