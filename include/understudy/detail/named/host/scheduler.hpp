// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Shares the places, the threads of CAF and the pools of a host among its lanes.
///
/// The host gives CAF one round of handlers at a time: one for each thread, or as many quick
/// handlers as fit a `thread_slice`. So CAF's queues stay short, and a new message soon has its
/// turn. A handler that returns makes space in the round. A new round begins when a probe has
/// passed through those queues, because an actor in an `await` never returns.
///
/// Invariant: a handler begins only under a held lease, in an open slot and without a pause.

#include <understudy/detail/named/host/claims.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace understudy::structures::detail {

class host_scheduler : phase_rules {
public:
  host_scheduler(host_context& in, name_table& names, name_lifecycle& life,
                 const host_claims& claims)
      : in_{in}, names_{names}, life_{life}, claims_{claims} {}

  void on_probe(instant now) {
    is_probing_ = false;
    life_.note_progress(now);
    names_.begin_round();
  }

  void step(instant now) {
    if (in_.is_held && !in_.may_begin) { // the states load while the host asks the leader
      names_.serve_in_turns(waiting, [&](name_place one) { return admit(one, now); });
    } else if (in_.is_held) {
      serve_blocked(now);
      do
        names_.serve_in_turns(waiting, [&](name_place one) { return admit(one, now); });
      while (names_.serve_in_turns(ready, [&](name_place one) { return run(one, now); }));
      relieve_lanes(now);
      if (names_.count(ready) > 0 && !std::exchange(is_probing_, true))
        in_.driver.probe_threads();
    }
    if (names_.count(loading) > 0 && loads_.is_free(now))
      load_states();
    if (names_.count(paging) > 0 && pages_.is_free(now))
      load_page();
  }

  /// A pool does not report that the system has threads again.
  [[nodiscard]] instant wake_time(instant now) const {
    return std::min(
        {loads_.wake_time(now), pages_.wake_time(now),
         names_.count(blocked) > 0 ? now + thread_retry : instant::max(),
         names_.count(waiting) > 0 && next_relief_ > now ? next_relief_ : instant::max()});
  }

  /// A kind whose messages wait for a pool that has only abandoned handlers.
  struct clog {
    std::string kind;
    instant since;
    bool is_logged = false;
  };

  [[nodiscard]] std::optional<clog>& clogged() { return clog_; }

private:
  /// Number of places that a lane may use for each place that stays free.
  static constexpr std::size_t places_per_spare = 16;
  /// Maximum number of handlers for each thread in a round, in case a quick type becomes slow.
  static constexpr int handlers_max = 64;

  /// Maximum number of names of a lane without callers that are before or after their handlers. A
  /// caller's message shares the calls to the cluster with them, and waits for all that precede it.
  static constexpr std::size_t in_transit_max = 128;

  /// Time after which a blocked handler asks for a thread again.
  static constexpr interval thread_retry = std::chrono::milliseconds{250};

  /// Time for which a handler may keep its place from a name that it could be waiting for.
  static constexpr interval relief_pause = std::chrono::seconds{1};

  [[nodiscard]] bool is_full(const mail_lane& lane) const {
    const auto busy = names_.count_except(at_rest | in_queue);
    const auto spare = in_.terms.active_max - std::min(busy, in_.terms.active_max);
    return lane.served >= places_per_spare * spare;
  }

  /// Defers the handlers of a full lane that wait for their own kind, because their targets may be
  /// in its queue. Each further attempt gets more time to find its stored reply.
  void relieve_lanes(instant now) {
    if (names_.count(waiting) == 0 || now < next_relief_)
      return;
    next_relief_ = now + relief_pause;
    const auto is_in_the_way = [&](const active_name& one) {
      if (one.in != running || one.current->lane->queues[waiting].empty())
        return false;
      const auto tries = std::min<std::uint64_t>(one.current->work.deferrals + 1, 1'000);
      return one.since + relief_pause * static_cast<int>(tries) <= now
             && is_full(*one.current->lane)
             && mail::kind_in(one.actor->awaited()) == mail::kind_in(one.name);
    };
    for (const auto one : names_.select(is_in_the_way))
      life_.discard(one, "its target may need its place", now, mail::retry_terms::cut_short());
  }

  /// A trial begins even in a slot that drains, because a death would count against its message.
  [[nodiscard]] static bool must_wait(const active_name& one) {
    return one.home->drains && !one.attempt.is_on_trial;
  }

  bool withhold(name_place one, instant now) {
    const bool waits = must_wait(*one);
    if (waits)
      names_.move(one, withheld, now);
    return waits;
  }

  bool admit(name_place one, instant now) {
    if (withhold(one, now))
      return true;
    const auto& lane = *one->current->lane;
    if (is_full(lane) || lane.prepared >= claims_.window()
        || (!lane.has_callers && lane.served - lane.running >= in_transit_max))
      return false;
    if (one->current->is_allowed)
      life_.prepare(one, now);
    else
      names_.move(one, claiming, now);
    return true;
  }

  bool run(name_place one, instant now) {
    if (withhold(one, now))
      return true;
    auto& message = *one->current;
    const auto& lane = *message.lane;
    const auto cost = std::clamp(lane.cost, thread_slice / handlers_max, thread_slice);
    const auto share = thread_slice * static_cast<interval::rep>(in_.terms.threads)
                       / static_cast<interval::rep>(names_.lanes_in(ready));
    if (lane.charged > interval{0} && lane.charged + cost > share)
      return false;
    UNDERSTUDY_ASSERT(in_.may_begin && !one->is_barred(), "a handler begins in an open slot");
    // A further run of this work meets the requests of this one. Work from before version 7 counts
    // as having the version of that time: see `mail_store::handler_version`.
    auto& work = message.work;
    const auto version = work.version > 0                     ? work.version
                         : work.format < 7 && in_.format >= 7 ? message.taken_in
                                                              : in_.version;
    if (!has_actor_for(one, version, now))
      return true;
    work.version = version;
    names_.move(one, running, now);
    names_.charge(*one, cost);
    const auto passed = now - std::exchange(message.aged, now);
    work.age += passed;
    for (auto& follower : work.followers)
      follower.age += passed;
    one->attempt.is_repeated = std::exchange(one->last_begun, work.id) == work.id
                               || work.of.turn <= one->home->inherited_through;
    one->actor->handle(work, lane.policy->version_for(one->actor_struct, in_.version));
    return true;
  }

  /// Gives a name an actor with the struct of `version`. Otherwise it moves the name.
  bool has_actor_for(name_place one, std::uint32_t version, instant now) {
    const auto& policy = *one->current->lane->policy;
    const auto wanted = policy.struct_in(version);
    if (one->actor) {
      if (one->actor_struct != wanted)
        life_.interrupt(one, now);
      return one->actor != nullptr;
    }
    const auto& state = one->attempt.loaded.value();
    if (wanted >= std::max(policy.oldest_struct, state ? policy.struct_in(state->version) : 0)) {
      life_.start_actor(*one, version);
      return true;
    }
    const auto& work = one->current->work;
    mail::timed_result end{{work.of, mail::ending::too_large,
                            bytes{"it has made a request with the previous struct, which its name "
                                  "no longer has: complete its work by hand, and erase it"}}};
    if (work.version == 0) // the state is newer than the version that this host has seen
      end = {{work.of, mail::ending::crashed}, {}, mail::retry_terms::cut_short()};
    one->attempt.began = now;
    life_.conclude(one, std::move(end), now);
    return false;
  }

  void serve_blocked(instant now) {
    const active_name* stuck = nullptr;
    names_.serve_in_turns(blocked, [&](name_place one) {
      if (must_wait(*one)) {
        life_.interrupt(one, now); // its actor has the message, and cannot return it
        return true;
      }
      const bool begins = one->actor->take_thread();
      if (begins)
        names_.move(one, running, now);
      else if (one->actor->waits_in_vain())
        stuck = &*one;
      return begins;
    });
    if (!stuck)
      clog_.reset();
    else if (!clog_)
      clog_ = clog{std::string{mail::kind_in(stuck->name)}, now};
  }

  void load_states() {
    mail::read_states batch;
    auto space = loads_.space();
    auto& all = names_.list(loading);
    for (auto i = all.begin(); i != all.end() && !space.is_full(); ++i) {
      batch.names.push_back(i->name);
      space.add(i->name.size());
      i->asked = batch.names.size();
    }
    loads_.ask(batch, in_.known, in_.terms.lease,
               [this](expected<mail::read_states::reply> got, instant now) {
                 names_.each_asked(loading, [&](name_place one, std::size_t position) {
                   if (got && position < got->states.size())
                     on_loaded(one, std::move(got->states[position]),
                               got->entries.contains(position) ? got->entries[position].digest : 0,
                               now);
                 });
               });
  }

  /// Large names take turns. The entries can change meanwhile, so the state is then loaded again.
  void load_page() {
    auto& first = names_.list(paging).front();
    first.asked = 1;
    pages_.ask(mail::read_entries{first.name, {{first.attempt.next_page, mail::batch_bytes_max}}},
               in_.known, in_.terms.lease,
               [this](expected<mail::read_entries::reply> got, instant now) {
                 names_.each_asked(paging, [&](name_place one, std::size_t) {
                   if (!got)
                     return;
                   auto& page = got->pages.at(0);
                   one->entries.apply({.items = std::move(page.items)});
                   one->attempt.next_page = page.rest.value_or("");
                   names_.move(one, page.rest ? paging : loading, now);
                 });
               });
  }

  /// Only a name that is always on has no message. `digest` is that of the stored entries.
  void on_loaded(name_place one, std::optional<mail::payload> state, std::uint64_t digest,
                 instant now) {
    if (one->entries.digest() != digest) {
      one->entries = {};
      if (digest != 0)
        return life_.begin_paging(one, now);
    }
    one->attempt.loaded.emplace(std::move(state));
    if (one->current)
      return life_.prepare(one, now);
    if (in_.is_held && !one->is_barred())
      life_.start_actor(*one, in_.version);
    life_.proceed(one, now);
  }

  host_context& in_;
  name_table& names_;
  name_lifecycle& life_;
  const host_claims& claims_;
  mail::channel loads_{in_.calls};
  mail::channel pages_{in_.calls};
  std::optional<clog> clog_;
  instant next_relief_ = {};
  bool is_probing_ = false;
};

} // namespace understudy::structures::detail
