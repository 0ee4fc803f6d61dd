// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines what a host knows about a name, and the lanes in which its messages wait.

#include <understudy/detail/named/host/phases.hpp>
#include <understudy/detail/named/host/slots.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace understudy::structures::detail {

struct active_name;
using name_list = std::list<active_name>;
using name_place = name_list::iterator;

/// The messages of one kind and type, either with or without a caller, and either suspect or not.
/// Lanes take turns for each scarce resource, so a backlog delays only its own lane.
struct mail_lane {
  /// The turns that the host has skipped, because the lane was full.
  struct gap {
    mail::turn_number after = {};
    mail::turn_number through = {};
  };

  const failure_policy* policy = nullptr;
  std::array<name_list, lane_phase_count> queues = {};
  std::array<bool, lane_phase_count> takes_turns = {};
  std::optional<gap> skipped = {};
  bool has_callers = false;
  std::size_t running = 0;
  std::size_t served = 0;   ///< names that count towards `active_max`
  std::size_t prepared = 0; ///< served names whose handlers have yet to begin

  interval cost = thread_slice;      ///< an estimate of the time for which a handler holds a thread
  interval charged{0};               ///< the costs of its handlers in the present round
  instant warns_at = instant::min(); ///< the earliest time of the next warning about a slow handler
};

/// The first message of a mailbox.
struct held_message {
  mail::timed_work work;
  mail_lane* lane = nullptr;
  instant aged = {};          ///< the time to which `work.age` refers
  bool is_allowed = false;    ///< it may begin without a claim
  std::uint32_t taken_in = 0; ///< the version of the kinds when the host took it
};

struct ended_message {
  mail::timed_result result;
  instant began;
  instant ended;
};

/// The data of a name that lasts for one message and its followers.
struct attempt_data {
  std::optional<std::optional<mail::payload>> loaded = {}; ///< the state for its next actor
  interval charge{0};                                      ///< its part of `mail_lane::charged`
  std::uint64_t round = 0;                                 ///< in which `charge` counts
  bool has_returned = false;
  bool has_waited = false;  ///< for a thread of its pool, or for its promise
  bool is_repeated = false; ///< a host may have begun the handler of its first message before
  bool is_on_trial = false;
  bool goes_alone = false;               ///< the cluster has refused a batch with its command
  instant began = {};                    ///< of the open message
  std::vector<ended_message> ended = {}; ///< in the order of the mailbox
  std::string next_page = {};            ///< the key from which it loads its entries
};

struct active_name {
  mail::address name;
  host_slot* home = nullptr;
  name_phase in = name_phase::idle;
  instant since = {};
  std::size_t asked = 0; ///< its position in the open call of its phase, from 1
  interval paused{0};    ///< time for which the process stood still during its running handler
  std::uint64_t failed_drains = 0; ///< of its slot, at the start of its running handler
  bool is_always_on = false;
  bool is_paused = false;
  bool is_large = false; ///< the host has warned that its state nears the limit
  std::unique_ptr<mail::activation> actor = nullptr;
  generation actor_number = {};
  std::uint32_t actor_struct = 0; ///< see `failure_policy::struct_in`
  bool is_new = false;            ///< the actor has concluded no message
  bool has_state = false;         ///< the actor has loaded or committed a state
  /// Outlasts an actor, so that a failure loads no entries. Each load compares their digest.
  entry_store entries = {};
  mail::message_number last_begun = {};
  mail::turn_number newest = {};
  std::uint32_t delayed = 0; ///< messages in a row that have long waited for earlier commits

  std::optional<held_message> current = {};
  std::optional<held_message> next = {}; ///< can arrive before the reply to `finish`
  attempt_data attempt = {};

  [[nodiscard]] bool is(name_phases::phase_set group) const { return group.has(in); }
  /// Returns true if no further handler of this name may begin here.
  [[nodiscard]] bool is_barred() const { return home->closes || is_paused; }
  [[nodiscard]] bool awaits_certainty() const {
    return home->is_doubted && home->doubters.contains(name);
  }
  /// Returns the current message for position 0, and otherwise one of its followers.
  [[nodiscard]] const mail::timed_work& work_at(std::size_t position) const {
    return position == 0 ? current->work : current->work.followers.at(position - 1);
  }
  /// Returns the first message without a result.
  [[nodiscard]] const mail::timed_work& open_work() const { return work_at(attempt.ended.size()); }
  /// Returns the first phase of the current message.
  [[nodiscard]] name_phase queue() const {
    const auto& work = current->work;
    const bool needs_trial = work.is_lone_trial || work.is_suspect;
    return awaits_certainty() ? name_phase::withheld
           : needs_trial      ? name_phase::suspect
                              : name_phase::waiting;
  }
};

} // namespace understudy::structures::detail
