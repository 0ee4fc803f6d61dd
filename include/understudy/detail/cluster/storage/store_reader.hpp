// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads stored entries and images for the raft core, which never waits for the disk.

#include <understudy/core/errors.hpp>
#include <understudy/core/outbox.hpp>

#include <utility>

namespace understudy {

/// The component that reads. An error stops the node, because the disk has lost confirmed data.
class store_reader {
public:
  using peer_messages = type_list<>;
  using notices = type_list<read_stored>;

  void on(read_stored& m, instant, outbox& out) {
    stored_read result{.id = m.id};
    const auto done
        = m.image ? m.image->read(m.offset).transform([&](bytes b) { result.piece = std::move(b); })
                  : m.run.read().transform([&](auto all) { result.entries = std::move(all); });
    if (done)
      out.tell(std::move(result));
    else
      out.tell(store_failed{done.error().detail});
  }

  void wake(instant, outbox&) {}
  void settle(instant, outbox&) {}
};

} // namespace understudy
