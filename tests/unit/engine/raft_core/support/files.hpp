// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stands in for the files of a store that streams.

#include <understudy/detail/cluster/storage/store_reader.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace support {

using namespace understudy;

/// An image that is read in pieces of a fixed size.
class text_file_image final : public image_file {
public:
  text_file_image(std::string_view text, std::size_t piece_bytes)
      : all_{text}, piece_bytes_{piece_bytes} {}

  std::uint64_t size() const override { return all_.size(); }
  expected<bytes> read(std::uint64_t offset) const override {
    return all_.part(offset, piece_bytes_ - offset % piece_bytes_);
  }

private:
  bytes all_;
  std::size_t piece_bytes_;
};

/// Returns a run with these entries of `log`, which must still be in memory.
inline stored_run run_of(const raft_log& log, std::uint64_t first, std::uint64_t last) {
  const auto part = log.slice({first}, {last});
  return {{first}, {last}, 64 * part.size(), [part] {
            return std::vector<entry>{part.begin(), part.end()};
          }};
}

/// Completes the reads that the core has started. Returns their number.
inline std::size_t finish_reads(core_state& state, instant now = {}) {
  outbox asked;
  outbox read;
  state.reads.settle(now, asked);
  for (auto& one : asked.notices)
    store_reader{}.on(*one.as<read_stored>(), now, read);
  for (auto& one : read.notices)
    state.reads.on(*one.as<stored_read>());
  return read.notices.size();
}

} // namespace support
