// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Rebuilds the state of a cluster from a node's snapshot and log.

#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/runtime/recovery/entry_reader.hpp>
#include <understudy/storage/load_progress.hpp>
#include <understudy/storage/remains.hpp>

#include <cstdint>
#include <memory>
#include <utility>

namespace understudy {

namespace detail {

/// Reports how far an image has been read.
class metered_image final : public image_file {
public:
  metered_image(const image_file& of, storage::load_meter& meter) : of_{&of}, meter_{&meter} {}

  std::uint64_t size() const override { return of_->size(); }

  expected<bytes> read(std::uint64_t offset) const override {
    meter_->read_up_to(offset);
    return of_->read(offset);
  }

private:
  const image_file* of_;
  storage::load_meter* meter_;
};

} // namespace detail

/// Applies the snapshot and all entries to a new replica, piece by piece. `into.stopped()` reports
/// a failure of the replica. The result is an error if the entries in a file cannot be read.
inline expected<void> replay(const remains& from, replica& into, const load_hook& on_loading = {}) {
  entry_reader log{from};
  auto base = from.kept.base ? *from.kept.base : snapshot{};
  storage::load_meter meter{on_loading, base.size() + log.bytes_total()};
  const auto pass = [&](auto notice) {
    outbox ignored;
    into.on(notice, {}, ignored);
  };
  if (base.file)
    base.file = std::make_shared<detail::metered_image>(*base.file, meter);
  if (from.kept.base)
    pass(restore_snapshot{std::make_shared<const snapshot>(base)});
  for (meter.end_file(base.size()); !into.stopped(); meter.read_up_to(log.bytes_read())) {
    auto some = log.next();
    if (!some)
      return std::unexpected<failure>{std::move(some.error())};
    if (some->empty())
      break;
    pass(apply_entries{.entries = std::move(*some)});
  }
  meter.finish();
  return {};
}

} // namespace understudy
