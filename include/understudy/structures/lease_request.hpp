// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the wait for a lock or a job, and translates between it and a `contender`.

#include <understudy/change.hpp>
#include <understudy/core/time.hpp>
#include <understudy/structures/contender.hpp>
#include <understudy/structures/lease.hpp>

#include <chrono>
#include <concepts>
#include <cstdint>
#include <string>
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

template <class Key = std::string> struct job_request {
  Key key = {};
  interval timeout = std::chrono::seconds{30}; ///< time for the job, after which the claim ends
  interval wait = interval::max(); ///< maximum time in line. 0: fails unless a job is ready
  interval lease = std::chrono::seconds{10}; ///< time for which a dead waiter can delay a job

  template <class Archive> void serialize(Archive& archive) { archive(key, timeout, wait, lease); }
};

namespace detail {

/// Calls `send` with the command of `Locks` that stands for `call`.
template <class Locks, class Key, class Send>
void send_command(const lock_request<Key>& r, holder_id who, const lease_call& call, Send send) {
  if (call.what == lease_call::kind::ask)
    send(typename Locks::acquire{r.key, who, r.lease, r.wait > interval{0}, r.permits, r.label});
  else if (call.what == lease_call::kind::renew)
    send(typename Locks::renew{r.key, who, r.lease});
  else
    send(typename Locks::release{r.key, who});
}

/// Calls `send` with the command of `Queue` that stands for `call`. The contender of a job is
/// dropped once it holds the job, so it never renews.
template <class Queue, class Key, class Send>
void send_command(const job_request<Key>& r, holder_id who, const lease_call& call, Send send) {
  if (call.what == lease_call::kind::release)
    send(typename Queue::withdraw{r.key, who});
  else
    send(
        typename Queue::claim{r.key, who, r.timeout, r.wait > interval{0} ? r.lease : interval{0}});
}

/// Converts the reply to a command of `send_command`, which has the index `at`.
template <class Reply> [[nodiscard]] lease_reply as_lease_reply(const Reply& reply, log_index at) {
  if constexpr (std::same_as<Reply, granted>)
    return {.index = at};
  else if constexpr (requires { reply.claimed; })
    return {reply.claimed ? reply.claimed->token : fencing_token{}, reply.waits, at};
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

} // namespace detail

} // namespace understudy::structures
