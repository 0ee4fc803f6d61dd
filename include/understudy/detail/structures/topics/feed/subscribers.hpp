// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes the batches of a subscription to a callback or an actor, for any type of payload.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/deferred_call.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/api/subscription_actor.hpp>
#include <understudy/detail/structures/topics/feed/topic_feed.hpp>

#include <functional>
#include <memory>
#include <stop_token>

namespace understudy::detail {

/// Returns the value for `shared_event::decoded`.
using event_decoder = expected<std::shared_ptr<const void>> (*)(const shared_event&);

struct subscription_order {
  std::shared_ptr<topic_feed> feed;
  subscription_terms terms; ///< without `take`
  event_decoder decode;
  mistake_log log = {};
};

/// Gives `batch` its type, and passes it through `by`.
using batch_passer = void (*)(subscription_actor& by, event_batch batch);

UNDERSTUDY_SEAM void subscribe_callback(subscription_order what, executor on,
                                        std::function<void(event_batch)> callback,
                                        const std::stop_token& stop);

/// Returns the actor that sends the batches.
UNDERSTUDY_SEAM caf::actor subscribe_actor(subscription_order what, caf::actor_system& system,
                                           const caf::actor& to, batch_passer pass);

} // namespace understudy::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/structures/topics/feed/compiled/subscribers.ipp>
#endif
