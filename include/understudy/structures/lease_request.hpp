// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the wait for a lock or a job, and translates between it and a `contender`.

#include <understudy/change.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/library_message.hpp>
#include <understudy/structures/contender.hpp>
#include <understudy/structures/lease.hpp>

#include <array>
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
  using message_tag = library_message;
  std::vector<Key> keys = {}; ///< the queues, with the highest priority first
  interval limit
      = std::chrono::minutes{30};  ///< time for the job, up to which its claim is extended
  interval wait = interval::max(); ///< maximum time in line. 0: fails unless a job is ready
  interval lease = std::chrono::seconds{10}; ///< time for which a dead worker can delay a job

  template <class Archive> void serialize(Archive& archive) { archive(keys, limit, wait, lease); }
};

/// Asks for the ready jobs, up to `count`. It waits only for the first job.
template <class Key = std::string> struct batch_request {
  using message_tag = library_message;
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

namespace detail {

/// Takes a reply, a result of `expire`, or a list of those.
template <class Result>
void add_granted_in([[maybe_unused]] const Result& result,
                    [[maybe_unused]] std::vector<holder_id>& to) {
  if constexpr (std::same_as<Result, granted>)
    to.insert(to.end(), result.holders.begin(), result.holders.end());
  else if constexpr (requires { result.next; })
    add_granted_in(result.next, to);
  else if constexpr (requires { result.begin(); })
    for (const auto& one : result)
      add_granted_in(one, to);
}

template <class Result> void add_granted_by(const bytes& encoded, std::vector<holder_id>& to) {
  if (const auto result = decode_reply_as<Result>(encoded))
    add_granted_in(*result, to);
}

/// Adds the result of `granted_in` for an encoded change. It decodes only the reply, and skips the
/// commands of later versions.
template <class Structure>
void add_granted(const applied_command& change, std::vector<holder_id>& to) {
  constexpr auto readers = []<class... Cs>(commands<Cs...>) {
    return std::array{&add_granted_by<typename Cs::reply>...};
  }(typename Structure::commands{});
  if (change.cause == change_cause::deadline)
    add_granted_by<decltype(expired<Structure>::results)>(change.reply, to);
  else if (const auto parts = wire::split_request(change.body.view());
           parts && parts->tag < readers.size())
    readers[parts->tag](change.reply, to);
}

} // namespace detail

/// Returns the waiters whose turn has come with changes of locks or queues.
template <class Structure>
[[nodiscard]] std::vector<holder_id> granted_in(const std::vector<change<Structure>>& changes) {
  std::vector<holder_id> all;
  const auto add = [&]<class What>(const What& what) {
    if constexpr (std::same_as<What, expired<Structure>>)
      detail::add_granted_in(what.results, all);
    else
      detail::add_granted_in(what.reply, all);
  };
  for (const auto& one : changes)
    std::visit(add, one.what);
  return all;
}

} // namespace understudy::structures
