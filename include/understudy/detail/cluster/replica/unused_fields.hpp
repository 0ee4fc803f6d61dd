// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes the replicas agree on added fields before a new version of the state machine uses them.
///
/// A new build may change an `added_in` field while the cluster still uses the old version. The
/// value then depends on when the node was updated, and on the snapshot that it started from.

#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/cluster/storage/image_stream.hpp>

#include <cstdint>
#include <memory>
#include <utility>

namespace understudy {

/// Gives all fields that are newer than `in_use` their initial values, by reading a snapshot of
/// `machine` into a copy of `blank`. Throws what the state machine throws.
inline void reset_unused_fields(std::unique_ptr<machine_port>& machine, const machine_port& blank,
                                std::uint32_t in_use, std::uint32_t protocol) {
  storage::detail::null_sink nowhere;
  wire::output_archive probe{nowhere};
  const auto save = [&](wire::output_archive& to) {
    storage::detail::write_loadable(to, [&](auto& into) { machine->save(into); });
  };
  save(probe);
  if (!probe.skipped_fields())
    return;
  const auto image = storage::encode_image(save);
  wire::input_archive from{image.view()};
  auto fresh = blank.copy_in(in_use, protocol);
  storage::detail::read_state(from, [&] {
    fresh->load(from);
    machine = std::move(fresh);
  });
}

} // namespace understudy
