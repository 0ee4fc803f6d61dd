// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Counts the actors and the attempts of each kind in one host, and reports them as metrics.

#include <understudy/core/tools/latency_histogram.hpp>
#include <understudy/detail/named/host/failure_policy.hpp>
#include <understudy/status/metric.hpp>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace understudy::structures::detail {

/// Thread-safe.
class kind_counts {
public:
  struct attempts {
    std::array<std::uint64_t, attempt_outcome_names.size()> outcomes = {};
    std::uint64_t unheard_errors = 0;
    latency_histogram waits = {};
    latency_histogram handling = {};
  };

  void add(const mail::timed_work& of, const attempt_record& what) {
    const std::lock_guard lock{mutex_};
    ++all_.outcomes[static_cast<std::size_t>(what.outcome)];
    all_.unheard_errors += what.outcome == attempt_outcome::refused && !of.has_caller ? 1 : 0;
    if (of.failures + of.deferrals == 0) // the wait of a later attempt includes its pauses
      all_.waits.add(what.waited);
    all_.handling.add(what.handled);
  }

  [[nodiscard]] attempts read() const {
    const std::lock_guard lock{mutex_};
    return all_;
  }

  std::atomic<std::size_t> actors = 0;
  std::atomic<std::size_t> blocking = 0; ///< handlers that have a thread of the pool
  std::atomic<std::size_t> slots = 0;    ///< of the host

private:
  mutable std::mutex mutex_;
  attempts all_;
};

/// A host has the same slots for all its kinds. At the level `debug`, it also logs each attempt,
/// whose `wait_ms` includes the earlier attempts.
[[nodiscard]] inline std::vector<metric>
host_metrics(const std::map<std::string, std::shared_ptr<const kind_counts>>& kinds) {
  using enum metric_kind;
  metric actors{"understudy_named_actors{kind}", gauge, "actors",
                "named actors that run in this process"};
  metric errors{"understudy_named_errors_total{kind}", counter, "messages",
                "errors of handlers that no caller received"};
  metric outcomes{"understudy_named_attempts_total{kind,outcome}", counter, "attempts",
                  "runs of handlers: handled, declined, refused, deferred, failed, set_aside, "
                  "or discarded because the name moved or was erased"};
  metric waits{"understudy_named_wait_seconds{kind}", histogram, "seconds",
               "time that a message spends in its mailbox before its first attempt"};
  metric handling{"understudy_named_handler_seconds{kind}", histogram, "seconds",
                  "time that a handler runs"};
  metric blocked{"understudy_named_blocking_handlers{kind}", gauge, "handlers",
                 "threads that run blocking handlers, up to threads_max"};
  metric slots{"understudy_named_slots{kind}", gauge, "slots",
               "this host's share of the 256 slots into which the names are divided"};
  for (const auto& [name, counts] : kinds) {
    const auto seen = counts->read();
    actors.samples.push_back({{name}, counts->actors.load()});
    errors.samples.push_back({{name}, seen.unheard_errors});
    for (std::size_t i = 0; i < seen.outcomes.size(); ++i)
      outcomes.samples.push_back({{name, attempt_outcome_names[i]}, seen.outcomes[i]});
    waits.samples.push_back({{name}, seen.waits});
    handling.samples.push_back({{name}, seen.handling});
    blocked.samples.push_back({{name}, counts->blocking.load()});
    slots.samples.push_back({{name}, counts->slots.load()});
  }
  return {actors, errors, outcomes, waits, handling, blocked, slots};
}

} // namespace understudy::structures::detail
