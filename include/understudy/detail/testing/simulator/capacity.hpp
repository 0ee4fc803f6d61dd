// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes messages, writes and requests take time by their size, so that repeated work has a price.

#include <understudy/core/notices.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/cluster/protocol/connection_options.hpp>
#include <understudy/detail/cluster/protocol/message_codec.hpp>
#include <understudy/detail/cluster/protocol/send_queue.hpp>
#include <understudy/detail/testing/simulator/pace.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

namespace understudy::testing::detail {

/// Returns the time that `amount` takes. The rate 0 is unlimited.
[[nodiscard]] inline interval time_for(std::uint64_t amount, std::uint64_t per_second) {
  return per_second == 0 ? interval{0}
                         : interval{std::chrono::seconds{1}} * static_cast<std::int64_t>(amount)
                               / static_cast<std::int64_t>(per_second);
}

/// Returns the time for which a notice occupies the disk or the state machine.
[[nodiscard]] inline interval work_of(const sibling_message& what, const pace_options::rates& at) {
  if (const auto* write = what.as<store_write>(); write && at.disk_bytes > 0) {
    std::uint64_t size = 0;
    for (const auto& e : write->entries)
      size += e.weight_bytes();
    return time_for(size, at.disk_bytes);
  }
  if (const auto* piece = what.as<store_chunk>())
    return time_for(piece->chunk.data.size(), at.disk_bytes);
  const auto* batch = what.as<apply_entries>();
  return time_for(batch ? batch->entries.size() : 0, at.applies);
}

/// Returns `what` as its receiver decodes it from a connection of `version`.
[[nodiscard]] inline peer_message as_received(const peer_message& what, std::uint32_t version) {
  auto read = protocol::decode(protocol::encode(what, version), version);
  UNDERSTUDY_ASSERT(read, "a peer of an older version decodes each message");
  return std::move(*read);
}

/// One direction of a connection, with the send queue of a real connection.
class narrow_link {
public:
  /// Returns the time at which the last byte of a message leaves; none if the queue drops it.
  [[nodiscard]] std::optional<instant> send(const peer_message& what, std::uint32_t version,
                                            std::uint64_t per_second, instant now) {
    for (; !starts_.empty() && starts_.front() <= now; starts_.pop_front())
      static_cast<void>(queue_.take(0));
    const auto before = queue_.bytes_waiting();
    if (!queue_.push(protocol::encode(what, version)))
      return std::nullopt;
    starts_.push_back(std::max(free_at_, now));
    free_at_ = starts_.back() + time_for(queue_.bytes_waiting() - before, per_second);
    return free_at_;
  }

private:
  protocol::send_queue queue_{protocol::connection_options{}.queue_bytes_max};
  std::deque<instant> starts_; ///< the time at which each frame leaves the queue
  instant free_at_ = {};
};

} // namespace understudy::testing::detail
