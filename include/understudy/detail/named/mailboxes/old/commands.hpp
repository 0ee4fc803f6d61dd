// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the commands of `mailboxes` that only old logs contain.

#include <understudy/detail/named/mailboxes/host_requests.hpp>

#include <vector>

namespace understudy::structures::mail {

/// A `finish_submitting` without commands, timers and pauses.
struct finish {
  struct reply {
    std::vector<verdict> verdicts = {};
    template <class Archive> void serialize(Archive& archive) { archive(verdicts); }
  };
  std::vector<result> results = {};
  template <class Archive> void serialize(Archive& archive) { archive(results); }
};

/// A `finish_submitting` without commands.
struct finish_timed {
  static constexpr structure_version since{2};
  using reply = finish::reply;
  std::vector<timed_result> results = {};

  template <class Archive> void serialize(Archive& archive) { archive(results); }
};

/// Records that a host follows the rules of version 5. From version 6 on, `introduce` does that.
struct enlist {
  static constexpr structure_version since{5};
  using reply = bool; ///< false: the lease has ended
  fencing_token host = {};
  template <class Archive> void serialize(Archive& archive) { archive(host); }
};

} // namespace understudy::structures::mail
