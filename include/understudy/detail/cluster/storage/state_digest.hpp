// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Computes the digest by which members compare their states.

#include <understudy/core/digest.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/cluster/storage/image_stream.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <stdexcept>

namespace understudy::storage::detail {

/// Returns none if the state has more than `bytes_max`, or if `write` throws. A snapshot reports
/// that exception.
[[nodiscard]] inline std::optional<std::uint64_t>
digest_of_state(const std::function<void(wire::output_archive&)>& write,
                std::uint64_t bytes_max = UINT64_MAX) try {
  struct digesting_sink final : wire::byte_sink {
    void take(std::span<const std::byte> piece) override {
      if (piece.size() > left)
        throw std::length_error{"the state is too large for a digest"};
      left -= piece.size();
      all.add(piece);
    }
    running_digest all;
    std::uint64_t left = 0;
  } sink;
  sink.left = bytes_max;
  wire::output_archive to{sink};
  write_loadable(to, [&](wire::output_archive& into) {
    const wire::detail::canonical_encoding in_this_thread;
    write(into);
  });
  to.drain();
  return sink.all.value();
} catch (...) {
  return std::nullopt;
}

inline void tell_digest(const digest_state& of, outbox& out, std::uint64_t bytes_max = UINT64_MAX) {
  const auto sum = digest_of_state(of.write, bytes_max);
  if (sum && of.then)
    of.then({of.at, *sum});
  else if (sum)
    out.tell(state_digested{{of.at, *sum}, of.copied_at});
}

} // namespace understudy::storage::detail
