// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Chooses the one node that restores a backup, among nodes with the same `expect` (B1, B3).
///
/// The nodes send reports to their seeds for as long as they know no cluster. A node votes while
/// exactly the expected nodes report, and their backups are equal. It votes for the smallest name
/// with a backup. A node with all votes stops reporting, and its driver restores the backup. The
/// other nodes then lack one report, so they wait until they can enter the new cluster.
///
/// Votes are in memory, and change when a node restarts with or without a file. So a vote repeats
/// the number of the candidate's newest report. It counts only if the candidate has voted for
/// itself ever since that report. For two nodes to win, each must have voted for the other during
/// the other's last run of votes for itself. Each run would then have begun after the other.
///
/// A restore becomes durable in one step. A node that crashes earlier reports again after its
/// restart. A node that crashes later resumes the new cluster, and never reports again.

#include <understudy/core/errors.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/log/backup_id.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/engine/membership_monitor/entering/entering.hpp>
#include <understudy/detail/engine/membership_monitor/founding/bootstrap_advice.hpp>
#include <understudy/detail/engine/membership_monitor/founding/founder_list.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// One node's part in restoring a backup. It replaces `founding_together` if this node or another
/// expected node has `restore` set.
class restoring_together {
public:
  explicit restoring_together(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)}, others_{options_},
        own_{.expect = options_->expect,
             .self = options_->self,
             .restores = options_->restore.has_value(),
             .offer = options_->restore.value_or(backup_offer{})} {}

  void forget(member_id ended) { others_.forget(ended); }

  /// Takes the report of another node. An older report of the same node has no effect.
  void heard(member_id from, restore_report& what, instant now) {
    if (const auto* last = others_.find(from); !last || what.number > last->number)
      others_.record(from, std::move(what), now);
  }

  /// Takes the next step, unless the node knows a cluster. `rival` is a node with `found` that has
  /// asked this node recently.
  void pump(const core_view& view, const seeds& seed_list, entering& entering, member_id rival,
            instant now, outbox& out) {
    if (has_won_)
      return;
    others_.expire(now);
    active_ = own_.expect > 0 && !view.newest.content && !entering.cluster()
              && (own_.restores || !others_.all([](const auto& r) { return !r.restores; }));
    own_.bootstraps
        = active_ && (own_.bootstraps || !others_.all([](const auto& r) { return !r.bootstraps; }));
    if (!active_)
      return vote_for(nullptr);
    auto chosen = choose(seed_list, rival);
    if (chosen && options_->awaits_bootstrap && !own_.bootstraps)
      chosen = std::unexpected{detail::awaited_restore(describe((*chosen)->offer.backup))};
    vote_for(chosen.value_or(nullptr));
    obstacle_ = chosen ? failure{errc::no_leader, awaited_ + " is about to restore the backup"}
                       : chosen.error();
    entering.refused(obstacle_);
    if (has_all_votes())
      return win(out);
    report(seed_list, now, out);
    out.wake(next_);
  }

  /// Takes an operator's request. Fails unless all expected nodes are here, with a usable backup.
  [[nodiscard]] expected<void> release(const seeds& seed_list) {
    return choose(seed_list, {}).transform([&](const restore_report*) { own_.bootstraps = true; });
  }

  /// Returns true while the node waits for a restore.
  [[nodiscard]] bool active() const { return active_; }

  /// Returns the reason why the node waits, for status.
  [[nodiscard]] const failure& obstacle() const { return obstacle_; }

private:
  /// Returns the report of the node that should restore, or the reason why no node may.
  [[nodiscard]] expected<const restore_report*> choose(const seeds& seed_list,
                                                       member_id rival) const {
    std::vector<const restore_report*> all{&own_};
    for (const auto& [id, one] : others_)
      all.push_back(&one.last);
    std::ranges::sort(all, {}, [](const restore_report* r) { return r->self.name; });
    if (auto why = others_.what_is_missing(seed_list, own_.expect, true); why.code != errc::none) {
      const auto is_awaited = [&](const restore_report* r) { return r->self.name == awaited_; };
      if (!awaited_.empty() && std::ranges::none_of(all, is_awaited))
        why.detail += "; " + awaited_ + " was chosen to restore the backup, and may still do so";
      return std::unexpected<failure>{std::move(why)};
    }
    if (rival)
      return std::unexpected<failure>{yielding_to(rival)};
    return first_with_backup(all);
  }

  /// Fails unless the files of all nodes are usable and equal, and at least one node has a file.
  [[nodiscard]] static expected<const restore_report*>
  first_with_backup(const std::vector<const restore_report*>& all) {
    const restore_report* first = nullptr;
    for (const auto* one : all) {
      const auto& [backup, trouble] = one->offer;
      if (!trouble.empty())
        return fail(
            errc::undecodable,
            formatted(
                "{} cannot use its backup: {}. Replace or delete the file, and restart that node",
                one->self.name, trouble));
      if (backup && first && backup != first->offer.backup)
        return fail(errc::invalid_option, formatted("the backups differ: {} has {}, and {} has {}. "
                                                    "Delete the wrong file, and restart its node",
                                                    first->self.name, describe(first->offer.backup),
                                                    one->self.name, describe(backup)));
      if (backup && !first)
        first = one;
    }
    if (!first)
      return fail(errc::storage_missing,
                  "no node has the backup to restore. Copy the file to one node, and restart it");
    return first;
  }

  void vote_for(const restore_report* chosen) {
    const auto choice = chosen ? chosen->self.id : member_id{};
    own_.echo = chosen ? chosen->number : 0;
    if (chosen)
      awaited_ = chosen->self.name;
    if (std::exchange(own_.choice, choice) == choice)
      return;
    choice_since_ = own_.number + 1;
    next_ = {};
  }

  [[nodiscard]] bool has_all_votes() const {
    return own_.choice == own_.self.id && others_.all([&](const restore_report& r) {
      return r.choice == own_.self.id && r.echo >= choice_since_;
    });
  }

  void win(outbox& out) {
    has_won_ = true;
    obstacle_.detail = "this node restores the backup of " + describe(own_.offer.backup);
    out.tell(node_event{.what = node_event::kind::decided,
                        .who = own_.self.id,
                        .detail = obstacle_.detail,
                        .enters_again = true});
    out.tell(enter_again{.restore = own_.offer.backup});
  }

  void report(const seeds& seed_list, instant now, outbox& out) {
    if (now < next_)
      return;
    next_ = now + founder_report_every;
    ++own_.number;
    for (const auto& [id, one] : others_)
      out.send(id, own_);
    for (const auto place : others_.silent_seeds(seed_list))
      out.send(place, own_);
  }

  std::shared_ptr<const monitor_inputs> options_;
  founder_list<restore_report> others_;
  restore_report own_;
  std::uint64_t choice_since_ = 0; ///< number of the first report with the current choice
  std::string awaited_ = {};       ///< name of the last node that had this node's vote
  bool active_ = false;
  bool has_won_ = false;
  failure obstacle_ = {};
  instant next_ = {};
};

} // namespace understudy
