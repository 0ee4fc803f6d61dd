// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides when a host gives up its names, and when its process may host again.

#include <understudy/core/random.hpp>
#include <understudy/core/time.hpp>

#include <chrono>
#include <cstdint>
#include <optional>

namespace understudy::structures::detail {

/// The reason why a process cannot serve names.
enum class unfitness : std::uint8_t {
  lacks_threads,
  node_stalls,
  machine_stopped,
  pool_clogged,
  node_lags
};

/// Outlives the leases of its process.
class host_fitness {
public:
  /// The findings of the parts of a host.
  struct symptoms {
    bool lacks_threads = false;
    bool node_stalls = false;
    bool node_lags = false;    ///< and the leader knows another host
    bool pool_clogged = false; ///< for its `clog_limit`
    bool has_successor = false;
  };

  struct return_terms {
    enum : std::uint8_t { now, if_alone, later } joins = now;
    bool checks_node = false;  ///< the driver calls `on_caught_up` if the node keeps up
    const char* obstacle = ""; ///< unless it joins now
  };

  /// Returns the time for abandoned handlers to follow their stop tokens. Hosts whose calls hang at
  /// the same time wait for different times, so that they do not all leave.
  [[nodiscard]] static interval clog_limit(std::uint64_t token) {
    return random_source{token}.between(std::chrono::seconds{2}, std::chrono::seconds{4});
  }

  /// The last host stays with a clogged pool, because it still serves the other kinds.
  [[nodiscard]] static std::optional<unfitness> verdict_on(const symptoms& seen) {
    if (seen.lacks_threads)
      return unfitness::lacks_threads;
    if (seen.node_stalls)
      return unfitness::node_stalls;
    if (seen.node_lags)
      return unfitness::node_lags;
    if (seen.pool_clogged && seen.has_successor)
      return unfitness::pool_clogged;
    return std::nullopt;
  }

  /// Takes the reason for which a host has given up, and returns its line for the log.
  const char* give_up(unfitness why) {
    switch (why) {
    case unfitness::lacks_threads:
      lacks_threads_ = true;
      return "no actor has got a thread within handle_limit, so all names move";
    case unfitness::node_stalls:
      has_stalled_ = true;
      return "the node applies no entries, so all names move until it has caught up";
    case unfitness::node_lags:
      lags_ = true;
      return "the node applies entries long after the leader, so all names move until it keeps up";
    case unfitness::machine_stopped:
      has_stopped_ = true;
      return "the node's state machine has stopped, so all names move";
    case unfitness::pool_clogged: // the host has named the kind
      break;
    }
    return nullptr;
  }

  void on_free_thread() { lacks_threads_ = false; }
  void on_caught_up() { has_stalled_ = lags_ = has_stopped_ = false; }

  /// A slow host is better than none, so it joins a cluster without hosts.
  [[nodiscard]] return_terms to_return(bool has_clogged_pool) const {
    if (lacks_threads_ || has_stopped_)
      return {return_terms::later, has_stopped_, "this process cannot run actors"};
    if (has_stalled_)
      return {return_terms::later, true, "the node applies no entries"};
    if (lags_)
      return {return_terms::if_alone, true, "the node lags"};
    if (has_clogged_pool)
      return {return_terms::if_alone, false, "abandoned handlers fill a pool"};
    return {};
  }

private:
  bool lacks_threads_ = false;
  bool has_stalled_ = false;
  bool lags_ = false;
  bool has_stopped_ = false;
};

} // namespace understudy::structures::detail
