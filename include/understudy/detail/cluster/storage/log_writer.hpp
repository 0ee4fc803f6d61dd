// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes the raft core's writes to a log store, outside the core's thread.

#include <understudy/core/outbox.hpp>
#include <understudy/storage/log_store.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace understudy {

/// The component in front of a store. All writes that queued up during a sync share the next sync
/// (group commit). One reply confirms them all.
///
/// While the disk is full, log writes stay unconfirmed, so the node holds back messages that depend
/// on them. The writer retries periodically, and resumes once there is space. Meanwhile it still
/// confirms ballots if the store can sync them separately (D5).
///
/// A log in its reserve is reported as full too, although its writes are confirmed.
///
/// A store that has lost its files counts as full. The node keeps running, so that it can send a
/// backup.
template <log_store Store> class log_writer {
public:
  using peer_messages = type_list<>;
  using notices = type_list<store_write>;

  /// Time between two attempts while the disk is full.
  static constexpr interval retry_after = std::chrono::milliseconds{200};
  /// Time between two looks at the files of the store.
  static constexpr interval check_after = std::chrono::seconds{1};
  /// Minimum time between two measurements of the free space.
  static constexpr interval measure_after = std::chrono::milliseconds{50};

  explicit log_writer(Store store) : store_{std::move(store)} {}

  void on(store_write& what, instant, outbox& out) {
    if (broken_)
      return;
    if (auto done = store_.write(what); !done)
      return give_up(done.error(), out);
    if (what.commit)
      return;
    newest_ = what.write;
    unsynced_ = true;
  }

  void wake(instant, outbox&) {}

  void settle(instant now, outbox& out) {
    if constexpr (streaming_store<Store>)
      if (auto runs = store_.take_runs(); !runs.empty())
        out.tell(entries_stored{std::move(runs)});
    if constexpr (detail::file_checker<Store>)
      watch_files(now, out);
    if (broken_ || (!unsynced_ && !is_short_))
      return;
    if ((full_ || !unsynced_) && now < try_at_) {
      out.wake(try_at_);
      return keep_ballots(out);
    }
    const auto done = store_.sync();
    if constexpr (detail::space_reporter<Store>)
      measure_space(now);
    if (!done && done.error().code != errc::storage_full)
      return give_up(done.error(), out);
    full_ = !done;
    say_full(full_ || space() != log_space::ample,
             full_ ? done.error().detail : std::string_view{in_reserve}, out);
    if (is_short_) {
      try_at_ = now + retry_after;
      out.wake(try_at_);
    }
    if (full_)
      return keep_ballots(out);
    unsynced_ = false;
    written_ = ballots_ = newest_;
    confirm(out);
  }

  /// Returns true while writes wait for space, or use the reserve.
  [[nodiscard]] bool is_full() const { return is_short_; }

  /// Returns the reason why a restart would miss the data; empty while the files are in place.
  [[nodiscard]] const std::string& lost_files() const { return lost_files_; }

  [[nodiscard]] Store& store() { return store_; }
  [[nodiscard]] const Store& store() const { return store_; }

private:
  static constexpr const char* in_reserve
      = "the log has no space to grow, and uses its reserve until a snapshot or you free some";

  [[nodiscard]] log_space space() const {
    if constexpr (detail::reserve_keeper<Store>)
      return store_.space();
    else
      return log_space::ample;
  }

  void watch_files(instant now, outbox& out) {
    if (broken_)
      return;
    if (now >= check_at_) {
      check_at_ = now + check_after;
      check_files(out);
    }
    out.wake(check_at_);
  }

  void check_files([[maybe_unused]] outbox& out) {
    if constexpr (detail::file_checker<Store>) {
      const auto good = store_.check_files();
      const bool was_good = std::exchange(lost_files_, good ? "" : good.error().detail).empty();
      if (good || !was_good)
        return;
      full_ = is_short_ = unsynced_ = true; // the first sync that succeeds reports the end
      out.tell(node_event{.what = node_event::kind::storage_full,
                          .code = good.error().code,
                          .detail = lost_files_});
    }
  }

  void measure_space(instant now) {
    if (now < measure_at_)
      return;
    measure_at_ = now + measure_after;
    free_bytes_ = store_.free_bytes();
  }

  /// Syncs and confirms only the ballot, so that elections continue while the disk is full.
  void keep_ballots(outbox& out) {
    if constexpr (ballot_keeper<Store>) {
      if (ballots_ == newest_)
        return;
      if (auto done = store_.sync_ballot(); !done) {
        if (done.error().code != errc::storage_full)
          give_up(done.error(), out);
        return;
      }
      ballots_ = newest_;
      confirm(out);
    }
  }

  void confirm(outbox& out) const {
    store_written done{.write = written_, .ballots = ballots_, .free_bytes = free_bytes_};
    done.space = space();
    if constexpr (detail::file_keeper<Store>)
      done.files_after = store_.files_after();
    if constexpr (snapshot_leaver<Store>)
      done.left_out = store_.left_out();
    out.tell(done);
  }

  void say_full(bool full, std::string_view why, outbox& out) {
    if (std::exchange(is_short_, full) != full)
      out.tell(node_event{.what
                          = full ? node_event::kind::storage_full : node_event::kind::storage_ready,
                          .code = full ? errc::storage_full : errc::none,
                          .detail = std::string{full ? why : ""}});
  }

  /// Stops without a retry, because a failed write or sync leaves the store's content unknown (D4).
  void give_up(const failure& why, outbox& out) {
    broken_ = true;
    check_files(out);
    if (lost_files_.empty()) // otherwise the disk counts as hanging
      out.tell(store_failed{why.detail});
  }

  Store store_;
  generation newest_;  ///< the last write that the store received
  generation written_; ///< the last durable write
  generation ballots_; ///< the last write whose ballot is durable
  instant try_at_ = {};
  instant check_at_ = {};
  instant measure_at_ = {};
  std::uint64_t free_bytes_ = 0;
  std::string lost_files_;
  bool unsynced_ = false;
  bool full_ = false;     ///< writes wait for space
  bool is_short_ = false; ///< `full_`, or the log is in its reserve
  bool broken_ = false;
};

} // namespace understudy
