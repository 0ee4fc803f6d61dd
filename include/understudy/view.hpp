// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets any thread read a node's data without a message.
///
/// \code
/// const auto reader = node.reader().value(); // keep it
/// const auto view = reader.view();
/// const int* apples = view->stock.find_value("apple");
/// \endcode

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/refusal.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/cluster/replica/view_shelf.hpp>
#include <understudy/machine.hpp>

#include <algorithm>
#include <chrono>
#include <concepts>
#include <memory>
#include <utility>

namespace understudy {

/// A state machine whose `freeze()` returns a cheap copy of it: see core/cow_map.hpp. Several
/// threads call the const functions of that copy at the same time.
template <class M>
concept viewable = state_machine<M> && requires(const M& machine) {
  { machine.freeze() } -> std::same_as<M>;
};

/// A node's state machine as it was after one entry. Its data never changes.
///
/// Any threads may share a view, and it may outlive its node. It keeps the memory of all data that
/// has changed since, so do not keep it for long.
template <class M> class data_view {
public:
  /// Made by `data_reader`. `machine` lies within `copy`.
  data_view(detail::view_shelf::copy_ptr copy, const M& machine)
      : copy_{std::move(copy)}, machine_{&machine} {}

  /// References into the state machine are valid while this view or a copy of it exists.
  [[nodiscard]] const M& operator*() const { return *machine_; }
  [[nodiscard]] const M* operator->() const { return machine_; }

  /// Returns the view of one member of a combined machine, after the same entry.
  template <class Tag> [[nodiscard]] data_view<typename Tag::machine> member() const {
    return {copy_, machine_->template member<Tag>()};
  }

  /// Returns the index of the last entry in this view.
  [[nodiscard]] log_index index() const { return copy_->date->at.index; }

  /// Returns the log time of the last entry in this view.
  [[nodiscard]] log_time stamp() const { return copy_->date->at.stamp; }

  /// Returns the time since this view was last known to have all committed entries, or the maximum
  /// if it never was. The node renews that knowledge with each heartbeat.
  [[nodiscard]] interval age(instant now = std::chrono::steady_clock::now()) const {
    const instant fresh_at = copy_->date->fresh_at;
    return fresh_at == instant{} || copy_->date->is_wrong ? interval::max()
                                                          : std::max(interval{0}, now - fresh_at);
  }

  /// Returns false once the node has a newer view. Takes no lock, so a loop can call it each time.
  [[nodiscard]] bool is_newest() const { return copy_->is_newest; }

  /// Runs a query in this thread. Fails with `rejected` if the state machine refuses it, and with
  /// `machine_stopped` if it throws or has given wrong replies.
  template <query_of<M> Q> [[nodiscard]] expected<typename Q::reply> query(const Q& what) const {
    if (copy_->date->is_wrong)
      return fail_publicly(errc::machine_stopped,
                           "the data of this node is wrong: see nodectl status");
    try {
      return detail::ask_of(*machine_, what, copy_->date->at);
    } catch (const refusal& refused) {
      return std::unexpected{refused.why()};
    } catch (...) {
      return fail(errc::machine_stopped, "the query threw: " + *thrown_by([] { throw; }));
    }
  }

private:
  detail::view_shelf::copy_ptr copy_;
  const M* machine_;
};

/// Gives out the newest view of a node's data. Made by `node::reader`. Thread-safe.
///
/// A node makes views only while a reader exists. The index of its views never decreases, even if
/// the node enters its cluster again. A reader does not keep its node running. After the node has
/// stopped, the reader keeps the last view, whose age grows.
template <class M> class data_reader {
public:
  /// Registers a reader at `shelf`, calls `wake_replica()`, and waits for the first view.
  [[nodiscard]] static expected<data_reader> open(std::shared_ptr<detail::view_shelf> shelf,
                                                  std::invocable auto wake_replica,
                                                  interval limit) {
    data_reader reader{std::move(shelf)};
    wake_replica();
    return reader.wait_for({}, limit).transform([&](const auto&) { return reader; });
  }

  /// Returns the newest view. It never waits for the state machine.
  [[nodiscard]] data_view<M> view() const { return view_of(shelf_->newest()); }

  /// Blocks until a view has the entry `index`, such as that of a write's `receipt`. Fails with
  /// `timed_out` after `limit`, and as soon as the node or its state machine stops.
  [[nodiscard]] expected<data_view<M>> wait_for(log_index index, any_interval limit) const {
    return shelf_->wait_for(index, limit).transform(view_of);
  }

private:
  explicit data_reader(std::shared_ptr<detail::view_shelf> shelf) {
    auto* const shared = shelf.get();
    shared->add_reader(copy_of);
    shelf_ = {shared, [owner = std::move(shelf)](auto*) { owner->remove_reader(); }};
  }

  [[nodiscard]] static std::shared_ptr<const void> copy_of(const machine_port& port) {
    return std::make_shared<const M>(machine_in<M>(port).freeze());
  }

  [[nodiscard]] static data_view<M> view_of(detail::view_shelf::copy_ptr copy) {
    const auto& machine = *static_cast<const M*>(copy->machine.get());
    return {std::move(copy), machine};
  }

  std::shared_ptr<const detail::view_shelf> shelf_; ///< its deleter removes the reader
};

} // namespace understudy
