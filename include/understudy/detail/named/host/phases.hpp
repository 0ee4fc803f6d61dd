// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// States the phases of a name in its host, their groups, and the legal moves between them.
///
/// docs/internals/hosts.md has the same table, and explains it.

#include <cstddef>
#include <cstdint>
#include <initializer_list>

namespace understudy::structures::detail {

/// A base class that makes the phases visible.
struct name_phases {
  enum name_phase : std::uint8_t {
    // Each lane has a queue for these phases.
    waiting,
    suspect,
    ready,
    blocked,

    idle,
    resting,
    pausing,
    stopping,
    withheld,
    beginning,
    begun,
    claiming,
    loading,
    paging,
    running,
    concluded,
    finishing,
  };

  class phase_set {
  public:
    constexpr phase_set(std::initializer_list<name_phase> all) {
      for (const auto one : all)
        bits_ |= 1U << one;
    }
    [[nodiscard]] constexpr bool has(name_phase one) const { return (bits_ >> one & 1U) != 0; }
    [[nodiscard]] constexpr phase_set operator|(phase_set other) const {
      other.bits_ |= bits_;
      return other;
    }

  private:
    std::uint32_t bits_ = 0;
  };
};

using name_phase = name_phases::name_phase;

inline constexpr std::size_t lane_phase_count = 4;
inline constexpr std::size_t phase_count = 17;

/// Adds the groups of phases, and the table of moves.
struct phase_rules : name_phases {
  /// The name has no message, and takes one at once.
  static constexpr phase_set at_rest{idle, resting, pausing};
  /// Its message takes no place below `active_max` yet.
  static constexpr phase_set in_queue{waiting, suspect, withheld};
  /// Its message has a place, but its handler has yet to begin.
  static constexpr phase_set prepared{claiming, loading, paging, ready, blocked};
  /// Its actor has the message.
  static constexpr phase_set with_handler{running, blocked};
  /// Its result is on the way to the log, and only the verdict moves it.
  static constexpr phase_set with_result{concluded, finishing};
  /// Its actor runs code, which the host lets end.
  static constexpr phase_set in_actor{running, stopping};

  /// Returns the phases from which a name may enter `next`.
  [[nodiscard]] static constexpr phase_set sources_of(name_phase next) {
    switch (next) {
    case idle: // the name drops its message
      return at_rest | in_queue | prepared | in_actor | phase_set{beginning, begun, finishing};
    case resting:
    case pausing:
    case stopping:
      return {idle};
    case waiting:
    case suspect:
      return {idle, withheld};
    case withheld:
      return {idle, waiting, ready};
    case beginning:
      return {suspect};
    case begun:
      return {beginning};
    case claiming:
      return {waiting};
    case loading:
      return {idle, pausing, waiting, begun, claiming, loading, paging, ready, running, blocked};
    case paging:
      return {loading, paging};
    case ready:
      return {waiting, begun, claiming, loading};
    case running:
      return {ready, blocked};
    case blocked:
      return {running};
    case concluded:
      return {ready, running, blocked, finishing};
    case finishing:
      return {concluded};
    }
    return {};
  }

  /// A name that is always on loads its state without a message.
  [[nodiscard]] static constexpr bool needs_message(name_phase in) {
    return !(at_rest | phase_set{stopping, loading, paging}).has(in);
  }
};

} // namespace understudy::structures::detail
