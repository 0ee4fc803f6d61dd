// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Moves jobs between their states and their workers.

#include <understudy/core/machine_port.hpp>
#include <understudy/structures/job_table.hpp>
#include <understudy/structures/lease.hpp>
#include <understudy/structures/lease_table.hpp>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// The jobs and the workers of all queues. Each claimed job has one lease. A queue has ready jobs
/// only while it has no waiters.
template <class Key, class Payload> struct job_board {
  struct claim_terms {
    job_id id = {};     ///< 0 for a waiter
    bool begun = false; ///< false while the job is only reserved
    template <class Archive> void serialize(Archive& archive) { archive(id, begun); }
  };

  using lease = typename lease_table<Key, claim_terms>::lease;

  static constexpr std::uint64_t hands_max = 1'024;

  /// Returns the holder of the job at `place` in a worker's batch. The holders of one batch are
  /// consecutive, and far from those of a worker with a similar id. None is the worker itself.
  [[nodiscard]] static holder_id hand_of(holder_id worker, std::uint64_t place) {
    const auto block = worker.value * 0x9e37'79b9'7f4a'7c15 / hands_max;
    return {(block == worker.value / hands_max ? ~block : block) * hands_max + place};
  }

  /// Returns the leases of a worker's batch in one queue, and then the worker's own lease.
  [[nodiscard]] std::vector<lease> leases_of(const Key& key, holder_id worker) const {
    auto all = workers.between(key, hand_of(worker, 0), hand_of(worker, hands_max - 1));
    if (const auto* own = workers.find(key, worker))
      all.push_back(*own);
    return all;
  }

  [[nodiscard]] const lease* claim_of(const Key& key, fencing_token token, log_time now) const {
    const auto* found = workers.find(key, token);
    return found && found->terms.begun && found->lasts(now) ? found : nullptr;
  }

  /// Puts a worker in line, or renews its place.
  void wait(const Key& key, holder_id worker, interval time, const applied_at& at) {
    if (workers.find(key, worker))
      workers.extend(key, worker, at.stamp + time);
    else
      workers.add(key, {.holder = worker, .waits = true, .deadline = at.stamp + time}, at);
  }

  /// Gives a job without a lease to a holder without a lease. Returns the new lease.
  lease assign(const Key& key, claim_terms what, holder_id to, log_time until,
               const applied_at& at) {
    lease added{.holder = to, .deadline = until, .terms = what};
    added.number = workers.add(key, added, at).value;
    jobs.change(what.id, [&](auto& one) {
      one.state = job_state::claimed;
      one.worker = to;
      one.attempts += what.begun ? 1 : 0;
    });
    return added;
  }

  /// Begins the attempt at a reserved job, or extends an attempt that has begun.
  lease begin_attempt(const Key& key, holder_id worker, log_time until) {
    auto own = workers.take(key, worker);
    own.deadline = own.terms.begun ? std::max(own.deadline, until) : until;
    if (!std::exchange(own.terms.begun, true))
      jobs.change(own.terms.id, [](auto& one) { ++one.attempts; });
    workers.put(key, own);
    return own;
  }

  /// Removes a lease if it exists, and returns its job to the queue. After an attempt, the job's
  /// backoff replaces a `delay` of 0.
  granted end_lease(const Key& key, holder_id worker, interval delay, const applied_at& at) {
    if (!workers.find(key, worker))
      return {};
    const auto ended = workers.take(key, worker);
    if (ended.terms.begun && delay == interval{0})
      if (const auto& tried = jobs.at(ended.terms.id); tried.extras)
        delay = tried.extras->backoff.after(tried.attempts);
    return ended.waits ? granted{} : schedule(key, ended.terms.id, delay, at);
  }

  /// Ends a lease as if its attempt had never begun.
  granted undo_lease(const Key& key, holder_id worker, interval delay, const applied_at& at) {
    if (const auto* own = workers.find(key, worker); !own || !own->terms.begun)
      return end_lease(key, worker, delay, at);
    const auto id = workers.take(key, worker).terms.id;
    jobs.change(id, [](auto& one) { --one.attempts; });
    return schedule(key, id, delay, at);
  }

  /// Decides the state of a job without a lease.
  granted schedule(const Key& key, job_id id, interval delay, const applied_at& at) {
    const auto& unclaimed = jobs.at(id);
    const auto state = unclaimed.attempts >= unclaimed.attempts_max ? job_state::failed
                       : delay > interval{0}                        ? job_state::delayed
                                                                    : job_state::ready;
    if (state == job_state::ready) {
      if (const auto first = workers.take_first_waiter(key, at.stamp)) {
        assign(key, {id}, first->holder, first->deadline, at);
        return {{first->holder}};
      }
    }
    jobs.change(id, [&](auto& one) {
      one.state = state;
      one.ready_at = at.stamp + delay;
      one.worker = {};
    });
    return {};
  }

  /// Removes a claimed job that is done. Its unique id stays taken for the rest of its time.
  void finish(const Key& key, holder_id worker, log_time now) {
    const auto id = workers.take(key, worker).terms.id;
    if (const auto& done = jobs.at(id); !done.has_unique_id() || done.extras->unique_until <= now)
      return jobs.erase(id);
    jobs.change(id, [](auto& one) {
      static_cast<void>(std::exchange(one.payload, {})); // an assignment could keep its memory
      one.bytes = counted_bytes(one.key);
      one.state = job_finished;
      one.ready_at = one.extras->unique_until;
      one.worker = {};
    });
  }

  /// Removes an existing job with its lease and its unique id.
  void erase(job_id id) {
    if (const auto& found = jobs.at(id); found.state == job_state::claimed)
      workers.take(found.key, found.worker);
    jobs.erase(id);
  }

  job_table<Key, Payload> jobs;
  lease_table<Key, claim_terms> workers;
};

} // namespace understudy::structures::detail
