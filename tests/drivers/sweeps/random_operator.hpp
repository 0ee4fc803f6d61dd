// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Simulates an operator who sends admin requests at the worst times.

#include <understudy/detail/testing/simulator/membership_rules.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>

#include <algorithm>
#include <functional>
#include <set>

namespace understudy::testing {

/// Makes nodes leave, evicts and pins them, transfers leadership, changes the settings and requests
/// snapshots.
///
/// It avoids taking one node's vote while another voter is dead. A leader that has not noticed the
/// death would begin a change that no node could complete if the leader failed too.
class random_operator {
public:
  /// Returns true if the cluster can do without a node. Must be set.
  std::function<bool(member_id)> may_go = {};

  random_operator(simulated_cluster& run, random_stream random) : run_{run}, random_{random} {}

  /// Makes a node leave if other nodes can take over. Returns true if they can.
  bool leave_one(member_id who) {
    const auto& clusters = run_.rules().clusters();
    if (!may_go(who) || clusters.empty()
        || run_.rules().past(clusters.front()).configurations().empty())
      return false;
    const auto& committed = run_.rules().past(clusters.front()).configurations().back();
    const auto others = std::ranges::count_if(detail::ranked(*committed.content), [&](member_id m) {
      return m != who && run_.runs(m) && !leaving_.contains(m);
    });
    if (others < 2)
      return false;
    leaving_.insert(who);
    on_the_way_out_.insert(who);
    // Uses the default time limit or a shorter one.
    run_.leave(who, random_.chance(0.5) ? interval{}
                                        : random_.between(std::chrono::milliseconds{10},
                                                          run_.options().membership.leave_limit));
    return true;
  }

  /// Sends a random admin request to the node `at`. Returns true if it sent one. Evicted nodes are
  /// restarted when the faults are over.
  bool give_order(member_id at) {
    const auto nodes = run_.nodes();
    const auto whom = random_.pick(nodes);
    const auto what = random_.below(7);
    if (what < 2 && !may_go(whom))
      return false;
    switch (what) {
    case 0:
      on_the_way_out_.insert(whom);
      run_.give_order(at, mark_member{whom, standing::evicted});
      break;
    case 1:
      pinned_.insert(whom);
      run_.give_order(at, pin_member{whom, true});
      break;
    case 2:
      run_.give_order(at, set_rules{other_rules()});
      break;
    case 3:
    case 4:
      run_.give_order(at, transfer_leadership{random_.chance(0.5) ? whom : member_id{}});
      break;
    case 5:
      run_.snapshot_now(at);
      break;
    default: // pins must be short, or no node is left to vote
      unpin_all(at);
    }
    return true;
  }

  /// Evicts a node whose leave timed out, so that another node takes its seat. The node keeps
  /// running while it is needed.
  void see_to_end_of(member_id who) {
    const auto is_done = [&](member_id id) {
      return run_.part<monitor>(id).status().leaving == leave_step::ended;
    };
    if (!is_done(who))
      return;
    for (const auto at : run_.nodes())
      if (!is_done(at))
        return run_.give_order(at, mark_member{who, standing::evicted});
  }

  /// Returns true if a request to take this node's vote was sent. It may still be in flight.
  [[nodiscard]] bool wants_out(member_id who) const {
    return on_the_way_out_.contains(who) || pinned_.contains(who);
  }

  /// To be called when no admin request is in flight. Nodes that are not marked by now stay.
  void give_up_orders() { on_the_way_out_.clear(); }

  void unpin_all(member_id at) {
    pinned_.clear();
    for (const auto id : run_.nodes())
      run_.give_order(at, pin_member{id, false});
  }

private:
  settings other_rules() {
    auto rules = run_.options().rules;
    rules.max_voters = random_.between(1u, 5u);
    rules.min_voters = random_.between(1u, rules.max_voters);
    if (rules.lease_ms > 0 && random_.chance(0.5))
      rules.lease_ms = random_.chance(0.5) ? 0u : random_.between(1u, rules.lease_ms);
    return rules;
  }

  simulated_cluster& run_;
  random_stream random_;
  std::set<member_id> leaving_;
  std::set<member_id> on_the_way_out_;
  std::set<member_id> pinned_;
};

} // namespace understudy::testing
