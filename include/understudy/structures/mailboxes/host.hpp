// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides for one lease of a host which named actors run, and which message each of them gets.
///
/// An actor gets one message at a time, and the host repeats its `finish` until that has a reply.
/// Any other verdict than `done` discards the actor. So the state in an actor's memory is the
/// stored state whenever it gets a message. A `singleton_runner` keeps the lease.

#include <understudy/core/errors.hpp>
#include <understudy/structures/mailboxes/channel.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace understudy::structures::mail {

/// One run of a named actor. Its destructor kills the actor, whose `is_held` is then false.
class activation {
public:
  virtual ~activation() = default;

  /// Leads to `host::on_handled`. `version` is the version of the kinds that is in use.
  virtual void handle(const work& what, std::uint32_t version) = 0;
  /// Returns false while the actor has run neither its start nor a handler for that message.
  [[nodiscard]] virtual bool has_begun() const = 0;
  /// Sends the actor an exit message that it may handle.
  virtual void stop() = 0;
};

struct activation_start {
  address name = {};
  generation number = {}; ///< unique in its host
  fencing_token token = {};
  std::optional<payload> state = {};
  std::uint32_t version = 1;
};

class host_driver : public call_driver {
public:
  /// Calls `host::on_ended` when the actor ends, even if its start has failed.
  virtual std::unique_ptr<activation> start(const activation_start& what) = 0;
  virtual void warn(const std::string& text) = 0;
  /// Reports that this process cannot serve names, so the host ends. `timed_out`: no actor has got
  /// a thread. `machine_stopped`: the node applies no entries.
  virtual void on_unfit(errc why) = 0;

protected:
  ~host_driver() = default;
};

/// See `host_options`.
struct host_terms {
  interval lease{0};
  interval handle_limit{0};
  interval idle_limit{0};
  interval stop_limit{0};
  std::size_t active_max = 0;
  std::vector<address> always_on = {};
};

/// The driver calls `step` after the other functions, and at the time that `step` returns. It
/// destroys the host when the lease is lost, and after `has_ended`.
class host {
public:
  /// `token` is that of the lease.
  host(host_driver& driver, fencing_token token, host_terms terms)
      : driver_{driver}, token_{token}, terms_{std::move(terms)} {}

  [[nodiscard]] bool has_ended() const { return is_lost_ || (leaves_ && by_name_.empty()); }

  /// Lets the actors finish their current messages, and hands over each slot once it is free.
  void stop(instant now) {
    leaves_ = true;
    for (auto& one : slots_)
      close(one, now);
    vacate_slots(now);
  }

  void on_handled(generation actor, result what, instant now) {
    if (const auto found = find(what.of.name, actor); found && (*found)->in == running)
      conclude(*found, std::move(what), now);
  }

  void on_ended(const address& name, generation actor, const std::string& reason, instant now) {
    if (const auto found = find(name, actor))
      discard(*found, reason, now);
  }

  [[nodiscard]] instant step(instant now) {
    const auto too_slow = [&](place one) { on_too_slow(one, now); };
    if (now >= vacate_by_)
      evict_actors(now);
    while (!lists_[idle].empty() && names_except({stopping, suspect}) > terms_.active_max)
      retire(lists_[idle].begin(), now);
    auto wake = std::min(
        {each_overdue(idle, terms_.idle_limit, now, [&](place one) { retire(one, now); }),
         each_overdue(running, terms_.handle_limit, now, too_slow),
         each_overdue(stopping, terms_.handle_limit, now, too_slow),
         each_overdue(pausing, restart_pause, now, [&](place one) { move(one, loading, now); })});
    send_results(now);
    load_states(now);
    begin_trial(now);
    hand_over_slots(now);
    take_work(now);
    for (const auto* one : {&finishes_, &loads_, &trials_, &returns_, &takes_})
      wake = std::min(wake, one->wake_time(now));
    return std::min(wake, vacate_by_);
  }

private:
  /// Time after which a name that is always on starts again.
  static constexpr interval restart_pause = std::chrono::seconds{1};
  /// A restored log skips more indexes. A host on a client can survive a restore with its lease,
  /// but its actors then have states that the cluster has lost.
  static constexpr std::uint64_t restore_gap = std::uint64_t{1} << 32;

  /// Each phase has a list of names, in the order of their arrival. An open call concerns the first
  /// names of a list, and only its reply moves them.
  enum phase : std::uint8_t {
    idle,
    resting,   ///< always on, and without a message
    pausing,   ///< always on, and without an actor
    suspect,   ///< waits for the end of another trial
    beginning, ///< waits for the reply to `begin`
    loading,
    running,
    finishing,
    stopping,
    phases,
  };

  struct slot {
    fencing_token token = {};
    bool closes = false; ///< takes no further message under this token
    bool is_returned = false;
    std::size_t names = 0;
  };

  struct active_name {
    address name;
    slot* home = nullptr;
    phase in = idle;
    instant since = {};
    bool is_always_on = false;
    std::unique_ptr<activation> actor = nullptr;
    generation actor_number = {};
    turn_number newest = {};
    std::optional<work> current = {};
    std::optional<work> next = {}; ///< can arrive before the reply to `finish`
    result ended = {};
  };

  using place = std::list<active_name>::iterator;

  // -- names --------------------------------------------------------------------------------------

  [[nodiscard]] std::optional<place> find(const address& name, generation actor) const {
    const auto found = by_name_.find(name);
    if (found == by_name_.end() || !found->second->actor || found->second->actor_number != actor)
      return std::nullopt;
    return found->second;
  }

  [[nodiscard]] std::size_t names_except(std::initializer_list<phase> left_out) const {
    auto count = by_name_.size();
    for (const auto in : left_out)
      count -= lists_[in].size();
    return count;
  }

  place find_or_add(const address& name, instant now) {
    if (const auto found = by_name_.find(name); found != by_name_.end())
      return found->second;
    const auto added = lists_[idle].insert(lists_[idle].end(),
                                           active_name{name, &slots_[slot_of(name)], idle, now});
    ++added->home->names;
    return by_name_[added->name] = added;
  }

  void move(place one, phase to, instant now) {
    lists_[to].splice(lists_[to].end(), lists_[one->in], one);
    one->in = to;
    one->since = now;
  }

  /// `act` must move or remove its name. Returns the time at which the next name is overdue.
  template <class Act> instant each_overdue(phase in, interval limit, instant now, Act act) {
    auto& all = lists_[in];
    while (!all.empty() && all.front().since + limit <= now)
      act(all.begin());
    return all.empty() ? instant::max() : all.front().since + limit;
  }

  /// Gives a name its next task.
  void proceed(place one, instant now) {
    if (on_trial_ == &*one)
      on_trial_ = nullptr;
    one->ended = {};
    one->current = std::exchange(one->next, std::nullopt);
    if (one->current && !one->home->closes)
      one->current->is_suspect ? move(one, suspect, now) : run(one, now);
    else if (one->home->closes || one->in == stopping)
      retire(one, now);
    else if (one->is_always_on)
      move(one, one->actor ? resting : pausing, now);
    else
      move(one, idle, now);
  }

  void run(place one, instant now) {
    move(one, one->actor ? running : loading, now);
    if (one->actor)
      one->actor->handle(*one->current, version_);
  }

  /// Stops the actor, or removes a name without an actor.
  void retire(place one, instant now) {
    if (one->actor) {
      move(one, stopping, now);
      return one->actor->stop();
    }
    --one->home->names;
    by_name_.erase(one->name);
    lists_[one->in].erase(one);
  }

  void discard(place one, const std::string& reason, instant now) {
    const bool has_begun = std::exchange(one->actor, nullptr)->has_begun();
    if (one->in == resting || one->in == idle)
      driver_.warn(one->name + " has ended: " + reason);
    if (one->in == running && has_begun)
      conclude(one, {one->current->of, ending::crashed, bytes{reason}}, now);
    else if (one->in == running)
      run(one, now);
    else if (one->in == resting || one->in == stopping)
      proceed(one, now);
  }

  void on_too_slow(place one, instant now) {
    const bool lacks_thread = !one->actor->has_begun();
    discard(one, "it has exceeded handle_limit", now);
    if (lacks_thread && !leaves_) {
      driver_.on_unfit(errc::timed_out);
      stop(now);
    }
  }

  void conclude(place one, result what, instant now) {
    if (what.how != ending::handled)
      what.reply = what.reply.part(0, reason_bytes_max);
    if (what.how == ending::crashed || (what.how == ending::refused && !one->current->has_caller))
      warn_of(*one, "has failed: " + std::string{what.reply.text()});
    one->ended = std::move(what);
    move(one, finishing, now);
  }

  void warn_of(const active_name& one, const std::string& text) {
    driver_.warn("message " + std::to_string(one.current->id.value) + " to " + one.name + " "
                 + text);
  }

  // -- slots --------------------------------------------------------------------------------------

  void follow_placement(const std::vector<share>& shares, instant now) {
    for (std::size_t i = 0; i < slot_count; ++i) {
      auto& own = slots_[i];
      if (own.token != shares.at(i).token) {
        is_lost_ = own.names > 0; // only the end of the lease takes a slot that is in use
        if (is_lost_)
          return;
        own = {shares[i].token};
      }
      if (shares[i].is_surplus || leaves_ || own.token.value == 0)
        close(own, now);
    }
    vacate_slots(now);
    for (const auto& name : terms_.always_on) {
      if (slots_[slot_of(name)].closes || by_name_.contains(name))
        continue;
      const auto added = find_or_add(name, now);
      added->is_always_on = true;
      move(added, loading, now);
    }
  }

  void close(slot& one, instant now) {
    if (!std::exchange(one.closes, true) && one.names > 0)
      vacate_by_ = now + terms_.stop_limit;
  }

  /// Kills the actors that still block a slot, and counts no attempt. They may be waiting for a
  /// name that is served again only after its move.
  void evict_actors(instant now) {
    vacate_by_ = instant::max();
    for (const auto in : {running, stopping}) {
      for (auto i = lists_[in].begin(); i != lists_[in].end();) {
        if (const auto one = i++; one->home->closes) {
          driver_.warn(one->name + " is killed after stop_limit, because it moves");
          one->actor = nullptr;
          proceed(one, now);
        }
      }
    }
  }

  void vacate_slots(instant now) {
    for (const auto in : {idle, resting, pausing, suspect})
      for (auto i = lists_[in].begin(); i != lists_[in].end();)
        if (const auto one = i++; one->home->closes)
          retire(one, now);
  }

  // -- calls --------------------------------------------------------------------------------------

  void take_work(instant now) {
    const auto busy = names_except({idle, resting, pausing, suspect});
    if (!takes_.is_free(now) || busy >= terms_.active_max || leaves_)
      return;
    takes_.await(take{token_, seen_, terms_.active_max - busy}, terms_.lease,
                 [this, before = takes_.index()](expected<take::reply> got, instant then) {
                   if (!got && got.error().code == errc::machine_stopped) {
                     driver_.on_unfit(errc::machine_stopped);
                     is_lost_ = true;
                   }
                   is_lost_
                       = is_lost_ || (before.value != 0 && takes_.index() - before >= restore_gap);
                   return got && !is_lost_ && on_work(*got, then);
                 });
  }

  bool on_work(take::reply& got, instant now) {
    seen_ = got.seen;
    version_ = got.version;
    if (!got.slots.empty())
      follow_placement(got.slots, now);
    for (auto& first : got.first) {
      if (slots_[slot_of(first.of.name)].closes || is_lost_)
        continue;
      const auto one = find_or_add(first.of.name, now);
      if (std::exchange(one->newest, first.of.turn) == first.of.turn)
        continue;
      one->next = std::move(first);
      if (one->in == idle || one->in == resting || one->in == pausing)
        proceed(one, now);
    }
    return !got.slots.empty() || !got.first.empty();
  }

  /// Suspect messages run one at a time, so that a second death identifies the cause.
  void begin_trial(instant now) {
    if (!on_trial_ && !lists_[suspect].empty()) {
      on_trial_ = &lists_[suspect].front();
      move(lists_[suspect].begin(), beginning, now);
    }
    if (lists_[beginning].empty() || !trials_.is_free(now))
      return;
    const auto one = lists_[beginning].begin();
    trials_.submit(begin{one->current->of}, terms_.lease,
                   [this, one](const expected<bool>& counts, instant then) {
                     if (counts)
                       *counts && !one->home->closes ? run(one, then) : proceed(one, then);
                   });
  }

  void load_states(instant now) {
    if (lists_[loading].empty() || !loads_.is_free(now))
      return;
    read_states batch;
    auto space = loads_.space();
    for (auto i = lists_[loading].begin(); i != lists_[loading].end() && !space.is_full(); ++i) {
      batch.names.push_back(i->name);
      space.add(i->name.size());
    }
    // A name that is always on also starts after a `finish` that `take` has not seen.
    const auto newest = std::max(takes_.index(), finishes_.index());
    loads_.ask(batch, newest, terms_.lease,
               [this](const expected<read_states::reply>& got, instant then) {
                 for (std::size_t i = 0; got && i < got->states.size(); ++i)
                   activate(lists_[loading].begin(), got->states[i], then);
               });
  }

  void activate(place one, const std::optional<payload>& state, instant now) {
    if (one->home->closes)
      return proceed(one, now);
    one->actor_number = ++last_actor_;
    one->actor = driver_.start({one->name, last_actor_, one->home->token, state, version_});
    one->current ? run(one, now) : proceed(one, now);
  }

  void send_results(instant now) {
    auto& all = lists_[finishing];
    if (all.empty() || !finishes_.is_free(now))
      return;
    finish batch;
    auto space = finishes_.space();
    for (auto i = all.begin(); i != all.end() && !space.is_full(); ++i) {
      batch.results.push_back(i->ended);
      space.add(i->ended.size());
    }
    finishes_.submit(batch, terms_.lease,
                     [this, is_alone = batch.results.size() == 1](const auto& got, instant then) {
                       on_verdicts(got, is_alone, then);
                     });
  }

  void on_verdicts(const expected<finish::reply>& got, bool is_alone, instant now) {
    auto& all = lists_[finishing];
    if (!got) {
      if (auto& first = all.front().ended; got.error().code == errc::too_large && is_alone)
        first = {first.of, ending::too_large, bytes{got.error().detail}};
      return;
    }
    for (const auto one : got->verdicts) {
      if (one == verdict::set_aside)
        warn_of(all.front(), "is set aside");
      if (one != verdict::done)
        all.front().actor = nullptr;
      proceed(all.begin(), now);
    }
  }

  void hand_over_slots(instant now) {
    if (!returns_.is_free(now))
      return;
    hand_over batch{.host = token_, .leaves = leaves_};
    for (const auto& one : slots_)
      if (one.closes && one.token.value != 0 && one.names == 0 && !one.is_returned)
        batch.slots.push_back(one.token);
    if (batch.slots.empty())
      return;
    returns_.submit(batch, terms_.lease, [this, batch](const expected<bool>& got, instant) {
      for (auto& one : slots_)
        one.is_returned
            = one.is_returned || (got && std::ranges::count(batch.slots, one.token) > 0);
    });
  }

  host_driver& driver_;
  fencing_token token_;
  host_terms terms_;
  channel takes_{driver_};
  channel trials_{driver_};
  channel loads_{driver_};
  channel finishes_{driver_};
  channel returns_{driver_};
  take::position seen_;
  std::uint32_t version_ = 1;
  std::array<slot, slot_count> slots_ = {};
  std::array<std::list<active_name>, phases> lists_;
  std::unordered_map<std::string_view, place> by_name_;
  const active_name* on_trial_ = nullptr;
  generation last_actor_ = {};
  instant vacate_by_ = instant::max();
  bool leaves_ = false;
  bool is_lost_ = false;
};

} // namespace understudy::structures::mail
