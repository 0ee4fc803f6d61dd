// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Applies the log of a run once more, to find state machines that cannot be replicated.
///
/// In a quiet run all nodes apply the same commands from the first one on. A state machine that
/// depends on the order of a hash table then gives the same results everywhere, until a node starts
/// from a snapshot. So the rehearsal restores a second copy from a snapshot before each entry, and
/// compares the replies and the states of both. It also checks that entries leave the results of
/// `freeze()` unchanged.

#include <understudy/core/digest.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/cluster/storage/image_stream.hpp>
#include <understudy/detail/testing/simulator/history.hpp>

#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

namespace understudy::testing {

/// A rule that the state machine breaks, and the evidence.
struct machine_fault {
  std::string rule = {};
  std::string seen = {};
};

/// Rehearses the committed entries of one cluster.
class rehearsal {
public:
  /// `machine` is the state machine in its initial state.
  rehearsal(const history& past, const machine_port& machine)
      : past_{past}, machine_{machine}, all_{machine.copy()} {}

  /// Returns the first fault, if there is one.
  [[nodiscard]] std::optional<machine_fault> find_fault() {
    std::optional<machine_fault> fault;
    const auto thrown = thrown_by([&] {
      for (log_index i{1}; i <= past_.committed_through() && !fault; ++i)
        fault = spent_ <= bytes_free + i.value * bytes_per_entry ? compare_at(i) : apply_at(i);
    });
    return thrown ? machine_fault{"I4c", "writing a snapshot threw: " + *thrown} : fault;
  }

private:
  /// Limits on the snapshots: a large state is compared at some entries only.
  static constexpr std::uint64_t bytes_free = 64 << 20;
  static constexpr std::uint64_t bytes_per_entry = 16 << 10;

  /// A result of `freeze()`, if the state machine has that function.
  class frozen_copy {
  public:
    frozen_copy() = default;
    explicit frozen_copy(const machine_port& of) : write_{of.freeze()} {}

    [[nodiscard]] bool has_changed() const { return digest() != first_digest_; }

  private:
    [[nodiscard]] std::uint64_t digest() const {
      return write_ ? digest_of(storage::encode_image(write_).view()) : 0;
    }

    std::function<void(wire::output_archive&)> write_;
    std::uint64_t first_digest_ = digest();
  };

  /// Applies an entry to a replica, and returns the result.
  [[nodiscard]] expected<bytes> apply(replica& to, log_index i) const {
    outbox out;
    apply_entries one{.entries = {past_.entry_at(i)}, .answer = true};
    to.on(one, {}, out);
    to.settle({}, out);
    for (auto& notice : out.notices)
      if (auto* told = notice.as<applied_outcomes>())
        return std::move(told->batch.front().result);
    return fail(errc::machine_stopped);
  }

  [[nodiscard]] std::optional<machine_fault> apply_at(log_index i) {
    static_cast<void>(apply(all_, i));
    return fault_of(all_, i);
  }

  [[nodiscard]] std::optional<machine_fault> compare_at(log_index i) {
    const auto image = written_down(i.previous());
    if (const auto& failed = all_.stopped())
      return machine_fault{"I4c", failed->why};
    spent_ += image->image.size();
    replica restored{machine_.copy()};
    restore(restored, image);
    if (restored.stopped())
      return machine_fault{"I4c", "a snapshot cannot be read: " + restored.stopped()->why};
    if (restored.digest() != image->digest)
      return machine_fault{"I4", "a snapshot " + after(i.previous())
                                     + " is read as another state: `serialize` leaves something "
                                       "out, or writes it in the order of a hash table"};
    const frozen_copy newest{all_.machine()};
    if (std::has_single_bit(i.value))
      kept_ = newest;
    const auto result = apply(all_, i);
    if (auto fault = fault_of(all_, i))
      return fault;
    if (newest.has_changed() || kept_.has_changed())
      return machine_fault{"I4", "an earlier result of `freeze()` has changed " + after(i)
                                     + ": it shares memory that the state machine writes, for "
                                       "example through a stored pointer into a cow_map"};
    const bool same = apply(restored, i) == result;
    if (!same || restored.digest() != all_.digest())
      return machine_fault{"I4", formatted("a node that starts from a snapshot has another {}{}",
                                           same ? "state " : "reply ", after(i))};
    if (!result && result.error().code == errc::rejected && changed_since(*image))
      return machine_fault{"I4c", formatted("a command was refused after a change: {}, {}. Remove "
                                            "`refuses_first`, or refuse earlier",
                                            result.error().detail, after(i))};
    return std::nullopt;
  }

  [[nodiscard]] std::optional<machine_fault> fault_of(const replica& what, log_index i) const {
    if (const auto& failed = what.stopped())
      return machine_fault{"I4c", "the state machine stopped " + failed->why};
    if (const auto known = past_.digest_after(i); known && *known != what.digest())
      return machine_fault{"I4", "the same commands lead to another state " + after(i)
                                     + " than on a node"};
    return std::nullopt;
  }

  /// Returns a snapshot of the whole state, as a node writes it.
  [[nodiscard]] std::shared_ptr<const snapshot> written_down(log_index at) {
    outbox out;
    take_snapshot order;
    all_.on(order, {}, out);
    auto made = std::make_shared<snapshot>();
    if (all_.stopped())
      return made;
    if (const auto* failed = out.notices.back().as<not_written>())
      throw std::runtime_error{failed->why};
    const auto fill = [&](const auto& from, bytes image) {
      made->at = from.at;
      made->stamp = from.stamp;
      made->image = std::move(image);
    };
    if (const auto* frozen = out.notices.back().as<write_down>())
      fill(frozen->head, storage::encode_image(frozen->write));
    else if (auto* taken = out.notices.back().as<snapshot_taken>())
      fill(*taken, std::move(taken->image));
    made->digest = digest_of(made->image.view());
    if (const auto* members = past_.configuration_at(at))
      made->members = {members->index, members->content};
    return made;
  }

  static void restore(replica& to, std::shared_ptr<const snapshot> image) {
    outbox out;
    if (image->at.index == log_index{})
      return;
    restore_snapshot order{std::move(image)};
    to.on(order, {}, out);
  }

  [[nodiscard]] bool changed_since(const snapshot& image) const {
    replica before{machine_.copy()};
    restore(before, std::make_shared<const snapshot>(image));
    return encoded(before.machine()) != encoded(all_.machine());
  }

  [[nodiscard]] static bytes encoded(const machine_port& machine) {
    return storage::encode_image([&](wire::output_archive& to) { machine.save(to); });
  }

  [[nodiscard]] static std::string after(log_index i) {
    return formatted("after entry {}", i.value);
  }

  const history& past_;
  const machine_port& machine_;
  replica all_;      ///< applies the log from its beginning
  frozen_copy kept_; ///< outlives many entries, as a slow snapshot or a view does
  std::uint64_t spent_ = 0;
};

} // namespace understudy::testing
