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

/// A multiplication by this number puts similar ids far apart.
inline constexpr std::uint64_t id_scatter = 0x9e37'79b9'7f4a'7c15;

/// Returns the time that a job adds to a pause of its backoff. It is less than a quarter of it.
[[nodiscard]] inline interval spread_of(job_id id, interval pause) {
  return pause / (4 << 16) * static_cast<interval::rep>(id.value * id_scatter >> 48);
}

/// The jobs and the workers of all queues. Each claimed job has one lease. A queue has ready jobs
/// and waiters together only while it has a mark.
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
    const auto block = worker.value * id_scatter / hands_max;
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

  [[nodiscard]] bool is_paused(const Key& key) const {
    return jobs.marks() > 0 && jobs.count(key, mark_paused) > 0;
  }

  /// Returns the mark of a queue, or 0.
  [[nodiscard]] job_id mark_of(const Key& key) const {
    return jobs.marks() == 0 ? job_id{}
                             : jobs.next(key, is_paused(key) ? mark_paused : mark_resuming);
  }

  [[nodiscard]] bool is_open(const Key& key) const { return mark_of(key).value == 0; }

  /// Returns the job that a worker without a reservation can claim, or 0.
  [[nodiscard]] job_id next_to_claim(const Key& key) const {
    return is_open(key) ? jobs.next(key, job_state::ready) : job_id{};
  }

  /// Returns true if a repeated claim continues the lease. A pause makes reservations invalid.
  [[nodiscard]] bool is_valid(const Key& key, const lease& own, log_time now) const {
    return own.lasts(now) && (own.waits || own.terms.begun || !is_paused(key));
  }

  /// Returns the pause after the newest attempt of a job.
  [[nodiscard]] interval backoff_of(job_id id) const {
    const auto& tried = jobs.at(id);
    const auto pause = tried.extras ? tried.extras->backoff.after(tried.attempts) : interval{0};
    return version >= 3 ? pause + spread_of(id, pause) : pause;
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
    if (version >= 3 && ended.terms.begun && !ended.lasts(at.stamp))
      jobs.change(ended.terms.id, [](auto& one) { one.runs_alone = true; });
    if (ended.terms.begun && delay == interval{0})
      delay = backoff_of(ended.terms.id);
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

  /// Reserves a job without a lease for the first waiter. Returns that waiter, or 0.
  holder_id reserve(const Key& key, job_id id, const applied_at& at) {
    const auto first = workers.take_first_waiter(key, at.stamp);
    return first ? assign(key, {id}, first->holder, first->deadline, at).holder : holder_id{};
  }

  /// Decides the state of a job without a lease.
  granted schedule(const Key& key, job_id id, interval delay, const applied_at& at) {
    const auto& unclaimed = jobs.at(id);
    const auto state = unclaimed.attempts >= unclaimed.attempts_max ? job_state::failed
                       : delay > interval{0}                        ? job_state::delayed
                                                                    : job_state::ready;
    if (state == job_state::ready && is_open(key))
      if (const auto waiter = reserve(key, id, at))
        return {{waiter}};
    jobs.change(id, [&](auto& one) {
      one.state = state;
      one.ready_at = at.stamp + delay;
      one.worker = {};
    });
    return {};
  }

  void set_mark(const Key& key, job_state state, const applied_at& at) {
    jobs.change(is_open(key) ? jobs.add({.key = key}, at) : mark_of(key), [&](auto& mark) {
      mark.state = state;
      mark.ready_at = at.stamp;
    });
  }

  /// Reserves the next job of a resuming queue, adds its waiter to `next`, and returns the job.
  /// Without a ready job or a waiter, it opens the queue and returns 0.
  job_id resume_one(const Key& key, granted& next, const applied_at& at) {
    if (const auto id = jobs.next(key, job_state::ready); id.value != 0) {
      if (const auto waiter = reserve(key, id, at)) {
        next.holders.push_back(waiter);
        return id;
      }
    }
    jobs.erase(mark_of(key));
    return {};
  }

  /// Removes a claimed job that is done. Its unique id stays taken for the rest of its time.
  void finish(const Key& key, holder_id worker, log_time now) {
    const auto id = workers.take(key, worker).terms.id;
    if (const auto& done = jobs.at(id); !done.has_unique_id() || done.extras->taken_until <= now)
      return jobs.erase(id);
    jobs.change(id, [](auto& one) {
      static_cast<void>(std::exchange(one.payload, {})); // an assignment could keep its memory
      one.bytes = counted_bytes(one.key);
      one.state = job_finished;
      one.ready_at = one.extras->taken_until;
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
  std::uint32_t version = 1; ///< of the queue
};

} // namespace understudy::structures::detail
