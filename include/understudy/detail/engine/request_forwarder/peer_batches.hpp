// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/outbox.hpp>
#include <understudy/options/forwarder_options.hpp>

#include <algorithm>
#include <cstddef>
#include <unordered_map>
#include <utility>
#include <vector>

namespace understudy {

/// Batches the items for each peer into one message. `Batch` has a vector `batch`.
template <class Batch> class peer_batches {
public:
  /// Every message starts as a copy of `blank`.
  explicit peer_batches(const call_inputs& limits, Batch blank = {})
      : count_max_{limits.batch_max},
        bytes_max_{std::min(limits.batch_bytes_max, limits.message_space())},
        blank_{std::move(blank)} {}

  /// Adds an item to the message for `to`. Sends a full message immediately.
  template <class Item> void add(member_id to, Item item, std::size_t bytes, outbox& out) {
    auto& d = draft_for(to);
    if (!d.what.batch.empty() && d.bytes + bytes > bytes_max_)
      send(d, out);
    d.bytes += bytes;
    d.what.batch.push_back(std::move(item));
    if (d.what.batch.size() >= count_max_)
      send(d, out);
  }

  /// Sends the remaining messages, in the order in which their peers were first added.
  void flush(outbox& out) {
    if (drafts_.empty())
      return;
    for (auto& d : drafts_)
      if (!d.what.batch.empty())
        send(d, out);
    drafts_.clear();
    positions_.clear();
  }

private:
  struct draft {
    member_id to = {};
    std::size_t bytes = 0;
    Batch what = {};
  };

  draft& draft_for(member_id to) {
    if (!drafts_.empty() && drafts_.back().to == to)
      return drafts_.back();
    const auto [position, fresh] = positions_.try_emplace(to, drafts_.size());
    if (fresh)
      drafts_.push_back({to, 0, blank_});
    return drafts_[position->second];
  }

  void send(draft& d, outbox& out) {
    out.send(d.to, std::exchange(d.what, blank_));
    d.bytes = 0;
  }

  std::size_t count_max_;
  std::size_t bytes_max_;
  Batch blank_;
  std::vector<draft> drafts_;
  std::unordered_map<member_id, std::size_t> positions_;
};

} // namespace understudy
