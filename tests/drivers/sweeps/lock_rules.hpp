// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the changes of a `lock_machine` against the commands that were sent (I8, I17).

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/testing/simulator/history.hpp>

#include "drivers/sweeps/change_book.hpp"
#include "drivers/sweeps/lock_counters.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace understudy::testing {

/// A command to take a lock, as its caller knows it.
struct lock_request {
  member_id at = {};
  std::uint64_t start = 0; ///< `incarnation::starts` of the node `at`; 0: it is a client
  instant sent = {};
  interval ttl{0};
  bool is_refused = false; ///< the caller was told that the command was not applied
};

/// Follows the changes of one cluster in log order. Throws `invariant_violated`.
class lock_rules {
public:
  /// `fastest_permille` is the rate of the fastest clock; none if clocks may jump.
  lock_rules(const std::vector<lock_request>& requests,
             std::optional<std::int64_t> fastest_permille, lock_counters& counters)
      : requests_{requests}, fastest_permille_{fastest_permille}, counters_{counters} {}

  void check(const change_book& changes) {
    using kind = made_change::kind;
    for (const auto& [index, made] : changes.all()) {
      at_ = index;
      require(!ended_.contains(made.change.session), "I17",
              "applies a command of an ended session");
      for (const auto result : made.change.results)
        if (made.change.what == kind::grant)
          grant(result, made.change);
        else if (made.change.what == kind::expiry)
          expire(result, made);
        else if (made.change.what == kind::session_end)
          end_session({result});
    }
  }

private:
  void grant(std::uint64_t request, const made_change& made) {
    require(!requests_.at(request).is_refused, "I8", "applies a command that was refused");
    require(granted_.insert(request).second, "I8", "applies a command again");
    held_.emplace(request, made);
    ++counters_.grants;
  }

  void expire(std::uint64_t request, const change_book::record& made) {
    const auto& asked = requests_.at(request);
    const auto lock = held_.extract(request);
    require(!lock.empty(), "I17", "ends a lock that is not held");
    require(made.change.stamp >= lock.mapped().stamp + asked.ttl, "I17",
            "ends a lock before its deadline");
    ++counters_.expired;
    if (!fastest_permille_)
      return;
    require((made.first_made - asked.sent) * *fastest_permille_ >= asked.ttl * 1'000, "I17",
            "ends a lock before its time has passed on any clock");
    ++counters_.timed;
  }

  void end_session(session_id id) {
    require(ended_.insert(id).second, "I17", "ends a session again");
    counters_.released
        += std::erase_if(held_, [&](const auto& one) { return one.second.session == id; });
  }

  void require(bool holds, const char* rule, const char* otherwise) const {
    if (!holds)
      throw invariant_violated{rule, {}, "entry " + std::to_string(at_.value) + " " + otherwise};
  }

  const std::vector<lock_request>& requests_;
  std::optional<std::int64_t> fastest_permille_;
  lock_counters& counters_;
  log_index at_ = {};
  std::set<std::uint64_t> granted_;
  std::map<std::uint64_t, made_change> held_; ///< the grant of each lock, by its request
  std::set<session_id> ended_;
};

} // namespace understudy::testing
