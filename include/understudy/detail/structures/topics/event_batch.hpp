// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the terms of a subscription and its batches, for any type of payload.

#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/structures/topics/fetch_events.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace understudy::detail {

/// All subscribers of a process share it. The first subscriber that needs one of the mutable
/// members sets it, in the reader's thread.
struct shared_event {
  event_number number = {};
  bytes payload = {};
  mutable std::shared_ptr<const void> decoded = nullptr; ///< a `topic_event`
  /// The server-sent event, by the newest version whose fields it always shows. A text never
  /// changes, so other threads may read it through a view.
  mutable std::map<std::uint32_t, std::string> texts = {};
};

using shared_events = std::vector<std::shared_ptr<const shared_event>>;

struct event_batch {
  std::shared_ptr<const shared_events> events = nullptr; ///< never null
  topic_cursor next = {};
  failure interrupted = {}; ///< the node receives no events at present
  failure ended = {};       ///< set in the last batch
  std::string topic = {};   ///< the first topic
  /// With `further_topics`, the position of each event's topic. 0 stands for the first topic.
  std::vector<std::uint8_t> places = {};
};

/// The cursor of a subscription from now that has not begun. A subscription after it begins now.
inline constexpr topic_cursor cursor_of_now{{UINT64_MAX}};

struct subscription_terms {
  static constexpr std::size_t topics_max = 32;

  fetch_events::want start = {};
  interval progress{0}; ///< time after which an idle subscriber gets an empty batch; 0: never
  /// Returns true if the subscriber is ready for its next batch. It must not call the reader.
  std::function<bool(event_batch)> take = {};
  /// They begin as `start` does. The events of all topics arrive in the order of their numbers.
  std::vector<std::string> further_topics = {};
};

} // namespace understudy::detail
