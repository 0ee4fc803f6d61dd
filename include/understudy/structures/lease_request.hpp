// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the wait for a lock or a job, and translates between it and a `contender`.

#include <understudy/change.hpp>
#include <understudy/core/library_message.hpp>
#include <understudy/core/time.hpp>
#include <understudy/structures/contender.hpp>
#include <understudy/structures/lease.hpp>

#include <chrono>
#include <concepts>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::structures {

template <class Key = std::string> struct lock_request {
  Key key = {};
  /// Time for which a dead holder blocks the lock. Keep it well above the time of an election.
  interval lease = std::chrono::seconds{10};
  interval wait = interval::max(); ///< maximum time in line. 0: fails unless a permit is free
  std::uint32_t permits = 1;       ///< maximum number of holders. All callers must agree
  std::string label = {};          ///< describes the holder in the reply to `describe`

  template <class Archive> void serialize(Archive& archive) {
    archive(key, lease, wait, permits, label);
  }
};

/// Asks for a job whose worker sends the further commands itself. Prefer `work_request`.
template <class Key = std::string> struct job_request {
  Key key = {};
  interval timeout = std::chrono::seconds{30}; ///< time for the job, after which the claim ends
  interval wait = interval::max(); ///< maximum time in line. 0: fails unless a job is ready
  interval lease = std::chrono::seconds{10}; ///< time for which a dead waiter can delay a job

  template <class Archive> void serialize(Archive& archive) { archive(key, timeout, wait, lease); }
};

/// Asks for a `held_job`.
template <class Key = std::string> struct work_request {
  using message_id = library_message<16, Key>;
  std::vector<Key> keys = {}; ///< the queues, with the highest priority first
  interval limit
      = std::chrono::minutes{30};  ///< time for the job, up to which its claim is extended
  interval wait = interval::max(); ///< maximum time in line. 0: fails unless a job is ready
  interval lease = std::chrono::seconds{10}; ///< time for which a dead worker can delay a job

  template <class Archive> void serialize(Archive& archive) { archive(keys, limit, wait, lease); }
};

/// Asks for the ready jobs, up to `count`. It waits only for the first job.
template <class Key = std::string> struct batch_request {
  using message_id = library_message<17, Key>;
  work_request<Key> each = {};
  std::uint32_t count = 10;

  template <class Archive> void serialize(Archive& archive) { archive(each, count); }
};

/// The common form of all requests for jobs, for the driver of a `contender`.
template <class Key = std::string> struct claim_request {
  std::vector<Key> keys = {};
  interval timeout{0};
  interval wait{0};
  interval lease{0};
  std::uint32_t count = 1;
  std::uint64_t bytes_max = 256 << 10;
};

/// Calls `send` with the command of `Locks` that stands for `call`.
template <class Locks, class Key, class Send>
void send_command(const lock_request<Key>& r, const lease_call& call, Send send) {
  if (call.what == lease_call::kind::ask)
    send(typename Locks::acquire{r.key, call.holder, r.lease, r.wait > interval{0}, r.permits,
                                 r.label});
  else if (call.what == lease_call::kind::renew)
    send(typename Locks::renew{r.key, call.holder, call.lease});
  else
    send(typename Locks::release{r.key, call.holder});
}

/// Calls `send` with the command of `Queue` that stands for `call`. It uses the commands of version
/// 1 if they suffice. The contender is dropped once it holds its jobs, so it never renews.
template <class Queue, class Key, class Send>
void send_command(const claim_request<Key>& r, const lease_call& call, Send send) {
  const bool is_plain = r.keys.size() == 1 && r.count == 1;
  const auto place = r.wait > interval{0} ? r.lease : interval{0};
  if (call.what == lease_call::kind::release && is_plain)
    send(typename Queue::withdraw{r.keys.front(), call.holder});
  else if (call.what == lease_call::kind::release)
    send(typename Queue::withdraw_many{r.keys, call.holder});
  else if (is_plain)
    send(typename Queue::claim{r.keys.front(), call.holder, r.timeout, place});
  else
    send(typename Queue::claim_many{r.keys, call.holder, r.timeout, place, r.count, r.bytes_max});
}

/// Returns the jobs in the reply to a command of `send_command`.
template <class Queue, class Key, class Reply>
[[nodiscard]] std::vector<typename Queue::claimed_job>
jobs_in([[maybe_unused]] Reply reply, [[maybe_unused]] const claim_request<Key>& r,
        [[maybe_unused]] const lease_call& call) {
  std::vector<typename Queue::claimed_job> all;
  if constexpr (requires { reply.jobs; })
    all = std::move(reply.jobs);
  else if constexpr (requires { reply.claimed; })
    if (reply.claimed)
      all.push_back({r.keys.front(), call.holder, std::move(*reply.claimed)});
  return all;
}

/// Converts the reply to a command of `send_command`, which has the index `at`.
template <class Reply> [[nodiscard]] lease_reply as_lease_reply(const Reply& reply, log_index at) {
  if constexpr (std::same_as<Reply, granted>)
    return {.index = at};
  else if constexpr (requires { reply.claimed; })
    return {reply.claimed ? reply.claimed->token : fencing_token{}, reply.waits, at};
  else if constexpr (requires { reply.jobs; })
    return {reply.jobs.empty() ? fencing_token{} : reply.jobs.front().what.token, reply.waits, at};
  else
    return {reply.token, reply.waits, at};
}

/// Returns the waiters whose turn has come with changes of locks or queues.
template <class Structure>
[[nodiscard]] std::vector<holder_id> granted_in(const std::vector<change<Structure>>& changes) {
  std::vector<holder_id> all;
  const auto add = [&]<class Result>(const Result& result) {
    if constexpr (std::same_as<Result, granted>)
      all.insert(all.end(), result.holders.begin(), result.holders.end());
    else if constexpr (requires { result.next; })
      all.insert(all.end(), result.next.holders.begin(), result.next.holders.end());
  };
  const auto add_each = [&]<class What>(const What& what) {
    if constexpr (std::same_as<What, expired<Structure>>) {
      for (const auto& result : what.results)
        add(result);
    } else {
      add(what.reply);
    }
  };
  for (const auto& one : changes)
    std::visit(add_each, one.what);
  return all;
}

} // namespace understudy::structures
