// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides when to compact the log, and how much of it to keep (§7).

#include <understudy/core/hot_path.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/raft/core_state.hpp>
#include <understudy/raft/snapshot_orders.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace understudy {

/// Requests a snapshot from the replica when the log has grown enough. Then drops the covered
/// entries, except for a tail for nodes that lag slightly.
class compaction {
public:
  void consider(core_state& state, instant now, outbox& out) {
    cut(state);
    ask(state, now, out);
    orders_.answer(state.durable, out);
  }

  /// Takes a snapshot of the applied state, however little the log has grown.
  void order(ticket id) { orders_.give(id); }

  /// Takes the replica's snapshot. A durable node stages it on the disk before the log writer
  /// receives it. Peers or pullers still need the entries after `needed_from`.
  void on(snapshot_taken& taken, core_state& state, log_index needed_from, outbox& out) {
    if (is_overtaken(taken.at.index, state))
      return end(state);
    staging_ = made_of(taken, state);
    if (state.options.volatile_log)
      keep(state, needed_from);
    else
      out.tell(stage_snapshot{staging_});
  }

  /// Takes the result of staging. On success the snapshot is on the disk and lacks only its final
  /// name. On a full disk the log stays, and a timer retries because nothing reports free space.
  void on(snapshot_staged& staged, core_state& state, log_index needed_from, instant now,
          outbox& out) {
    if (!staging_ || staging_->key() != staged.what)
      return;
    if (staging_ != state.image && is_overtaken(staged.what.at.index, state))
      return end(state);
    if (staged.code == errc::none)
      return keep(state, needed_from);
    orders_.refuse(staged.code, out);
    pause_ = std::clamp(pause_ * 2, pause_min, pause_max);
    retry_at_ = now + pause_;
    end(state);
  }

private:
  void ask(core_state& state, instant now, outbox& out) {
    if (state.machine_failed)
      return orders_.refuse(errc::machine_stopped, out);
    // Wait until the last snapshot has its final name, or the next would replace it on the disk.
    if (asked_ || !state.durable.is_durable(stored_by_) || !(orders_.wait() || has_grown(state)))
      return;
    if (!orders_.wait() && now < retry_at_)
      return out.wake(retry_at_);
    if (state.applied <= covered(state) && orders_.wait()
        && state.durable.lacks_snapshot(covered(state)))
      return stage_again(state, out);
    if (state.applied <= covered(state))
      return orders_.nothing_new(covered(state), state.durable);
    asked_ = true;
    orders_.asked();
    out.tell(take_snapshot{});
  }

  /// Stages the last snapshot again, because the disk may have space by now.
  UNDERSTUDY_RARE void stage_again(const core_state& state, outbox& out) {
    asked_ = true;
    orders_.asked();
    staging_ = state.image;
    out.tell(stage_snapshot{staging_});
  }

  /// Returns true if another snapshot covers `at` by now, or the log no longer has that entry.
  [[nodiscard]] static bool is_overtaken(log_index at, const core_state& state) {
    return at <= covered(state) || !state.log.holds(at);
  }

  [[nodiscard]] static std::shared_ptr<const snapshot> made_of(snapshot_taken& taken,
                                                               const core_state& state) {
    auto image = std::make_shared<snapshot>();
    image->at = taken.at;
    image->stamp = taken.stamp;
    image->members = state.log.configuration_at(taken.at.index);
    image->image = std::move(taken.image);
    image->digest = taken.digest;
    return image;
  }

  void keep(core_state& state, log_index needed_from) {
    state.image = staging_;
    state.durable.snapshot_taken(staging_);
    stored_by_ = state.durable.covering();
    pause_ = {};
    ++state.counts.snapshots;
    cut_through_ = keep_behind(state, needed_from);
    cut(state);
    end(state);
  }

  /// Allows the next snapshot. All entries after the last snapshot count as growth, including those
  /// that the replica had not applied or that a failed attempt covered.
  void end(core_state& state) {
    asked_ = false;
    staging_ = nullptr;
    appended_at_last_ = state.log.appended_bytes() - state.log.bytes_above(covered(state));
    orders_.taken(covered(state), state.durable);
  }

  static constexpr interval pause_min = std::chrono::seconds{1};
  static constexpr interval pause_max = std::chrono::seconds{8};

  /// Maximum number of entries dropped in one step. Freeing 100,000 entries would delay clients,
  /// and all nodes compact at the same time.
  static constexpr std::uint64_t entries_at_once = 2'048;

  /// Returns true if the log since the last snapshot has reached both `snapshot_after_bytes` and
  /// the size of that snapshot.
  [[nodiscard]] bool has_grown(const core_state& state) const {
    const auto last = state.image ? state.image->image.size() : std::size_t{0};
    return state.log.appended_bytes() - appended_at_last_
           >= std::max(state.options.snapshot_after_bytes, last);
  }

  void cut(core_state& state) const {
    const auto base = state.log.base().index;
    if (cut_through_ > base)
      state.log.compact_through(std::min(cut_through_, base + entries_at_once));
  }

  static log_index covered(const core_state& state) {
    return state.image ? state.image->at.index : log_index{};
  }

  /// Returns the last index to drop. Keeps entries for lagging nodes, up to `retain_bytes_max`.
  static log_index keep_behind(const core_state& state, log_index needed_from) {
    const auto& o = state.options;
    const auto end = state.image->at.index;
    const log_index tail{end.value > o.retain_entries ? end.value - o.retain_entries : 0};
    const auto wanted = std::max(std::min(tail, needed_from), state.log.base().index);
    std::size_t bytes = 0;
    auto through = end;
    while (through > wanted) {
      bytes += state.log.at(through).weight_bytes();
      if (bytes > o.retain_bytes_max)
        break;
      through = through.previous();
    }
    return through;
  }

  snapshot_orders orders_;
  bool asked_ = false;
  std::shared_ptr<const snapshot> staging_; ///< being written to the disk
  generation stored_by_;                    ///< the write that stores the last snapshot
  std::size_t appended_at_last_ = 0;
  interval pause_{0}; ///< backoff after consecutive snapshots that did not fit on the disk
  instant retry_at_ = {};
  log_index cut_through_; ///< the last entry that `cut` will drop
};

} // namespace understudy
