// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists the actors of one node, connects them with each other and starts them.

#include <understudy/api/contact.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/tools/fresh_seed.hpp>
#include <understudy/detail/runtime/actors/member_handles.hpp>
#include <understudy/detail/runtime/actors/shell/control.hpp>
#include <understudy/detail/runtime/actors/shell/links.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>
#include <understudy/detail/runtime/actors/shell/workplace.hpp>
#include <understudy/detail/runtime/actors/supervisor.hpp>
#include <understudy/detail/runtime/parts/routing.hpp>

#include <cstddef>
#include <cstdint>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

/// Returns `wanted`, or a random seed from the operating system if it is 0.
[[nodiscard]] inline std::uint64_t draw_seed(std::uint64_t wanted) {
  return wanted != 0 ? wanted : fresh_seed();
}

[[nodiscard]] inline std::uint64_t draw_nonzero(random_source& random) {
  const auto drawn = random.next();
  return drawn != 0 ? drawn : 1;
}

} // namespace detail

/// Collects the actors of one node before they start.
class node_actors {
public:
  node_actors(caf::actor_system& system, std::shared_ptr<node_context> shared, node_hooks hooks)
      : shared_{std::move(shared)} {
    table_->supervisor
        = spawn_actor<supervisor>(system, shared_->detaches, shared_, std::move(hooks));
    table_->notices[index_in<node_event, notice_types>].push_back(table_->supervisor);
    table_->notices[index_in<enter_again, notice_types>].push_back(table_->supervisor);
  }

  /// Adds an actor that takes the notices of `Components`: a built-in actor or its replacement.
  template <class... Components> void add_actor(const any_actor& actor) {
    table_->actors.push_back(actor);
    (subscribe_to(actor, notices_of<Components>{}), ...);
  }

  /// Adds an actor that takes `notices`.
  void add_actor(const any_actor& actor, const notice_set& notices) {
    table_->actors.push_back(actor);
    for (std::size_t i = 0; i < notices.size(); ++i)
      if (notices[i])
        table_->notices[i].push_back(actor);
  }

  /// Adds the actor with the node's connections, which passes incoming letters to `receivers`.
  void add_exchange(const any_actor& actor, const member_handles& receivers) {
    table_->actors.push_back(actor);
    table_->exchange = actor;
    post_from_outside(actor, connect_receivers{shared_, receivers.by_kind()});
  }

  /// Connects all actors with each other and with the seeds, and only then starts them.
  void connect_and_start(const std::vector<contact>& seeds) {
    post_from_outside(table_->supervisor, supervisor_control{connect_siblings{table_}});
    for (const auto& actor : table_->actors)
      post_from_outside(actor, shell_control{connect_siblings{table_}});
    for (const auto& seed : seeds) {
      auto news = shared_->peers.add_seed(seed.id, seed.address);
      post_from_outside(table_->supervisor,
                        supervisor_control{watch_peers{std::move(news.to_watch)}});
      post_from_outside(table_->supervisor, supervisor_control{peers_gone{std::move(news.gone)}});
    }
    for (const auto& actor : table_->actors)
      post_from_outside(actor, shell_control{begin_work{}});
  }

  [[nodiscard]] const any_actor& supervisor_actor() const { return table_->supervisor; }
  [[nodiscard]] const std::vector<any_actor>& actors() const { return table_->actors; }
  [[nodiscard]] const std::shared_future<void>& over() const { return shared_->exits.over(); }

private:
  template <class... Ns> void subscribe_to(const any_actor& actor, type_list<Ns...>) {
    (table_->notices[index_in<Ns, notice_types>].push_back(actor), ...);
  }

  std::shared_ptr<node_context> shared_;
  std::shared_ptr<actor_table> table_ = std::make_shared<actor_table>();
};

} // namespace understudy
