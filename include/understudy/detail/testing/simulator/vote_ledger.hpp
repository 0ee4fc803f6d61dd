// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/ballot.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/testing/simulator/history.hpp>

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Records every vote that the messages of a cluster grant.
class vote_ledger {
public:
  /// Records that `voter` sent its vote to `candidate`. Checks that it votes for one candidate per
  /// term, and only after storing the vote (I1b). `stored` is the ballot in its store.
  void granted(member_id voter, member_id candidate, term_number term, ballot stored) {
    auto& here = votes_[term];
    for (const auto& given : here)
      if (given.voter == voter && given.candidate != candidate)
        throw invariant_violated{"I1b", voter, formatted("a second vote in term {}", term.value)};
    if (stored != ballot{term, candidate})
      throw invariant_violated{
          "I1b", voter, formatted("a vote in term {} is sent before it is stored", term.value)};
    here.push_back({voter, candidate});
  }

  /// Returns true if `voter` has sent its vote to `candidate` in `term`.
  [[nodiscard]] bool has(member_id voter, member_id candidate, term_number term) const {
    const auto here = votes_.find(term);
    return here != votes_.end() && std::ranges::any_of(here->second, [&](const vote& v) {
             return v.voter == voter && v.candidate == candidate;
           });
  }

private:
  struct vote {
    member_id voter;
    member_id candidate;
  };

  std::map<term_number, std::vector<vote>> votes_;
};

} // namespace understudy::testing
