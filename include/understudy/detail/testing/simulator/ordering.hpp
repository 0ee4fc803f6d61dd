// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/core/time.hpp>

#include <cstdint>
#include <utility>
#include <variant>

namespace understudy::testing {

[[nodiscard]] inline bool is_eviction(const mark_member& mark) {
  return mark.status == standing::evicted;
}

/// Counts admin requests by kind.
struct order_counters {
  std::uint64_t leaves = 0;
  std::uint64_t stops = 0;
  std::uint64_t evictions = 0;
  std::uint64_t pins = 0;
  std::uint64_t unpins = 0;
  std::uint64_t settings = 0;
  std::uint64_t transfers = 0;
  std::uint64_t versions = 0; ///< requests to use a state machine version
  std::uint64_t snapshots = 0;

  void count(const order& what) {
    if (const auto* mark = std::get_if<mark_member>(&what))
      evictions += is_eviction(*mark) ? 1 : 0;
    else if (const auto* pin = std::get_if<pin_member>(&what))
      ++(pin->pinned ? pins : unpins);
    settings += std::holds_alternative<set_rules>(what) ? 1 : 0;
    transfers += std::holds_alternative<transfer_leadership>(what) ? 1 : 0;
    versions += std::holds_alternative<use_machine_version>(what) ? 1 : 0;
  }

  order_counters& operator+=(const order_counters& other) {
    leaves += other.leaves;
    stops += other.stops;
    evictions += other.evictions;
    pins += other.pins;
    unpins += other.unpins;
    settings += other.settings;
    transfers += other.transfers;
    versions += other.versions;
    snapshots += other.snapshots;
    return *this;
  }
};

/// Sends the admin requests of a run. `Run` must have `tell(member_id, sibling_message)`, and
/// counts the results. Its `eviction_requested(member_id)` is called for each requested eviction.
template <class Run> class ordering {
public:
  /// Makes a node leave. Its process ends once it has left.
  void leave(member_id node, interval limit = {}) {
    ++given_.leaves;
    tell(node, leave_cluster{limit});
  }

  /// Makes a node stop and keep its seat.
  void shut_down(member_id node, interval limit = {}) {
    ++given_.stops;
    tell(node, leave_cluster{limit, true});
  }

  /// Makes a node announce its stop. It serves until `step_aside`.
  void announce_stop(member_id node) { tell(node, stop_announced{}); }

  /// Makes a node stop as `node::step_aside` does.
  void step_aside(member_id node, interval limit = {}) {
    ++given_.stops;
    tell(node, leave_cluster{.limit = limit, .keep_seat = true, .steps_aside = true});
  }

  void give_order(member_id at, order what) {
    given_.count(what);
    if (const auto* mark = std::get_if<mark_member>(&what); mark && is_eviction(*mark))
      static_cast<Run*>(this)->eviction_requested(mark->who);
    tell(at, local_order{.id = next(), .what = std::move(what)});
  }

  /// Makes a node write a snapshot of its applied state.
  void snapshot_now(member_id node) {
    ++given_.snapshots;
    tell(node, order_snapshot{next()});
  }

  [[nodiscard]] const order_counters& orders_given() const { return given_; }

private:
  void tell(member_id to, sibling_message what) {
    static_cast<Run*>(this)->tell(to, std::move(what));
  }

  ticket next() { return {++last_}; }

  std::uint64_t last_ = 0;
  order_counters given_;
};

} // namespace understudy::testing
