// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides whether this node has lost its place in the cluster.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>

#include <optional>

namespace understudy {

/// Detects that this node has lost its place in the cluster.
///
/// A node keeps its place as long as it votes, even with a mark. If an earlier process of the node
/// asked to leave, this process votes until it is replaced, and then stops taking part.
class own_mark {
public:
  /// `resumes` is true if an earlier process had the same id.
  own_mark(member_id self, bool resumes) : self_{self}, resumes_{resumes} {}

  /// Updates the mark. A mark is from before this start if the log shows it before the node has
  /// caught up with its first leader.
  void update(const core_view& view) {
    if (!resumes_)
      return;
    const auto* own = view.newest.content ? find(*view.newest.content, self_) : nullptr;
    const bool leaves = own && own->status == standing::leaving;
    left_before_ = leaves && (left_before_ || !caught_up_);
    caught_up_ = caught_up_ || (view.leader && view.commit >= view.leader_commit);
  }

  /// Returns true if an earlier process asked to leave.
  [[nodiscard]] bool has_left_before() const { return left_before_; }

  /// Returns the reason why the node has lost its place; none if it has its place or is leaving.
  /// The configuration must be from after the node's entry.
  [[nodiscard]] std::optional<failure> loss(const configuration& committed) const {
    const auto* own = find(committed, self_);
    if (!own)
      return failure{errc::removed, "the cluster removed this node: restart it to rejoin"};
    if (own->status == standing::present || has_vote(committed, self_))
      return std::nullopt;
    if (own->status == standing::evicted)
      return failure{errc::removed, "the cluster evicted this node: restart it to rejoin"};
    return left_before_
               ? std::optional{failure{
                     errc::removed, "an earlier process of this node left: restart it to rejoin"}}
               : std::nullopt;
  }

private:
  member_id self_;
  bool resumes_;
  bool caught_up_ = false;
  bool left_before_ = false;
};

} // namespace understudy
