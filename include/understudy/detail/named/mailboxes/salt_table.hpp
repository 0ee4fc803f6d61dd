// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the salts of messages: the random parts that make their keys unique among clusters.
///
/// A state machine has no random source. So the salt comes from the id of the next sender or host.
/// The messages after a restore get a new salt, because a backup can be restored twice.

#include <understudy/core/machine_port.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/named/mailboxes/host_requests.hpp>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <vector>

namespace understudy::structures::detail {

class salt_table {
public:
  /// Returns 0 for a message from before version 4, and none until the salt is drawn.
  [[nodiscard]] std::optional<std::uint64_t> of(mail::message_number id) const {
    const auto later = std::ranges::upper_bound(ranges_, id, {}, &range::first);
    if (later == ranges_.begin())
      return 0;
    const auto salt = std::prev(later)->salt;
    return salt != 0 ? std::optional{salt} : std::nullopt;
  }

  /// Call it before a message gets an id. All earlier ids are below `next`.
  void advance(mail::message_number next, const applied_at& at, bool is_restore = false) {
    is_restore = is_restore || at.index - seen_ >= mail::restore_gap;
    if (ranges_.empty() || (is_restore && ranges_.back().salt != 0))
      ranges_.push_back({next});
    seen_ = at.index;
  }

  /// Draws the salt of the newest messages, unless they have one. A sender can outlive a restore,
  /// so the time counts too.
  void offer(holder_id random, mail::message_number next, const applied_at& at) {
    advance(next, at);
    const auto time = static_cast<std::uint64_t>(at.stamp.since_founding.count());
    if (auto& salt = ranges_.back().salt; salt == 0)
      salt = random_source{random.value + time}.next() | 1;
  }

  template <class Archive> void serialize(Archive& archive) { archive(ranges_, seen_); }

private:
  struct range {
    mail::message_number first = {};
    std::uint64_t salt = 0; ///< 0: not drawn yet
    template <class Archive> void serialize(Archive& archive) { archive(first, salt); }
  };

  std::vector<range> ranges_; ///< ascending; one, and another for each restore
  log_index seen_;            ///< the entry of the last `advance`
};

} // namespace understudy::structures::detail
