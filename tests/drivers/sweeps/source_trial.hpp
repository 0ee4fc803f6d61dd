// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Starves the followers of a cluster at rest, or hides them from the listeners.
///
/// Each node must report the true age of its data (I26), and each listener must find the source
/// that has the data (L10).

#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace understudy::testing {

/// One trial. It needs three voters and a listener, and all members must run.
class source_trial {
public:
  source_trial(simulated_cluster& run, random_stream random)
      : run_{run}, random_{random}, leader_{run.leader()} {}

  /// Returns false if the cluster does not suit the trial.
  bool execute() {
    const auto& in = *run_.look(leader_).newest.content;
    for (const auto& m : in.members) {
      if (!run_.runs(m.id))
        return false;
      if (m.id != leader_)
        (has_vote(in, m.id) ? followers_ : listeners_).push_back(m.id);
    }
    if (followers_.size() < 2 || listeners_.empty())
      return false;
    random_.chance(0.5) ? starve(random_.pick(followers_)) : hide_followers();
    return true;
  }

private:
  /// Lets only heartbeats reach `victim`, and makes it the only source of the listeners.
  void starve(member_id victim) {
    const auto rule
        = run_.net().drop([this, victim](member_id from, member_id to, const peer_message& what) {
            const auto* append = what.as<append_entries>();
            if (what.is<pull_reply>())
              return from != victim;
            if (!append)
              return what.is<install_snapshot>();
            // A heartbeat from the leader would tell a listener the true commit index.
            return to == victim ? !append->entries.empty() : std::ranges::contains(listeners_, to);
          });
    const auto written = write();
    const auto least = 2 * run_.options().core.election_timeout_max;
    run_.run_for(2 * least); // the margin covers one election timeout, and slow clocks
    for (const auto id : run_.nodes())
      run_.call(id, query{encode_query<tally>(tally::count{}), consistency::local},
                [=](const expected<reply>& r) {
                  if (r && r->index < written && r->age < least)
                    throw invariant_violated{"I26", id, "old data has an age of " + in_ms(r->age)};
                });
    run_.run_for(least);
    run_.net().lift(rule);
  }

  /// Drops the replies of all sources but the leader.
  void hide_followers() {
    const auto rule = run_.net().drop([this](member_id from, member_id, const peer_message& what) {
      return what.is<pull_reply>() && from != leader_;
    });
    const auto written = write();
    const auto& o = run_.options().puller;
    const auto round = (o.source_timeout + o.idle_wait) * (std::ssize(followers_) + 2);
    const auto has_it = [&](member_id id) { return run_.look(id).commit >= written; };
    if (!run_.run_until([&] { return std::ranges::all_of(listeners_, has_it); },
                        2 * round + o.backoff_max))
      run_.fail_run("L10", "a listener does not pull from the only source that replies");
    run_.net().lift(rule);
  }

  /// Returns the index of a new command, once it is acknowledged; 0 if it has failed.
  [[nodiscard]] log_index write() {
    const auto id = run_.call(leader_, command{.body = encode_command<tally>(tally::bump{key})});
    run_.run_until([&] { return run_.answer(id).has_value(); }, std::chrono::minutes{1});
    return run_.answer(id).value_or(reply{}).value_or(reply{}).index;
  }

  static constexpr std::uint64_t key = tally::noted_versions - 1; ///< the counter of no caller

  simulated_cluster& run_;
  random_stream random_;
  member_id leader_;
  std::vector<member_id> followers_;
  std::vector<member_id> listeners_;
};

} // namespace understudy::testing
