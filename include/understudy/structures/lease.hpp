// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the terms that locks and queues share: holders, tokens and grants.

#include <understudy/core/ids.hpp>

#include <vector>

namespace understudy::structures {

/// Identifies the caller that holds a lock or a job, or waits for it. The caller draws the id at
/// random. A name is not enough, because a restarted process would inherit the lease of a process
/// that may still run. Use a new id after a release, because the release may be applied late.
using holder_id = identifier<struct holder_tag>;

/// Identifies one grant of a lock or a job. 0 stands for "none". A later grant has a higher token,
/// also after a restore from a backup. So a resource can refuse a previous holder.
using fencing_token = counter<struct fencing_tag>;

/// The waiters whose turn has come with one change, in the order of their arrival.
struct granted {
  std::vector<holder_id> holders = {};

  void add(const granted& later) {
    holders.insert(holders.end(), later.holders.begin(), later.holders.end());
  }

  friend bool operator==(const granted&, const granted&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(holders); }
};

// See lease_request.hpp.
template <class Key> struct lock_request;
template <class Key> struct job_request;

} // namespace understudy::structures
