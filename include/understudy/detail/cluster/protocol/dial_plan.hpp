// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides when and where a node connects to other nodes.
///
/// A message is addressed to an endpoint: a seed, or a member with its address in the roster. A
/// member may have moved since. So the plan tries the address that the member itself has reported
/// last, and the one in the roster, in turn.
///
/// Several endpoints can lead to one node. Their attempts at the same address wait for each other.
/// With two parallel connections, the peers could close different connections and both reconnect.
///
/// These attempts run in parallel with other attempts to reach the node:
/// - An attempt at another address, because an attempt at an old address can hang.
/// - An attempt at a seed that has not answered yet, because its node is unknown.
/// - A probe, because it only tests the address of a connected node, or who is at a seed.

#include <understudy/core/ids.hpp>
#include <understudy/core/random.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/protocol/connection_options.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/route.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// Schedules the connection attempts of a switchboard. Not thread-safe.
class dial_plan {
public:
  dial_plan(member_id self, const dialing_options& options) : self_{self}, options_{options} {}

  /// Returns the node that is meant by `where`, or that answered there last; none if unknown.
  [[nodiscard]] member_id who_is(const endpoint& where) const {
    if (where.who)
      return where.who;
    const auto found = answered_.find(where);
    return found == answered_.end() ? member_id{} : found->second.who;
  }

  /// Records the node that answered at the seed `where`.
  void answered(const endpoint& where, member_id who) { answered_[where] = {who}; }

  /// Dials `seed` again, at most once per `pause`. The first call only starts the pause.
  /// A seed may be a load balancer, so the next connection can reach another node.
  void doubt(const endpoint& seed, interval pause, instant now) {
    const auto found = answered_.find(seed);
    if (found == answered_.end())
      return;
    auto& due = found->second.probe_at;
    if (due && now < *due)
      return;
    if (std::exchange(due, now + pause))
      probe(seed);
  }

  /// Connects to `where` once, to find out whether the member can be reached there.
  void probe(const endpoint& where) { probes_.try_emplace(where, false); }

  /// Returns true if the connection to `where` is a probe, which ends with this call.
  [[nodiscard]] bool end_probe(const endpoint& where) { return probes_.erase(where) != 0; }

  /// Holds `what` until there is a connection to `to`.
  void want(const endpoint& to, frame what, instant now) {
    routes_.try_emplace(to, planned{route{options_}}).first->second.to.want(std::move(what), now);
  }

  /// Records that the expected node has answered at `where`.
  void succeeded(const endpoint& where) {
    if (const auto found = routes_.find(where); found != routes_.end())
      found->second.to.succeeded();
  }

  /// Records that the expected node did not answer at `where`. Returns true if there was a
  /// connection before; none if there was no attempt.
  std::optional<bool> failed(const endpoint& where, instant now, random_source& random) {
    const auto found = routes_.find(where);
    if (found == routes_.end())
      return std::nullopt;
    found->second.to.failed(now, random);
    return found->second.to.was_connected();
  }

  /// Ends the attempts at `where`, until there is a new frame for it.
  void abandon(const endpoint& where) { routes_.erase(where); }

  /// Returns the frames that waited for a connection to `peer`.
  [[nodiscard]] std::vector<frame> connected(member_id peer) {
    std::vector<frame> held;
    for (auto& [where, way] : routes_)
      if (who_is(where) == peer)
        std::ranges::move(way.to.connected(), std::back_inserter(held));
    return held;
  }

  /// The connection to `peer` broke. `listed` is the member's address in the roster, if any.
  void broken(member_id peer, const std::optional<endpoint>& listed, instant now,
              random_source& random) {
    if (listed)
      routes_.try_emplace(*listed, planned{route{options_}});
    for (auto& [where, way] : routes_)
      if (who_is(where) == peer)
        way.to.broken(now, random);
  }

  /// An attempt to begin: the endpoint that was asked for, and where to connect.
  struct call {
    endpoint to = {};
    endpoint at = {};
  };

  /// Returns the attempts that are due, and updates the time of the next one. `reported` returns
  /// the address that a member has reported, if any.
  template <class Reported>
  [[nodiscard]] std::vector<call> due(instant now, std::optional<instant>& wake,
                                      Reported reported) {
    std::vector<call> all;
    for (auto& [where, is_begun] : probes_)
      if (!std::exchange(is_begun, true))
        all.push_back({where, where});
    for (auto& [where, way] : routes_) {
      const auto who = who_is(where);
      if (who == self_ || !way.to.is_due(now, wake))
        continue;
      auto at = choose(where, reported(where.who), way);
      if (is_dialing({at.host, at.port, who})) // a moved member has a second address
        at = choose(where, reported(where.who), way);
      way.target = {at.host, at.port, who};
      if (is_dialing(way.target))
        continue;
      way.to.begin();
      all.push_back({where, at});
    }
    return all;
  }

  /// Removes idle routes, and the records of unused seeds. `is_connected` returns true if there is
  /// a connection to a node.
  template <class IsConnected> void tidy(instant now, IsConnected is_connected) {
    std::erase_if(routes_, [&](const auto& r) { return r.second.to.rests(now); });
    std::erase_if(answered_, [&](const auto& a) {
      return a.second.who != self_ && !is_connected(a.second.who) && !routes_.contains(a.first);
    });
  }

private:
  struct seed_node {
    member_id who = {};
    std::optional<instant> probe_at = {}; ///< earliest time of the next probe
  };

  struct planned {
    route to;
    endpoint target = {};        ///< node and address of the newest attempt
    bool is_next_listed = false; ///< the next attempt goes to the address in the roster
  };

  [[nodiscard]] bool is_dialing(const endpoint& target) const {
    return std::ranges::any_of(routes_, [&](const auto& one) {
      return one.second.to.is_dialing() && one.second.target == target;
    });
  }

  [[nodiscard]] static endpoint choose(const endpoint& where,
                                       const std::optional<endpoint>& reported, planned& by) {
    if (!reported || (reported->host == where.host && reported->port == where.port))
      return where;
    return std::exchange(by.is_next_listed, !by.is_next_listed)
               ? where
               : endpoint{reported->host, reported->port, where.who};
  }

  member_id self_;
  dialing_options options_;
  std::map<endpoint, planned> routes_;
  std::map<endpoint, seed_node> answered_; ///< the node that answered at each seed
  std::map<endpoint, bool> probes_;        ///< true once the probe has begun
};

} // namespace understudy::protocol
