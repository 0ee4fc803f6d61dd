// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides job queues with claims, delays, a count of attempts and waiting workers.
///
/// This is the state machine. `queue_client` (coordination/queue_client.hpp) waits for work.
/// docs/developing/structures.md is the manual.
///
/// A job stays until a worker acknowledges it or a caller erases it. A claim that ends otherwise
/// makes the job ready again, or failed after its last attempt.
///
/// The entry that makes a job ready reserves it for the first waiting worker. The attempt begins
/// only with that worker's next `claim`. So a worker that has died in line costs no attempt.
///
/// A finished job counts towards `jobs_max` while its unique id is taken. `purge` frees an id, as
/// does `erase` of an unfinished job. A retried or revived job does not take a freed id back. A
/// pause outlasts `purge`.

#include <understudy/core/machine_port.hpp>
#include <understudy/core/usage_meter.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/detail/structures/tables/job_board.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/lease.hpp>
#include <understudy/structures/queue_requests.hpp>

#include <algorithm>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures {

/// A queue of jobs with a `Payload` for each `Key`. A queue exists while it has a job or a worker,
/// or is paused. Workers get the ready jobs in the order of their pushes.
template <class Payload = std::string, class Key = std::string>
class queue : public queue_requests<Payload, Key> {
  using base = queue_requests<Payload, Key>;

public:
  using key_type = Key;
  using payload_type = Payload;

  using base::check;
  using typename base::job, typename base::claim_reply, typename base::page, typename base::push,
      typename base::claim, typename base::acknowledge, typename base::extend, typename base::retry,
      typename base::withdraw, typename base::revive, typename base::erase,
      typename base::set_limits, typename base::count, typename base::list,
      typename base::get_usage, typename base::deadline_passed, typename base::enqueue,
      typename base::fail, typename base::put_back, typename base::claims,
      typename base::claim_many, typename base::acknowledge_many, typename base::withdraw_many,
      typename base::purge, typename base::revive_all, typename base::claimed_by,
      typename base::details_page, typename base::list_details, typename base::summaries,
      typename base::list_queues, typename base::enqueued_unique, typename base::enqueue_unique,
      typename base::set_paused, typename base::queue_description, typename base::describe_queue,
      typename base::queue_descriptions, typename base::describe_queues,
      typename base::job_description, typename base::describe_job;

  /// Version 2 adds the commands from `enqueue` on, and follows key_spelling.hpp.
  /// Version 3 adds those from `enqueue_unique` on. It spreads the backoff, and hands out a job
  /// alone after its claim has expired.
  static constexpr structure_version machine_version{3};
  using structure_type = queue;
  using structure_for_strings = queue<>; ///< every service describes that type

  // -- lookups ------------------------------------------------------------------------------------

  /// Returns true if the claim `token` lasts at `now`. A command passes its `applied_at::stamp`.
  [[nodiscard]] bool holds(const Key& key, fencing_token token, log_time now) const {
    return all_.claim_of(key, token, now) != nullptr;
  }

  /// Returns the payload of a job, or null. A change of the state machine invalidates the pointer.
  [[nodiscard]] const Payload* find(const Key& key, job_id id) const {
    const auto* found = all_.jobs.find(key, id);
    return found ? &found->payload : nullptr;
  }

  [[nodiscard]] queue_counts query(const count& q) const {
    const auto in = [&](job_state state) { return all_.jobs.count(q.key, state); };
    return {in(job_state::delayed), in(job_state::ready), in(job_state::claimed),
            in(job_state::failed), all_.workers.count(q.key).waiters};
  }

  [[nodiscard]] page query(const list& q) const { return page_for(q); }

  [[nodiscard]] details_page query(const list_details& q) const {
    auto found = page_for(q);
    for (auto& one : found.jobs) {
      if (const auto& extras = all_.jobs.at(one.id).extras) {
        one.unique_id = extras->unique_id;
        one.reason = extras->reason;
      }
    }
    return found;
  }

  [[nodiscard]] claims query(const claimed_by& q) const {
    detail::refuse_if(base::check_keys(q.keys));
    claims found;
    for (const auto& key : q.keys)
      for (const auto& own : all_.leases_of(key, q.worker))
        if (own.terms.begun)
          found.jobs.push_back({key, own.holder, job_of(own)});
    return found;
  }

  [[nodiscard]] job_description query(const describe_job& q) const {
    const auto* found = all_.jobs.find(q.key, q.id);
    return found ? job_description{found->state} : job_description{};
  }

  [[nodiscard]] queue_description query(const describe_queue& q, read_at at) const {
    const auto oldest = all_.jobs.next(q.key, job_state::ready);
    const auto since = oldest.value == 0 ? at.stamp : all_.jobs.at(oldest).ready_at;
    return {q.key, query(count{q.key}), at.stamp - since, all_.is_paused(q.key)};
  }

  [[nodiscard]] queue_descriptions query(const describe_queues& q, read_at at) const {
    queue_descriptions found;
    const auto* key = next_key(q.after);
    for (; key && found.queues.size() < std::min(q.limit, base::page_jobs_max);
         key = next_key(*key))
      found.queues.push_back(query(describe_queue{*key}, at));
    found.more = key != nullptr;
    return found;
  }

  [[nodiscard]] summaries query(const list_queues& q, read_at at) const {
    auto described = query(describe_queues{q.after, q.limit}, at);
    summaries found{.more = described.more};
    for (auto& one : described.queues)
      found.queues.push_back({std::move(one.key), one.counts, one.ready_age});
    return found;
  }

  [[nodiscard]] queue_usage query(const get_usage&) const {
    return {all_.jobs.size(), all_.jobs.bytes(), all_.workers.size(), limits_};
  }

  // -- refusals -----------------------------------------------------------------------------------

  /// Returns the reason with which `apply` would refuse the command. Commands that add no job,
  /// worker or pause are refused only by `check`, or in an older version.
  [[nodiscard]] detail::complaint why_refused(const push& c, const applied_at&) const {
    const auto bad = check(c);
    return bad ? bad : check_space(c.key, c.payload);
  }

  [[nodiscard]] detail::complaint why_refused(const enqueue& c, const applied_at& at) const {
    if (auto bad = check_added(c); bad || earlier_job(c, at.stamp))
      return bad;
    return check_space(c.key, c.payload, c.unique_id.size());
  }

  [[nodiscard]] detail::complaint why_refused(const enqueue_unique& c, const applied_at& at) const {
    const auto bad = check_added(c);
    return bad ? bad : why_refused(c.what, at);
  }

  [[nodiscard]] detail::complaint why_refused(const claim& c, const applied_at&) const {
    if (auto bad = check(c);
        bad || !takes_lease(c.key, c.wait) || all_.workers.find(c.key, c.worker))
      return bad;
    const auto bad = check_key(c.key);
    return bad ? bad : check_workers(1);
  }

  [[nodiscard]] detail::complaint why_refused(const claim_many& c, const applied_at&) const {
    if (auto bad = check_added(c))
      return bad;
    std::uint64_t added = 0;
    for (const auto& key : c.keys) {
      if (auto bad = check_key(key))
        return bad;
      added += takes_lease(key, c.wait) ? 1 : 0;
    }
    const auto has_lease = [&](const Key& key) { return !all_.leases_of(key, c.worker).empty(); };
    const auto bad = check_workers(added);
    return bad && std::none_of(c.keys.begin(), c.keys.end(), has_lease) ? bad : std::nullopt;
  }

  [[nodiscard]] detail::complaint why_refused(const set_paused& c, const applied_at&) const {
    if (auto bad = check_added(c); bad || !c.paused || all_.is_paused(c.key))
      return bad;
    if (all_.jobs.count(detail::mark_paused) < base::paused_queues_max)
      return check_key(c.key);
    return formatted("paused_queues_max is {}: resume another queue first",
                     base::paused_queues_max);
  }

  // -- commands of producers ----------------------------------------------------------------------

  pushed apply(const push& c, const applied_at& at) {
    detail::refuse_if(why_refused(c, at));
    return add_job(c, nullptr, unique_until::done, at);
  }

  enqueued apply(const enqueue& c, const applied_at& at) {
    detail::refuse_if(why_refused(c, at));
    return add_once(c, unique_until::done, at);
  }

  enqueued_unique apply(const enqueue_unique& c, const applied_at& at) {
    detail::refuse_if(why_refused(c, at));
    auto added = add_once(c.what, c.until, at);
    const auto state = query(describe_job{c.what.key, added.id}).state;
    return {added.id, added.is_new, std::move(added.next), state};
  }

  // -- commands of workers ------------------------------------------------------------------------

  claim_reply apply(const claim& c, const applied_at& at) {
    detail::refuse_if(why_refused(c, at));
    const auto until = at.stamp + c.timeout;
    claim_reply reply;
    if (const auto* own = all_.workers.find(c.key, c.worker);
        own && all_.is_valid(c.key, *own, at.stamp)) {
      if (!own->waits)
        reply.claimed = job_of(all_.begin_attempt(c.key, c.worker, until));
      reply.waits = !reply.claimed;
    } else {
      reply.next = all_.end_lease(c.key, c.worker, {}, at);
      if (const auto first = all_.next_to_claim(c.key); first.value != 0)
        reply.claimed = job_of(all_.assign(c.key, {first, true}, c.worker, until, at));
      reply.waits = !reply.claimed && c.wait > interval{0};
    }
    if (reply.waits)
      all_.wait(c.key, c.worker, c.wait, at);
    return reply;
  }

  claims apply(const claim_many& c, const applied_at& at) {
    detail::refuse_if(why_refused(c, at));
    auto reply = repeat_batch(c, at);
    if (!reply.jobs.empty())
      return reply;
    fill_batch(c, reply, at);
    reply.waits = reply.jobs.empty() && c.wait > interval{0};
    for (const auto& key : c.keys) {
      if (reply.waits)
        all_.wait(key, c.worker, c.wait, at);
      else
        reply.next.add(all_.end_lease(key, c.worker, {}, at));
    }
    return reply;
  }

  job_reply apply(const acknowledge& c, const applied_at& at) {
    const auto* own = all_.claim_of(c.key, c.token, at.stamp);
    if (!own)
      return {};
    all_.finish(c.key, own->holder, at.stamp);
    return {.done = true};
  }

  jobs_changed apply(const acknowledge_many& c, const applied_at& at) {
    detail::refuse_if(check_added(c));
    jobs_changed reply;
    for (const auto token : c.tokens)
      reply.count += apply(acknowledge{c.key, token}, at).done ? 1 : 0;
    return reply;
  }

  job_reply apply(const extend& c, const applied_at& at) {
    detail::refuse_if(check(c));
    const auto* own = all_.claim_of(c.key, c.token, at.stamp);
    if (!own)
      return {};
    all_.workers.extend(c.key, own->holder, at.stamp + c.timeout);
    return {.done = true};
  }

  job_reply apply(const retry& c, const applied_at& at) {
    detail::refuse_if(check(c));
    const auto* own = all_.claim_of(c.key, c.token, at.stamp);
    return own ? job_reply{true, all_.end_lease(c.key, own->holder, c.delay, at)} : job_reply{};
  }

  job_reply apply(const put_back& c, const applied_at& at) {
    detail::refuse_if(check_added(c));
    const auto* own = all_.claim_of(c.key, c.token, at.stamp);
    return own ? job_reply{true, all_.undo_lease(c.key, own->holder, c.delay, at)} : job_reply{};
  }

  /// The reason counts towards `bytes_max`, but a full queue still stores it.
  job_reply apply(const fail& c, const applied_at& at) {
    detail::refuse_if(check_added(c));
    const auto* own = all_.claim_of(c.key, c.token, at.stamp);
    if (!own)
      return {};
    all_.jobs.change(all_.workers.take(c.key, own->holder).terms.id, [&](auto& one) {
      one.state = job_state::failed;
      one.worker = {};
      one.set_reason(c.reason);
    });
    return {.done = true};
  }

  granted apply(const withdraw& c, const applied_at& at) {
    return all_.undo_lease(c.key, c.worker, {}, at);
  }

  granted apply(const withdraw_many& c, const applied_at& at) {
    detail::refuse_if(check_added(c));
    granted next;
    for (const auto& key : c.keys)
      for (const auto& own : all_.leases_of(key, c.worker))
        next.add(all_.undo_lease(key, own.holder, {}, at));
    return next;
  }

  // -- commands of operators ----------------------------------------------------------------------

  job_reply apply(const revive& c, const applied_at& at) {
    const auto* found = all_.jobs.find(c.key, c.id);
    if (!found || found->state != job_state::failed)
      return {};
    all_.jobs.change(c.id, [](auto& one) {
      one.attempts = 0;
      one.set_reason({});
    });
    return {true, all_.schedule(c.key, c.id, {}, at)};
  }

  /// The cursor is the last revived job, so a job that fails again is not revived twice.
  jobs_changed apply(const revive_all& c, const applied_at& at) {
    detail::refuse_if(check_added(c));
    jobs_changed reply;
    for (auto id = all_.jobs.next(c.key, job_state::failed, c.cursor); id.value != 0;
         id = all_.jobs.next(c.key, job_state::failed, id)) {
      if (reply.count == base::batch_jobs_max)
        return reply;
      reply.next.add(apply(revive{c.key, id}, at).next);
      reply.cursor = id;
      ++reply.count;
    }
    reply.cursor = {};
    return reply;
  }

  job_reply apply(const erase& c, const applied_at&) {
    if (!all_.jobs.find(c.key, c.id))
      return {};
    all_.erase(c.id);
    return {.done = true};
  }

  /// The cursor is the newest job at the first step.
  jobs_changed apply(const purge& c, const applied_at&) {
    detail::refuse_if(check_added(c));
    const auto last = c.cursor.value == 0 ? all_.jobs.last_id() : c.cursor;
    std::uint64_t removed = 0;
    auto work_left = base::batch_jobs_max;
    for (const auto state : {job_state::ready, job_state::delayed, job_state::claimed,
                             job_state::failed, detail::job_finished}) {
      if (c.state.value_or(state) != state)
        continue;
      for (auto id = all_.jobs.next(c.key, state); id.value != 0 && id <= last;
           id = all_.jobs.next(c.key, state)) {
        if (work_left-- == 0)
          return {removed, last};
        all_.erase(id);
        removed += state == detail::job_finished ? 0 : 1;
      }
    }
    return {removed};
  }

  /// Resuming reserves jobs for up to `batch_jobs_max` waiters. `expire` serves the other waiters.
  job_reply apply(const set_paused& c, const applied_at& at) {
    detail::refuse_if(why_refused(c, at));
    if (c.paused == all_.is_paused(c.key))
      return {};
    all_.set_mark(c.key, c.paused ? detail::mark_paused : detail::mark_resuming, at);
    job_reply reply{.done = true};
    while (!c.paused && !all_.is_open(c.key) && reply.next.holders.size() < base::batch_jobs_max)
      all_.resume_one(c.key, reply.next, at);
    return reply;
  }

  queue_usage apply(const set_limits& c, const applied_at&) {
    limits_ = c.limits;
    return query(get_usage{});
  }

  // -- deadlines and snapshots --------------------------------------------------------------------

  [[nodiscard]] std::optional<log_time> due() const {
    const auto delay = all_.jobs.due();
    const auto held = all_.workers.due();
    return delay && held ? std::min(delay, held) : delay ? delay : held;
  }

  deadline_passed expire(const applied_at& at) {
    deadline_passed result;
    if (all_.workers.due() == due()) {
      const auto [key, worker] = all_.workers.earliest();
      result = {.key = key, .id = all_.workers.find(key, worker)->terms.id};
      result.next = all_.end_lease(key, worker, {}, at);
    } else {
      result = {.key = all_.jobs.at(all_.jobs.earliest()).key, .id = all_.jobs.earliest()};
      if (const auto state = all_.jobs.at(result.id).state; state == detail::job_finished)
        all_.erase(std::exchange(result.id, {}));
      else if (state == detail::mark_resuming)
        result.id = all_.resume_one(result.key, result.next, at);
      else
        result.next = all_.schedule(result.key, result.id, {}, at);
    }
    if (result.id.value != 0)
      result.state = all_.jobs.at(result.id).state;
    return result;
  }

  /// Ready jobs age also while the cluster is idle.
  [[nodiscard]] bool needs_ticks() const noexcept {
    return all_.version >= 2 && all_.jobs.count(job_state::ready) > 0;
  }

  void use_version(std::uint32_t version) {
    all_.version = version;
    all_.workers.use_version(version);
  }

  void measure(usage_meter& to) const noexcept {
    to.add("queue", "jobs", all_.jobs.size(), limits_.jobs_max);
    to.add("queue", "bytes", all_.jobs.bytes(), limits_.bytes_max);
    to.add("queue", "workers", all_.workers.size(), limits_.workers_max);
    to.add("queue", "paused_queues", all_.jobs.count(detail::mark_paused), base::paused_queues_max);
    to.add("queue", "ready_jobs", all_.jobs.count(job_state::ready));
    to.add("queue", "failed_jobs", all_.jobs.count(job_state::failed));
  }

  [[nodiscard]] queue freeze() const { return *this; }

  template <class Archive> void serialize(Archive& archive) {
    archive(limits_, all_.jobs, all_.workers);
  }

  // Implicit versions would be inline, so each file would compile them for all containers.
  queue();
  queue(const queue&);
  queue(queue&&) noexcept;
  queue& operator=(const queue&);
  queue& operator=(queue&&) noexcept;
  ~queue();

private:
  using board = detail::job_board<Key, Payload>;
  static_assert(base::batch_jobs_max <= board::hands_max);

  [[nodiscard]] job job_of(const typename board::lease& own) const {
    const auto& held = all_.jobs.at(own.terms.id);
    return {own.terms.id, held.payload, held.attempts, own.token()};
  }

  template <class List> [[nodiscard]] typename List::reply page_for(const List& q) const {
    typename List::reply found;
    std::uint64_t bytes = 0;
    auto id = all_.jobs.next(q.key, q.state, q.after);
    for (; id.value != 0 && found.jobs.size() < std::min(q.limit, base::page_jobs_max)
           && bytes < base::page_bytes;
         id = all_.jobs.next(q.key, q.state, id)) {
      const auto& one = all_.jobs.at(id);
      found.jobs.push_back({id, one.payload, one.attempts});
      bytes += one.all_bytes();
    }
    found.more = id.value != 0;
    return found;
  }

  [[nodiscard]] const Key* next_key(const std::optional<Key>& after) const {
    const auto* with_job = all_.jobs.next_key(after);
    const auto* with_worker = all_.workers.next_key(after);
    return !with_job || (with_worker && *with_worker < *with_job) ? with_worker : with_job;
  }

  /// Returns the job for which the unique id of `c` is taken at `now`.
  [[nodiscard]] std::optional<job_id> earlier_job(const enqueue& c, log_time now) const {
    const auto id = all_.jobs.with_unique_id(c.key, c.unique_id);
    if (id.value == 0)
      return std::nullopt;
    const auto& found = all_.jobs.at(id);
    return found.state != detail::job_finished || now < found.ready_at ? std::optional{id}
                                                                       : std::nullopt;
  }

  [[nodiscard]] bool takes_lease(const Key& key, interval wait) const {
    return wait > interval{0} || (all_.jobs.count(key, job_state::ready) > 0 && all_.is_open(key));
  }

  /// The engine checks the version too, except for a queue inside an application's own type.
  template <class Command> [[nodiscard]] detail::complaint check_added(const Command& c) const {
    if (all_.version < Command::since)
      return formatted("the command needs version {} of the queue: call its use_version",
                       since_of<Command>);
    if constexpr (requires { base::check(c); })
      return base::check(c);
    else
      return std::nullopt;
  }

  [[nodiscard]] detail::complaint check_key(const Key& key) const {
    return detail::check_size("the key", detail::counted_bytes(key), "key_bytes_max",
                              limits_.key_bytes_max);
  }

  [[nodiscard]] detail::complaint check_workers(std::uint64_t added) const {
    const auto before = all_.workers.size();
    return detail::check_growth("workers", before, before + added, "workers_max",
                                limits_.workers_max);
  }

  [[nodiscard]] detail::complaint check_space(const Key& key, const Payload& payload,
                                              std::uint64_t extra_bytes = 0) const {
    const auto payload_bytes = detail::counted_bytes(payload);
    const auto before = all_.jobs.bytes();
    const auto after = before + detail::counted_bytes(key) + payload_bytes + extra_bytes;
    return detail::first_of(
        {check_key(key),
         detail::check_size("the payload", payload_bytes, "payload_bytes_max",
                            limits_.payload_bytes_max),
         detail::check_one_more("jobs", all_.jobs.size(), "jobs_max", limits_.jobs_max),
         detail::check_growth("bytes", before, after, "bytes_max", limits_.bytes_max)});
  }

  template <class Push>
  pushed add_job(const Push& c, std::shared_ptr<const detail::job_extras> extras,
                 unique_until until, const applied_at& at) {
    const auto id = all_.jobs.add({.key = c.key,
                                   .payload = c.payload,
                                   .bytes = detail::counted_bytes(c.key, c.payload),
                                   .attempts_max = c.attempts_max,
                                   .until = until,
                                   .extras = std::move(extras)},
                                  at);
    return {id, all_.schedule(c.key, id, c.delay, at)};
  }

  enqueued add_once(const enqueue& c, unique_until until, const applied_at& at) {
    if (const auto earlier = earlier_job(c, at.stamp))
      return {*earlier};
    if (const auto ended = all_.jobs.with_unique_id(c.key, c.unique_id); ended.value != 0)
      all_.erase(ended);
    detail::job_extras extras{c.backoff, c.unique_id, at.stamp + c.unique_for};
    auto added
        = add_job(c, std::make_shared<const detail::job_extras>(std::move(extras)), until, at);
    return {added.id, true, std::move(added.next)};
  }

  /// Extends and returns the attempts that the worker has begun. Removes its other leases, except
  /// for its places in line and its reservations that are valid.
  claims repeat_batch(const claim_many& c, const applied_at& at) {
    claims reply;
    for (const auto& key : c.keys) {
      for (const auto& own : all_.leases_of(key, c.worker)) {
        if (!all_.is_valid(key, own, at.stamp) || (!own.terms.begun && own.holder != c.worker)) {
          reply.next.add(all_.end_lease(key, own.holder, {}, at));
        } else if (own.terms.begun) {
          all_.workers.extend(key, own.holder, at.stamp + c.timeout);
          reply.jobs.push_back({key, own.holder, job_of(own)});
        }
      }
    }
    return reply;
  }

  /// Takes from each queue the worker's reserved job and then ready jobs, until the batch is full.
  /// A batch ends before and after a job that runs alone, so the jobs keep their order.
  void fill_batch(const claim_many& c, claims& batch, const applied_at& at) {
    std::uint64_t bytes = 0;
    bool one_runs_alone = false;
    for (const auto& key : c.keys) {
      const auto* own = all_.workers.find(key, c.worker);
      const auto reserved = own ? own->terms.id : job_id{};
      for (auto id = own ? reserved : all_.next_to_claim(key); id.value != 0;
           id = all_.next_to_claim(key)) {
        const auto& candidate = all_.jobs.at(id);
        bytes += candidate.bytes;
        one_runs_alone = one_runs_alone || candidate.runs_alone;
        const bool is_full = batch.jobs.size() == c.count || bytes > c.bytes_max
                             || all_.workers.size() >= limits_.workers_max;
        if ((is_full || one_runs_alone) && !batch.jobs.empty())
          return;
        if (id == reserved)
          all_.workers.take(key, c.worker);
        const auto hand = board::hand_of(c.worker, batch.jobs.size());
        const auto held = all_.assign(key, {id, true}, hand, at.stamp + c.timeout, at);
        batch.jobs.push_back({key, hand, job_of(held)});
      }
    }
  }

  queue_limits limits_;
  board all_;
};

template <class Payload, class Key> queue<Payload, Key>::queue() = default;
template <class Payload, class Key> queue<Payload, Key>::queue(const queue&) = default;
template <class Payload, class Key> queue<Payload, Key>::queue(queue&&) noexcept = default;
template <class Payload, class Key>
queue<Payload, Key>& queue<Payload, Key>::operator=(const queue&) = default;
template <class Payload, class Key>
queue<Payload, Key>& queue<Payload, Key>::operator=(queue&&) noexcept = default;
template <class Payload, class Key> queue<Payload, Key>::~queue() = default;

} // namespace understudy::structures

#ifdef UNDERSTUDY_COMPILED
extern template class understudy::structures::queue<>;
UNDERSTUDY_COMPILED_MACHINE(understudy::structures::queue<>);
#endif
