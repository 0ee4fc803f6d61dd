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
#include <span>

namespace understudy::storage::detail {

/// Reports the digest, unless the state machine throws. A snapshot reports that exception.
inline void tell_digest(const digest_state& of, outbox& out) try {
  struct digesting_sink final : wire::byte_sink {
    void take(std::span<const std::byte> piece) override { all.add(piece); }
    running_digest all;
  } sink;
  wire::output_archive to{sink};
  write_loadable(to, [&](wire::output_archive& into) {
    const wire::detail::canonical_encoding in_this_thread;
    of.write(into);
  });
  to.drain();
  out.tell(state_digested{{of.at, sink.all.value()}});
} catch (...) { // NOLINT(bugprone-empty-catch)
}

} // namespace understudy::storage::detail
