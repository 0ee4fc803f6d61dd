// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines an accepted message, and its bytes in a snapshot.

#include <understudy/structures/mailboxes/requests.hpp>

#include <cstdint>
#include <string>

namespace understudy::structures::mail {

struct stored_message {
  letter what = {};
  holder_id caller = {}; ///< 0: the message needs no answer
  ticket request = {};
  message_number id = {};
  std::uint32_t attempts = 0; ///< that have failed; less than `tick_follows`
  bool is_suspect = false;

  // Only version 2 sets the next fields.
  std::string timer = {}; ///< the key; empty for any other message
  log_time arrived = {};  ///< in its mailbox
  /// The end of the pause of a first message. From version 6 on, also that of the delay of a
  /// message that is set aside.
  log_time resumes = {};
  std::uint64_t deferrals = 0;

  // Only version 5 sets the next fields, for a tick of a periodic timer.
  interval period{0};
  log_time beat = {};    ///< the time at which this tick is due
  bool is_spent = false; ///< the tick is set aside, and its timer has continued
  // Only version 6 sets the next field.
  std::string caller_name = {}; ///< see `named::caller`
  // Only version 7 sets the next field.
  interval time{0}; ///< `named::now`, since 1970. 0: it is not known yet. Once set, it stays

  /// The `request` of a message from `named::send`, from version 6 on.
  static constexpr ticket from_handler{UINT64_MAX};

  /// Marks `attempts` in a snapshot if the fields of version 2 follow.
  static constexpr std::uint32_t more_follows = std::uint32_t{1} << 31;
  /// Marks `attempts` in a snapshot if the fields of a tick follow those.
  static constexpr std::uint32_t tick_follows = std::uint32_t{1} << 30;

  /// Marks `deferrals` in a snapshot if `caller_name` follows the fields of version 2.
  static constexpr std::uint64_t name_follows = std::uint64_t{1} << 63;

  [[nodiscard]] std::uint64_t size() const {
    return what.size() + timer.size() + caller_name.size();
  }
  [[nodiscard]] bool pauses() const { return resumes != log_time{}; }
  [[nodiscard]] bool repeats() const { return period > interval{0} && !is_spent; }

  /// Makes the message of a timer an ordinary message, which no change of that timer removes.
  void leave_timer() {
    timer.clear();
    period = {};
    is_spent = false;
  }

  template <class Archive> void save(Archive& archive) const {
    const bool has_more = !timer.empty() || arrived != log_time{} || pauses() || deferrals > 0
                          || !caller_name.empty();
    const bool is_tick = period > interval{0};
    const std::uint32_t marked
        = attempts | (has_more ? more_follows : 0) | (is_tick ? tick_follows : 0);
    archive(what, caller, request, id, marked, is_suspect);
    const std::uint64_t marked_deferrals = deferrals | (caller_name.empty() ? 0 : name_follows);
    if (has_more)
      archive(timer, arrived, resumes, marked_deferrals);
    if (!caller_name.empty())
      archive(caller_name);
    if (is_tick)
      archive(period, beat, is_spent);
    understudy::detail::added_in_protocol<13>(archive, time);
  }

  template <class Archive> void load(Archive& archive) {
    archive(what, caller, request, id, attempts, is_suspect);
    if (attempts & more_follows)
      archive(timer, arrived, resumes, deferrals);
    if (deferrals & name_follows)
      archive(caller_name);
    deferrals &= ~name_follows;
    if (attempts & tick_follows)
      archive(period, beat, is_spent);
    understudy::detail::added_in_protocol<13>(archive, time);
    attempts &= ~(more_follows | tick_follows);
  }
};

} // namespace understudy::structures::mail
