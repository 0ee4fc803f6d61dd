// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The simplest code that behaves as version 3 of the queue.

#include <understudy/structures/queue.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace queue_runs_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using jobs = queue<std::uint32_t, std::uint8_t>;

/// Keeps all jobs in one list and all workers in another, in the order of their arrival.
struct queue_model {
  struct job {
    jobs::enqueue pushed = {};
    job_id id = {};
    std::uint32_t attempts = 0;
    job_state state = {};
    log_time ready_at = {};
    log_time unique_until = {};
    std::string reason = {};
    structures::unique_until until = {};
    bool runs_alone = false;
    template <class Archive> void serialize(Archive& archive) {
      archive(pushed, id, attempts, state, ready_at, unique_until, reason, until, runs_alone);
    }
  };

  struct worker {
    std::uint8_t key = 0;
    holder_id id = {};
    log_time deadline = {};
    job_id has = {};
    fencing_token token = {};
    bool begun = false;
    holder_id owner = id; ///< the worker of a batch
    template <class Archive> void serialize(Archive& archive) {
      archive(key, id, deadline, has, token, begun, owner);
    }
  };

  static constexpr auto finished = structures::detail::job_finished;

  pushed apply(const jobs::push& c, applied_at at) {
    const auto added = apply(jobs::enqueue{c.key, c.payload, c.delay, c.attempts_max}, at);
    return {added.id, added.next};
  }

  enqueued apply(const jobs::enqueue& c, applied_at at) {
    const auto is_twin = [&](const job& j) {
      return j.pushed.key == c.key && !c.unique_id.empty() && j.pushed.unique_id == c.unique_id;
    };
    if (const auto* twin = first(all, is_twin);
        twin && (twin->state != finished || at.stamp < twin->unique_until))
      return {twin->id};
    if (all.size() >= limits.jobs_max)
      refuse("limit");
    std::erase_if(all, is_twin);
    all.push_back(
        {.pushed = c, .id = {draw(last_id, at)}, .unique_until = at.stamp + c.unique_for});
    return {all.back().id, true, put_back(all.back(), c.delay, at)};
  }

  jobs::enqueued_unique apply(const jobs::enqueue_unique& c, applied_at at) {
    const auto added = apply(c.what, at);
    if (added.is_new)
      all.back().until = c.until;
    const auto* found = job_of(c.what.key, added.id);
    return {added.id, added.is_new, added.next, found ? std::optional{found->state} : std::nullopt};
  }

  jobs::claims apply(const jobs::claim_many& c, applied_at at) {
    const auto added = static_cast<std::size_t>(
        std::ranges::count_if(c.keys, [&](auto key) { return c.wait > 0s || first_ready(key); }));
    if (added > 0 && workers.size() + added > limits.workers_max && workers_of(c).empty())
      refuse("limit");
    granted next;
    for (const auto& w : workers_of(c))
      if (has_ended(w, at))
        next.add(dismiss(worker_of(w.key, w.id), {}, at));
      else if (w.begun)
        worker_of(w.key, w.id)->deadline = std::max(w.deadline, at.stamp + c.timeout);
    const jobs::claimed_by own{c.keys, c.worker};
    if (!query(own).jobs.empty())
      return {query(own).jobs, false, next};
    const bool waits = take_batch(c, at) == 0 && c.wait > 0s;
    for (const auto key : c.keys) {
      auto* place = worker_of(key, c.worker);
      if (!waits)
        next.add(dismiss(place, {}, at));
      else if (place)
        place->deadline = std::max(place->deadline, at.stamp + c.wait);
      else
        workers.push_back({key, c.worker, at.stamp + c.wait, {}, {draw(last_token, at)}});
    }
    return {query(own).jobs, waits, next};
  }

  std::uint32_t take_batch(const jobs::claim_many& c, applied_at at) {
    std::uint32_t taken = 0;
    for (const auto key : c.keys) {
      while (taken == 0 || (taken < c.count && workers.size() < limits.workers_max)) {
        const auto* place = worker_of(key, c.worker);
        auto* found = place ? job_of(key, place->has) : first_ready(key);
        if (!found)
          break;
        if (found->runs_alone && taken > 0)
          return taken;
        std::erase_if(workers, [&](const worker& w) { return w.has == found->id; });
        const auto hand = structures::detail::job_board<int, int>::hand_of(c.worker, taken++);
        workers.push_back({key, hand, at.stamp + c.timeout, {}, {}, true, c.worker});
        give(*found, workers.back(), at);
        ++found->attempts;
        reach(*found, unique_until::claimed);
        if (found->runs_alone)
          return taken;
      }
    }
    return taken;
  }

  jobs::claim_reply apply(const jobs::claim& c, applied_at at) {
    jobs::claim_reply reply;
    auto* own = worker_of(c.key, c.worker);
    if (!own && (c.wait > 0s || first_ready(c.key)) && workers.size() >= limits.workers_max)
      refuse("limit");
    if (!own || has_ended(*own, at)) {
      reply.next = dismiss(own, {}, at);
      auto* found = first_ready(c.key);
      if (!found && c.wait == 0s)
        return reply;
      own = &workers.emplace_back(worker{c.key, c.worker});
      if (found)
        give(*found, *own, at);
      else
        draw(last_token, at);
    }
    reply.waits = own->has.value == 0;
    const bool begins = !reply.waits && !std::exchange(own->begun, true);
    own->deadline = std::max(begins ? log_time{} : own->deadline,
                             at.stamp + (reply.waits ? c.wait : c.timeout));
    if (auto* held = job_of(c.key, own->has)) {
      reply.claimed = {held->id, held->pushed.payload, held->attempts += begins, own->token};
      reach(*held, unique_until::claimed);
    }
    return reply;
  }

  job_reply apply(const jobs::acknowledge& c, applied_at at) {
    const auto* own = claim_of(c.key, c.token, at);
    if (!own)
      return {};
    auto& done = take_from(*own);
    if (done.pushed.unique_id.empty() || done.unique_until <= at.stamp)
      return apply(jobs::erase{c.key, done.id});
    done.state = finished;
    done.ready_at = done.unique_until;
    return {true};
  }

  jobs_changed apply(const jobs::acknowledge_many& c, applied_at at) {
    jobs_changed reply;
    for (const auto token : c.tokens)
      reply.count += apply(jobs::acknowledge{c.key, token}, at).done ? 1 : 0;
    return reply;
  }

  job_reply apply(const jobs::fail& c, applied_at at) {
    const auto* own = claim_of(c.key, c.token, at);
    if (!own)
      return {};
    auto& failed = take_from(*own);
    failed.state = job_state::failed;
    failed.reason = c.reason;
    reach(failed, unique_until::failed);
    return {true};
  }

  job_reply apply(const jobs::put_back& c, applied_at at) {
    auto* own = claim_of(c.key, c.token, at);
    return {own != nullptr, undo(own, c.delay, at)};
  }

  job_reply apply(const jobs::extend& c, applied_at at) {
    auto* own = claim_of(c.key, c.token, at);
    if (own)
      own->deadline = std::max(own->deadline, at.stamp + c.timeout);
    return {own != nullptr};
  }

  job_reply apply(const jobs::retry& c, applied_at at) {
    const auto* own = claim_of(c.key, c.token, at);
    return {own != nullptr, dismiss(own, c.delay, at)};
  }

  granted apply(const jobs::withdraw& c, applied_at at) {
    return undo(worker_of(c.key, c.worker), {}, at);
  }

  granted apply(const jobs::withdraw_many& c, applied_at at) {
    granted next;
    for (const auto& w : workers_of(c))
      next.add(apply(jobs::withdraw{w.key, w.id}, at));
    return next;
  }

  // The runs have fewer jobs than one step of the next three commands takes.

  job_reply apply(const jobs::set_paused& c, applied_at at) {
    if (c.paused == paused.contains(c.key))
      return {};
    job_reply reply{true};
    if (c.paused) {
      paused.insert(c.key);
      draw(last_id, at);
      return reply;
    }
    paused.erase(c.key);
    for (auto& j : all)
      if (j.pushed.key == c.key)
        reply.next.add(offer(j, at));
    return reply;
  }

  jobs_changed apply(const jobs::revive_all& c, applied_at at) {
    jobs_changed reply;
    for (const auto& one : query(jobs::list{c.key, job_state::failed, c.cursor, 1'000}).jobs) {
      reply.next.add(apply(jobs::revive{c.key, one.id}, at).next);
      ++reply.count;
    }
    return reply;
  }

  jobs_changed apply(const jobs::purge& c) {
    const auto matches = [&](const job& j) {
      return j.pushed.key == c.key && c.state.value_or(j.state) == j.state;
    };
    jobs_changed reply;
    for (const auto& j : std::vector{all})
      reply.count += matches(j) && apply(jobs::erase{c.key, j.id}).done ? 1 : 0;
    std::erase_if(all, matches);
    return reply;
  }

  job_reply apply(const jobs::revive& c, applied_at at) {
    auto* found = job_of(c.key, c.id);
    if (!found || found->state != job_state::failed)
      return {};
    found->attempts = 0;
    found->reason = {};
    return {true, put_back(*found, {}, at)};
  }

  job_reply apply(const jobs::erase& c) {
    if (!job_of(c.key, c.id))
      return {};
    std::erase_if(all, [&](const job& j) { return j.id == c.id; });
    std::erase_if(workers, [&](const worker& w) { return w.has == c.id; });
    return {true};
  }

  queue_usage apply(const jobs::set_limits& c) {
    limits = c.limits;
    return query(jobs::get_usage{});
  }

  [[nodiscard]] queue_counts query(const jobs::count& q) const {
    const auto in
        = [&](job_state state) { return query(jobs::list{q.key, state, {}, 1'000}).jobs.size(); };
    queue_counts counts{in(job_state::delayed), in(job_state::ready), in(job_state::claimed),
                        in(job_state::failed)};
    for (const auto& w : workers)
      counts.waiters += w.key == q.key && w.has.value == 0 ? 1 : 0;
    return counts;
  }

  [[nodiscard]] jobs::page query(const jobs::list& q) const {
    jobs::page page;
    for (const auto& j : all)
      if (j.pushed.key == q.key && j.state == q.state && j.id > q.after)
        page.jobs.push_back({j.id, j.pushed.payload, j.attempts});
    page.more = page.jobs.size() > q.limit;
    if (page.more)
      page.jobs.resize(q.limit);
    return page;
  }

  [[nodiscard]] queue_usage query(const jobs::get_usage&) const {
    std::uint64_t size = 0;
    for (const auto& j : all)
      size += (j.state == finished ? 1 : 5) + j.pushed.unique_id.size() + j.reason.size();
    return {all.size(), size, workers.size(), limits};
  }

  [[nodiscard]] jobs::details_page query(const jobs::list_details& q) const {
    const auto plain = query(jobs::list{q.key, q.state, q.after, q.limit});
    jobs::details_page page{.more = plain.more};
    for (const auto& j : plain.jobs)
      page.jobs.push_back(
          {j.id, j.payload, j.attempts, job_at(j.id).pushed.unique_id, job_at(j.id).reason});
    return page;
  }

  [[nodiscard]] jobs::claims query(const jobs::claimed_by& q) const {
    jobs::claims found;
    for (const auto& w : workers_of(q))
      if (w.begun)
        found.jobs.push_back(
            {w.key, w.id, {w.has, job_at(w.has).pushed.payload, job_at(w.has).attempts, w.token}});
    return found;
  }

  [[nodiscard]] jobs::summaries query(const jobs::list_queues& q, read_at at) const {
    jobs::summaries page;
    for (const auto key : {std::uint8_t{0}, std::uint8_t{1}}) {
      const auto counts = query(jobs::count{key});
      const auto ready = query(jobs::list{key, job_state::ready}).jobs;
      const auto is_here = [&](const job& j) { return j.pushed.key == key; };
      if (q.after < key
          && (counts.waiters > 0 || paused.contains(key) || std::ranges::any_of(all, is_here)))
        page.queues.push_back(
            {key, counts, ready.empty() ? 0s : at.stamp - job_at(ready[0].id).ready_at});
    }
    return page;
  }

  [[nodiscard]] jobs::queue_descriptions query(const jobs::describe_queues& q, read_at at) const {
    jobs::queue_descriptions page;
    for (const auto& one : query(jobs::list_queues{q.after}, at).queues)
      page.queues.push_back({one.key, one.counts, one.ready_age, paused.contains(one.key)});
    return page;
  }

  [[nodiscard]] jobs::queue_description query(const jobs::describe_queue& q, read_at at) const {
    for (const auto& one : query(jobs::describe_queues{}, at).queues)
      if (one.key == q.key)
        return one;
    return {q.key};
  }

  [[nodiscard]] jobs::job_description query(const jobs::describe_job& q) const {
    for (const auto& j : all)
      if (j.pushed.key == q.key && j.id == q.id && j.state != finished)
        return {j.state};
    return {};
  }

  /// A deadline, whether it is a delay's, and the key and id of its worker or the id of its job.
  using deadline = std::tuple<log_time, bool, std::uint8_t, std::uint64_t>;

  [[nodiscard]] std::optional<deadline> earliest() const {
    std::optional<deadline> found;
    const auto add = [&](const deadline& one) { found = std::min(found.value_or(one), one); };
    for (const auto& w : workers)
      add({w.deadline, false, w.key, w.id.value});
    for (const auto& j : all)
      if (j.state == job_state::delayed || j.state == finished)
        add({j.ready_at, true, 0, j.id.value});
    return found;
  }

  [[nodiscard]] std::optional<log_time> due() const {
    const auto next = earliest();
    return next ? std::optional{std::get<0>(*next)} : std::nullopt;
  }

  jobs::deadline_passed expire(applied_at at) {
    const auto next = *earliest();
    const auto number = std::get<3>(next);
    if (std::get<1>(next)) {
      auto& delayed = *first(all, [&](const job& j) { return j.id.value == number; });
      if (const auto key = delayed.pushed.key; delayed.state == finished) {
        all.erase(all.begin() + (&delayed - all.data()));
        return {key};
      }
      const auto taker = put_back(delayed, {}, at);
      return {delayed.pushed.key, delayed.id, delayed.state, taker};
    }
    const auto* late = worker_of(std::get<2>(next), {number});
    jobs::deadline_passed result{.key = late->key, .id = late->has};
    result.next = dismiss(late, {}, at);
    if (const auto* returned = job_of(result.key, result.id))
      result.state = returned->state;
    return result;
  }

  granted undo(worker* who, interval delay, applied_at at) {
    if (who && std::exchange(who->begun, false))
      --job_of(who->key, who->has)->attempts;
    return dismiss(who, delay, at);
  }

  job& take_from(const worker& who) {
    auto& held = *job_of(who.key, who.has);
    workers.erase(workers.begin() + (&who - workers.data()));
    return held;
  }

  granted dismiss(const worker* who, interval delay, applied_at at) {
    if (!who)
      return {};
    auto* held = job_of(who->key, who->has);
    if (held && who->begun && who->deadline <= at.stamp)
      held->runs_alone = true;
    if (held && who->begun && delay == 0s) {
      delay = std::min(held->pushed.backoff.first * (1 << (held->attempts - 1)),
                       held->pushed.backoff.most);
      delay += structures::detail::spread_of(held->id, delay);
    }
    workers.erase(workers.begin() + (who - workers.data()));
    return held ? put_back(*held, delay, at) : granted{};
  }

  granted put_back(job& j, interval delay, applied_at at) {
    j.ready_at = at.stamp + delay;
    j.state = delay > 0s ? job_state::delayed : job_state::ready;
    if (j.attempts == j.pushed.attempts_max) {
      j.state = job_state::failed;
      reach(j, unique_until::failed);
    }
    return paused.contains(j.pushed.key) ? granted{} : offer(j, at);
  }

  static void reach(job& j, unique_until event) {
    if (j.until == event)
      j.pushed.unique_id = {};
  }

  [[nodiscard]] bool has_ended(const worker& w, applied_at at) const {
    return w.deadline <= at.stamp || (paused.contains(w.key) && w.has.value != 0 && !w.begun);
  }

  granted offer(job& j, applied_at at) {
    const auto waits = [&](const worker& w) { return w.key == j.pushed.key && w.has.value == 0; };
    while (auto* w = j.state == job_state::ready ? first(workers, waits) : nullptr) {
      if (at.stamp < w->deadline)
        return give(j, *w, at);
      workers.erase(workers.begin() + (w - workers.data()));
    }
    return {};
  }

  granted give(job& j, worker& to, applied_at at) {
    j.state = job_state::claimed;
    to.has = j.id;
    to.token = {draw(last_token, at)};
    return {{to.id}};
  }

  template <class T, class Test> static T* first(std::vector<T>& among, Test test) {
    const auto found = std::find_if(among.begin(), among.end(), test);
    return found == among.end() ? nullptr : &*found;
  }

  job* job_of(std::uint8_t key, job_id id) {
    return first(all, [&](const job& j) {
      return j.pushed.key == key && j.id == id && j.state != finished;
    });
  }

  [[nodiscard]] const job& job_at(job_id id) const { return *std::ranges::find(all, id, &job::id); }

  job* first_ready(std::uint8_t key) {
    if (paused.contains(key))
      return nullptr;
    return first(all,
                 [&](const job& j) { return j.pushed.key == key && j.state == job_state::ready; });
  }

  template <class Request> [[nodiscard]] std::vector<worker> workers_of(const Request& r) const {
    std::vector<worker> found;
    for (const auto key : r.keys)
      for (const auto& w : workers)
        if (w.key == key && w.owner == r.worker)
          found.push_back(w);
    return found;
  }

  worker* worker_of(std::uint8_t key, holder_id id) {
    return first(workers, [&](const worker& w) { return w.key == key && w.id == id; });
  }

  worker* claim_of(std::uint8_t key, fencing_token token, applied_at at) {
    return first(workers, [&](const worker& w) {
      return w.key == key && w.token == token && w.begun && at.stamp < w.deadline;
    });
  }

  static std::uint64_t draw(std::uint64_t& last, applied_at at) {
    return last = std::max(last + 1, at.index.value);
  }

  template <class Archive> void serialize(Archive& archive) {
    archive(all, workers, paused, last_id, last_token, limits);
  }

  std::vector<job> all;
  std::vector<worker> workers;
  std::set<std::uint8_t> paused;
  std::uint64_t last_id = 0;
  std::uint64_t last_token = 0;
  queue_limits limits = {};
};

} // namespace queue_runs_test
