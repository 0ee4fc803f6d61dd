// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides job queues with claims, delays, a count of attempts and waiting workers.
///
/// This is the state machine. `queue_client` (coordination/queue_client.hpp) waits for work.
/// docs/structures.md is the manual.
///
/// A job stays until a worker acknowledges it or a caller erases it. A claim that ends otherwise
/// makes the job ready again, or failed after its last attempt.
///
/// The entry that makes a job ready reserves it for the first waiting worker. The attempt begins
/// only with that worker's next `claim`. So a worker that has died in line costs no attempt.

#include <understudy/core/machine_port.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/job_table.hpp>
#include <understudy/structures/lease.hpp>
#include <understudy/structures/lease_table.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures {

/// The replicated limits of `queue`. Existing jobs and workers stay if a limit is lowered.
struct queue_limits {
  std::uint64_t jobs_max = 10'000'000;              ///< of all queues, including failed jobs
  std::uint64_t bytes_max = std::uint64_t{1} << 30; ///< of all encoded payloads and their keys
  std::uint64_t payload_bytes_max = 256 << 10;      ///< keep it below `session_bytes_max`
  std::uint64_t key_bytes_max = 1'024;              ///< of an encoded key
  std::uint64_t workers_max = 1'000'000;            ///< claims and waiters of all queues

  friend bool operator==(const queue_limits&, const queue_limits&) = default;
  template <class Archive> void serialize(Archive& archive) {
    archive(jobs_max, bytes_max, payload_bytes_max, key_bytes_max, workers_max);
  }
};

struct pushed {
  job_id id = {};
  granted next = {}; ///< the worker for which the job is reserved

  friend bool operator==(const pushed&, const pushed&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(id, next); }
};

/// The reply to a command for one job.
struct job_reply {
  bool done = false; ///< false: the claim has ended, or the job is missing. Nothing has changed
  granted next = {}; ///< the worker for which the job is now reserved

  friend bool operator==(const job_reply&, const job_reply&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(done, next); }
};

/// The number of jobs in each state, and of waiting workers, in one queue.
struct queue_counts {
  std::uint64_t delayed = 0;
  std::uint64_t ready = 0;
  std::uint64_t claimed = 0;
  std::uint64_t failed = 0;
  std::uint64_t waiters = 0;

  friend bool operator==(const queue_counts&, const queue_counts&) = default;
  template <class Archive> void serialize(Archive& archive) {
    archive(delayed, ready, claimed, failed, waiters);
  }
};

struct queue_usage {
  std::uint64_t jobs = 0;
  std::uint64_t bytes = 0;
  std::uint64_t workers = 0; ///< claims and waiters
  queue_limits limits = {};

  friend bool operator==(const queue_usage&, const queue_usage&) = default;
  template <class Archive> void serialize(Archive& archive) {
    archive(jobs, bytes, workers, limits);
  }
};

/// A queue of jobs with a `Payload` for each `Key`. A queue exists while it has a job or a worker.
/// Workers get the ready jobs in the order of their pushes.
template <class Payload = std::string, class Key = std::string> class queue {
public:
  using key_type = Key;
  using payload_type = Payload;

  static constexpr interval timeout_min = std::chrono::milliseconds{1};
  static constexpr std::uint32_t page_jobs_max = 1'000;
  static constexpr std::uint64_t page_bytes = 512 << 10; ///< size at which a page ends

  struct job {
    job_id id = {};
    Payload payload = {};
    std::uint32_t attempts = 0; ///< claims so far, including the present one
    fencing_token token = {};   ///< identifies the claim. It is 0 in the reply to `list`
    template <class Archive> void serialize(Archive& archive) {
      archive(id, payload, attempts, token);
    }
  };

  struct claim_reply {
    std::optional<job> claimed = {};
    bool waits = false;
    granted next = {}; ///< the worker that gets the job of the caller's ended claim
    template <class Archive> void serialize(Archive& archive) { archive(claimed, waits, next); }
  };

  struct page {
    std::vector<job> jobs = {};
    bool more = false; ///< further jobs follow the last one
    template <class Archive> void serialize(Archive& archive) { archive(jobs, more); }
  };

  struct push {
    using reply = pushed;
    Key key = {};
    Payload payload = {};
    interval delay{0};              ///< time after which the job is ready
    std::uint32_t attempts_max = 5; ///< number of claims after which the job has failed
    template <class Archive> void serialize(Archive& archive) {
      archive(key, payload, delay, attempts_max);
    }
  };

  /// Claims the first ready job. A worker has one claim in a queue: if it repeats the command, it
  /// gets the same job and a later deadline. A waiter that repeats the command renews its place.
  struct claim {
    using reply = claim_reply;
    Key key = {};
    holder_id worker = {};
    interval timeout{0}; ///< time after which the claim ends
    interval wait{0};    ///< the lease of a place in line, if no job is ready. 0: does not wait
    template <class Archive> void serialize(Archive& archive) {
      archive(key, worker, timeout, wait);
    }
  };

  /// Removes the job of a claim, because it is done.
  struct acknowledge {
    using reply = job_reply;
    Key key = {};
    fencing_token token = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, token); }
  };

  /// Lets a claim last for at least `timeout`.
  struct extend {
    using reply = job_reply;
    Key key = {};
    fencing_token token = {};
    interval timeout{0};
    template <class Archive> void serialize(Archive& archive) { archive(key, token, timeout); }
  };

  /// Ends a claim as a failed attempt. The next attempt can begin after `delay`.
  struct retry {
    using reply = job_reply;
    Key key = {};
    fencing_token token = {};
    interval delay{0};
    template <class Archive> void serialize(Archive& archive) { archive(key, token, delay); }
  };

  /// Ends a worker's wait, or its claim of a job that it has not begun. That attempt does not
  /// count.
  struct withdraw {
    using reply = granted;
    Key key = {};
    holder_id worker = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, worker); }
  };

  /// Makes a failed job ready, with all of its attempts.
  struct revive {
    using reply = job_reply;
    Key key = {};
    job_id id = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, id); }
  };

  /// Removes a job in any state, and ends its claim.
  struct erase {
    using reply = job_reply;
    Key key = {};
    job_id id = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, id); }
  };

  struct set_limits {
    using reply = queue_usage;
    queue_limits limits = {};
    template <class Archive> void serialize(Archive& archive) { archive(limits); }
  };

  struct count {
    using reply = queue_counts;
    Key key = {};
    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };

  /// Returns the jobs in one state by their ids, beginning after the id `after`.
  struct list {
    using reply = page;
    Key key = {};
    job_state state = job_state::failed;
    job_id after = {};
    std::uint32_t limit = 100; ///< values above `page_jobs_max` count as that maximum
    template <class Archive> void serialize(Archive& archive) { archive(key, state, after, limit); }
  };

  struct get_usage {
    using reply = queue_usage;
    template <class Archive> void serialize(Archive&) {}
  };

  /// The result of a deadline, for watchers: the end of a delay, of a claim or of a wait.
  struct deadline_passed {
    Key key = {};
    job_id id = {};                     ///< 0: a waiter has left the line
    job_state state = job_state::ready; ///< of the job afterwards
    granted next = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, id, state, next); }
  };

  using commands = understudy::commands<push, claim, acknowledge, extend, retry, withdraw, revive,
                                        erase, set_limits>;
  using queries = understudy::queries<count, list, get_usage>;

  // -- lookups ------------------------------------------------------------------------------------

  /// Returns true if the claim `token` lasts at `now`. A command passes its `applied_at::stamp`.
  [[nodiscard]] bool holds(const Key& key, fencing_token token, log_time now) const {
    return claim_of(key, token, now) != nullptr;
  }

  /// Returns the payload of a job, or null. A change of the state machine invalidates the pointer.
  [[nodiscard]] const Payload* find(const Key& key, job_id id) const {
    const auto* found = jobs_.find(key, id);
    return found ? &found->payload : nullptr;
  }

  [[nodiscard]] queue_counts query(const count& q) const {
    return {jobs_.count(q.key, job_state::delayed), jobs_.count(q.key, job_state::ready),
            jobs_.count(q.key, job_state::claimed), jobs_.count(q.key, job_state::failed),
            workers_.count(q.key).waiters};
  }

  [[nodiscard]] page query(const list& q) const {
    page found;
    std::uint64_t bytes = 0;
    auto id = jobs_.next(q.key, q.state, q.after);
    for (; id.value != 0 && found.jobs.size() < std::min(q.limit, page_jobs_max)
           && bytes < page_bytes;
         id = jobs_.next(q.key, q.state, id)) {
      const auto& one = jobs_.at(id);
      found.jobs.push_back({id, one.payload, one.attempts});
      bytes += one.bytes;
    }
    found.more = id.value != 0;
    return found;
  }

  [[nodiscard]] queue_usage query(const get_usage&) const {
    return {jobs_.size(), jobs_.bytes(), workers_.size(), limits_};
  }

  // -- commands -----------------------------------------------------------------------------------

  static constexpr bool quick_checks = true;

  [[nodiscard]] static detail::complaint check(const push& c) {
    if (c.attempts_max == 0)
      return "attempts_max is 0, but must be at least 1";
    return detail::check_duration("delay", c.delay);
  }

  [[nodiscard]] static detail::complaint check(const claim& c) {
    if (auto bad = detail::check_holder("worker", c.worker))
      return bad;
    if (auto bad = detail::check_duration("wait", c.wait))
      return bad;
    return detail::check_duration("timeout", c.timeout, timeout_min);
  }

  [[nodiscard]] static detail::complaint check(const extend& c) {
    return detail::check_duration("timeout", c.timeout, timeout_min);
  }

  [[nodiscard]] static detail::complaint check(const retry& c) {
    return detail::check_duration("delay", c.delay);
  }

  /// Returns the reason with which `apply` would refuse the command. Other commands than `push` and
  /// `claim` are refused only by `check`.
  [[nodiscard]] detail::complaint why_refused(const push& c, const applied_at&) const {
    const auto payload_bytes = detail::counted_bytes(c.payload);
    const auto bytes = jobs_.bytes() + detail::counted_bytes(c.key) + payload_bytes;
    if (auto bad = check(c))
      return bad;
    if (auto bad = check_key(c.key))
      return bad;
    if (auto bad = detail::check_size("the payload", payload_bytes, "payload_bytes_max",
                                      limits_.payload_bytes_max))
      return bad;
    if (auto bad = detail::check_one_more("jobs", jobs_.size(), "jobs_max", limits_.jobs_max))
      return bad;
    return detail::check_growth("bytes", jobs_.bytes(), bytes, "bytes_max", limits_.bytes_max);
  }

  [[nodiscard]] detail::complaint why_refused(const claim& c, const applied_at&) const {
    if (auto bad = check(c))
      return bad;
    const bool takes_lease = c.wait > interval{0} || jobs_.count(c.key, job_state::ready) > 0;
    if (!takes_lease || workers_.find(c.key, c.worker))
      return std::nullopt;
    if (auto bad = check_key(c.key))
      return bad;
    return detail::check_one_more("workers", workers_.size(), "workers_max", limits_.workers_max);
  }

  pushed apply(const push& c, const applied_at& at) {
    detail::refuse_if(why_refused(c, at));
    const auto id = jobs_.add({.key = c.key,
                               .payload = c.payload,
                               .bytes = detail::counted_bytes(c.key, c.payload),
                               .attempts_max = c.attempts_max},
                              at);
    return {id, schedule(c.key, id, c.delay, at)};
  }

  claim_reply apply(const claim& c, const applied_at& at) {
    detail::refuse_if(why_refused(c, at));
    if (const auto* own = workers_.find(c.key, c.worker); own && own->lasts(at.stamp))
      return own->waits ? keep_waiting(c, at) : claim_reply{begin_attempt(c, at)};
    claim_reply reply{.next = end_lease(c.key, c.worker, {}, at)};
    if (const auto first = jobs_.next(c.key, job_state::ready); first.value != 0) {
      reserve(c.key, first, c.worker, at.stamp, at);
      reply.claimed = begin_attempt(c, at);
    } else if (c.wait > interval{0}) {
      workers_.add(c.key, {.holder = c.worker, .waits = true, .deadline = at.stamp + c.wait}, at);
      reply.waits = true;
    }
    return reply;
  }

  job_reply apply(const acknowledge& c, const applied_at& at) {
    const auto* own = claim_of(c.key, c.token, at.stamp);
    return own ? apply(erase{c.key, own->terms.id}, at) : job_reply{};
  }

  job_reply apply(const extend& c, const applied_at& at) {
    detail::refuse_if(check(c));
    const auto* own = claim_of(c.key, c.token, at.stamp);
    if (!own)
      return {};
    workers_.extend(c.key, own->holder, at.stamp + c.timeout);
    return {.done = true};
  }

  job_reply apply(const retry& c, const applied_at& at) {
    detail::refuse_if(check(c));
    const auto* own = claim_of(c.key, c.token, at.stamp);
    return own ? job_reply{true, end_lease(c.key, own->holder, c.delay, at)} : job_reply{};
  }

  granted apply(const withdraw& c, const applied_at& at) {
    if (const auto* own = workers_.find(c.key, c.worker); own && own->terms.begun)
      jobs_.change(own->terms.id, [](auto& one) { --one.attempts; });
    return end_lease(c.key, c.worker, {}, at);
  }

  job_reply apply(const revive& c, const applied_at& at) {
    const auto* found = jobs_.find(c.key, c.id);
    if (!found || found->state != job_state::failed)
      return {};
    jobs_.change(c.id, [](auto& one) { one.attempts = 0; });
    return {true, schedule(c.key, c.id, {}, at)};
  }

  job_reply apply(const erase& c, const applied_at&) {
    const auto* found = jobs_.find(c.key, c.id);
    if (!found)
      return {};
    if (found->state == job_state::claimed)
      workers_.take(c.key, found->worker);
    jobs_.erase(c.id);
    return {.done = true};
  }

  queue_usage apply(const set_limits& c, const applied_at&) {
    limits_ = c.limits;
    return query(get_usage{});
  }

  // -- deadlines and snapshots --------------------------------------------------------------------

  [[nodiscard]] std::optional<log_time> due() const {
    const auto delay = jobs_.due();
    const auto lease = workers_.due();
    return delay && lease ? std::min(delay, lease) : delay ? delay : lease;
  }

  deadline_passed expire(const applied_at& at) {
    deadline_passed result;
    if (workers_.due() == due()) {
      const auto [key, worker] = workers_.earliest();
      result = {.key = key, .id = workers_.find(key, worker)->terms.id};
      result.next = end_lease(key, worker, {}, at);
    } else {
      result = {.key = jobs_.at(jobs_.earliest()).key, .id = jobs_.earliest()};
      result.next = schedule(result.key, result.id, {}, at);
    }
    if (result.id.value != 0)
      result.state = jobs_.at(result.id).state;
    return result;
  }

  [[nodiscard]] queue freeze() const { return *this; }

  template <class Archive> void serialize(Archive& archive) { archive(limits_, jobs_, workers_); }

private:
  struct claim_terms {
    job_id id = {};     ///< 0 for a waiter
    bool begun = false; ///< false while the job is only reserved
    template <class Archive> void serialize(Archive& archive) { archive(id, begun); }
  };

  using worker_table = detail::lease_table<Key, claim_terms>;

  [[nodiscard]] const typename worker_table::lease* claim_of(const Key& key, fencing_token token,
                                                             log_time now) const {
    const auto* found = workers_.find(key, token);
    return found && found->terms.begun && found->lasts(now) ? found : nullptr;
  }

  [[nodiscard]] detail::complaint check_key(const Key& key) const {
    return detail::check_size("the key", detail::counted_bytes(key), "key_bytes_max",
                              limits_.key_bytes_max);
  }

  claim_reply keep_waiting(const claim& c, const applied_at& at) {
    workers_.extend(c.key, c.worker, at.stamp + c.wait);
    return {.waits = true};
  }

  void reserve(const Key& key, job_id id, holder_id worker, log_time until, const applied_at& at) {
    workers_.add(key, {.holder = worker, .deadline = until, .terms = {.id = id}}, at);
    jobs_.change(id, [&](auto& one) {
      one.state = job_state::claimed;
      one.worker = worker;
    });
  }

  /// Returns the job that the worker holds. Only the first call for a claim counts an attempt.
  job begin_attempt(const claim& c, const applied_at& at) {
    auto own = workers_.take(c.key, c.worker);
    const auto deadline = at.stamp + c.timeout;
    own.deadline = own.terms.begun ? std::max(own.deadline, deadline) : deadline;
    if (!std::exchange(own.terms.begun, true))
      jobs_.change(own.terms.id, [](auto& one) { ++one.attempts; });
    workers_.put(c.key, own);
    const auto& held = jobs_.at(own.terms.id);
    return {own.terms.id, held.payload, held.attempts, own.token()};
  }

  /// Removes a worker's lease if it exists, and returns its job to the queue.
  granted end_lease(const Key& key, holder_id worker, interval delay, const applied_at& at) {
    if (!workers_.find(key, worker))
      return {};
    const auto ended = workers_.take(key, worker);
    return ended.waits ? granted{} : schedule(key, ended.terms.id, delay, at);
  }

  /// Decides the state of a job without a worker. So a queue has ready jobs only without waiters.
  granted schedule(const Key& key, job_id id, interval delay, const applied_at& at) {
    const auto& unclaimed = jobs_.at(id);
    const auto state = unclaimed.attempts >= unclaimed.attempts_max ? job_state::failed
                       : delay > interval{0}                        ? job_state::delayed
                                                                    : job_state::ready;
    if (state == job_state::ready) {
      if (const auto first = workers_.take_first_waiter(key, at.stamp)) {
        reserve(key, id, first->holder, first->deadline, at);
        return {{first->holder}};
      }
    }
    jobs_.change(id, [&](auto& one) {
      one.state = state;
      one.ready_at = at.stamp + delay;
      one.worker = {};
    });
    return {};
  }

  queue_limits limits_;
  detail::job_table<Key, Payload> jobs_;
  worker_table workers_;
};

} // namespace understudy::structures
