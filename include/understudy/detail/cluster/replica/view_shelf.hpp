// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes copies of a state machine from the replica to the threads that read them.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/calls/freshness.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace understudy::detail {

/// The position and age of a copy. It is separate, so that the raft core never destroys a copy.
struct copy_date {
  const read_at at;
  std::atomic<instant> fresh_at{};   ///< the copy has all entries that were committed by this time
  std::atomic<bool> is_wrong{false}; ///< its state machine has given wrong replies
};

/// A copy of a state machine after a complete entry.
struct machine_copy {
  machine_copy(std::shared_ptr<const void> copied, read_at at)
      : machine{std::move(copied)}, date{new copy_date{at}} {}

  const std::shared_ptr<const void> machine;
  const std::shared_ptr<copy_date> date;
  std::atomic<bool> is_newest{true};
};

/// Returns a copy of the state machine in a port. Only readers know its type.
using machine_copier = std::shared_ptr<const void> (*)(const machine_port&);

/// Holds the newest copy of a node's state machine while the node has readers. Thread-safe.
///
/// All incarnations of a node use one shelf. They apply the same log, so the shelf keeps its copy
/// until a new incarnation has passed it. The index of the copy never decreases.
class view_shelf {
public:
  using copy_ptr = std::shared_ptr<const machine_copy>;

  // -- for readers --------------------------------------------------------------------------------

  void add_reader(machine_copier copier) {
    const std::lock_guard lock{mutex_};
    copier_ = copier;
    if (readers_++ == 0)
      wanted_from_ = 0;
  }

  /// The last reader drops the copy, so that writes no longer preserve its memory.
  void remove_reader() {
    std::shared_ptr<machine_copy> dropped; // destroyed outside of the lock
    const std::lock_guard lock{mutex_};
    if (--readers_ > 0)
      return;
    wanted_from_ = never;
    dropped = replace(nullptr);
  }

  /// Returns null before the first copy.
  [[nodiscard]] copy_ptr newest() const {
    const std::lock_guard lock{mutex_};
    return newest_;
  }

  /// Waits up to `limit` of real time for a copy with the entry `index`.
  [[nodiscard]] expected<copy_ptr> wait_for(log_index index, interval limit) const {
    const auto end = end_of_wait(std::chrono::steady_clock::now(), limit);
    const auto is_there
        = [&] { return newest_ && !newest_->date->is_wrong && newest_->date->at.index >= index; };
    const auto is_refused = [&] { return refusal_ && index >= refusal_->from; };
    std::unique_lock lock{mutex_};
    changed_.wait_until(lock, end, [&] { return is_there() || is_refused(); });
    if (is_there())
      return newest_;
    if (is_refused())
      return std::unexpected{refusal_->why};
    if (!newest_)
      return fail_publicly(errc::timed_out,
                           "the state machine is busy, and has not made its first view");
    return fail_publicly(errc::timed_out,
                         formatted("the newest view has index {}, and lacks entry {}",
                                   newest_->date->at.index.value, index.value));
  }

  // -- for the node -------------------------------------------------------------------------------

  /// Returns true if readers lack a copy with the entry `applied`. Takes no lock.
  [[nodiscard]] bool wants(log_index applied) const { return applied.value >= wanted_from_; }

  /// Makes a copy the newest. Call it only after `wants(at.index)` has returned true. Passes on the
  /// exceptions of the application's `freeze()`.
  void publish(const machine_port& machine, read_at at) {
    auto copy = std::make_shared<machine_copy>(copier_.load()(machine), at);
    {
      const std::lock_guard lock{dating_mutex_};
      date_ = copy->date;
      update_age();
    }
    {
      const std::lock_guard lock{mutex_};
      if (!wants(at.index))
        return;
      wanted_from_ = at.index.next().value;
      if (refusal_ && at.index >= refusal_->from)
        refusal_.reset();
      copy = replace(std::move(copy)); // the previous copy is destroyed outside of the lock
    }
    changed_.notify_all();
  }

  /// Fails the waits for the entry `from` and for later entries, until a copy has that entry.
  void refuse(log_index from, failure why) {
    {
      const std::lock_guard lock{mutex_};
      refusal_ = refused_waits{from, std::move(why)};
    }
    changed_.notify_all();
  }

  /// Fails all waits and the queries of the newest copy, until another copy replaces it.
  void withdraw(failure why) {
    if (const std::lock_guard lock{mutex_}; newest_) {
      newest_->date->is_wrong = true;
      wanted_from_ = newest_->date->at.index.value;
    }
    refuse({}, std::move(why));
  }

  /// Updates the age of the newest copy. It never waits for a reader.
  void note(commit_report newest) {
    const std::lock_guard lock{dating_mutex_};
    reported_ = newest;
    if (date_)
      update_age();
  }

private:
  static constexpr std::uint64_t never = std::numeric_limits<std::uint64_t>::max();

  struct refused_waits {
    log_index from;
    failure why;
  };

  /// Returns the previous copy.
  std::shared_ptr<machine_copy> replace(std::shared_ptr<machine_copy> next) {
    if (newest_)
      newest_->is_newest = false;
    return std::exchange(newest_, std::move(next));
  }

  void update_age() {
    fresh_.told(reported_.through, reported_.at, date_->at.index);
    // After a rejoin without readers, a copy can be older than the previous copy.
    if (date_->at.index >= dated_through_)
      date_->fresh_at = fresh_.at();
    dated_through_ = std::max(dated_through_, date_->at.index);
  }

  std::atomic<std::uint64_t> wanted_from_{never}; ///< the lowest index of a copy that readers lack
  std::atomic<machine_copier> copier_{nullptr};

  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  std::size_t readers_ = 0;
  std::shared_ptr<machine_copy> newest_;
  std::optional<refused_waits> refusal_;

  std::mutex dating_mutex_;         ///< separate, because the thread that sends heartbeats takes it
  std::shared_ptr<copy_date> date_; ///< of the newest copy
  log_index dated_through_;         ///< the highest index of any copy
  commit_report reported_;
  freshness fresh_;
};

} // namespace understudy::detail
