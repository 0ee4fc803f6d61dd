// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/detail/cluster/storage/durable_store.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/detail/cluster/storage/retired_files.hpp>
#include <understudy/detail/cluster/storage/service_mark.hpp>
#include <understudy/storage/any_store.hpp>

#include <sys/stat.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

namespace understudy {

namespace storage {

/// Returns when the newest snapshot file was written; the epoch if there is no snapshot.
[[nodiscard]] inline any_store::wall_time newest_snapshot_time(directory& in) {
  const auto files = survey_of(in);
  if (!files || files->snapshots.empty())
    return {};
  const auto path = in.path() + '/' + snapshot_name(files->snapshots.front());
  struct stat found{};
  return std::chrono::system_clock::from_time_t(::stat(path.c_str(), &found) == 0 ? found.st_mtime
                                                                                  : 0);
}

/// Returns the opener of `store_in` for any layout. The layout's seed comes from the wish.
[[nodiscard]] inline store_opener directory_opener(std::string path, log_layout layout) {
  return [path = std::move(path), layout](const store_wish& wish) -> expected<any_store> {
    auto held = posix_directory::open(path, access::hold);
    if (!held)
      return std::unexpected<failure>{std::move(held.error())};
    if (auto good = check_service(**held, wish.service); !good)
      return std::unexpected<failure>{std::move(good.error())};
    if (wish.anew)
      if (auto done = archive_files(**held); !done)
        return std::unexpected<failure>{std::move(done.error())};
    auto store = durable_store::open(
        std::move(*held), {.node = wish.newcomer.id, .start = wish.newcomer.start},
        {layout.segment_bytes, wish.seed, layout.streams}, wish.on_loading);
    if (!store)
      return std::unexpected<failure>{std::move(store.error())};
    const auto in = posix_directory::open(path, access::look);
    if (!in)
      return std::unexpected<failure>{in.error()};
    // Marks the directory last, so that it stays unchanged if the store cannot be opened.
    if (auto marked = mark_service(**in, wish.service); !marked)
      return std::unexpected<failure>{std::move(marked.error())};
    return any_store{std::move(*store), newest_snapshot_time(**in)};
  };
}

} // namespace storage

/// Returns an opener for the durable store in the directory `path`. The directory must exist and
/// belong only to this node. The opener fails as `posix_directory::open` and `durable_store::open`
/// do, and with `service_mismatch` for a directory of another service.
///
/// The store does not stream, so that any `node_store` can wrap it. `node_options::directory` does.
[[nodiscard]] inline store_opener
store_in(std::string path, std::uint64_t segment_bytes = storage::log_layout{}.segment_bytes) {
  return storage::directory_opener(std::move(path), {.segment_bytes = segment_bytes});
}

} // namespace understudy
