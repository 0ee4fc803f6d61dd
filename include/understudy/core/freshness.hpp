// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Determines the age of a node's data, for queries that the node serves locally.
///
/// The raft core keeps a `freshness`, and publishes its time as `core_view::fresh_at`. The request
/// forwarder computes the age from that view.

#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>

#include <algorithm>

namespace understudy {

/// Bounds the age of the data on a node that does not lead.
///
/// Contact with a leader does not prove fresh data, because a node receives heartbeats even during
/// a snapshot transfer. So this class records when a leader reported a commit index, directly or to
/// a source. That time counts once this node has applied the index.
class freshness {
public:
  /// Records that everything up to `commit` was committed by `when`.
  void told(log_index commit, instant when, log_index applied) {
    this->applied(applied);
    if (waits_ || when <= at_)
      return; // track one report at a time, until its index is applied
    promised_ = commit;
    promised_at_ = when;
    waits_ = true;
    this->applied(applied);
  }

  /// Records that this node has applied everything up to `index`.
  void applied(log_index index) {
    if (waits_ && index >= promised_) {
      at_ = promised_at_;
      waits_ = false;
    }
  }

  /// Returns the latest time whose committed entries are all known to be applied.
  [[nodiscard]] instant at() const { return at_; }

private:
  instant at_ = {};
  log_index promised_;
  instant promised_at_ = {};
  bool waits_ = false;
};

/// Returns the time since the data was last up to date with the leader, or the maximum if it never
/// was. A leader that has lost the majority may be unaware of its successor for an election
/// timeout.
[[nodiscard]] inline interval data_age(const core_view& view, instant now) {
  if (view.leads)
    return interval{0};
  if (view.fresh_at == instant{})
    return interval::max();
  return std::max<interval>(interval{0}, now - view.fresh_at);
}

/// Returns true if `asked` is a local query and `age` exceeds its `age_max`.
[[nodiscard]] inline bool is_too_old(const query& asked, interval age) {
  return asked.consistency == consistency::local && asked.age_max > interval{0}
         && age > asked.age_max;
}

} // namespace understudy
