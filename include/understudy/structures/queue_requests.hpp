// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The commands and queries of `queue`, their replies, and the checks that need no state.
///
/// Applications embed these types in their own. So a released type never gains a field.

#include <understudy/core/machine_version.hpp>
#include <understudy/detail/base/core/tools/library_message.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/job_table.hpp>
#include <understudy/structures/lease.hpp>
#include <understudy/structures/queue_replies.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::structures {

/// The base of `queue<Payload, Key>`, through which applications name these types.
template <class Payload, class Key> struct queue_requests {
  static constexpr interval timeout_min = std::chrono::milliseconds{1};
  static constexpr std::uint32_t page_jobs_max = 1'000;
  static constexpr std::uint64_t page_bytes = 512 << 10; ///< size at which a page ends
  static constexpr std::uint32_t batch_jobs_max = 1'000; ///< that one command changes
  static constexpr std::size_t claim_queues_max = 64;
  static constexpr std::size_t unique_id_bytes_max = 256;
  static constexpr std::size_t reason_bytes_max = 4'096;
  static constexpr std::uint64_t paused_queues_max = 100'000;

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

  /// Ends a claim as a failed attempt. The next attempt can begin after `delay`. With 0, the
  /// job's backoff applies.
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
    static constexpr bool has_no_condition = true;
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

  /// The result of a deadline, for watchers: the end of a delay, of a claim, a wait or a pause.
  struct deadline_passed {
    Key key = {};
    job_id id = {};                     ///< 0: no job has changed, as when a waiter leaves
    job_state state = job_state::ready; ///< of the job afterwards
    granted next = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, id, state, next); }
  };

  // -- version 2. Its queries also work in version 1 ----------------------------------------------

  /// Adds a job as `push` does, with pauses between its attempts or with an id of the caller.
  struct enqueue {
    using reply = enqueued;
    using message_tag = library_message;
    static constexpr structure_version since{2};
    Key key = {};
    Payload payload = {};
    interval delay{0};
    std::uint32_t attempts_max = 5;
    job_backoff backoff = {};
    std::string unique_id = {}; ///< while the queue has a job with this id, no other job is added
    interval unique_for = std::chrono::minutes{5}; ///< minimum time for which the id is taken
    template <class Archive> void serialize(Archive& archive) {
      archive(key, payload, delay, attempts_max, backoff, unique_id, unique_for);
    }
  };

  /// Ends a claim, and makes its job failed without further attempts.
  struct fail {
    using reply = job_reply;
    using message_tag = library_message;
    static constexpr structure_version since{2};
    Key key = {};
    fencing_token token = {};
    std::string reason = {}; ///< stays with the job until `revive`
    template <class Archive> void serialize(Archive& archive) { archive(key, token, reason); }
  };

  /// Ends a claim without counting its attempt. The job is ready after `delay`.
  struct put_back {
    using reply = job_reply;
    using message_tag = library_message;
    static constexpr structure_version since{2};
    Key key = {};
    fencing_token token = {};
    interval delay{0};
    template <class Archive> void serialize(Archive& archive) { archive(key, token, delay); }
  };

  struct claimed_job {
    Key key = {};
    holder_id worker = {}; ///< with which `withdraw` returns only this job
    job what = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, worker, what); }
  };

  struct claims {
    using message_tag = library_message;
    std::vector<claimed_job> jobs = {};
    bool waits = false;
    granted next = {}; ///< the workers that get the jobs which the caller has not taken
    template <class Archive> void serialize(Archive& archive) { archive(jobs, waits, next); }
  };

  /// Claims up to `count` ready jobs, each with its own token. If none is ready, it waits in the
  /// lines of all its queues. A repetition returns the same jobs, or renews the places in line.
  /// From version 3 on, a job whose claim has once expired is the only job of its batch.
  struct claim_many {
    using reply = claims;
    using message_tag = library_message;
    static constexpr structure_version since{2};
    std::vector<Key> keys = {}; ///< the queues, with the highest priority first
    holder_id worker = {};
    interval timeout{0};
    interval wait{0};
    std::uint32_t count = 1;
    std::uint64_t bytes_max = 256 << 10; ///< of the keys and payloads. One job always fits
    template <class Archive> void serialize(Archive& archive) {
      archive(keys, worker, timeout, wait, count, bytes_max);
    }
  };

  /// Acknowledges several claims. The reply counts those that had not ended.
  struct acknowledge_many {
    using reply = jobs_changed;
    using message_tag = library_message;
    static constexpr structure_version since{2};
    Key key = {};
    std::vector<fencing_token> tokens = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, tokens); }
  };

  /// Ends all waits and claims of a `claim_many`, as `withdraw` does.
  struct withdraw_many {
    using reply = granted;
    using message_tag = library_message;
    static constexpr structure_version since{2};
    std::vector<Key> keys = {};
    holder_id worker = {};
    template <class Archive> void serialize(Archive& archive) { archive(keys, worker); }
  };

  /// Removes up to `batch_jobs_max` jobs, and ends their claims. Jobs that are pushed after the
  /// first step stay.
  struct purge {
    using reply = jobs_changed;
    using message_tag = library_message;
    static constexpr structure_version since{2};
    Key key = {};
    std::optional<job_state> state = {}; ///< absent: all jobs, and all unique ids
    job_id cursor = {};                  ///< from the reply to the previous step
    template <class Archive> void serialize(Archive& archive) { archive(key, state, cursor); }
  };

  /// Revives up to `batch_jobs_max` failed jobs.
  struct revive_all {
    using reply = jobs_changed;
    using message_tag = library_message;
    static constexpr structure_version since{2};
    Key key = {};
    job_id cursor = {}; ///< from the reply to the previous step
    template <class Archive> void serialize(Archive& archive) { archive(key, cursor); }
  };

  /// Returns the jobs that a worker has claimed, for example after `reply_too_large`.
  struct claimed_by {
    using reply = claims;
    using message_tag = library_message;
    static constexpr structure_version since{2};
    std::vector<Key> keys = {};
    holder_id worker = {};
    template <class Archive> void serialize(Archive& archive) { archive(keys, worker); }
  };

  struct job_details {
    job_id id = {};
    Payload payload = {};
    std::uint32_t attempts = 0;
    std::string unique_id = {};
    std::string reason = {}; ///< from `fail`
    template <class Archive> void serialize(Archive& archive) {
      archive(id, payload, attempts, unique_id, reason);
    }
  };

  struct details_page {
    using message_tag = library_message;
    std::vector<job_details> jobs = {};
    bool more = false;
    template <class Archive> void serialize(Archive& archive) { archive(jobs, more); }
  };

  /// Returns jobs as `list` does, with their unique ids and the reasons for their failures.
  struct list_details {
    using reply = details_page;
    using message_tag = library_message;
    static constexpr structure_version since{2};
    Key key = {};
    job_state state = job_state::failed;
    job_id after = {};
    std::uint32_t limit = 100;
    template <class Archive> void serialize(Archive& archive) { archive(key, state, after, limit); }
  };

  struct summary {
    Key key = {};
    queue_counts counts = {};
    interval ready_age{0}; ///< time for which the next job to be claimed has been ready
    template <class Archive> void serialize(Archive& archive) { archive(key, counts, ready_age); }
  };

  struct summaries {
    using message_tag = library_message;
    std::vector<summary> queues = {};
    bool more = false; ///< further queues follow the last one
    template <class Archive> void serialize(Archive& archive) { archive(queues, more); }
  };

  /// Returns the queues in the order of their keys, beginning after the key `after`.
  struct list_queues {
    using reply = summaries;
    using message_tag = library_message;
    static constexpr structure_version since{2};
    static constexpr bool idle_ticks = false; ///< see `queue::needs_ticks`
    std::optional<Key> after = {};
    std::uint32_t limit = 100; ///< values above `page_jobs_max` count as that maximum
    template <class Archive> void serialize(Archive& archive) { archive(after, limit); }
  };

  // -- version 3. Its queries also work in earlier versions ---------------------------------------

  struct enqueued_unique {
    using message_tag = library_message;
    job_id id = {};      ///< of the new job, or of the earlier job with the same unique id
    bool is_new = false; ///< false: the unique id is taken, and nothing has changed
    granted next = {};   ///< the worker for which the job is reserved
    std::optional<job_state> state = {}; ///< of the job `id`. Absent: it is done
    template <class Archive> void serialize(Archive& archive) { archive(id, is_new, next, state); }
  };

  /// Adds a job as `enqueue` does, and chooses the event that frees its unique id. The job stays
  /// after that event, and has no unique id from then on.
  struct enqueue_unique {
    using reply = enqueued_unique;
    using message_tag = library_message;
    static constexpr structure_version since{3};
    enqueue what = {};
    unique_until until = unique_until::done;
    template <class Archive> void serialize(Archive& archive) { archive(what, until); }
  };

  /// Pauses or resumes a queue, even an empty queue. No attempt begins in a paused queue. `done` is
  /// false if the queue was already in that state.
  struct set_paused {
    using reply = job_reply;
    using message_tag = library_message;
    static constexpr structure_version since{3};
    static constexpr bool has_no_condition = true;
    Key key = {};
    bool paused = true;
    template <class Archive> void serialize(Archive& archive) { archive(key, paused); }
  };

  struct queue_description {
    using message_tag = library_message;
    Key key = {};
    queue_counts counts = {};
    interval ready_age{0}; ///< time for which the next job to be claimed has been ready
    bool paused = false;
    template <class Archive> void serialize(Archive& archive) {
      archive(key, counts, ready_age, paused);
    }
  };

  struct describe_queue {
    using reply = queue_description;
    using message_tag = library_message;
    static constexpr structure_version since{3};
    static constexpr bool idle_ticks = false; ///< see `queue::needs_ticks`
    Key key = {};
    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };

  struct queue_descriptions {
    using message_tag = library_message;
    std::vector<queue_description> queues = {};
    bool more = false; ///< further queues follow the last one
    template <class Archive> void serialize(Archive& archive) { archive(queues, more); }
  };

  /// Returns the queues as `list_queues` does, with their pauses.
  struct describe_queues {
    using reply = queue_descriptions;
    using message_tag = library_message;
    static constexpr structure_version since{3};
    static constexpr bool idle_ticks = false; ///< see `queue::needs_ticks`
    std::optional<Key> after = {};
    std::uint32_t limit = 100; ///< values above `page_jobs_max` count as that maximum
    template <class Archive> void serialize(Archive& archive) { archive(after, limit); }
  };

  struct job_description {
    using message_tag = library_message;
    std::optional<job_state> state = {}; ///< absent: the job is done or erased
    template <class Archive> void serialize(Archive& archive) { archive(state); }
  };

  struct describe_job {
    using reply = job_description;
    using message_tag = library_message;
    static constexpr structure_version since{3};
    Key key = {};
    job_id id = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, id); }
  };

  using commands
      = understudy::commands<push, claim, acknowledge, extend, retry, withdraw, revive, erase,
                             set_limits, enqueue, fail, put_back, claim_many, acknowledge_many,
                             withdraw_many, purge, revive_all, enqueue_unique, set_paused>;
  using queries = understudy::queries<count, list, get_usage, claimed_by, list_details, list_queues,
                                      describe_queue, describe_queues, describe_job>;
  using own_queue_requests = queue_requests;                ///< lets a service recognize a queue
  using client_messages = type_list<job_request<Key>, job>; ///< for `UNDERSTUDY_MESSAGES_OF`

  // -- checks -------------------------------------------------------------------------------------

  static constexpr bool quick_checks = true;

  [[nodiscard]] static detail::complaint check(const push& c) { return check_job(c); }
  [[nodiscard]] static detail::complaint check(const claim& c) { return check_worker(c); }

  [[nodiscard]] static detail::complaint check(const extend& c) {
    return detail::check_duration("timeout", c.timeout, timeout_min);
  }

  [[nodiscard]] static detail::complaint check(const retry& c) {
    return detail::check_duration("delay", c.delay);
  }

  [[nodiscard]] static detail::complaint check(const enqueue& c) {
    return detail::first_of(
        {check_job(c), detail::check_duration("backoff.first", c.backoff.first),
         detail::check_duration("backoff.most", c.backoff.most),
         detail::check_duration("unique_for", c.unique_for),
         detail::check_range("the size of unique_id", c.unique_id.size(), 0, unique_id_bytes_max)});
  }

  [[nodiscard]] static detail::complaint check(const enqueue_unique& c) {
    return detail::first_of(
        {check(c.what), detail::check_range("until", static_cast<std::uint64_t>(c.until), 0,
                                            static_cast<std::uint64_t>(unique_until::claimed))});
  }

  [[nodiscard]] static detail::complaint check(const fail& c) {
    return detail::check_range("the size of the reason", c.reason.size(), 0, reason_bytes_max);
  }

  [[nodiscard]] static detail::complaint check(const put_back& c) {
    return detail::check_duration("delay", c.delay);
  }

  [[nodiscard]] static detail::complaint check(const claim_many& c) {
    return detail::first_of({check_worker(c), check_keys(c.keys),
                             detail::check_range("count", c.count, 1, batch_jobs_max)});
  }

  [[nodiscard]] static detail::complaint check(const acknowledge_many& c) {
    return detail::check_range("the number of tokens", c.tokens.size(), 0, batch_jobs_max);
  }

  [[nodiscard]] static detail::complaint check(const withdraw_many& c) {
    return check_keys(c.keys);
  }

protected:
  [[nodiscard]] static detail::complaint check_keys(const std::vector<Key>& keys) {
    if (auto bad = detail::check_range("the number of queues", keys.size(), 1, claim_queues_max))
      return bad;
    if (keys.size() > 1 && std::set<Key>(keys.begin(), keys.end()).size() < keys.size())
      return "the request names a queue twice";
    return std::nullopt;
  }

private:
  template <class Push> [[nodiscard]] static detail::complaint check_job(const Push& c) {
    if (c.attempts_max == 0)
      return "attempts_max is 0, but must be at least 1";
    return detail::check_duration("delay", c.delay);
  }

  template <class Claim> [[nodiscard]] static detail::complaint check_worker(const Claim& c) {
    return detail::first_of({detail::check_holder("worker", c.worker),
                             detail::check_duration("wait", c.wait),
                             detail::check_duration("timeout", c.timeout, timeout_min)});
  }
};

} // namespace understudy::structures
