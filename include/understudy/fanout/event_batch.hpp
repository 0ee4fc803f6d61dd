// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the terms of a subscription and its batches, for any type of payload.

#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>
#include <understudy/fanout/fetch_events.hpp>

#include <functional>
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
  mutable std::string text = {};                         ///< a server-sent event
};

using shared_events = std::vector<std::shared_ptr<const shared_event>>;

struct event_batch {
  std::shared_ptr<const shared_events> events = nullptr; ///< never null
  topic_cursor next = {};
  failure interrupted = {}; ///< the node receives no events at present
  failure ended = {};       ///< set in the last batch
  std::string topic = {};
};

struct subscription_terms {
  fetch_events::want start = {};
  interval progress{0}; ///< time after which an idle subscriber gets an empty batch; 0: never
  /// Returns true if the subscriber is ready for its next batch. It must not call the reader.
  std::function<bool(event_batch)> take = {};
};

} // namespace understudy::detail
