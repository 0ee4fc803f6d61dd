// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The replies and limits that all types of `queue` share.
///
/// Applications embed these types in their own. So a released type never gains a field.

#include <understudy/detail/base/core/tools/library_message.hpp>
#include <understudy/structures/job_table.hpp>
#include <understudy/structures/lease.hpp>

#include <cstdint>

namespace understudy::structures {

/// The replicated limits of `queue`. Existing jobs and workers stay if a limit is lowered.
struct queue_limits {
  std::uint64_t jobs_max = 10'000'000;              ///< of all queues, including failed jobs
  std::uint64_t bytes_max = std::uint64_t{1} << 30; ///< of all encoded payloads and their keys
  std::uint64_t payload_bytes_max = 256 << 10;      ///< of an encoded payload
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

  [[nodiscard]] bool is_unmet_condition() const { return !done; }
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

struct enqueued {
  using message_tag = library_message;
  job_id id = {};      ///< of the new job, or of the earlier job with the same unique id
  bool is_new = false; ///< false: the unique id is taken, and nothing has changed
  granted next = {};   ///< the worker for which the job is reserved

  friend bool operator==(const enqueued&, const enqueued&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(id, is_new, next); }
};

/// The reply to a command for several jobs.
struct jobs_changed {
  using message_tag = library_message;
  std::uint64_t count = 0;
  job_id cursor = {}; ///< unless it is 0, jobs remain: repeat the command with this cursor
  granted next = {};  ///< the workers for which jobs are now reserved

  friend bool operator==(const jobs_changed&, const jobs_changed&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(count, cursor, next); }
};

} // namespace understudy::structures
