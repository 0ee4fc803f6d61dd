// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the `topic_reader` of a node or client in a thread of its own, while it has subscribers.

#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/core/tools/shared_for.hpp>
#include <understudy/detail/base/wire/members.hpp>
#include <understudy/detail/runtime/api/node_guests.hpp>
#include <understudy/detail/structures/polling/actor/driving_actor.hpp>
#include <understudy/detail/structures/topics/feed/topic_feed.hpp>
#include <understudy/detail/structures/topics/topic_reader.hpp>

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

namespace understudy::detail {

class topic_actor final : public driving_actor<> {
public:
  using driving_actor::driving_actor;

  [[nodiscard]] const char* name() const override { return "understudy.topics"; }

  topic_reader reader{*this};

private:
  instant step(instant now) override { return reader.step(now); }
};

/// Thread-safe.
class topic_hub : public driving_thread<topic_actor> {
public:
  topic_hub(const node_body& of, member_route route)
      : driving_thread{of.system, of.weak_from_this(), route} {}

  [[nodiscard]] ticket next_id() { return {++newest_}; }

private:
  std::atomic<std::uint64_t> newest_ = 0;
};

UNDERSTUDY_SEAM topic_feed::topic_feed(const node_body& of, member_route route) {
  const auto member = route.value_or(wire::adopted_member);
  // A later node can have the address of `of`, so the address is no key.
  hub_ = shared_for<topic_hub>(std::pair{of.guests->start, member},
                               [&] { return std::make_shared<topic_hub>(of, member); });
  id_ = hub_->next_id();
}

UNDERSTUDY_SEAM topic_feed::~topic_feed() {
  close();
}

UNDERSTUDY_SEAM void topic_feed::begin(subscription_terms terms, const std::stop_token& stop) {
  hub_->post([id = id_, terms = std::move(terms)](topic_actor& in) mutable {
    in.reader.add(id, std::move(terms));
  });
  on_stop_.emplace(stop, [this] {
    hub_->post([id = id_](topic_actor& in) {
      in.reader.end(id, public_failure(errc::stopped, "the subscription was cancelled"));
    });
  });
}

UNDERSTUDY_SEAM void topic_feed::resume() const {
  hub_->post([id = id_](topic_actor& in) { in.reader.resume(id); });
}

UNDERSTUDY_SEAM void topic_feed::close() const {
  hub_->post([id = id_](topic_actor& in) { in.reader.remove(id); });
}

} // namespace understudy::detail
