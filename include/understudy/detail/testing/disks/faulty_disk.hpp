// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides an in-memory disk that loses, tears, refuses and damages data like a real disk.
///
/// The disk outlives the processes that use it through a `faulty_directory`. `crash` simulates a
/// power failure in place, for a host that restarts on its disk. `after_crash` and `image_after`
/// return a crashed copy, for a sweep over many outcomes and points of one run. The same calls and
/// choices always give the same disk.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/testing/disks/crash_choice.hpp>
#include <understudy/detail/testing/disks/disk_faults.hpp>
#include <understudy/detail/testing/disks/disk_image.hpp>
#include <understudy/detail/testing/disks/disk_operation.hpp>
#include <understudy/detail/testing/disks/disk_state.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Numbers the processes that use a disk. The disk refuses calls from earlier processes.
enum class disk_owner : std::uint64_t {};

/// The reason why a call is refused.
struct call_refusal {
  std::string_view why;
  errc code = errc::storage_failed;
  bool is_fault = false;     ///< the disk failed; otherwise the call never reached it
  std::uint64_t written = 0; ///< bytes that a failing write still writes
};

inline constexpr call_refusal no_room_left{"no space left", errc::storage_full};

/// An in-memory disk with fault injection.
class faulty_disk {
public:
  faulty_disk() = default;
  explicit faulty_disk(disk_state state) : state_{std::move(state)} {}
  faulty_disk(const faulty_disk&) = delete;
  faulty_disk& operator=(const faulty_disk&) = delete;

  // --- Crashes --------------------------------------------------------------------------------

  /// Returns the operations that may be lost now, in order.
  [[nodiscard]] const std::vector<disk_operation>& unsynced() const { return state_.unsynced(); }

  /// Returns the total length of all unsynced writes. `torn_at` takes values from 0 to this.
  [[nodiscard]] std::uint64_t unsynced_bytes() const { return state_.unsynced_bytes(); }

  /// Returns the disk as it would be if the power failed now. The copy has no faults.
  [[nodiscard]] std::shared_ptr<faulty_disk> after_crash(const crash_choice& choice) const {
    return std::make_shared<faulty_disk>(state_.crashed(choice));
  }

  /// Returns a copy that includes unsynced data, as after a process kill or a manual copy. The copy
  /// has no faults.
  [[nodiscard]] std::shared_ptr<faulty_disk> clone() const {
    return std::make_shared<faulty_disk>(state_.killed());
  }

  /// Simulates a power failure in place. Scheduled faults remain.
  void crash(const crash_choice& choice) {
    UNDERSTUDY_ASSERT(!recording_, "a recording ends before a crash");
    become(state_.crashed(choice));
  }

  /// Simulates a process kill in place. Open files and directories then refuse every call.
  void kill() { become(state_.killed()); }

  // --- Recording ------------------------------------------------------------------------------

  /// Starts to record all operations.
  void record() { recording_.emplace(state_.killed()); }

  [[nodiscard]] const disk_recording& recording() const {
    UNDERSTUDY_ASSERT(recording_, "nothing is being recorded");
    return *recording_;
  }

  /// Returns the disk's state after that many recorded operations.
  [[nodiscard]] const disk_state& state_after(std::size_t operations) {
    UNDERSTUDY_ASSERT(recording_, "nothing is being recorded");
    return recording_->after(operations);
  }

  /// Returns the disk as a power failure after that many recorded operations would leave it.
  [[nodiscard]] std::shared_ptr<faulty_disk> image_after(std::size_t operations,
                                                         const crash_choice& choice) {
    return std::make_shared<faulty_disk>(state_after(operations).crashed(choice));
  }

  // --- Faults ---------------------------------------------------------------------------------

  void fail_call(call_fault fault) { faults_.add(std::move(fault)); }

  /// Makes the `nth` call of this kind from now fail. Without a kind, all changing calls count.
  void fail_call(std::uint64_t nth, errc code, std::optional<disk_call> call = {}) {
    fail_call({.nth = nth, .call = call, .code = code});
  }

  /// Cancels all scheduled faults.
  void clear_faults() { faults_.clear(); }

  /// Returns the number of calls of this kind. Without a kind, counts all changing calls.
  [[nodiscard]] std::uint64_t calls(std::optional<disk_call> call = {}) const {
    return faults_.calls(call);
  }

  /// Limits the total size of all files. A write beyond the limit writes what fits, and fails.
  void limit_room(std::uint64_t bytes) { room_bytes_ = bytes; }

  [[nodiscard]] std::uint64_t bytes_taken() const { return state_.visible().bytes_taken(); }

  /// Sets whether the disk refuses all changes except syncs.
  void be_read_only(bool read_only) { read_only_ = read_only; }

  /// Sets whether syncs report success but leave everything unsynced.
  void lie(bool lying) { lying_ = lying; }

  // --- Access from outside a process: changes are immediate and durable -------------------------

  /// Returns all names, including those in subdirectories. Directories end with '/'.
  [[nodiscard]] std::vector<std::string> names() const { return state_.visible().names(); }

  [[nodiscard]] bool has(std::string_view name) const {
    return state_.visible().find(name).has_value();
  }

  /// Returns the content that a process would read.
  [[nodiscard]] std::vector<std::byte> contents(std::string_view name) const {
    return state_.visible().file(file_named(name))->all();
  }

  /// Creates a file and its subdirectory, or replaces the content of an existing file.
  void put(std::string_view name, std::span<const std::byte> content) {
    if (!has(name)) {
      if (const auto slash = name.rfind('/'); slash != std::string_view::npos)
        tamper_entry(disk_change::make_directory, std::string{name.substr(0, slash)});
      tamper_entry(disk_change::create, std::string{name});
    }
    edit(name, [&](file_content& file) {
      file.resize(0);
      file.write(0, content);
    });
  }

  /// Removes a file.
  void erase(std::string_view name) {
    const auto inode = file_named(name);
    tamper([&](disk_image& image) {
      image.apply({.what = disk_change::remove, .inode = inode, .name = std::string{name}});
    });
  }

  /// Bit 0 is the lowest of the first byte.
  void flip_bit(std::string_view name, std::uint64_t bit) {
    edit(name, [&](file_content& file) {
      std::byte one{};
      if (file.read(bit / 8, {&one, 1}) == 0)
        return;
      one ^= std::byte{1} << (bit % 8);
      file.write(bit / 8, {&one, 1});
    });
  }

  /// Swaps two blocks to simulate misdirected writes. `a` and `b` count in units of `block_bytes`.
  void swap_blocks(std::string_view name, std::uint64_t a, std::uint64_t b,
                   std::size_t block_bytes) {
    edit(name, [&](file_content& file) {
      std::vector<std::byte> first(block_bytes);
      auto second = first;
      const auto of_a = file.read(a * block_bytes, first);
      const auto of_b = file.read(b * block_bytes, second);
      if (of_a != block_bytes || of_b != block_bytes)
        return;
      file.write(a * block_bytes, second);
      file.write(b * block_bytes, first);
    });
  }

  /// Extends the file if the data reaches beyond its end.
  void overwrite(std::string_view name, std::uint64_t offset, std::span<const std::byte> data) {
    edit(name, [&](file_content& file) { file.write(offset, data); });
  }

  /// Truncates the file, or extends it with zeros.
  void resize(std::string_view name, std::uint64_t size) {
    edit(name, [&](file_content& file) { file.resize(size); });
  }

  // --- For faulty_directory and faulty_file -----------------------------------------------------

  [[nodiscard]] disk_owner owner() const { return owner_; }
  [[nodiscard]] const disk_image& visible() const { return state_.visible(); }
  [[nodiscard]] bool is_lying() const { return lying_; }

  /// Returns the reason to refuse a call, if any. Every call checks this first.
  [[nodiscard]] std::optional<call_refusal> refuses(disk_owner who, disk_call call,
                                                    std::string_view name) {
    if (who != owner_)
      return call_refusal{"the process is gone"};
    if (const auto fault = faults_.meet(call, name)) {
      auto no
          = fault->code == errc::storage_full ? no_room_left : call_refusal{"input/output error"};
      no.is_fault = !fault->is_kill;
      no.written = fault->written;
      return no;
    }
    const bool is_sync = call == disk_call::sync || call == disk_call::sync_directory;
    if (read_only_ && is_change(call) && !is_sync)
      return call_refusal{"read-only file system"};
    return std::nullopt;
  }

  /// Returns an error such as "write to segment-1: no space left (simulated)".
  [[nodiscard]] static std::unexpected<failure> refused(disk_call call, std::string_view name,
                                                        const call_refusal& no) {
    return fail(no.code, std::string{to_string(call)} + ' ' + std::string{name} + ": "
                             + std::string{no.why} + " (simulated)");
  }

  void perform(disk_operation what) {
    state_.perform(what);
    if (recording_)
      recording_->add(std::move(what));
  }

  /// Returns the maximum size that the file can reach with the remaining space.
  [[nodiscard]] std::uint64_t size_limit(inode_id inode) const {
    const auto taken = bytes_taken();
    const auto left = room_bytes_ > taken ? room_bytes_ - taken : 0;
    const auto* file = state_.visible().file(inode);
    const auto size = file == nullptr ? 0 : file->size();
    return left > std::numeric_limits<std::uint64_t>::max() - size ? left : size + left;
  }

  [[nodiscard]] inode_id next_inode() const { return state_.next_inode(); }

  /// Marks a file as open. It exists until it is closed, even without a name.
  void hold(inode_id inode) { state_.hold(inode); }

  void release(disk_owner who, inode_id inode) {
    if (who == owner_)
      state_.release(inode);
  }

private:
  void become(disk_state state) {
    state_ = std::move(state);
    owner_ = disk_owner{static_cast<std::uint64_t>(owner_) + 1};
  }

  [[nodiscard]] inode_id file_named(std::string_view name) const {
    const auto found = state_.visible().find(name);
    UNDERSTUDY_ASSERT(found && !found->is_directory, "there is a file of this name");
    return found->inode;
  }

  template <class Change> void tamper(Change change) {
    UNDERSTUDY_ASSERT(!recording_, "what is done from outside is not recorded: do it before");
    state_.tamper(change);
  }

  void tamper_entry(disk_change what, std::string name) {
    const disk_operation made{.what = what, .inode = state_.take_inode(), .name = std::move(name)};
    tamper([&](disk_image& image) { image.apply(made); });
  }

  /// Changes the file in the durable and the visible image, where it exists.
  template <class Change> void edit(std::string_view name, Change change) {
    const auto inode = file_named(name);
    tamper([&](disk_image& image) {
      if (auto* file = image.file(inode))
        change(*file);
    });
  }

  disk_state state_;
  disk_faults faults_;
  std::uint64_t room_bytes_ = std::numeric_limits<std::uint64_t>::max();
  bool read_only_ = false;
  bool lying_ = false;
  disk_owner owner_{1};
  std::optional<disk_recording> recording_;
};

} // namespace understudy::testing
