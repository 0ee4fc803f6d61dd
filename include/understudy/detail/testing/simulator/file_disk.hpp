// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/detail/cluster/storage/durable_store.hpp>
#include <understudy/detail/cluster/storage/file_header.hpp>
#include <understudy/detail/cluster/storage/segmented_log.hpp>
#include <understudy/detail/testing/disks/crash_choice.hpp>
#include <understudy/detail/testing/disks/faulty_disk.hpp>
#include <understudy/detail/testing/simulator/history.hpp>
#include <understudy/detail/testing/simulator/node_disk.hpp>
#include <understudy/detail/testing/simulator/observation.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/testing/faulty_directory.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace understudy::testing {

/// A node's disk that runs the real `durable_store` on in-memory files, which lose and tear
/// unsynced data.
class file_disk final : public node_disk {
public:
  /// Limits for the number of the call at which a crash stops the store, and for the bytes that
  /// this call still writes. Replacing a log with a snapshot takes about twenty calls. Storing a
  /// few entries or a vote takes only a few.
  static constexpr std::uint64_t calls_to_stop = 40;
  static constexpr std::uint64_t calls_of_a_batch = 3;
  static constexpr std::uint64_t bytes_at_stop = 4'096;
  static constexpr std::uint64_t bytes_of_a_record = 128;

  file_disk(const storage::file_owner& whose, const storage::log_layout& layout)
      : newcomer_{whose}, layout_{layout} {
    open();
  }

  void begin(const store_write& what) override { begun_.push_back(what); }

  /// Queues the write until the next sync, so that a crash interrupts the store while it works.
  expected<void> write(const store_write& what) override {
    if (!begun_.empty() && begun_.front().write == what.write)
      begun_.pop_front();
    written_.push_back(what);
    if (what.vote)
      newest_ = *what.vote;
    return {};
  }

  expected<void> sync() override {
    auto done = hand_over();
    if (done)
      done = store_->sync();
    if (done)
      stored_ = {newest_, store_->last()};
    return done;
  }

  expected<void> sync_ballot() override {
    auto done = hand_over();
    if (done)
      done = store_->sync_ballot();
    if (done)
      stored_.vote = newest_;
    return done;
  }

  [[nodiscard]] snapshot_stager stager() override { return store_->stager(); }
  [[nodiscard]] draft_maker drafts() override { return store_->drafts(); }
  [[nodiscard]] std::vector<stored_run> take_runs() override { return store_->take_runs(); }
  [[nodiscard]] log_space space() const override { return store_->space(); }

  /// Preallocated space stays writable on a full disk.
  void be_full(bool full) override {
    files_->limit_room(full ? files_->bytes_taken() : std::numeric_limits<std::uint64_t>::max());
  }

  /// Interrupts an unreported sync at a random call, by a kill or a disk failure (D4). Then either
  /// only the process ends, or the power fails. A power failure may lose any part of the unsynced
  /// writes and name changes. The next process has free space.
  bool crash(random_stream& random) override {
    stop_at_work(random);
    const auto last = store_->last();
    const auto vote = newest_;
    be_full(false);
    open();
    return store_->last() != last || newest_ != vote;
  }

  [[nodiscard]] crash_remains remains() const override { return remains_; }

  void begin_with(const recovered_state& what) override {
    static_cast<void>(write({.base = what.base, .entries = what.entries, .vote = what.vote}));
    static_cast<void>(sync()); // the disk has space
    files_->kill();
    open();
  }

  [[nodiscard]] recovered_state recover() const override { return found_; }

  [[nodiscard]] recovered_state certain() const override {
    return opened(files_->after_crash(lose_unsynced())).recover().value();
  }

  [[nodiscard]] const stored_state& stored() const override { return stored_; }

  /// Returns the files so that a test can damage them.
  [[nodiscard]] faulty_disk& files() { return *files_; }

private:
  /// Passes the queued writes to the store.
  expected<void> hand_over() {
    for (; !written_.empty(); written_.pop_front())
      if (auto done = store_->write(written_.front()); !done)
        return done;
    return {};
  }

  void stop_at_work(random_stream& random) {
    for (auto some = random.below(begun_.size() + 1); some > 0; --some)
      static_cast<void>(write(store_write{begun_.front()})); // removes it from `begun_`
    const auto calls = random.chance(0.5) ? calls_of_a_batch : calls_to_stop;
    const auto bytes = random.chance(0.5) ? bytes_of_a_record : bytes_at_stop;
    files_->fail_call({.nth = random.between(std::uint64_t{1}, calls),
                       .written = random.below(bytes),
                       .lasts = true,
                       .is_kill = random.chance(0.5)});
    const auto draft = layout_.streams && random.chance(0.25) ? begin_snapshot(random) : nullptr;
    if (hand_over())
      static_cast<void>(store_->sync()); // the node never receives the result
    files_->clear_faults();
    end_process(random);
  }

  /// Lets the crash also hit a snapshot that another thread is writing.
  std::unique_ptr<snapshot_draft> begin_snapshot(random_stream& random) const {
    auto draft = store_->drafts()({.at = store_->last(), .of_own_log = true});
    const std::vector<std::byte> image(random.below(20 * layout_.piece_bytes()), std::byte{1});
    static_cast<void>(draft->append(image));
    return draft;
  }

  void end_process(random_stream& random) {
    if (random.chance(0.5))
      files_->kill();
    else
      files_->crash(any_subset(random));
  }

  [[nodiscard]] durable_store opened(std::shared_ptr<faulty_disk> files) const {
    auto store = durable_store::open(std::make_unique<faulty_directory>(std::move(files)),
                                     newcomer_, layout_);
    if (!store)
      throw invariant_violated{"I9", newcomer_.node,
                               "its store cannot be opened any more: " + store.error().detail};
    return std::move(*store);
  }

  /// Records the damage that opening the store has to repair.
  void look() {
    faulty_directory in{files_};
    remains_ = {};
    if (const auto found = storage::recover_store(in, newcomer_); found && !found->files.empty())
      remains_ = {.torn = !found->segments.clean,
                  .unmarked = !found->marked && !found->segments.used.empty()};
  }

  /// Opens the store and recovers its state from the disk.
  void open() {
    store_.reset(); // its files already refuse every call
    look();
    ++layout_.seed;
    store_.emplace(opened(files_));
    found_ = store_->recover().value();
    newest_ = found_.vote;
    begun_.clear();
    written_.clear();
  }

  storage::file_owner newcomer_;
  storage::log_layout layout_;
  std::shared_ptr<faulty_disk> files_ = std::make_shared<faulty_disk>();
  std::optional<durable_store> store_;
  recovered_state found_;
  crash_remains remains_;
  std::deque<store_write> begun_;   ///< writes that the log writer has not reached
  std::deque<store_write> written_; ///< writes not yet passed to the store
  ballot newest_;                   ///< the newest ballot of all writes
  stored_state stored_;
};

} // namespace understudy::testing
