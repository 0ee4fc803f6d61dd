// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides when a node with `found` set may found a cluster (S8, B1, B3, B9, B13).
///
/// Two clusters cannot be merged later. So a founder waits until every address of every seed has
/// replied, within the last second, that it knows no cluster. If several nodes want to found, the
/// one with the smallest id does, and the others wait for its cluster. Seeds report the founders
/// that ask them, so the founders need not know each other. A founder that learns of a cluster
/// enters it.
///
/// A seed's replies count only from two seconds after its first reply. By then the seed has
/// reported any founder that asked it earlier, or the cluster of that founder.
///
/// A node that awaits its bootstrap asks its seeds too, but does not count as a founder yet.

#include <understudy/core/errors.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/structure_check.hpp>
#include <understudy/detail/engine/membership_monitor/entering/seeds.hpp>
#include <understudy/detail/engine/membership_monitor/founding/bootstrap_advice.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Returns the first configuration of a new cluster, with `self` as the only member and voter. The
/// cluster starts with the newest versions that its founder knows.
[[nodiscard]] inline configuration first_configuration(const monitor_inputs& options,
                                                       random_source& random) {
  configuration first{.cluster = {}, .rules = options.rules, .members = {options.self}};
  while (!first.cluster)
    first.cluster = {random.next()};
  first.members.front().entered = log_index{1};
  first.members.front().status = standing::present;
  first.voters = {options.self.id};
  first.machine_version = options.self.machine_version;
  first.protocol_version = options.self.protocol_version;
  detail::count_from_one(first, options.types);
  if (options.types.list)
    first.layout = options.types.record_in(first.machine_version);
  return first;
}

/// Founders with recent contact.
class rival_founders {
public:
  void heard_of(member_id who, instant now) {
    forget_old(now);
    seen_.insert_or_assign(who, now);
  }

  /// Removes a founder whose process has ended or was replaced.
  void ended(member_id who) { seen_.erase(who); }

  /// Returns the founder with the smallest id; none if no founder has asked recently.
  [[nodiscard]] member_id first(instant now) {
    forget_old(now);
    return seen_.empty() ? member_id{} : seen_.begin()->first;
  }

private:
  static constexpr interval lasts
      = std::chrono::seconds{3}; ///< a founder asks each second at least

  void forget_old(instant now) {
    std::erase_if(seen_, [&](const auto& one) { return now - one.second > lasts; });
  }

  std::map<member_id, instant> seen_;
};

/// Asks the seeds of a founder whether they know a cluster.
class founding {
public:
  explicit founding(std::shared_ptr<const monitor_inputs> options) : options_{std::move(options)} {}

  /// Returns true if the node can found its cluster now. Until then it keeps asking all seeds.
  [[nodiscard]] bool ready(const seeds& seed_list, instant now, outbox& out) {
    if (began_ == instant{})
      began_ = now;
    const auto others = places_of_others(seed_list);
    bool all_free = true;
    for (const auto place : others) {
      auto& one = asked_[place];
      all_free = all_free && is_free(one, now) && one.answered - one.first >= confirmed_after;
      ask(place, one, now, out);
    }
    auto rival = rivals_.first(now);
    if (const auto named = named_.first(now); named && (!rival || named < rival))
      rival = named;
    const bool goes_first = !rival || options_->self.id < rival;
    const bool is_alone = !others.empty() || !seed_list.has_names() || now - began_ >= names_settle;
    if (all_free && goes_first && is_alone && !is_held_)
      return true;
    complain(seed_list, rival, now, out);
    out.wake(now + ask_every);
    return false;
  }

  /// Returns true while the node waits for an operator's request.
  [[nodiscard]] bool is_held() const { return is_held_; }

  /// Ends that wait. Fails unless all seeds have just replied that they know no cluster.
  [[nodiscard]] expected<void> release(const seeds& seed_list, instant now) {
    if (auto why = silence(seed_list, now); why.code != errc::none)
      return std::unexpected{std::move(why)};
    if (std::exchange(is_held_, false)) {
      asked_.clear(); // the seeds report other founders only to a founder
      obstacle_ = {};
    }
    return {};
  }

  /// Drops the replies from a seed's address, because another process runs there now.
  void replaced(member_id place) { asked_.erase(place); }

  /// Removes a founder whose process has ended or was replaced.
  void forget(member_id ended) { rivals_.ended(ended), named_.ended(ended); }

  /// Drops the last reply of `who` after its connection broke, because it may be out of date.
  void lost(member_id who, const seeds& seed_list) {
    for (auto& [place, one] : asked_)
      if (place == who || seed_list.known_as(place) == who)
        one = {};
  }

  /// Takes a reply from a node without a cluster, or with a cluster that is not confirmed yet.
  void heard(member_id from, const census_reply& reply, const seeds& seed_list, instant now) {
    if (reply.founding)
      rivals_.heard_of(from, now);
    if (!reply.cluster && reply.leader && reply.leader != options_->self.id)
      named_.heard_of(reply.leader, now); // another founder asks the same seed
    for (auto& [place, one] : asked_) {
      if ((place != from && seed_list.known_as(place) != from) || one.asked == instant{})
        continue;
      one.answered = std::exchange(one.asked, instant{});
      if (reply.cluster)
        one.answered = {};
      else if (one.first == instant{})
        one.first = now;
    }
  }

  /// Records a founder that asked this node. This node need not be a founder.
  void met(member_id rival, instant now) { rivals_.heard_of(rival, now); }

  /// Returns the founder to report to other nodes; none if no founder has asked recently. The node
  /// does not pass on second-hand reports, because nodes would keep reporting a dead founder to
  /// each other.
  [[nodiscard]] member_id rival(instant now) { return rivals_.first(now); }

  /// Reports the new cluster for a while to seeds outside it, because they may not know the
  /// founder's address.
  void announce(const configuration& cluster, const census_reply& what, const seeds& seed_list,
                instant now, outbox& out) {
    if (until_ == instant{})
      until_ = now + announced_for;
    if (now >= until_)
      return;
    if (now >= next_) {
      next_ = now + ask_again;
      for (const auto place : seed_list.places())
        if (!find(cluster, seed_list.known_as(place)))
          out.send(place, what);
    }
    out.wake(next_);
  }

  /// Returns the reason why the founder still waits, for status.
  [[nodiscard]] const failure& obstacle() const { return obstacle_; }

private:
  /// The requests to one seed. The node repeats a request when the reply is old or missing.
  struct question {
    instant asked = {};    ///< time of the first request since the last reply
    instant sent = {};     ///< time of the last request
    instant answered = {}; ///< time of the request that the last reply answers
    instant first = {};    ///< time of the first reply
  };

  static constexpr interval answer_lasts = std::chrono::seconds{1};
  static constexpr interval confirmed_after = std::chrono::seconds{2};
  static constexpr interval ask_every = std::chrono::milliseconds{100};
  static constexpr interval ask_again = std::chrono::seconds{1};
  static constexpr interval announced_for = std::chrono::minutes{1};
  /// The DNS name of a headless service resolves only to this node until the other nodes run.
  static constexpr interval names_settle = std::chrono::seconds{3};

  /// Returns the addresses of the seeds, without this node's own.
  [[nodiscard]] static std::vector<member_id> places_of_others(const seeds& seed_list) {
    return seed_list.silent([](member_id) { return false; });
  }

  /// Returns true if the last reply still counts.
  [[nodiscard]] static bool is_free(const question& one, instant now) {
    return one.answered != instant{} && now - one.answered <= answer_lasts;
  }

  void ask(member_id place, question& one, instant now, outbox& out) const {
    const bool waits = one.asked != instant{};
    if (now - one.sent < (waits ? ask_again : ask_every))
      return;
    one.sent = now;
    if (!waits)
      one.asked = now;
    out.send(place, census_request{.founding = !is_held_});
  }

  /// Emits an event with the reason for the wait, each time it has lasted long.
  void complain(const seeds& seed_list, member_id rival, instant now, outbox& out) {
    if (is_held_)
      obstacle_ = detail::awaited_bootstrap(silence(seed_list, now));
    if (complain_at_ == instant{})
      complain_at_ = now + options_->founding_patience;
    if (now < complain_at_)
      return out.wake(complain_at_);
    complain_at_ = now + options_->entering_patience;
    if (!is_held_)
      obstacle_
          = rival && rival < options_->self.id
                ? failure{errc::another_founder,
                          formatted(
                              "member {} was also started with `found`, and founds the cluster",
                              rival.value)}
                : failure{errc::no_seed_answers, silence(seed_list, now).detail};
    out.tell(keeps_asking(options_->self.id, obstacle_));
  }

  /// Counts the seeds without a current reply. The code is `none` if there are none.
  [[nodiscard]] failure silence(const seeds& seed_list, instant now) const {
    const auto others = places_of_others(seed_list);
    const auto count = std::ranges::count_if(others, [&](member_id place) {
      const auto found = asked_.find(place);
      return found == asked_.end() || !is_free(found->second, now);
    });
    return {count == 0 ? errc::none : errc::no_seed_answers,
            formatted("{} of {} seed addresses do not reply. All must report that they know no "
                      "cluster before this node founds one",
                      count, others.size())};
  }

  std::shared_ptr<const monitor_inputs> options_;
  std::map<member_id, question> asked_; ///< by seed
  rival_founders rivals_;
  rival_founders named_; ///< founders that seeds have reported
  bool is_held_ = options_->awaits_bootstrap;
  instant began_ = {};
  instant complain_at_ = {};
  failure obstacle_ = {};
  instant until_ = {}; ///< end of the announcement of the new cluster
  instant next_ = {};
};

} // namespace understudy
