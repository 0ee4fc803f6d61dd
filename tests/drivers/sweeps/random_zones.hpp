// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Places the nodes of a random run in zones, and checks what the zones survive (L9).

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/detail/testing/simulator/membership_rules.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>

#include "drivers/sweeps/run_plan.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace understudy::testing {

/// Returns true if the voters outside each zone are a majority.
[[nodiscard]] inline bool survives_any_zone(const configuration& in) {
  return std::ranges::all_of(in.members, [&](const member& m) {
    return 2 * detail::voters_in(in, m.zone) < in.voters.size();
  });
}

/// Returns true if some choice of as many voters from the members with a rank survives any zone.
[[nodiscard]] inline bool could_survive_any_zone(const configuration& in) {
  const auto allowed = (in.voters.size() - 1) / 2;
  std::map<std::string, std::size_t> chosen;
  std::size_t count = 0;
  for (const auto id : detail::ranked(in))
    count += ++chosen[detail::look_up(in, id)->zone] <= allowed ? 1u : 0u;
  return count >= in.voters.size();
}

/// The nodes of one zone, and the other nodes.
struct zone_split {
  std::vector<member_id> inside = {};
  std::vector<member_id> outside = {};
};

/// Draws the zones of the nodes. The zones differ in size, and some nodes name none.
class random_zones {
public:
  random_zones(const run_plan& plan, simulated_cluster& run, random_stream random)
      : run_{run}, random_{random} {
    for (std::size_t i = 0; i < plan.zones; ++i)
      names_.push_back(i == 0 && random_.chance(0.2) ? "" : "z" + std::to_string(i));
    for (std::size_t i = 1; is_used() && i <= plan.nodes; ++i)
      run_.zones["n" + std::to_string(i)] = random_.pick(names_);
  }

  [[nodiscard]] bool is_used() const { return !names_.empty(); }

  /// Divides the running nodes by the zone of `node`.
  [[nodiscard]] zone_split split_at(member_id node) const {
    zone_split result;
    for (const auto id : run_.nodes())
      (zone_of(id) == zone_of(node) ? result.inside : result.outside).push_back(id);
    return result;
  }

  /// Draws another zone for the next start of `node`, or has `node` request one for the leader.
  void rezone(member_id node) {
    const auto zone = random_.pick(names_);
    if (random_.chance(0.5))
      run_.zones[run_.life_of(node).self.name] = zone;
    else
      run_.give_order(node, prefer_leader_zone{zone});
  }

private:
  [[nodiscard]] const std::string& zone_of(member_id id) const {
    return run_.life_of(id).self.zone;
  }

  simulated_cluster& run_;
  random_stream random_;
  std::vector<std::string> names_;
};

} // namespace understudy::testing
