// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides proxy actors that forward messages to the actors of nodes in other processes.

#include <understudy/api/caf_version.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/message_codec.hpp>
#include <understudy/detail/runtime/actors/shell/links.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>
#include <understudy/detail/runtime/actors/shell/workplace.hpp>
#include <understudy/detail/runtime/api/mistakes.hpp>
#include <understudy/detail/runtime/transport/exchange_messages.hpp>

#include <caf/io/network/multiplexer.hpp>

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace understudy {

/// The proxy for one remote node.
class link : public caf::event_based_actor {
public:
  link(caf::actor_config& config, const any_actor& exchange, protocol::endpoint to)
      : caf::event_based_actor(config), exchange_{caf::actor_cast<caf::weak_actor_ptr>(exchange)},
        to_{std::move(to)} {}

  /// Passes a letter on in the sender's thread, which saves a turn of the event loop.
  enqueue_result enqueue(caf::mailbox_element_ptr what, actor_runner* by) override {
    if (!what->content().match_elements<from_peer>())
      return caf::event_based_actor::enqueue(std::move(what), by);
    pass_on(what->content().get_as<from_peer>(0));
    return static_cast<enqueue_result>(true);
  }
  using caf::event_based_actor::enqueue;

  caf::behavior make_behavior() override {
    return chain([this](const from_peer& letter) { pass_on(letter); },
                 understudy::detail::tolerate_mistakes(*this));
  }

  [[nodiscard]] const char* name() const override { return "understudy.link"; }

private:
  void pass_on(const from_peer& letter) const {
    post_from_outside(exchange_.lock(),
                      exchange_news{outgoing_frame{to_, protocol::encode(letter.what)}});
  }

  const caf::weak_actor_ptr exchange_;
  const protocol::endpoint to_;
};

/// Starts a link on the event loop of the exchange.
[[nodiscard]] inline any_actor spawn_link(caf::io::network::multiplexer& loop, any_actor exchange,
                                          protocol::endpoint to) {
  return spawn_actor<link>(loop.system(), {.loop = &loop}, std::move(exchange), std::move(to));
}

/// The links of one node, by destination. Safe from any thread.
class tcp_links final : public links {
public:
  tcp_links(caf::io::network::multiplexer& loop, any_actor exchange)
      : loop_{&loop}, exchange_{std::move(exchange)} {}
  ~tcp_links() override { close(); }

  /// Returns a link for any valid address, until `close`. Only sending shows whether a node
  /// answers.
  [[nodiscard]] std::optional<member_actors> reach(const std::string& address) override {
    auto where = protocol::endpoint_of(address);
    if (!where)
      return std::nullopt;
    const std::lock_guard lock{mutex_};
    if (!exchange_)
      return std::nullopt;
    std::erase_if(links_, [](const auto& one) { return !one.second.lock(); });
    auto& known = links_[*where];
    any_actor found = known.lock();
    if (!found) {
      found = spawn_link(*loop_, exchange_, std::move(*where));
      known = caf::actor_cast<caf::weak_actor_ptr>(found);
    }
    member_actors all;
    all.fill(found);
    return all;
  }

  void close() override {
    const std::lock_guard lock{mutex_};
    for (const auto& [where, actor] : std::exchange(links_, {}))
      kill(actor.lock());
    kill(std::exchange(exchange_, nullptr)); // no link is left to use it
  }

private:
  std::mutex mutex_;
  caf::io::network::multiplexer* loop_;
  any_actor exchange_;
  std::map<protocol::endpoint, caf::weak_actor_ptr> links_; ///< a link ends with its last user
};

} // namespace understudy
