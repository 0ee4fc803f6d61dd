// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Draws the build of each process, and the versions that the cluster is asked to use. A build is
/// named by its state machine version. Build 1 also has the protocol of the previous release.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/detail/base/core/log/recovered_members.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>

namespace understudy::testing {

/// Draws the build of each process that starts. The build knows at least the version used in its
/// own log, or it would not start. It may still meet a newer version later.
class random_updates {
public:
  /// Unless `wanted`, the run has one version and nothing is drawn. `may_lag` returns true if the
  /// cluster can do without a node, which may then start as an outdated build.
  random_updates(bool wanted, simulated_cluster& run, random_stream random,
                 std::function<bool(member_id)> may_lag)
      : run_{run}, random_{random}, may_lag_{std::move(may_lag)}, wanted_{wanted} {
    if (!wanted)
      return;
    run_.build = [this](member_id id, const recovered_state& kept) {
      return next_build(id, newest_configuration(kept).content.get());
    };
    run_.protocol
        = [](const member& m) { return m.machine_version > 1 ? protocol_newest : protocol_oldest; };
  }

  random_updates(const random_updates&) = delete;
  random_updates& operator=(const random_updates&) = delete;

  /// Makes all later processes start as the newest build.
  void stop() { over_ = true; }

  /// Requests a newer version, even if some nodes do not know it.
  void order_one(member_id at) {
    run_.give_order(at, use_machine_version{random_.between(2u, newest)});
    if (random_.chance(0.5))
      run_.give_order(at, use_protocol_version{});
  }

  /// Returns true if a running node does not know a version in use.
  [[nodiscard]] bool is_outdated(member_id id) const {
    return wanted_ && run_.runs(id) && known_to(id) < used();
  }

  /// Returns true if the roster shows the wrong state machine version for a running node.
  [[nodiscard]] bool is_misrepresented(const member& shown) const {
    return shown.machine_version != known_to(shown.id);
  }

private:
  static constexpr std::uint32_t newest = 3;

  [[nodiscard]] std::uint32_t known_to(member_id id) const {
    return run_.part<replica>(id).knows();
  }

  /// Returns the oldest build that knows the versions in use.
  [[nodiscard]] static std::uint32_t needed_for(const configuration& in) {
    return std::max(in.machine_version, in.protocol_version > protocol_oldest ? 2u : 1u);
  }

  /// Returns the oldest build for the committed configuration of the first cluster.
  [[nodiscard]] std::uint32_t used() const {
    const auto& clusters = run_.rules().clusters();
    if (clusters.empty())
      return 1;
    const auto& committed = run_.rules().past(clusters.front()).configurations();
    return committed.empty() ? 1 : needed_for(*committed.back().content);
  }

  [[nodiscard]] std::uint32_t next_build(member_id id, const configuration* remembered) {
    std::uint32_t least = 1;
    const auto raise
        = [&](const configuration* in) { least = std::max(least, in ? needed_for(*in) : 1); };
    raise(remembered);
    if (run_.rules().clusters().empty())
      return std::max(least, random_.between(1u, newest - 1)); // leaves a version to update to
    if (over_ || random_.chance(0.7))
      return newest;
    if (!may_lag_(id))
      for (const auto other : run_.nodes())
        raise(run_.look(other).newest.content);
    return random_.between(least, newest);
  }

  simulated_cluster& run_;
  random_stream random_;
  std::function<bool(member_id)> may_lag_;
  bool wanted_;
  bool over_ = false;
};

} // namespace understudy::testing
