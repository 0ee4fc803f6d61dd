// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the reports of nodes that wait for a cluster, and checks that exactly the expected nodes
/// are among them.

#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/engine/membership_monitor/entering/seeds.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Time between two reports of a node whose state is unchanged.
inline constexpr interval founder_report_every = std::chrono::milliseconds{200};

/// Returns the reason why nodes with `expect` wait for the node `rival`, which has `found` set.
[[nodiscard]] inline failure yielding_to(member_id rival) {
  return {errc::another_founder,
          formatted("member {} was started with `found`, and founds the cluster", rival.value)};
}

/// The newest report of each other node that has reported recently. A `Report` has the fields
/// `expect` and `self`.
template <class Report> class founder_list {
public:
  explicit founder_list(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  /// Removes a node whose process has ended or was replaced.
  void forget(member_id ended) { others_.erase(ended); }

  /// Keeps a report, unless it describes another node than its sender or the list is full.
  void record(member_id from, Report what, instant now) {
    if (from != options_->self.id && what.self.id == from
        && (others_.contains(from) || others_.size() < others_max))
      others_.insert_or_assign(from, founder{std::move(what), now});
  }

  void expire(instant now) {
    std::erase_if(others_, [&](const auto& one) { return now - one.second.heard > lasts; });
  }

  /// Returns the report of a node, or null.
  [[nodiscard]] const Report* find(member_id who) const {
    const auto found = others_.find(who);
    return found == others_.end() ? nullptr : &found->second.last;
  }

  [[nodiscard]] auto begin() const { return others_.begin(); }
  [[nodiscard]] auto end() const { return others_.end(); }
  [[nodiscard]] std::size_t size() const { return others_.size(); }

  /// Returns true if `check` is true for all reports.
  template <class Check> [[nodiscard]] bool all(Check check) const {
    return std::ranges::all_of(others_, [&](const auto& one) { return check(one.second.last); });
  }

  /// Returns the addresses of seeds that belong neither to this node nor to a node in the list.
  [[nodiscard]] std::vector<member_id> silent_seeds(const seeds& seed_list) const {
    return seed_list.silent([&](member_id who) { return others_.contains(who); });
  }

  /// Returns no error if this node and the nodes in the list are exactly the `expect` nodes. With
  /// `needs_seeds`, each seed must be one of them.
  [[nodiscard]] failure what_is_missing(const seeds& seed_list, std::size_t expect,
                                        bool needs_seeds) const {
    const auto wanted = std::to_string(expect);
    std::vector<std::string> names{options_->self.name};
    for (const auto& [id, one] : others_) {
      if (one.last.expect != expect)
        return {
            errc::settings_differ,
            formatted(
                "{} expects {} nodes, but this node expects {}. Use the same number on all nodes",
                one.last.self.name, one.last.expect, wanted)};
      names.push_back(one.last.self.name);
    }
    std::ranges::sort(names);
    const auto count = std::to_string(names.size());
    if (const auto twice = std::ranges::adjacent_find(names); twice != names.end())
      return {errc::duplicate_id, "two nodes have the name " + *twice + ". Stop one of them"};
    if (names.size() > expect)
      return {errc::invalid_option, formatted("{} nodes wait for a cluster, but `expect` is {}: {}",
                                              count, wanted, listed(names))};
    if (names.size() < expect)
      return {errc::no_seed_answers,
              formatted("{} of {} expected nodes are here: {}", count, wanted, listed(names))};
    if (const auto silent = silent_seeds(seed_list).size(); silent > 0 && needs_seeds)
      return {
          errc::no_seed_answers,
          formatted(
              "{} seed addresses belong to none of the {} expected nodes, and may know a cluster",
              silent, wanted)};
    return {};
  }

private:
  struct founder {
    Report last;
    instant heard;
  };

  static constexpr interval lasts = std::chrono::seconds{2}; ///< lifetime of a report
  static constexpr std::size_t others_max = 4 * contacts_limit;

  [[nodiscard]] static std::string listed(const std::vector<std::string>& names) {
    std::string text;
    for (const auto& name : names)
      text += (text.empty() ? "" : ", ") + name;
    return text;
  }

  std::shared_ptr<const monitor_inputs> options_;
  std::map<member_id, founder> others_;
};

} // namespace understudy
