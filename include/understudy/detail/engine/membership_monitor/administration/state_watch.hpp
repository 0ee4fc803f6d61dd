// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compares the digest of this node's state with the leader's, and has the leader begin
/// comparisons.
///
/// A difference stops no member, because `serialize` may include a cache or an order of its own.

#include <understudy/core/divergence.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::detail {

class state_watch {
public:
  /// `period` is the time between two comparisons. With 0, only an operator begins them.
  void pump(interval period, monitor_context s) {
    std::erase_if(found_, [&](const divergence& d) { return !find(s.roster(), d.peer); });
    last_at_ = last_at_.value_or(s.now);
    if (s.view.leads && period > interval{0} && s.roster().members.size() > 1) {
      if (s.now >= *last_at_ + period) {
        last_at_ = s.now;
        s.out.tell(local_call{.body = compare_states{}, .deadline = s.now + pause});
      }
      s.out.wake(*last_at_ + period);
    }
    if (s.view.leads || !s.view.leader || own_ == digest_sum{} || compared_in_ == s.view.term)
      return;
    if (s.now >= next_) {
      next_ = s.now + pause;
      s.out.send(s.view.leader, digest_report{.state = own_});
    }
    s.out.wake(next_);
  }

  void take(digest_sum own, instant now) {
    own_ = own;
    last_at_ = next_ = now;
    compared_in_ = {};
  }

  void heard(member_id from, const digest_report& theirs, monitor_context s) {
    if (!find(s.roster(), from) || theirs.state.index != own_.index)
      return;
    if (theirs.is_reply)
      compared_in_ = s.view.term;
    else
      s.out.send(from, digest_report{.is_reply = true, .state = own_});
    if (theirs.is_reply
        && theirs.state == own_) // the differences from earlier leaders are outdated
      return found_.clear();
    const bool is_known = std::ranges::count(found_, from, &divergence::peer) > 0;
    if (theirs.state == own_)
      std::erase_if(found_, [&](const divergence& d) { return d.peer == from; });
    if (theirs.state == own_ || is_known)
      return;
    found_.push_back({from, own_.index, own_.index});
    s.out.tell(node_event{.what = node_event::kind::diverged,
                          .who = from,
                          .index = own_.index,
                          .detail = text_of(found_.back(), s)});
  }

  /// Returns the digest of the newest comparison.
  [[nodiscard]] digest_sum own() const { return own_; }

  /// Returns at most one difference for each member.
  [[nodiscard]] const std::vector<divergence>& found() const { return found_; }

  /// Returns the first difference as a sentence, or an empty text.
  [[nodiscard]] std::string problem(const monitor_context& s) const {
    return found_.empty() ? "" : text_of(found_.front(), s);
  }

private:
  static constexpr interval pause = std::chrono::seconds{1};

  [[nodiscard]] static std::string text_of(const divergence& found, const monitor_context& s) {
    return s.label(s.self) + " and " + s.label(found.peer) + " have different states at entry "
           + std::to_string(found.first.value);
  }

  digest_sum own_ = {};
  term_number compared_in_ = {};        ///< the leader of this term has compared `own_`
  std::optional<instant> last_at_ = {}; ///< of the last comparison, or else of the start
  instant next_ = {};
  std::vector<divergence> found_ = {};
};

} // namespace understudy::detail
