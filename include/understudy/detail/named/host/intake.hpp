// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the slots and the messages of a host, and notices if its node stalls or lags.
///
/// One reader stays at the newest message, so the host sees a caller behind any backlog. It skips
/// the messages of a full lane. A second reader fetches them when that lane has space.
///
/// A message behind which a caller waits is pressed. It moves to a lane with callers, even if that
/// lane is full.
///
/// Invariant: a lane is in `gaps_` exactly while it has skipped messages. The host has each
/// message of its slots up to `seen_`, unless that is in such a gap or counts in `ignored_`.

#include <understudy/detail/named/host/aside_log.hpp>
#include <understudy/detail/named/host/claims.hpp>
#include <understudy/detail/named/host/lag.hpp>
#include <understudy/detail/structures/polling/log_follower.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class host_intake : phase_rules {
public:
  host_intake(host_context& in, host_slots& slots, name_table& names, name_lifecycle& life,
              host_claims& claims, aside_log& aside)
      : in_{in}, slots_{slots}, names_{names}, life_{life}, claims_{claims}, aside_{aside} {}

  /// Each renewal is an entry, so the first reader soon gets a reply. A long silence under a
  /// held lease means that the node applies nothing. A node that only lags still replies.
  [[nodiscard]] bool is_stalled(instant held_since) const {
    return in_.reads.failed_at >= std::max(in_.reads.replied_at, held_since)
                                      + std::max(in_.terms.lease * 3 / 2, stall_min);
  }

  [[nodiscard]] bool lags() const { return lag_.must_leave(); }

  void step(instant now) {
    if (slots_.leaves())
      return;
    lag_.step(now);
    if (newest_.is_free(now))
      read_newest();
    if (!gaps_.empty() && seen_.placement != outdated_placement_ && skipped_.is_free(now))
      read_skipped();
  }

  [[nodiscard]] instant wake_time(instant now) const {
    return std::min(newest_.wake_time(now), skipped_.wake_time(now));
  }

private:
  using work_reply = host_protocol::take::reply;

  /// Minimum time without an entry after which a node counts as stalled.
  static constexpr interval stall_min = std::chrono::seconds{3};
  /// Size of the first reader's pages. A burst of timers adds up to 100,000 messages a second, and
  /// a caller waits until the reader has passed them.
  static constexpr std::size_t newest_page = 8 * mail::batch_max;
  /// Maximum number of missing kinds that the host logs.
  static constexpr std::size_t lacked_max = 100;

  [[nodiscard]] static std::size_t queued_in(const mail_lane& lane) {
    return lane.queues[waiting].size() + lane.queues[suspect].size();
  }

  [[nodiscard]] host_protocol::take take_after(mail::take::position seen,
                                               std::uint64_t count) const {
    auto what = host_protocol::take_from(in_.token, seen, count);
    what.knows_fields = in_.format >= mail::reasons_since;
    return what;
  }

  /// Moves the marks of a reply from its lists into their messages.
  static void mark_work(work_reply& got) {
    const auto mark = [&](std::vector<mail::turn_number>& turns, bool mail::timed_work::* flag) {
      if (turns.empty())
        return;
      std::ranges::sort(turns);
      for (auto* list : {&got.first, &got.pressed})
        for (auto& one : *list)
          one.*flag = std::ranges::binary_search(turns, one.of.turn);
    };
    mark(got.reloads, &mail::timed_work::is_replaced);
    mark(got.lone_trials, &mail::timed_work::is_lone_trial);
    const auto complete = [&](mail::timed_work& to) {
      if (const auto found = got.callers.find(to.of.turn); found != got.callers.end())
        to.caller = found->second;
      if (const auto found = got.versions.find(to.of.turn); found != got.versions.end())
        to.version = found->second;
    };
    std::ranges::for_each(got.pressed, complete);
    for (auto& one : got.first) {
      complete(one);
      if (const auto found = got.followers.find(one.of.turn); found != got.followers.end())
        for (auto& follower : found->second)
          complete(one.followers.emplace_back(std::move(follower)));
    }
  }

  // -- the first reader ---------------------------------------------------------------------------

  void read_newest() {
    auto what = take_after(seen_, newest_page);
    what.replaced_through = replaced_through_;
    newest_.poll<host_protocol::take>(
        encode_query<mailboxes>(what), [this](expected<work_reply> got, log_index, instant time) {
          in_.reads.on_result(got ? errc::none : got.error().code, time);
          return got && on_newest(*got, time);
        });
  }

  bool on_newest(work_reply& got, instant now) {
    mark_work(got);
    lag_.on_poll(newest_.index(), now);
    seen_ = got.seen;
    in_.version = std::max(in_.version, got.version); // the reply to a raise can come first
    in_.taken = newest_.index();
    in_.placement = got.seen.placement;
    in_.format = got.format;
    in_.other_hosts = got.other_hosts;
    in_.known = std::max(in_.known, newest_.index());
    in_.state_bytes_max = got.state_bytes_max;
    replaced_through_ = got.replaced_through;
    if (std::exchange(sees_lease_, !got.has_ended) && got.has_ended)
      in_.calls.lose();
    else if (!got.slots.empty())
      follow_placement(got, now);
    if (in_.calls.is_lost())
      return false;
    for (const auto& name : got.replaced)
      if (const auto one = names_.find(name); one && (*one)->is_always_on)
        life_.reload(*one, now);
    for (auto& first : got.first) {
      auto& home = slots_.of(first.of.name);
      auto* lane = lane_of(first, home);
      if (!lane)
        ++ignored_;
      else if (!first.is_pressed && (lane->skipped || queued_in(*lane) >= in_.terms.queued_max))
        skip(*lane, first.of.turn);
      else
        accept({std::move(first), lane, now, claims_.allows(count_older())}, home, now);
    }
    for (auto& first : got.pressed)
      press(std::move(first), now);
    return !got.slots.empty() || !got.first.empty() || !got.pressed.empty()
           || !got.replaced.empty();
  }

  /// Takes a message that the first reader has passed before it was pressed.
  void press(mail::timed_work first, instant now) {
    auto& home = slots_.of(first.of.name);
    auto* lane = lane_of(first, home);
    if (!lane)
      return;
    const auto turn = first.of.turn;
    const auto one = names_.find(first.of.name);
    if (one && (*one)->newest >= turn)
      return names_.change_lane(*one, turn, *lane);
    first.is_pressed = false;
    if (const auto& gap = lane_of(first, home)->skipped; gap && gap->after < turn)
      accept({std::move(first), lane, now, claims_.allows(SIZE_MAX)}, home, now);
  }

  /// The first reader now begins again with the oldest message.
  void follow_placement(const work_reply& got, instant now) {
    aside_.add(slots_.follow(got, now));
    if (in_.calls.is_lost())
      return;
    const pause_table pauses{got.pauses};
    life_.follow(pauses, now);
    claims_.follow(got.seen.placement);
    ignored_ = 0;
    for (auto* one : std::exchange(gaps_, {}))
      one->skipped.reset();
    for (const auto& name : in_.terms.always_on) {
      if (auto& home = slots_.of(name);
          may_start(name, home) && !pauses.of(name) && !names_.find(name)) {
        const auto added = names_.add(name, home, now);
        added->is_always_on = true;
        names_.move(added, loading, now);
      }
    }
  }

  /// Returns an upper bound for the unfinished messages that precede the first reader.
  [[nodiscard]] std::size_t count_older() const {
    if (!gaps_.empty() || slots_.is_closing())
      return SIZE_MAX;
    return ignored_ + names_.count_except(at_rest);
  }

  void skip(mail_lane& lane, mail::turn_number turn) {
    if (!lane.skipped) {
      lane.skipped = mail_lane::gap{{turn.value - 1}};
      gaps_.push_back(&lane);
    }
    UNDERSTUDY_ASSERT(turn > lane.skipped->through, "the first reader sees rising turns");
    lane.skipped->through = turn;
  }

  // -- the second reader --------------------------------------------------------------------------

  void read_skipped() {
    const auto found = std::ranges::find_if(
        gaps_, [this](const auto* one) { return queued_in(*one) <= in_.terms.queued_max / 2; });
    if (found == gaps_.end())
      return;
    auto& lane = **found;
    std::rotate(found, found + 1, gaps_.end());
    skipped_.ask(take_after({seen_.placement, lane.skipped->after}, mail::batch_max), in_.known,
                 in_.terms.lease,
                 [this, &lane, placement = seen_.placement,
                  through = lane.skipped->through](expected<work_reply> got, instant time) {
                   if (got && !got->slots.empty())
                     outdated_placement_ = placement;
                   else if (got && placement == seen_.placement)
                     on_skipped(lane, *got, through, time);
                 });
  }

  /// The reply has seen all entries with a turn up to `through`.
  void on_skipped(mail_lane& lane, work_reply& got, mail::turn_number through, instant now) {
    mark_work(got);
    in_.known = std::max(in_.known, skipped_.index());
    in_.version = std::max(in_.version, got.version); // a follower can be newer than `through`
    UNDERSTUDY_ASSERT(lane.skipped, "only the second reader or a new placement closes a gap");
    auto& gap = *lane.skipped;
    gap.after = got.has_more ? got.seen.turn : std::max(got.seen.turn, through);
    for (auto& first : got.first) {
      auto& home = slots_.of(first.of.name);
      first.is_pressed = false; // the first reader moves it
      if (first.of.turn > gap.through || lane_of(first, home) != &lane)
        continue;
      if (queued_in(lane) >= in_.terms.queued_max) {
        gap.after = {first.of.turn.value - 1};
        break;
      }
      accept({std::move(first), &lane, now, claims_.allows(SIZE_MAX)}, home, now);
    }
    if (gap.after >= gap.through) {
      lane.skipped.reset();
      std::erase(gaps_, &lane);
    }
  }

  // -- messages -----------------------------------------------------------------------------------

  /// Nothing fences the start of a name that is always on, so it waits for the old lease.
  [[nodiscard]] bool may_start(const mail::address& name, const host_slot& home) const {
    return !home.closes
           && (!home.is_contested || !std::ranges::contains(in_.terms.always_on, name));
  }

  /// Returns null for a message that cannot run here. Logs a missing kind once.
  [[nodiscard]] mail_lane* lane_of(const mail::timed_work& first, const host_slot& home) {
    if (!may_start(first.of.name, home))
      return nullptr;
    const auto kind = mail::kind_in(first.of.name);
    if (const auto known = in_.terms.kinds.find(kind); known != in_.terms.kinds.end())
      return &names_.lane(known->second, first);
    if (lacked_.size() < lacked_max && lacked_.emplace(kind).second)
      in_.driver.warn("it lacks the kind " + std::string{kind} + ", so those messages wait");
    return nullptr;
  }

  void accept(held_message what, host_slot& home, instant now) {
    const auto& of = what.work.of;
    const auto known = names_.find(of.name);
    const auto one = known ? *known : names_.add(of.name, home, now);
    if (of.turn <= one->newest)
      return;
    one->newest = of.turn;
    what.work.format = in_.format;
    what.work.read_at = in_.known;
    what.taken_in = in_.version;
    for (auto& follower : what.work.followers)
      follower.format = in_.format;
    life_.offer(one, std::move(what), now);
  }

  host_context& in_;
  host_slots& slots_;
  name_table& names_;
  name_lifecycle& life_;
  host_claims& claims_;
  aside_log& aside_;
  host_lag lag_{in_};
  understudy::detail::log_follower newest_{in_.calls,
                                           {.probe = encode_query<mailboxes>(mail::read_states{}),
                                            .deadline = in_.terms.lease / 2,
                                            .on_new_cluster = [this] { in_.calls.lose(); }}};
  mail::channel skipped_{in_.calls};
  mail::take::position seen_;
  std::uint64_t outdated_placement_ = 0; ///< the second reader waits until the first has left it
  std::uint64_t replaced_through_ = UINT64_MAX;
  bool sees_lease_ = false;      ///< false also until the node has applied the `join`
  std::vector<mail_lane*> gaps_; ///< the lanes with skipped messages, in the order of their turns
  std::size_t ignored_ = 0;      ///< messages of this placement that cannot run here
  std::set<std::string> lacked_;
};

} // namespace understudy::structures::detail
