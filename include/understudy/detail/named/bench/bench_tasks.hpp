// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Queues the blocking handlers of a test bench, which all run in one thread.
///
/// A handler that waits runs the bench's loop, and cannot continue before the handlers that begin
/// in that loop return. Those could ask its name, so only the handlers of its target begin, and
/// those for which the target waits.

#include <understudy/detail/named/actors/host_link.hpp>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class bench_tasks {
public:
  void add(const std::weak_ptr<host_link>& of, std::function<void()> task) {
    queued_.push_back({of.lock(), std::move(task)});
  }

  /// Returns false if no handler may begin.
  bool run_once() {
    const auto found = std::ranges::find_if(queued_, [this](const queued_task& one) {
      return awaited_.empty() || is_needed(one.of->name);
    });
    if (found == queued_.end())
      return false;
    const auto run = std::move(found->run);
    queued_.erase(found);
    run();
    return true;
  }

  /// The time in this queue does not count towards `handle_limit`.
  void on_time(instant now) {
    for (const auto& one : queued_)
      one.of->clock.begin(now);
  }

  /// The request is open until the last copy of the result ends.
  [[nodiscard]] std::shared_ptr<void> note_request(const mail::address& by,
                                                   const mail::address& to) {
    return {nullptr,
            [all = requests_, own = requests_->emplace(by, to)](void*) { all->erase(own); }};
  }

  /// `target` is empty for a query.
  void begin_wait(mail::address target) { awaited_.push_back(std::move(target)); }
  void end_wait() { awaited_.pop_back(); }
  [[nodiscard]] std::size_t waits() const { return awaited_.size(); }

private:
  struct queued_task {
    std::shared_ptr<host_link> of;
    std::function<void()> run;
  };

  [[nodiscard]] bool is_needed(const mail::address& name) const {
    std::vector needed{awaited_.back()};
    for (std::size_t i = 0; i < needed.size(); ++i)
      for (auto [next, end] = requests_->equal_range(needed[i]); next != end; ++next)
        if (!std::ranges::contains(needed, next->second))
          needed.push_back(next->second);
    return std::ranges::contains(needed, name);
  }

  using request_map = std::multimap<mail::address, mail::address>; ///< targets by their askers

  std::deque<queued_task> queued_;
  std::shared_ptr<request_map> requests_ = std::make_shared<request_map>();
  std::vector<mail::address> awaited_; ///< by the handlers on the stack
};

} // namespace understudy::structures::detail
