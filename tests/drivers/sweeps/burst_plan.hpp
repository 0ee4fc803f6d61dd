// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes an overload of three durable voters and their listeners, and draws one from a seed.

#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/testing/simulator/simulation_options.hpp>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace understudy::testing::detail {

struct burst_plan {
  enum class limit : std::uint8_t {
    disk,
    link,
    machine,
    syncs, ///< a sync stores any amount, but takes 10 to 310 ms by chance
  };
  enum class entrance : std::uint8_t { leader, followers, listeners, all_nodes, clients };
  /// The callers. Except in a `flood`, they use HTTP, and each has one call at a time.
  enum class crowd : std::uint8_t {
    flood,    ///< offers `flood_share` of the capacity, whatever the replies are
    patient,  ///< waits for each reply, or for its `patience`
    sessions, ///< has a session for each caller
    readers,  ///< asks queries, of which a node runs `capacity` in a second
  };

  static constexpr std::size_t voters = 3;

  std::uint64_t seed = 1;
  limit bottleneck = limit::disk;
  entrance at = entrance::listeners;
  crowd callers = crowd::flood;
  std::size_t caller_count = 1'000;
  std::size_t value_bytes = 20'000;
  std::uint64_t capacity = 100;                    ///< calls a second that the bottleneck allows
  interval delay = std::chrono::microseconds{200}; ///< of a link, in one direction
  interval deadline = std::chrono::seconds{3};     ///< of each call
  interval patience{0}; ///< after which an HTTP caller hangs up and calls again; 0: never
  double flood_share = 10;
  std::size_t listeners = 2;
  bool has_windows = true;

  [[nodiscard]] simulation_options options() const {
    using namespace std::chrono_literals;
    simulation_options o{.rules = {.max_voters = voters}, .durable = 1};
    o.links = {.delay_min = delay, .delay_max = delay, .in_order = true};
    o.forwarder.wait_for_window = true;
    if (!has_windows) // the backlog of a window is a part of this time
      o.forwarder.suspect_after = 1h;
    auto& rates = o.pace.per_second;
    if (callers == crowd::readers) {
      rates.queries = capacity;
      return o;
    }
    rates.disk_bytes = bottleneck == limit::disk ? capacity * value_bytes : 0;
    rates.link_bytes = bottleneck == limit::link ? capacity * value_bytes : 0;
    rates.applies = bottleneck == limit::machine ? capacity : 0;
    return o;
  }
};

[[nodiscard]] inline burst_plan draw_burst(std::uint64_t seed) {
  using namespace std::chrono_literals;
  using enum burst_plan::crowd;
  auto random = random_stream{seed}.fork("burst");
  burst_plan plan{.seed = seed};
  plan.bottleneck = static_cast<burst_plan::limit>(random.below(3));
  const std::array crowds{flood, patient, sessions, patient, readers};
  const auto crowd = random.below(crowds.size());
  plan.callers = crowds.at(crowd);
  plan.at = static_cast<burst_plan::entrance>(random.below(plan.callers == flood ? 5 : 4));
  if (crowd == 1 && random.chance(0.5))
    plan.bottleneck = burst_plan::limit::syncs;
  const bool by_size
      = plan.bottleneck == burst_plan::limit::disk || plan.bottleneck == burst_plan::limit::link;
  plan.value_bytes = by_size ? random.between<std::size_t>(10'000, 50'000) : 10;
  // The first windows of all senders must fit into the deadline, and they count commands.
  plan.capacity = random.between<std::uint64_t>(200, 400) * (by_size ? 1 : 3);
  if (plan.callers == readers)
    plan.capacity = random.between<std::uint64_t>(20, 200);
  if (plan.bottleneck == burst_plan::limit::syncs)
    plan.caller_count = random.between<std::size_t>(100, 250);
  // With a late read index, readers go to the leader, whose refusals end as timeouts.
  plan.delay = random.chance(0.8) || plan.callers == readers ? 200us : 5ms;
  if (crowd == 3 || (plan.callers == readers && random.chance(0.5))) {
    plan.patience = random.between(1'000ms, 2'500ms);
    plan.deadline = 10s;
    if (random.chance(0.5)) // the line is hardly longer than the patience
      plan.caller_count = plan.capacity * static_cast<std::size_t>(plan.patience / 1ms) / 900;
  }
  return plan;
}

} // namespace understudy::testing::detail
