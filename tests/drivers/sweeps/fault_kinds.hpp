// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Faults of random runs, and how often they occur.
///
/// Each run omits some kinds and repeats others, because one fault can hide the effects of another.

#include <array>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <optional>
#include <string_view>

namespace understudy::testing {

/// Faults and other events of a random run.
enum class fault : std::uint8_t {
  crash = 0,           ///< a process ends; usually a new one replaces it
  pause = 1,           ///< a process is paused for a while
  one_way_cut = 2,     ///< a link loses all messages in one direction
  split = 3,           ///< the network splits into two parts
  bridge = 4,          ///< the network splits into two parts, which one node connects
  mesh = 5,            ///< only some links remain, chosen at random
  isolate_leader = 6,  ///< the leader loses all links
  swizzle = 7,         ///< nodes are cut off one by one, and reconnected in another order
  flap = 8,            ///< a link breaks and recovers again and again
  slow_link = 9,       ///< a link delays its messages
  bad_weather = 10,    ///< messages are lost, duplicated and delayed, until `fair_weather`
  clock_rate = 11,     ///< a clock runs at half to double speed for a while
  clock_jump = 12,     ///< a clock jumps ahead
  stall = 13,          ///< a component of a node, such as its disk, stalls for a while
  broken_machine = 14, ///< a state machine throws from now on; its node restarts later
  leave = 15,          ///< a node leaves the cluster
  order = 16,          ///< an operator sends an admin request
  fair_weather = 17,   ///< ends `bad_weather`
  heal = 18,           ///< restores all links
  power_cut = 19,      ///< some or all durable nodes end at once, and restart later
  broken_link = 20,    ///< two nodes lose their connection for a moment
  full_disk = 21,      ///< one or all disks are full for a while
  update = 22,         ///< a node restarts as another build, or the cluster uses a newer version
  stop = 23,           ///< one or more nodes stop in order, and restart later
  lose_zone = 24,      ///< all nodes of a zone are cut off or end, and return later
  rezone = 25,         ///< a node gets another zone for its next start, or the leader does
};

inline constexpr std::size_t fault_count = 26;

[[nodiscard]] constexpr std::string_view to_string(fault what) {
  constexpr std::array<std::string_view, fault_count> names{
      "crash",          "pause",     "one_way_cut",    "split",     "bridge",      "mesh",
      "isolate_leader", "swizzle",   "flap",           "slow_link", "bad_weather", "clock_rate",
      "clock_jump",     "stall",     "broken_machine", "leave",     "order",       "fair_weather",
      "heal",           "power_cut", "broken_link",    "full_disk", "update",      "stop",
      "lose_zone",      "rezone"};
  return names[static_cast<std::size_t>(what)];
}

/// Returns the fault with that name, if any.
[[nodiscard]] constexpr std::optional<fault> fault_named(std::string_view name) {
  for (std::size_t i = 0; i < fault_count; ++i)
    if (to_string(static_cast<fault>(i)) == name)
      return static_cast<fault>(i);
  return std::nullopt;
}

/// A number for each kind of fault.
class fault_table {
public:
  [[nodiscard]] std::uint64_t& operator[](fault what) {
    return values_[static_cast<std::size_t>(what)];
  }
  [[nodiscard]] std::uint64_t operator[](fault what) const {
    return values_[static_cast<std::size_t>(what)];
  }

  [[nodiscard]] std::uint64_t sum() const {
    return std::accumulate(values_.begin(), values_.end(), std::uint64_t{0});
  }

  /// Maps `ticket`, which is below `sum()`, to a kind. The numbers in the table are the weights.
  [[nodiscard]] fault drawn(std::uint64_t ticket) const {
    std::size_t i = 0;
    while (i + 1 < fault_count && ticket >= values_[i])
      ticket -= values_[i++];
    return static_cast<fault>(i);
  }

  fault_table& operator+=(const fault_table& other) {
    for (std::size_t i = 0; i < fault_count; ++i)
      values_[i] += other.values_[i];
    return *this;
  }

  friend bool operator==(const fault_table&, const fault_table&) = default;

private:
  std::array<std::uint64_t, fault_count> values_{};
};

} // namespace understudy::testing
