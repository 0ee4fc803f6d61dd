// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Subscribes actors and callbacks to `topics`. docs/developing/topics.md is the manual.
///
/// \code
///   structures::topic_client{node}.subscribe({}, {"sport"}, [](const auto& batch) {
///     for (const auto& one : batch.events)
///       std::cout << one.payload << '\n';
///   });
/// \endcode

#include <understudy/api/caller.hpp>
#include <understudy/api/machine_type_ids.hpp>
#include <understudy/api/receiver.hpp>
#include <understudy/detail/structures/topics/feed/subscribers.hpp>
#include <understudy/structures/topics.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <type_traits>
#include <utility>

namespace understudy::structures {

struct topic_request {
  std::string topic = {};
  std::optional<topic_cursor> after = {}; ///< none: after the newest event that the node has
  bool from_oldest = false; ///< without `after`, it begins with the oldest event that is kept
  interval progress{0};     ///< time after which an idle subscriber gets an empty batch; 0: never
};

/// A handle of its node or client, whereas a subscription is not. Thread-safe.
///
/// A subscriber gets one batch at a time, and each event once and in order. The first batch
/// confirms the subscription, and may be empty.
///
/// A subscription survives a rejoin of its node, and at a client the replacement of all nodes.
/// After an eviction it stays interrupted until the node stops. If it has no cursor and ends before
/// it began, `batch::next` stands for "now".
///
/// The subscribers of a process share their queries, so a gate admits them to all topics or to
/// none. The process decodes each event once, and caches about 16 MiB for up to two seconds. A slow
/// subscriber holds one batch of about 64 KiB. An idle process asks the leader once a second. While
/// other topics are busy, the first event after a pause can be 5 ms late.
template <class Payload = std::string> class topic_client {
public:
  using batch = topic_batch<Payload>;

  explicit topic_client(const caller<topics<Payload>>& from) : from_{from} {}

  /// Runs `callback` on `on` for each batch. With `{}` as the executor, it runs in the thread that
  /// serves all subscribers, and must not block. After a stop request, a last batch follows.
  ///
  /// If `callback` throws, or `on` drops the task, the subscription ends without a last batch.
  void subscribe(executor on, const topic_request& what, std::function<void(const batch&)> callback,
                 const std::stop_token& stop = {}) const {
    understudy::detail::subscribe_callback(
        order_of(what), std::move(on),
        [callback = std::move(callback)](event_batch got) { callback(typed(std::move(got))); },
        stop);
  }

  /// Sends `who` each batch as a request, and the next batch after its reply. After an error from
  /// `who`, a last batch follows. The subscription also ends with `who`, or with an exit message to
  /// the returned actor.
  caf::actor subscribe(const topic_request& what, const receiver_of<batch>& who) const {
    using namespace understudy::detail;
    if constexpr (!are_messages<message_list<batch>>)
      return {};
    else
      return subscribe_actor(order_of(what), from_.body().system, who.actor(), pass);
  }

private:
  using event_batch = understudy::detail::event_batch;

  [[nodiscard]] understudy::detail::subscription_order order_of(const topic_request& what) const {
    using enum understudy::detail::topic_origin;
    return {std::make_shared<understudy::detail::topic_feed>(from_.body(), from_.route()),
            {{what.topic, what.after, what.from_oldest ? oldest : now}, what.progress},
            decode,
            from_.body().mistakes()};
  }

  static expected<std::shared_ptr<const void>> decode(const understudy::detail::shared_event& one) {
    return wire::decode_layered<Payload>(one.payload.view(), "payload", true)
        .transform([&](Payload&& value) -> std::shared_ptr<const void> {
          return std::make_shared<topic_event<Payload>>(
              topic_event<Payload>{one.number, std::move(value)});
        });
  }

  [[nodiscard]] static batch typed(event_batch from) {
    return {std::move(from.topic), detail::event_range<Payload>{std::move(from.events)}, from.next,
            std::move(from.interrupted), std::move(from.ended)};
  }

  static void pass(understudy::detail::subscription_actor& by, event_batch got) {
    by.pass(typed(std::move(got)));
  }

  caller<topics<Payload>> from_;
};

} // namespace understudy::structures

#if !UNDERSTUDY_CAF_1
namespace understudy_messages {

template <class Payload>
std::true_type listed(type_tag<understudy::structures::topic_batch<Payload>>);

} // namespace understudy_messages
#endif
