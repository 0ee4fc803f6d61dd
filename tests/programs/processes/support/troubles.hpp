// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Injects node faults, disk losses and admin requests into a group.

#include "programs/processes/support/supervised_group.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lives {

class troubles {
public:
  troubles(supervised_group& group, life_report& report, random_stream random)
      : group_{&group}, report_{&report}, random_{random} {}

  /// Injects one to three faults, which may overlap. Only a whole group loses directories.
  void make_some() {
    if (group_->is_whole() && random_.chance(0.15))
      lose_directories();
    for (auto count = random_.between(1, 3); count > 0; --count) {
      using trouble = void (troubles::*)();
      constexpr std::array<trouble, 8> all{&troubles::stop_some,  &troubles::stop_some,
                                           &troubles::stop_all,   &troubles::stop_all,
                                           &troubles::stop_each,  &troubles::freeze_some,
                                           &troubles::leave_some, &troubles::evict_one};
      (this->*random_.pick(all))();
      group_->let_pass(std::chrono::milliseconds{random_.below(2) * random_.below(1'500)});
    }
  }

private:
  using ms = std::chrono::milliseconds;

  [[nodiscard]] std::size_t draw_node() {
    return static_cast<std::size_t>(random_.below(group_->size()));
  }

  /// Returns all nodes in random order.
  [[nodiscard]] std::vector<std::size_t> draw_order() {
    std::vector<std::size_t> all;
    for (std::size_t i = 0; i < group_->size(); ++i)
      all.insert(all.begin() + static_cast<std::ptrdiff_t>(random_.below(i + 1)), i);
    return all;
  }

  /// Returns one or more random nodes.
  [[nodiscard]] std::vector<std::size_t> draw_some() {
    auto all = draw_order();
    all.resize(random_.chance(0.5) ? 1 : random_.between<std::size_t>(1, all.size()));
    return all;
  }

  /// Returns a downtime that is usually short, but sometimes long enough for an eviction.
  [[nodiscard]] ms draw_absence() {
    const auto patience = group_->draft().evict_after;
    if (patience < 5s && random_.chance(0.25)) {
      report_->count("away for longer than evict_after");
      return patience + ms{random_.below(2'000)};
    }
    return ms{random_.below(2) * random_.below(1'000)};
  }

  void stop(std::size_t i, std::optional<ms> away) {
    switch (random_.below(5)) {
    case 0:
    case 1:
      report_->count("SIGKILL");
      return group_->end(i, SIGKILL, away);
    case 2:
      report_->count("SIGTERM, and SIGKILL soon after");
      group_->end(i, SIGTERM, away);
      group_->let_pass(ms{random_.below(60)});
      return group_->is_down(i) ? void() : group_->end(i, SIGKILL, away);
    default:
      report_->count("SIGTERM");
      return group_->end(i, SIGTERM, away);
    }
  }

  void stop_some() {
    for (const auto i : draw_some())
      stop(i, draw_absence());
  }

  /// Stops all nodes together, and restarts them in another order.
  void stop_all() {
    report_->count("all down at once");
    const auto how = random_.below(3);
    for (const auto i : draw_order())
      if (how == 0)
        stop(i, std::nullopt);
      else
        group_->end(i, how == 1 ? SIGTERM : SIGKILL, std::nullopt);
    static_cast<void>(group_->wait(60s, [&] { return group_->all_down(); }));
    const auto spread = random_.below(3) * 1'000;
    for (const auto i : draw_order())
      group_->start(i, ms{random_.below(spread + 1)});
  }

  /// Restarts the nodes in turn, each as soon as the previous node runs or is ready.
  void stop_each() {
    report_->count("each in turn");
    const bool until_ready = random_.chance(0.5);
    for (const auto i : draw_order()) {
      group_->end(i, random_.chance(0.7) ? SIGTERM : SIGKILL, ms{0});
      static_cast<void>(group_->wait(
          ready_bound, [&] { return group_->is_up(i) && (!until_ready || group_->is_ready(i)); }));
    }
  }

  void freeze_some() {
    report_->count("SIGSTOP");
    for (const auto i : draw_some())
      group_->freeze(i, draw_absence() + ms{random_.below(500)});
  }

  void leave_some() {
    auto leaving = draw_some();
    if (leaving.size() == group_->size())
      report_->count("all leave at once");
    report_->count("leave");
    for (const auto i : leaving)
      group_->leave(i);
  }

  /// Evicts a running or stopped node by an admin request.
  void evict_one() {
    const auto one = draw_node();
    const auto other = (one + 1 + random_.below(group_->size() - 1)) % group_->size();
    const auto id = group_->latest(one).id;
    if (id.empty() || group_->is_down(other))
      return;
    const bool away = random_.chance(0.5);
    report_->count(away ? "evicted while away" : "evicted while it runs");
    if (away) {
      group_->end(one, random_.chance(0.5) ? SIGTERM : SIGKILL, std::nullopt);
      static_cast<void>(group_->wait(60s, [&] { return group_->is_down(one); }));
    }
    group_->call(other, "/admin/evict?timeout=5&member=" + id,
                 group_->name(other) + ": is asked to evict " + group_->name(one));
    if (away)
      group_->start(one, ms{random_.below(1'500)});
  }

  /// Some disks are replaced. A majority of the voters keeps its data. Each node that has lost its
  /// data has a seed that knows the cluster, since a founder would found another one otherwise.
  void lose_directories() {
    const auto voters = group_->latest(0).voters;
    std::vector<std::size_t> losers;
    std::size_t votes = 0;
    for (const auto i : draw_some()) {
      const bool votes_too = std::ranges::count(voters, group_->latest(i).id) != 0;
      if (votes_too && 2 * (votes + 1) >= voters.size())
        continue;
      losers.push_back(i);
      votes += votes_too ? 1 : 0;
    }
    const auto knows_the_cluster = [&](std::size_t k) { return !std::ranges::count(losers, k); };
    for (const auto i : losers) {
      if (std::ranges::none_of(group_->draft().nodes[i].seeds, knows_the_cluster))
        continue;
      report_->count("directory lost");
      group_->lose_directory(i);
      group_->end(i, random_.chance(0.5) ? SIGTERM : SIGKILL, draw_absence());
    }
  }

  supervised_group* group_;
  life_report* report_;
  random_stream random_;
};

} // namespace lives
