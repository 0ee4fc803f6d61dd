// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides whether an attempt without a reply shows that a client's node has failed.
///
/// One such attempt proves little if its deadline was short. A session query proves little too,
/// because it may wait for an entry that does not exist yet.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>

#include <algorithm>
#include <chrono>
#include <map>

namespace understudy::detail {

/// Not thread-safe: part of a client.
class silence_watch {
public:
  /// Records any reply, even an error or a late one.
  void heard(member_id from) { silent_at_.erase(from); }

  /// Records that `node` has not replied to a request. Returns true if it has also missed a reply
  /// before `sent_at`, and has sent nothing since.
  bool missed(member_id node, instant sent_at, instant now) {
    const auto [found, is_first] = silent_at_.try_emplace(node, now);
    if (is_first || sent_at < found->second)
      return false;
    found->second = now;
    return true;
  }

  /// Returns true if `node` has recently missed a reply, and has sent nothing since.
  [[nodiscard]] bool avoids(member_id node, instant now) const {
    const auto found = silent_at_.find(node);
    return found != silent_at_.end() && now < found->second + avoid_for;
  }

  /// Drops the records of the nodes for which `is_known` is false.
  void keep_only(auto is_known) {
    std::erase_if(silent_at_, [&](const auto& one) { return !is_known(one.first); });
  }

  /// Records that a call has expired at the client's node. Returns the time for which that node has
  /// failed to serve such calls.
  [[nodiscard]] interval expired(instant sent_at, instant now) {
    unserved_since_ = std::min(unserved_since_, sent_at);
    return now - unserved_since_;
  }

  /// Restarts the time of `expired`, because the client has a new node or a result from the leader.
  void served() { unserved_since_ = instant::max(); }

private:
  static constexpr interval avoid_for = std::chrono::seconds{30};

  std::map<member_id, instant> silent_at_;
  instant unserved_since_ = instant::max();
};

} // namespace understudy::detail
