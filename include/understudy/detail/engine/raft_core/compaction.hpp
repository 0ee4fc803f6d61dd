// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides when to take a snapshot, and follows it until it replaces the log (§7).
///
/// If the state machine throws, the log stays, and the node tries again. Meanwhile it takes the
/// snapshots of other voters (snapshot_loan.hpp). If they have none either, the log becomes full.
///
/// The replica puts a snapshot off until it has compared its replay with the previous run.
///
/// On a small disk the snapshot comes early, because the log leaves the space for it, and then has
/// only its reserve (storage/snapshot_space.hpp).

#include <understudy/core/notices.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/hot_path.hpp>
#include <understudy/detail/engine/raft_core/purging.hpp>
#include <understudy/detail/engine/raft_core/retention.hpp>
#include <understudy/detail/engine/raft_core/snapshot_orders.hpp>
#include <understudy/detail/engine/raft_core/snapshot_points.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace understudy {

/// Requests a snapshot from the replica when the log has grown enough.
class compaction {
public:
  /// Returns true if a snapshot is complete, and `keep` must follow.
  [[nodiscard]] bool is_ready(const core_state& state) const {
    // A drafted file is valid only with a log on the disk that has its last entry.
    return is_staged_ && (!made_->file || made_->at.index <= state.durable.acknowledged());
  }

  /// Returns true if the last snapshot has failed, for example because it did not fit on the disk.
  [[nodiscard]] bool lacks_space() const { return pause_ > interval{0}; }

  /// Returns true while the state machine writes a snapshot, and so serves nothing.
  [[nodiscard]] bool pauses_replica(const core_state& state) const {
    return asked_ && asked_->is_own && !made_ && !state.options.machine_freezes;
  }

  /// Returns true if a snapshot pauses the state machine for long.
  [[nodiscard]] static bool needs_turn(const core_state& state) {
    return !state.options.machine_freezes && state.image
           && state.image->size() >= state.options.snapshot_turn_bytes;
  }

  void consider(core_state& state, instant now, outbox& out) {
    if (installs_ != state.counts.installs) {
      installs_ = state.counts.installs;
      appended_at_last_ = state.log.appended_bytes() - state.log.held_bytes();
      pause_ = {};
      waits_for_ = {};
    }
    if (made_ && is_overtaken(state))
      end(state, out);
    else if (is_staged_ && state.durable.is_full() && now >= kept_until_)
      give_up(errc::storage_full, state, now, out); // the log needs the space of the draft
    if (retention_.cut(state))
      out.wake(now);
    ask(state, now, out);
    orders_.answer(state.durable, out);
    if (state.why_no_snapshot) [[unlikely]]
      limit_log(state, out);
  }

  /// Takes a snapshot of the applied state, however little the log has grown.
  void order(ticket id) { orders_.give(id); }

  /// See `purging::follow`.
  void purge(log_index at, core_state& state) { purging_.follow(at, state); }

  /// Takes the replica's snapshot. A durable node stages an image on the disk before the log writer
  /// receives it.
  void on(snapshot_taken& taken, core_state& state, instant now, outbox& out) {
    if (!asked_ || made_)
      return;
    if (taken.code != errc::none)
      return give_up(taken.code, state, now, out);
    made_ = std::make_shared<const snapshot>(snapshot{taken.at, taken.stamp, asked_->members,
                                                      std::move(taken.image), taken.digest,
                                                      std::move(taken.file)});
    kept_until_ = now + draft_time;
    stage(state, out);
  }

  /// Takes the exception of the state machine, in place of its snapshot.
  UNDERSTUDY_RARE void on(const not_written& failed, core_state& state, instant now, outbox& out) {
    if (!asked_ || made_)
      return;
    if (failed.waits_for != log_index{}) {
      waits_for_ = failed.waits_for;
      orders_.put_off();
      return end(state, out);
    }
    state.why_no_snapshot = detail::partly_public(
        errc::rejected, "the state machine cannot write a snapshot", ": " + failed.why);
    if (state.counts.snapshot_failures++ == 0)
      warn(errc::rejected,
           state.why_no_snapshot->detail + "; the node keeps its log, and tries again", state, out);
    orders_.refuse(errc::rejected, out, state.why_no_snapshot->detail);
    give_up(errc::rejected, state, now, out);
  }

  /// Takes the result of staging. On success the snapshot is on the disk and lacks only its final
  /// name.
  void on(const snapshot_staged& staged, core_state& state, instant now, outbox& out) {
    if (!made_ || made_->key() != staged.what)
      return;
    if (is_overtaken(state))
      end(state, out);
    else if (staged.code != errc::none)
      give_up(staged.code, state, now, out);
    else
      is_staged_ = true;
  }

  /// Makes the complete snapshot the newest. Peers or pullers still need the entries after
  /// `needed_from`.
  UNDERSTUDY_RARE void keep(core_state& state, log_index needed_from, outbox& out) {
    if (!is_overtaken(state)) {
      state.replace_image(std::exchange(made_, nullptr));
      state.durable.snapshot_taken(state.image);
      appended_at_last_ = asked_->appended_bytes;
      waits_for_ = {};
      if (asked_->is_own || !state.why_no_snapshot)
        forget_failures(state);
      ++state.counts.snapshots;
      retention_.follow_snapshot(state, needed_from);
      warn_of_size(state, out);
    }
    end(state, out);
  }

private:
  /// The state of the log at the index of the requested snapshot.
  struct request {
    placed_configuration members;
    std::size_t appended_bytes;
    bool is_own = false; ///< this node's state machine writes the snapshot
  };

  void ask(core_state& state, instant now, outbox& out) {
    if (state.stops_applying) {
      state.turn = turn_step::none;
      return orders_.refuse(errc::machine_stopped, out);
    }
    if (asked_)
      return;
    const auto turn = std::exchange(state.turn, turn_step::none);
    const bool is_due = orders_.wait() || has_grown(state) || state.why_no_snapshot
                        || runs_out_of_space(state) || may_free_reserve(state, now, out)
                        || purging_.needs_snapshot(state);
    if (!(is_due || state.borrowed) || awaits_last(state))
      return;
    if (state.borrowed)
      return take_borrowed(state, out);
    if (state.applied < waits_for_ && can_wait(state))
      return;
    if (!orders_.wait() && now < retry_at_)
      return out.wake(retry_at_);
    if (state.applied <= state.covered() && orders_.wait()
        && state.durable.lacks_snapshot(state.covered()))
      return stage_again(state, out);
    if (state.applied <= state.covered())
      return orders_.nothing_new(state.covered(), state.durable);
    if (state.handed() < state.log.base().index)
      return; // the replica still applies entries from the files
    if (needs_turn(state))
      state.turn = turn == turn_step::granted ? turn_step::writing : turn_step::wanted;
    if (state.turn == turn_step::wanted)
      return;
    ask_replica(state, out);
    if (state.durable.space() != log_space::ample) {
      reserve_pause_ = std::clamp(reserve_pause_ * 2, pause_min / 8, pause_max);
      reserve_retry_at_ = now + reserve_pause_;
    }
  }

  /// Returns true if the log is in its reserve, unless recent snapshots have failed to end that.
  [[nodiscard]] bool may_free_reserve(const core_state& state, instant now, outbox& out) {
    if (state.durable.space() == log_space::ample) {
      reserve_pause_ = {};
      return false;
    }
    if (now < reserve_retry_at_)
      out.wake(reserve_retry_at_);
    return now >= reserve_retry_at_;
  }

  UNDERSTUDY_RARE void ask_replica(core_state& state, outbox& out) {
    const auto at = state.handed();
    asked_ = request{state.log.configuration_at(at),
                     state.log.appended_bytes() - state.log.bytes_above(at), true};
    out.tell(take_snapshot{asked_->members, can_wait(state)});
    orders_.asked();
    state.is_cold = state.is_cold || state.turn == turn_step::writing;
  }

  /// Returns true if the log waits for space, or if the next snapshot may soon not fit, because
  /// each new entry can enlarge the state. The log grows further while the snapshot is written.
  [[nodiscard]] bool runs_out_of_space(const core_state& state) const {
    const auto free = state.durable.free_bytes();
    const std::uint64_t last = state.image ? state.image->size() : 0;
    return state.durable.is_full() ? free > 0 : free > last && free - last < 3 * grown(state);
  }

  /// Returns true until the last snapshot has its final name, because the next would replace it on
  /// the disk. A draft gets that name even while the log waits, and may have freed too little.
  [[nodiscard]] static bool awaits_last(const core_state& state) {
    return !state.durable.has_snapshot()
           && !(state.durable.is_full() && state.image && state.image->file
                && state.durable.acknowledged() >= state.covered());
  }

  /// A wait for an entry that the log has already ends with the replay, so it needs no space.
  [[nodiscard]] bool can_wait(const core_state& state) const {
    return waits_for_ <= state.log.last().index
           || !(state.durable.is_short() || is_at_limit(state));
  }

  [[nodiscard]] bool is_at_limit(const core_state& state) const {
    return grown(state) >= std::max<std::uint64_t>(state.options.log_bytes_max,
                                                   state.image ? 2 * state.image->size() : 0);
  }

  /// Continues with another node's snapshot as with an own one, once its entries are applied.
  UNDERSTUDY_RARE void take_borrowed(core_state& state, outbox& out) {
    if (state.applied < state.borrowed->at.index)
      return;
    made_ = std::exchange(state.borrowed, nullptr);
    const auto later = state.log.bytes_above(std::max(made_->at.index, state.log.base().index));
    asked_ = request{made_->members, state.log.appended_bytes() - later};
    stage(state, out);
  }

  void stage(core_state& state, outbox& out) {
    if (is_overtaken(state))
      return end(state, out);
    is_staged_ = state.options.volatile_log || made_->file;
    if (!is_staged_)
      out.tell(stage_snapshot{made_});
  }

  /// Stages the last snapshot again, because the disk may have space by now.
  UNDERSTUDY_RARE void stage_again(const core_state& state, outbox& out) {
    asked_ = request{state.image->members, appended_at_last_};
    orders_.asked();
    made_ = state.image;
    out.tell(stage_snapshot{made_});
  }

  /// Returns true if another snapshot covers the new one by now.
  [[nodiscard]] bool is_overtaken(const core_state& state) const {
    return made_ != state.image && made_->at.index <= state.covered();
  }

  /// Leaves the log as it is. A timer retries, because nothing reports the end of the cause.
  UNDERSTUDY_RARE void give_up(errc why, core_state& state, instant now, outbox& out) {
    orders_.refuse(why, out);
    pause_ = std::clamp(pause_ * 2, pause_min, needs_turn(state) ? turn_pause_max : pause_max);
    retry_at_ = now + pause_;
    end(state, out);
  }

  void forget_failures(core_state& state) {
    pause_ = {};
    state.counts.snapshot_failures = 0;
    state.why_no_snapshot.reset();
    state.log_is_full = false;
  }

  UNDERSTUDY_RARE void limit_log(core_state& state, outbox& out) const {
    const bool was_full = std::exchange(state.log_is_full, is_at_limit(state));
    if (state.log_is_full && !was_full)
      warn(errc::storage_full, state.why_log_is_full().detail, state, out);
  }

  static void warn(errc code, std::string detail, const core_state& state, outbox& out) {
    out.tell(node_event{.what = node_event::kind::snapshot_warning,
                        .index = state.covered(),
                        .code = code,
                        .detail = std::move(detail)});
  }

  /// Allows the next snapshot.
  UNDERSTUDY_RARE void end(core_state& state, outbox& out) {
    if (auto unused = std::exchange(made_, nullptr); unused && unused != state.image)
      out.tell(discard_later{std::move(unused)});
    asked_.reset();
    is_staged_ = false;
    state.turn = turn_step::none;
    orders_.taken(state.covered(), state.durable);
  }

  /// Warns from half the limit on, because the next snapshot may be twice as large.
  static void warn_of_size(const core_state& state, outbox& out) {
    const auto limit = state.options.snapshot_bytes_max;
    if (state.image->size() <= limit / 2
        || (state.image->file
            && std::ranges::all_of(state.newest().content->members, &member::durable)))
      return;
    warn(errc::none,
         formatted("the snapshot has {} bytes, and a node that keeps it in memory takes at most "
                   "{}: raise core.snapshot_bytes_max",
                   state.image->size(), limit),
         state, out);
  }

  /// Time for which a complete draft waits for its entries on a full disk. The log writer may now
  /// take the rest of the space, and tries several times meanwhile.
  static constexpr interval draft_time = std::chrono::seconds{1};
  static constexpr interval pause_min = std::chrono::seconds{1};
  static constexpr interval pause_max = std::chrono::seconds{8};
  static constexpr interval turn_pause_max
      = std::chrono::minutes{2}; ///< a turn may move the leader

  /// Returns true if the log since the last snapshot is near both `snapshot_after_bytes` and the
  /// size of that snapshot.
  [[nodiscard]] bool has_grown(const core_state& state) {
    const auto limit = std::max<std::uint64_t>(state.options.snapshot_after_bytes,
                                               state.image ? state.image->size() : 0);
    return points_.is_due(
        {state.covered(), state.handed(), state.log.last().index, grown(state), limit},
        state.newest().content.get(), state.self);
  }

  [[nodiscard]] std::size_t grown(const core_state& state) const {
    return state.log.appended_bytes() - appended_at_last_;
  }

  snapshot_orders orders_;
  detail::snapshot_points points_;
  retention retention_;
  detail::purging purging_;
  std::optional<request> asked_;
  std::shared_ptr<const snapshot> made_; ///< the replica's reply
  bool is_staged_ = false;               ///< `made_` is on the disk, or needs no disk
  std::size_t appended_at_last_ = 0;
  std::uint64_t installs_ = 0;
  interval pause_{0}; ///< backoff after consecutive snapshots that have failed
  instant retry_at_ = {};
  interval reserve_pause_{0}; ///< backoff after consecutive snapshots in the reserve
  instant reserve_retry_at_ = {};
  instant kept_until_ = {};  ///< end of the `draft_time` of `made_`
  log_index waits_for_ = {}; ///< see `not_written`
};

} // namespace understudy
