// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects one subscriber with the thread that reads topics for its node or client.

#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/api/member_route.hpp>
#include <understudy/detail/runtime/api/node_body.hpp>
#include <understudy/detail/structures/topics/event_batch.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

namespace understudy::detail {

class topic_hub;

/// Thread-safe. It is not a handle of its node, and must not outlive the actor system.
class topic_feed {
public:
  topic_feed(const node_body& of, member_route route);
  topic_feed(const topic_feed&) = delete;
  topic_feed& operator=(const topic_feed&) = delete;
  ~topic_feed();

  /// Call it once. The reader's thread calls `terms.take`, and destroys it at the end.
  void begin(subscription_terms terms, const std::stop_token& stop = {});
  /// Requests the next batch, after `take` has returned false.
  void resume() const;
  /// Ends the subscription without a last batch, as the destructor does.
  void close() const;

private:
  std::shared_ptr<topic_hub> hub_;
  ticket id_;
  std::optional<std::stop_callback<std::function<void()>>> on_stop_;
};

} // namespace understudy::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/structures/topics/feed/compiled/topic_feed.ipp>
#endif
