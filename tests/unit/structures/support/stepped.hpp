// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Applies commands to a structure without a cluster. The test moves log time and makes the ticks.

#include <understudy/core/machine_time.hpp>
#include <understudy/machine.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace structure_support {

template <class Structure> struct stepped {
  /// Applies a command in an entry of its own.
  template <class Command> typename Command::reply apply(const Command& what) {
    ++now.index;
    return machine.apply(what, now);
  }

  /// Returns the reason for which a command is refused. The command must change nothing.
  template <class Command> std::string refusal_of(const Command& what) {
    const auto before = understudy::wire::encode(machine);
    try {
      apply(what);
    } catch (const understudy::refusal& refused) {
      CHECK(understudy::wire::encode(machine) == before);
      return refused.what();
    }
    return "";
  }

  template <class Command> bool is_refused_for(std::string_view reason, const Command& what) {
    return refusal_of(what).find(reason) != std::string::npos;
  }

  void pass(understudy::interval time) { now.stamp = now.stamp + time; }

  /// Handles as many deadlines as one entry does, and returns their results.
  auto tick() {
    ++now.index;
    std::vector<decltype(machine.expire(now))> results;
    while (machine.due() && *machine.due() <= now.stamp
           && results.size() < understudy::expiries_per_entry)
      results.push_back(machine.expire(now));
    return results;
  }

  /// Replaces the state machine by one that is loaded from its snapshot.
  void reload() {
    machine = understudy::wire::decode<Structure>(understudy::wire::encode(machine).view()).value();
    if constexpr (understudy::version_of<Structure> > 1)
      machine.use_version(version);
  }

  void use_version(std::uint32_t next) { machine.use_version(version = next); }

  Structure machine = {};
  understudy::applied_at now = {};
  std::uint32_t version = 1;
};

} // namespace structure_support
