// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides which hosts end before their leases, and records the slots that they may still use.
///
/// Such an end can be a false alarm. So the host's slots are contested until its lease would have
/// ended, or until it leaves. After a silence or a refusal, which prove nothing, they are also
/// doubted: `is_held` is false there. The table is empty in version 1 of `mailboxes`.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/cow_set.hpp>
#include <understudy/detail/named/mailboxes/host_requests.hpp>
#include <understudy/detail/named/mailboxes/slot_table.hpp>
#include <understudy/structures/deadline_index.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

template <class = void> class lazy_takeover_table {
public:
  /// Extends a `slot_table::host`.
  struct record {
    log_index renewed = {};
    log_index introduced = {}; ///< 0: the host knows only version 1, as far as the log shows
    mail::host_origin origin = {};
    std::vector<mail::attempt> earlier_trials = {}; ///< were open at its newest `begin`

    [[nodiscard]] bool may_end_early() const { return origin.node && !origin.keeps_lease; }
    template <class Archive> void serialize(Archive& archive) {
      archive(renewed, introduced, origin, earlier_trials);
    }
  };

  struct contest {
    log_time until = {};
    bool defers_trials = false;
    template <class Archive> void serialize(Archive& archive) { archive(until, defers_trials); }
  };

  /// A host that a report has ended, and that may still run.
  struct doubt {
    record host = {};
    log_time until = {};
    std::vector<std::uint16_t> slots = {}; ///< ascending
    template <class Archive> void serialize(Archive& archive) { archive(host, until, slots); }
  };

  // -- hosts --------------------------------------------------------------------------------------

  [[nodiscard]] const record& of(holder_id host) const {
    static const record none;
    const auto* found = records_.find_value(host);
    return found ? *found : none;
  }

  [[nodiscard]] record& change(holder_id host) { return records_[host]; }
  void forget(holder_id host) {
    records_.erase(host);
    enlisted_.erase(host);
  }

  void enlist(holder_id host) { enlisted_.insert(host); }
  [[nodiscard]] bool is_enlisted(holder_id host) const { return enlisted_.contains(host); }

  [[nodiscard]] bool is_introduced(holder_id host) const {
    return of(host).introduced != log_index{};
  }

  /// Returns true if the log was restored after the last renewal of the host. A token is at least
  /// the index of its `join`.
  [[nodiscard]] bool precedes_restore(holder_id host, const mail::slot_table& slots,
                                      const applied_at& at) const {
    const log_index joined{slots.hosts().at(host).token.value};
    return at.index - std::max(joined, of(host).renewed) >= mail::restore_gap;
  }

  /// Returns the hosts that the command ends. `host` has the command's token.
  std::vector<holder_id> take(const mail::introduce& c, holder_id host,
                              const mail::slot_table& slots, const applied_at& at) {
    auto& own = change(host);
    own.introduced = at.index;
    own.origin = c.origin;
    own.origin.label = c.origin.label.substr(0, mail::label_bytes_max);
    std::vector<holder_id> ended;
    for (const auto& [id, other] : slots.hosts()) {
      const auto& its = of(id).origin;
      const bool is_other_start = its.node == c.origin.node && its.start != c.origin.start;
      if (other.token < c.host && of(id).may_end_early()
          && (is_other_start || precedes_restore(id, slots, at)))
        ended.push_back(id);
    }
    end_doubts([&](const record& one) {
      return one.origin.node == c.origin.node && one.origin.start != c.origin.start
             && one.introduced.value < c.host.value;
    });
    return ended;
  }

  /// Returns the hosts that the command ends. With `is_proof`, it also ends their doubts.
  std::vector<holder_id> take(const mail::report_end& c, bool is_proof,
                              const mail::slot_table& slots, const applied_at& at) {
    const auto has_ended = [&](const record& one) {
      return one.may_end_early() && one.origin.node == c.node && one.introduced <= c.through
             && !was_reported(one.origin.start);
    };
    std::vector<holder_id> ended;
    for (const auto& host : slots.hosts()) {
      const auto& one = of(host.first);
      if (c.yields_to && one.origin.node == c.yields_to)
        return {};
      if (has_ended(one))
        ended.push_back(host.first);
    }
    if (is_proof)
      for (const auto start : end_doubts(has_ended))
        reported_.emplace(at.index, start);
    for (const auto id : ended)
      reported_.emplace(at.index, of(id).origin.start);
    while (reported_.size() > reported_max)
      reported_.erase(reported_.begin());
    return ended;
  }

  // -- slots --------------------------------------------------------------------------------------

  [[nodiscard]] const cow_map<std::uint16_t, contest>& contests() const { return contests_; }

  /// Returns null unless the slot of the name is contested.
  [[nodiscard]] const contest* contest_of(const mail::address& name) const {
    return contests_.empty()
               ? nullptr
               : contests_.find_value(static_cast<std::uint16_t>(mail::slot_of(name)));
  }

  /// Call it before the host is removed from `slots`.
  void contest_slots_of(holder_id host, const mail::slot_table& slots, bool defers_trials,
                        bool ends_with_leave) {
    const auto deadline = slots.hosts().at(host).deadline;
    for (std::size_t i = 0; i < mail::slot_count; ++i) {
      if (slots[i].owner != host)
        continue;
      const auto slot = static_cast<std::uint16_t>(i);
      if (ends_with_leave && !contests_.contains(slot))
        sole_causes_.insert_or_assign(slot, host);
      else
        sole_causes_.erase(slot);
      auto& one = contests_[slot];
      const auto until = std::max(one.until, deadline);
      deadlines_.move(slot, one.until, until);
      one = {until, one.defers_trials || defers_trials};
    }
  }

  [[nodiscard]] std::optional<log_time> due() const { return deadlines_.due(); }

  /// Ends the contest with the deadline `due()`.
  void expire() { end_contest(deadlines_.earliest()); }

  /// Ends the contests that only this host has caused. Returns false if there are none.
  bool end_contests_of(holder_id host) {
    const auto before = sole_causes_;
    for (const auto& [slot, cause] : before)
      if (cause == host)
        end_contest(slot);
    return sole_causes_.size() < before.size();
  }

  // -- the risk to the data -----------------------------------------------------------------------

  /// Takes the `defers_trials` of a leader's report on `node`, from version 6 on. A report without
  /// a node only continues or ends a risk. Returns true if the risk has ended.
  bool take_risk(member_id node, log_index through, bool risks_data, const applied_at& at) {
    if (risks_data && (node || risk_))
      risk_ = risk{node ? at.index : risk_->reported, at.stamp + mail::risk_time};
    if (risks_data || node || !risk_ || through < risk_->reported)
      return false;
    end_risk();
    return true;
  }

  [[nodiscard]] std::optional<log_time> risk_due() const {
    return risk_ ? std::optional{risk_->until} : std::nullopt;
  }
  void end_risk() { risk_.reset(); }

  /// Returns true if the end of this host's process could lose the data.
  [[nodiscard]] bool defers_trials_of(holder_id host) const {
    return risk_ && (of(host).origin.node || !is_introduced(host));
  }

  // -- doubts -------------------------------------------------------------------------------------

  [[nodiscard]] const cow_map<holder_id, doubt>& doubts() const { return doubts_; }

  [[nodiscard]] bool is_doubted(std::size_t slot) const {
    return std::any_of(doubts_.begin(), doubts_.end(), [slot](const auto& one) {
      return std::binary_search(one.second.slots.begin(), one.second.slots.end(), slot);
    });
  }

  /// Call it before the host is removed from `slots`.
  void doubt_slots_of(holder_id host, const mail::slot_table& slots) {
    doubt added{of(host), slots.hosts().at(host).deadline};
    for (std::uint16_t i = 0; i < mail::slot_count; ++i)
      if (slots[i].owner == host)
        added.slots.push_back(i);
    doubts_.insert_or_assign(host, std::move(added));
  }

  /// Returns false if the host is not doubted.
  bool end_doubt(holder_id host) { return doubts_.erase(host) > 0; }

  /// Returns null without a doubt.
  [[nodiscard]] const auto* earliest_doubt() const {
    const auto found = std::min_element(doubts_.begin(), doubts_.end(), [](auto& a, auto& b) {
      return a.second.until < b.second.until;
    });
    return found != doubts_.end() ? &*found : nullptr;
  }

  [[nodiscard]] std::optional<log_time> doubt_due() const {
    return doubts_.empty() ? std::nullopt : std::optional{earliest_doubt()->second.until};
  }

  // -- snapshots ----------------------------------------------------------------------------------

  /// Version 5 has added these fields. They follow the other data.
  template <class Archive> void serialize_doubts(Archive& archive) { archive(enlisted_, doubts_); }

  /// Version 6 has added these fields.
  template <class Archive> void serialize_causes(Archive& archive) {
    archive(sole_causes_, risk_);
    for (const auto& one : std::as_const(sole_causes_))
      if (!contests_.contains(one.first))
        throw wire::malformed{"a slot with a cause is not contested"};
  }

  template <class Archive> void save(Archive& archive) const {
    archive(records_, reported_, contests_);
  }

  template <class Archive> void load(Archive& archive) {
    *this = {};
    archive(records_, reported_, contests_);
    for (const auto& [slot, one] : contests()) {
      if (slot >= mail::slot_count)
        throw wire::malformed{"a contested slot does not exist"};
      deadlines_.move(slot, std::nullopt, one.until);
    }
  }

private:
  /// The end of one more process can cost the majority for good.
  struct risk {
    log_index reported = {};
    log_time until = {}; ///< unless the leader repeats it
    template <class Archive> void serialize(Archive& archive) { archive(reported, until); }
  };

  /// Stored commands depend on this constant, so it never changes.
  static constexpr std::size_t reported_max = 1'024;

  void end_contest(std::uint16_t slot) {
    deadlines_.move(slot, contests_.find_value(slot)->until, std::nullopt);
    contests_.erase(slot);
    sole_causes_.erase(slot);
  }

  [[nodiscard]] bool was_reported(std::uint64_t start) const {
    return std::ranges::any_of(reported_, [&](const auto& one) { return one.second == start; });
  }

  /// Ends the doubts whose hosts have certainly ended, and returns the starts of their nodes.
  template <class Condition> std::vector<std::uint64_t> end_doubts(Condition has_ended) {
    std::vector<std::uint64_t> starts;
    for (const auto& [id, one] : cow_map<holder_id, doubt>{doubts_})
      if (has_ended(one.host)) {
        starts.push_back(one.host.origin.start);
        doubts_.erase(id);
      }
    return starts;
  }

  cow_map<holder_id, record> records_;
  cow_set<holder_id> enlisted_;
  cow_map<holder_id, doubt> doubts_;
  cow_set<std::pair<log_index, std::uint64_t>> reported_; ///< the newest starts that a report ended
  cow_map<std::uint16_t, contest> contests_;
  cow_map<std::uint16_t, holder_id> sole_causes_; ///< of the contests that one host has caused
  deadline_index<std::uint16_t> deadlines_;
  std::optional<risk> risk_;
};

using takeover_table = lazy_takeover_table<>;

} // namespace understudy::structures::detail
