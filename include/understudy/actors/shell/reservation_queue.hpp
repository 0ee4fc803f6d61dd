// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/calls.hpp>
#include <understudy/api/result_slot.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/forwarding/options.hpp>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <utility>

namespace understudy {

/// A request for space for `count` calls.
struct reserve_calls {
  std::size_t count = 0;
  std::shared_ptr<result_slot<reservation>> slot = nullptr;
};

/// Grants space for calls in the order of the requests. Not thread-safe.
class reservation_queue {
public:
  static constexpr std::size_t waiting_max = 65'536;

  void add(reserve_calls wish) {
    if (waiting_.size() < waiting_max)
      waiting_.push_back(std::move(wish));
    else
      wish.slot->answer(fail(errc::overloaded, "too many reservations wait for space"));
  }

  /// Returns the part of `space` that is not reserved.
  [[nodiscard]] std::size_t unreserved(call_space space) const {
    return space.free - std::min(space.free, reserved_);
  }

  /// Frees the space of a reservation for `count` calls.
  void release(std::size_t count) { reserved_ -= count; }

  /// Answers the requests that fit into `space` with `make(count)`, and refuses those that never
  /// will.
  template <class Make> void grant(call_space space, Make make) {
    for (; !waiting_.empty(); waiting_.pop_front()) {
      const auto& [count, slot] = waiting_.front();
      if (count > space.most) {
        slot->answer(fail(errc::too_large, "cannot reserve " + std::to_string(count)
                                               + " calls: session_window and calls_max allow "
                                               + std::to_string(space.most)));
        continue;
      }
      if (reserved_ + count > space.free)
        return;
      reserved_ += count;
      slot->answer(make(count));
    }
  }

  /// Ends all waiting requests with `stopped`.
  void abandon_all() { waiting_.clear(); }

  [[nodiscard]] bool any_granted() const { return reserved_ > 0; }

private:
  std::deque<reserve_calls> waiting_;
  std::size_t reserved_ = 0;
};

} // namespace understudy
