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
  std::uint32_t attempts = 0; ///< that have failed; less than `more_follows`
  bool is_suspect = false;

  // Only version 2 sets the next fields.
  std::string timer = {}; ///< the key; empty for any other message
  log_time arrived = {};  ///< in its mailbox
  log_time resumes = {};  ///< the end of the pause of a first message
  std::uint64_t deferrals = 0;

  /// Marks `attempts` in a snapshot if the fields of version 2 follow.
  static constexpr std::uint32_t more_follows = std::uint32_t{1} << 31;

  [[nodiscard]] std::uint64_t size() const { return what.size() + timer.size(); }
  [[nodiscard]] bool pauses() const { return resumes != log_time{}; }

  template <class Archive> void save(Archive& archive) const {
    const bool has_more = !timer.empty() || arrived != log_time{} || pauses() || deferrals > 0;
    const std::uint32_t marked = attempts | (has_more ? more_follows : 0);
    archive(what, caller, request, id, marked, is_suspect);
    if (has_more)
      archive(timer, arrived, resumes, deferrals);
  }

  template <class Archive> void load(Archive& archive) {
    archive(what, caller, request, id, attempts, is_suspect);
    if (attempts & more_follows)
      archive(timer, arrived, resumes, deferrals);
    attempts &= ~more_follows;
  }
};

} // namespace understudy::structures::mail
