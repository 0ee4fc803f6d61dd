// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Supervises a group of nodes, stops them on request, and checks the group's guarantees.

#include "programs/processes/support/group_draft.hpp"
#include "programs/processes/support/http_clients.hpp"
#include "programs/processes/support/life_book.hpp"
#include "programs/processes/support/life_report.hpp"
#include "programs/processes/support/status_watch.hpp"
#include "support/logged_process.hpp"
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

namespace lives {

/// These bounds hold on a fully loaded host. An idle host needs a tenth of most.
inline constexpr auto service_bound = 10s; ///< from a running majority to an acknowledged write
inline constexpr auto ready_bound = 30s;   ///< from the last start to the last node that is ready
inline constexpr auto stop_bound = 2s;     ///< from the end of the drain to the end of the process
inline constexpr auto leave_bound = 10s;   ///< replaces `stop_bound` for a node that leaves

/// The processes of one group. Only the thread that made it may use it.
class supervised_group {
public:
  supervised_group(group_draft draft, const std::string& logs, life_book& book, life_report& report)
      : draft_{std::move(draft)}, book_{&book}, report_{&report} {
    for (const auto& n : draft_.nodes) {
      auto& made = nodes_.emplace_back();
      made.log = logs + "/" + n.name + ".log";
      made.watch = std::make_unique<status_watch>(
          n.http.number(), [this, name = n.name](const sighting& s) { report_->see(name, s); });
    }
  }

  [[nodiscard]] const group_draft& draft() const { return draft_; }
  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  [[nodiscard]] const std::string& name(std::size_t i) const { return draft_.nodes[i].name; }
  [[nodiscard]] sighting latest(std::size_t i) const { return nodes_[i].watch->latest(); }
  [[nodiscard]] const std::string& log(std::size_t i) const { return nodes_[i].log; }

  // -- actions on nodes ----

  /// Starts the process after `delay`, or as soon as it has ended.
  void start(std::size_t i, std::chrono::milliseconds delay) {
    nodes_[i].away = delay;
    nodes_[i].starts_at = clock::now() + delay;
  }

  /// Sends a signal that ends the process. It starts again after `away`, counted from its end.
  void end(std::size_t i, int signal, std::optional<std::chrono::milliseconds> away) {
    auto& n = nodes_[i];
    n.away = away;
    if (!n.process)
      return start_again(n);
    thaw(i);
    report_->did(name(i) + (signal == SIGKILL ? ": SIGKILL" : ": SIGTERM"));
    n.killed = n.killed || signal == SIGKILL;
    if (!n.told_at) {
      n.told_at = clock::now();
      n.bound = draft_.drain + stop_bound;
    }
    n.process->signal(signal);
  }

  /// Has the process leave the cluster through the admin API. The supervisor then starts it again.
  void leave(std::size_t i) {
    auto& n = nodes_[i];
    if (!n.process || n.told_at || latest(i).at < n.started_at)
      return;
    thaw(i);
    n.told_at = clock::now();
    n.bound = draft_.drain + leave_bound + stop_bound;
    n.away = supervisor_pause;
    call(i, "/admin/leave?force=true", name(i) + ": leaves");
  }

  /// Sends an admin request to `at` in the background. Retries while that node starts.
  void call(std::size_t at, const std::string& path, const std::string& what) {
    report_->did(what);
    calls_.emplace_back([this, port = draft_.nodes[at].admin.number(), path, what] {
      test_support::http_caller to{port, 15s};
      const auto until = clock::now() + stop_bound;
      auto got = to.ask("POST", path);
      for (; got.text("error") == "not_ready" && clock::now() < until; got = to.ask("POST", path))
        pause({}, 20ms);
      report_->did(what + ": " + (got.status == 200 ? "done" : shown(got)));
    });
  }

  /// Pauses the process for `lasts`.
  void freeze(std::size_t i, std::chrono::milliseconds lasts) {
    auto& n = nodes_[i];
    if (!n.process || n.told_at || n.thaws_at)
      return;
    report_->did(name(i) + ": SIGSTOP for " + std::to_string(lasts.count()) + " ms");
    n.process->signal(SIGSTOP);
    n.thaws_at = clock::now() + lasts;
  }

  /// Removes all files of a node as soon as its process has ended.
  void lose_directory(std::size_t i) { nodes_[i].loses_directory = true; }

  // -- state of the group

  [[nodiscard]] bool is_up(std::size_t i) const {
    return nodes_[i].process && !nodes_[i].thaws_at && !nodes_[i].told_at;
  }
  [[nodiscard]] bool is_down(std::size_t i) const { return !nodes_[i].process; }

  [[nodiscard]] bool all_down() const {
    return std::ranges::none_of(nodes_, [](const node& n) { return bool{n.process}; });
  }
  [[nodiscard]] bool is_ready(std::size_t i) const {
    const auto seen = latest(i);
    return is_up(i) && seen.ready && seen.at > nodes_[i].started_at;
  }

  /// Returns true if every process runs and no injected fault is still active.
  [[nodiscard]] bool all_up() const {
    for (std::size_t i = 0; i < size(); ++i)
      if (!is_up(i))
        return false;
    return true;
  }

  /// Returns the time since which all processes have been running.
  [[nodiscard]] clock::time_point all_up_since() const { return all_up_since_; }

  [[nodiscard]] bool all_ready() const {
    return all_up() && std::ranges::all_of(nodes_, [&](const node& n) {
             const auto seen = n.watch->latest();
             return seen.ready && seen.at > all_up_since_;
           });
  }

  /// Returns true if every node knows exactly the nodes of this group, and the expected number
  /// vote. One extra voter is allowed, because no healthy voter loses its vote for parity.
  [[nodiscard]] bool is_whole() const {
    std::set<std::string> ids;
    for (const auto& n : nodes_)
      ids.insert(n.watch->latest().id);
    return all_ready() && std::ranges::all_of(nodes_, [&](const node& n) {
             const auto s = n.watch->latest();
             return s.members == size() && s.voters.size() >= draft_.voters && !s.changing
                    && (!s.leads || s.settled) && std::ranges::all_of(s.voters, [&](const auto& v) {
                         return ids.contains(v);
                       });
           });
  }

  /// Supervises until `done` returns true. Returns false after `limit`.
  template <class Condition>
  [[nodiscard]] bool wait(std::chrono::milliseconds limit, Condition done) {
    const auto until = clock::now() + limit;
    for (;;) {
      supervise();
      if (done())
        return true;
      if (clock::now() > until)
        return false;
      pause({}, 10ms);
    }
  }
  void let_pass(std::chrono::milliseconds time) {
    static_cast<void>(wait(time, [] { return false; }));
  }

private:
  static constexpr auto supervisor_pause = 200ms;

  struct node {
    std::string log = {};
    std::unique_ptr<status_watch> watch = nullptr;
    std::unique_ptr<test_support::logged_process> process = nullptr;
    std::optional<std::chrono::milliseconds> away = std::nullopt; ///< none: until `start`
    std::optional<clock::time_point> starts_at = std::nullopt;
    std::optional<clock::time_point> thaws_at = std::nullopt;
    std::optional<clock::time_point> told_at = std::nullopt; ///< time of the request to end
    clock::time_point started_at = {};
    std::chrono::milliseconds bound{0};
    bool killed = false;
    bool loses_directory = false;
  };

  static void start_again(node& n) {
    n.starts_at = n.away ? std::optional{clock::now() + *n.away} : std::nullopt;
  }

  void thaw(std::size_t i) {
    auto& n = nodes_[i];
    if (!n.thaws_at)
      return;
    n.thaws_at.reset();
    n.process->signal(SIGCONT);
    report_->did(name(i) + ": SIGCONT");
  }

  void supervise() {
    for (std::size_t i = 0; i < size(); ++i) {
      auto& n = nodes_[i];
      const auto now = clock::now();
      if (n.process) {
        if (const auto status = n.process->status())
          take_end(i, *status);
        else if (n.told_at && now - *n.told_at > n.bound)
          throw finding{name(i) + " has not ended " + in_ms(now - *n.told_at)
                        + " after it was told to"};
        else if (n.thaws_at && now > *n.thaws_at)
          thaw(i);
      }
      if (!n.process && n.starts_at && now > *n.starts_at) {
        n.starts_at.reset();
        n.started_at = now;
        n.process = std::make_unique<test_support::logged_process>(draft_.nodes[i].command, n.log);
        report_->did(name(i) + ": starts");
      }
    }
    if (!all_up())
      all_up_since_ = clock::time_point::max();
    else if (all_up_since_ == clock::time_point::max())
      all_up_since_ = clock::now();
    watch_service();
    report_->throw_what_was_found();
  }

  void take_end(std::size_t i, int status) {
    auto& n = nodes_[i];
    const auto now = clock::now();
    report_->did(name(i) + ": ended with status " + std::to_string(status)
                 + (n.told_at ? "" : ", by itself"));
    // SIGTERM may arrive before the program can handle it.
    const bool by_signal
        = (n.killed && status == 128 + SIGKILL) || (n.told_at && status == 128 + SIGTERM);
    if (!by_signal && status != 0 && status != 1)
      throw finding{name(i) + " ended with status " + std::to_string(status)};
    if (!n.told_at) {
      report_->count("ended by itself");
      n.away = supervisor_pause;
    } else if (!n.killed) {
      report_->took(n.bound > leave_bound ? "to leave" : "to stop",
                    now - *n.told_at - draft_.drain);
    }
    n.process.reset();
    n.told_at.reset();
    n.thaws_at.reset();
    n.killed = false;
    if (std::exchange(n.loses_directory, false)) {
      for (const auto& file : std::filesystem::directory_iterator{draft_.nodes[i].data})
        std::filesystem::remove_all(file);
      n.watch->forget();
      report_->did(name(i) + ": loses its directory");
    }
    start_again(n);
  }

  /// Returns true if a majority of the voters of the newest known configuration runs.
  [[nodiscard]] bool majority_runs() const {
    sighting newest;
    std::set<std::string> up;
    for (std::size_t i = 0; i < size(); ++i) {
      const auto seen = nodes_[i].watch->as_member();
      if (std::pair{seen.last, seen.term} >= std::pair{newest.last, newest.term})
        newest = seen;
      if (is_up(i))
        up.insert(nodes_[i].watch->latest().id);
    }
    const auto voting
        = std::ranges::count_if(newest.voters, [&](const auto& v) { return up.contains(v); });
    return !newest.changing && 2 * static_cast<std::size_t>(voting) > newest.voters.size();
  }

  /// A running majority has to acknowledge writes.
  void watch_service() {
    const auto now = clock::now();
    if (!majority_runs())
      majority_since_ = now;
    const auto last = std::max(majority_since_, book_->last_write());
    report_->took("without an acknowledged write while a majority ran", now - last);
    if (now - last > service_bound)
      throw finding{"a majority of the voters has run for " + in_ms(now - majority_since_)
                    + ", and the last write was acknowledged " + in_ms(now - book_->last_write())
                    + " ago"};
  }

  group_draft draft_;
  life_book* book_;
  life_report* report_;
  std::vector<node> nodes_;
  clock::time_point all_up_since_ = clock::time_point::max();
  clock::time_point majority_since_ = clock::now();
  std::vector<std::jthread> calls_;
};

} // namespace lives
