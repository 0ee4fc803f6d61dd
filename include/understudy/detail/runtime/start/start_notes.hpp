// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the notes in a node's directory by which members detect copied and outdated directories.
///
/// `members/starts.hpp` explains the notes. Only a node with a `directory` has them.

#include <understudy/api/network_opener.hpp>
#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/cluster/storage/peer_file.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/detail/cluster/storage/start_file.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

namespace understudy::detail {

/// Adds this start of the node `who`, and the notes in its directory, to `wish`. `random` must be
/// random even if the node has a fixed random seed.
[[nodiscard]] inline expected<void> read_notes(const std::string& directory,
                                               const node_identity& who,
                                               const recovered_state& found, std::uint64_t random,
                                               network_wish& wish) {
  if (directory.empty())
    return {};
  const auto opened = storage::posix_directory::open(directory, storage::access::look);
  if (!opened)
    return std::unexpected<failure>{opened.error()};
  auto starts = storage::starts_in(**opened, who);
  if (!starts)
    return std::unexpected<failure>{starts.error()};
  auto peers = storage::peers_in(**opened);
  if (!peers)
    return std::unexpected<failure>{peers.error()};
  wish.records = std::move(*peers);
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  wish.starts = with_start(std::move(*starts),
                           {.resumes = wish.resumes,
                            .since_1970 = std::chrono::floor<std::chrono::microseconds>(now),
                            .random = random,
                            .found = state_in(found)});
  wish.store_records = [directory](const bytes& records) {
    if (const auto in = storage::posix_directory::open(directory, storage::access::look))
      static_cast<void>(storage::store_peers(**in, records)); // the next change tries again
  };
  return {};
}

/// Stores the newest start. The node must not send anything before.
[[nodiscard]] inline expected<void> store_start(const std::string& directory,
                                                const node_identity& who, const start_list& all) {
  if (directory.empty())
    return {};
  return storage::posix_directory::open(directory, storage::access::look).and_then([&](auto in) {
    return storage::store_newest_start(*in, who, all);
  });
}

} // namespace understudy::detail
