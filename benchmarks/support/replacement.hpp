// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Replaces all nodes of a store while callers write.

#include "open_doors.hpp"
#include "paced_writers.hpp"

#include <chrono>
#include <cstddef>

namespace benchmarks {

inline constexpr std::size_t pacers = 4;

/// Replaces all nodes of `store`, the oldest last. `callers(i)` creates the writers. `changed()`
/// notifies them of each change of the nodes.
template <class Store, class Callers, class Changed>
[[nodiscard]] paced_writers::findings replace_all(Store& store, int signal, const Callers& callers,
                                                  const Changed& changed) {
  paced_writers writers{pacers, callers, std::chrono::milliseconds{4}};
  for (auto left = store.doors().size(); left > 0; --left) {
    store.add();
    changed();
    store.end(left > 1 ? 1 : 0, signal);
    changed();
  }
  return writers.finish();
}

/// Replaces all nodes of `store`. The callers use HTTP, and try the next node after a failure.
template <class Store>
[[nodiscard]] paced_writers::findings replace_all_over_http(Store& store, int signal) {
  open_doors doors{store.doors()};
  return replace_all(
      store, signal, [&](std::size_t i) { return through(doors, store, i); },
      [&] { doors.update(store.doors()); });
}

} // namespace benchmarks
