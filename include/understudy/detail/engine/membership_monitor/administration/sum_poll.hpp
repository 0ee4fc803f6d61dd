// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides by the sums of the voters whether this node has given wrong replies.
///
/// A node is wrong if a majority of the voters has another sum at one index. If no majority can
/// agree, the leader's sum counts. A silent voter may still complete a majority, so that rule waits
/// for it.

#include <understudy/core/divergence.hpp>
#include <understudy/core/time.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace understudy::detail {

class sum_poll {
public:
  /// Time for which a difference from the leader waits for silent voters.
  static constexpr interval silence_max = std::chrono::seconds{10};
  /// Time after which a reply no longer counts, because its sender may have stopped since.
  static constexpr interval reply_time = std::chrono::seconds{3};

  enum class verdict : std::uint8_t { open, against_majority, against_leader };

  void add(member_id from, bool leads, std::vector<sum_pair> sums, instant now) {
    std::erase_if(replies_, [&](const auto& one) { return now - one.second.at > reply_time; });
    if (replies_.empty())
      since_.reset();
    replies_[from] = {now, leads, std::move(sums)};
  }

  /// Call it after each `add`.
  [[nodiscard]] verdict decide(member_id self, member_id leader,
                               const std::vector<member_id>& voters, instant now) {
    const auto majority = voters.size() / 2 + 1;
    bool awaits_voters = false, lacks_majority = false, is_confirmed = false;
    for (const auto& [from, reply] : replies_)
      for (const auto& one : reply.sums) {
        if (one.own == one.theirs)
          continue;
        const bool is_leader = from == leader && reply.leads;
        auto [groups, silent] = count(one, self, voters);
        if (groups[one.theirs] >= majority)
          return verdict::against_majority;
        is_confirmed = is_confirmed || (is_leader && groups[one.own] >= majority);
        const auto can_win
            = [&, more = silent](const auto& g) { return g.second + more >= majority; };
        if (is_leader)
          (std::ranges::any_of(groups, can_win) ? awaits_voters : lacks_majority) = true;
      }
    if (is_confirmed || !(awaits_voters || lacks_majority)) {
      since_.reset();
      return verdict::open;
    }
    since_ = since_.value_or(now);
    return lacks_majority || now - *since_ >= silence_max ? verdict::against_leader : verdict::open;
  }

private:
  struct voter_reply {
    instant at;
    bool leads; ///< a stopped member replies only while it does not lead
    std::vector<sum_pair> sums;
  };

  /// Returns the number of voters with each sum at one index, and the number without a known sum.
  [[nodiscard]] std::pair<std::map<std::uint64_t, std::size_t>, std::size_t>
  count(const sum_pair& at, member_id self, const std::vector<member_id>& voters) const {
    std::map<std::uint64_t, std::size_t> groups;
    std::size_t silent = 0;
    for (const auto id : voters)
      if (const auto sum = id == self ? at.own : sum_of(id, at.index))
        ++groups[*sum];
      else
        ++silent;
    return {groups, silent};
  }

  [[nodiscard]] std::optional<std::uint64_t> sum_of(member_id who, log_index index) const {
    if (const auto found = replies_.find(who); found != replies_.end())
      for (const auto& one : found->second.sums)
        if (one.index == index)
          return one.theirs;
    return std::nullopt;
  }

  std::map<member_id, voter_reply> replies_;
  std::optional<instant> since_; ///< the leader has differed since then, without a majority
};

} // namespace understudy::detail
