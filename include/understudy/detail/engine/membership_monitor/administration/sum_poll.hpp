// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Counts the voters that agree on one kind of digest, of the replies or of the states.
///
/// A voter that has copied its state after the first difference only repeats its source. So it has
/// a say against a member only if it has copied before that member last agreed. A member that is a
/// later copy itself also yields to the voters that have had the time to find a dispute, and have
/// none.

#include <understudy/core/configuration.hpp>
#include <understudy/core/divergence.hpp>
#include <understudy/core/state_verdict.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <utility>
#include <vector>

namespace understudy::detail {

class sum_poll {
public:
  /// Time after which a reply no longer counts, because its sender may run another build by now.
  static constexpr interval reply_time = std::chrono::seconds{3};

  struct difference {
    divergence range;
    log_index agreed;    ///< the last entry at which both are known to agree
    log_index copied_at; ///< of the peer
    instant since;
    bool is_open = true; ///< it is not yet known that the peer is the wrong one
  };

  /// The member that counts.
  struct counter {
    member_id self;
    witness own;
    const configuration& roster;
    instant now;
  };

  /// Returns true if the difference from that peer is new. A difference without a peer stands for
  /// one from before a restart.
  bool add(const difference& found) {
    const auto [place, is_new] = differences_.try_emplace(found.range.peer, found);
    if (found.agreed < place->second.range.last) // older samples have narrowed the range
      place->second.agreed = std::max(place->second.agreed, found.agreed);
    return is_new;
  }

  /// Takes the sums of a peer. All peers must reply for the same indexes.
  void hear(member_id from, const witness& who, std::vector<sum_pair> sums, instant now) {
    replies_[from] = {now, who, std::move(sums)};
    if (const auto* known = difference_from(from); known && agreeing(from, known->range.last))
      differences_.erase(from);
  }

  /// Forgets old replies and former members, and closes the differences that are decided.
  void update(const counter& by) {
    std::erase_if(replies_, [&](const auto& one) { return by.now - one.second.at > reply_time; });
    for (auto& [peer, one] : differences_)
      one.is_open = one.is_open && !is_wrong(peer) && !is_confirmed(one, by);
    std::erase_if(differences_, [&](const auto& one) {
      return one.first ? !find(by.roster, one.first) : !one.second.is_open;
    });
  }

  /// Returns a difference from a majority of the voters, or null.
  [[nodiscard]] const difference* from_majority(const counter& by) const {
    for (const auto& [peer, one] : differences_)
      if (const auto* reply = reply_of(peer))
        for (const auto& at : reply->sums)
          if (at.own != at.theirs && outvotes(at, by))
            return &one;
    return nullptr;
  }

  /// Returns a difference from a member whose side the operator has picked, or null.
  [[nodiscard]] const difference* from_trusted() const {
    for (const auto& [peer, one] : differences_)
      if (const auto* reply = reply_of(peer); reply && reply->who.is_trusted)
        return &one;
    return nullptr;
  }

  [[nodiscard]] const difference* difference_from(member_id peer) const {
    const auto found = differences_.find(peer);
    return found == differences_.end() ? nullptr : &found->second;
  }

  /// Returns the open difference that begins first, or null.
  [[nodiscard]] const difference* first_open() const {
    const difference* first = nullptr;
    for (const auto& [peer, one] : differences_)
      if (one.is_open && (!first || one.agreed < first->agreed))
        first = &one;
    return first;
  }

  /// Returns the report of `peer` if it has a sum for the entry `from` or a later one.
  [[nodiscard]] const witness* knowing(member_id peer, log_index from) const {
    const auto* reply = reply_of(peer);
    return reply && !reply->sums.empty() && reply->sums.back().index >= from ? &reply->who
                                                                             : nullptr;
  }

  /// Returns what `knowing` does, if that sum is equal to this node's.
  [[nodiscard]] const witness* agreeing(member_id peer, log_index from) const {
    const auto* who = knowing(peer, from);
    return who && reply_of(peer)->sums.back().own == reply_of(peer)->sums.back().theirs ? who
                                                                                        : nullptr;
  }

  [[nodiscard]] bool has_differences() const { return !differences_.empty(); }

  void append_to(std::vector<divergence>& all) const {
    for (const auto& [peer, one] : differences_)
      if (peer)
        all.push_back(one.range);
  }

private:
  struct peer_reply {
    instant at;
    witness who;
    std::vector<sum_pair> sums; ///< by index
  };

  [[nodiscard]] static std::size_t majority_of(const counter& by) {
    return by.roster.voters.size() / 2 + 1;
  }

  [[nodiscard]] const peer_reply* reply_of(member_id peer) const {
    const auto found = replies_.find(peer);
    return found == replies_.end() ? nullptr : &found->second;
  }

  [[nodiscard]] bool is_wrong(member_id peer) const {
    const auto* reply = reply_of(peer);
    return reply && reply->who.verdict == state_verdict::wrong;
  }

  /// Returns true if a majority with a say has the peer's sum of `at`.
  [[nodiscard]] bool outvotes(const sum_pair& at, const counter& by) const {
    const auto is_same
        = [&](const sum_pair& one) { return one.index == at.index && one.theirs == at.theirs; };
    const auto* earlier = difference_from({});
    auto agreed = earlier ? earlier->agreed : log_index{};
    std::vector<member_id> group;
    for (const auto id : by.roster.voters)
      if (const auto* reply = reply_of(id); reply && difference_from(id) && !is_wrong(id)
                                            && std::ranges::any_of(reply->sums, is_same)) {
        agreed = std::max(agreed, difference_from(id)->agreed);
        group.push_back(id);
      }
    const auto has_say = [&](member_id id) {
      const auto& who = reply_of(id)->who;
      return who.copied_at <= agreed
             || (who.copied_at <= by.own.copied_at && who.verdict == state_verdict::right
                 && by.now - difference_from(id)->since >= reply_time);
    };
    return std::cmp_greater_equal(std::ranges::count_if(group, has_say), majority_of(by));
  }

  /// Returns true if this node has the sum of a majority with a say, of all voters that are not
  /// wrong, or of a member that the operator has picked.
  [[nodiscard]] bool is_confirmed(const difference& of, const counter& by) const {
    const auto has_trust = [&](const auto& one) {
      return one.second.who.is_trusted && agreeing(one.first, of.range.last);
    };
    std::size_t with_say = 0;
    bool is_unanimous = true;
    for (const auto id : by.roster.voters) {
      const auto* who = id == by.self ? &by.own : agreeing(id, of.range.last);
      is_unanimous = is_unanimous && (who || is_wrong(id));
      if (who && who->verdict != state_verdict::wrong
          && who->copied_at <= std::max(of.agreed, of.copied_at))
        ++with_say;
    }
    return is_unanimous || with_say >= majority_of(by) || std::ranges::any_of(replies_, has_trust);
  }

  std::map<member_id, peer_reply> replies_;
  std::map<member_id, difference> differences_;
};

} // namespace understudy::detail
