// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Determines the age of a node's data, for queries that the node serves locally.
///
/// The raft core keeps a `freshness`, and publishes its time as `core_view::fresh_at`. The other
/// components compute the age from that view: see calls/data_age.hpp.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>

namespace understudy {

/// An index that includes all entries which were committed by a time.
struct commit_report {
  log_index through = {};
  instant at = {};
};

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

} // namespace understudy
