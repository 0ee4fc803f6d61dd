// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs nodes and clients of any state machine in one actor system.

#include <understudy/client.hpp>
#include <understudy/node.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <future>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

namespace coordination_support {

using namespace understudy;

/// A generous timeout that only a failing test reaches.
inline constexpr std::chrono::seconds patience{120};

template <class Result> Result got(std::future<Result> result) {
  REQUIRE(result.wait_for(patience) == std::future_status::ready);
  return result.get();
}

/// Begins a `deferred_call`, and returns its result.
template <class Call> auto got_by_callback(Call call) {
  using result = decltype(call.await_resume());
  const auto promise = std::make_shared<std::promise<result>>();
  auto future = promise->get_future();
  std::move(call).then([promise](result value) { promise->set_value(std::move(value)); });
  return got(std::move(future));
}

template <class M> struct small_cluster {
  small_cluster() = default;
  small_cluster(const small_cluster&) = delete;
  small_cluster& operator=(const small_cluster&) = delete;

  /// Open waits are handles, so they would keep the nodes and the actor system running.
  ~small_cluster() {
    for (const auto& one : started)
      one.stop();
  }

  node<M> add_node(node_options options) {
    options.found = started.empty();
    if (!options.found)
      options.seeds = {first};
    options.log = [](std::string_view) {};
    auto added = spawn_node<M>(system, std::move(options)).value();
    started.push_back(added);
    REQUIRE(added.wait_until([](const node_status& is) { return is.ready; }, patience));
    return added;
  }

  /// Returns two further nodes, once they vote.
  std::vector<node<M>> add_voters() {
    std::vector added{add_node({.name = "b"}), add_node({.name = "c"})};
    for (const auto& one : added)
      REQUIRE(one.wait_until(
          [](const node_status& is) { return is.voters.size() == 3 && !is.changing; }, patience));
    return added;
  }

  cluster_client<M> add_client() {
    auto added = spawn_client<M>(system, {first}).value();
    started.push_back(added);
    return added;
  }

  /// Repeats a query after each change, until `condition` accepts its reply.
  template <class Query, class Condition> void await(const Query& what, Condition condition) {
    for (;;) {
      const auto seen = got(first.query_with_receipt(what, {}, patience)).value();
      if (condition(seen.value))
        return;
      REQUIRE_FALSE(first.watch(seen.receipt.index.next()).next(patience).get().value().empty());
    }
  }

  understudy::config prepared;
  caf::actor_system system{prepared};
  std::vector<caller<M>> started;
  node<M> first = add_node({.name = "a"});
};

} // namespace coordination_support
