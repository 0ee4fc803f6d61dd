// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records the changes that the state machines of a run make, as they report them. Replies,
/// deadlines and watchers are checked against this record.

#include <understudy/core/ids.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/time.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

namespace understudy::testing {

/// The effect of one entry on the state machine.
struct made_change {
  enum class kind : std::uint8_t { bump, grant, expiry, session_end };

  kind what = kind::bump;
  log_time stamp = {};
  session_id session = {}; ///< of a command
  /// The new count, the requests whose locks began or expired, or the sessions that ended.
  std::set<std::uint64_t> results = {};

  friend bool operator==(const made_change&, const made_change&) = default;
};

/// The changes of one cluster. All nodes report to the same book.
class change_book {
public:
  struct record {
    made_change change = {};
    instant first_made = {}; ///< the run time at which the first node made the change
  };

  explicit change_book(std::function<instant()> clock) : clock_{std::move(clock)} {}

  /// Records one result of an entry. Idempotent.
  void add(const applied_at& at, made_change::kind what, std::uint64_t result) {
    if (at.index <= origin_)
      return;
    const record first{{what, at.stamp, at.session}, clock_()};
    all_.try_emplace(at.index, first).first->second.change.results.insert(result);
  }

  /// Forgets all changes, because a recovered cluster begins after `origin`.
  void begin_after(log_index origin) {
    origin_ = origin;
    all_.clear();
  }

  [[nodiscard]] log_index origin() const { return origin_; }
  [[nodiscard]] const std::map<log_index, record>& all() const { return all_; }

private:
  std::function<instant()> clock_;
  log_index origin_ = {};
  std::map<log_index, record> all_;
};

} // namespace understudy::testing
