// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstdint>

namespace understudy::testing {

/// The parts of a simulated node, in the order of `pace_options::mailboxes`.
enum class place_of : std::uint8_t {
  core,
  writer,
  replica,
  puller,
  monitor,
  forwarder,
  snapshots,
  reader,
  added_parts
};

} // namespace understudy::testing
