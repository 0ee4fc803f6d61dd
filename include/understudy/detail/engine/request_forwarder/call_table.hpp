// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the open calls by ticket, and tracks their size and their due times.
///
/// The table checks deadlines only when the earliest is due, in one pass over all calls.

#include <understudy/detail/engine/request_forwarder/call.hpp>
#include <understudy/detail/engine/request_forwarder/ticket_table.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace understudy {

/// Up to 2^20 open calls.
class call_table : private ticket_table<call, 20> {
public:
  /// Tickets begin at a random value. So a node that restarts under its old id does not repeat the
  /// tickets of its previous incarnation.
  explicit call_table(std::uint64_t random) : ticket_table{random} {}

  using ticket_table::find;
  using ticket_table::rename;
  using ticket_table::select;
  using ticket_table::size;

  /// Adds a call, which is due at its deadline.
  ticket add(call&& c) {
    bytes_ += c.weight_bytes;
    schedule(c, c.deadline);
    return ticket_table::add(std::move(c));
  }

  /// Removes an open call and returns it.
  call remove(ticket id) {
    auto c = ticket_table::remove(id);
    bytes_ -= c.weight_bytes;
    return c;
  }

  /// Sets the time at which a call is next due.
  void schedule(call& c, instant due) {
    c.due = due;
    earliest_ = std::min(earliest_, due);
  }

  /// Returns a lower bound for the next due time, or none without open calls.
  [[nodiscard]] std::optional<instant> next_due() const {
    return size() == 0 ? std::nullopt : std::optional{earliest_};
  }

  /// Returns the calls that are due, oldest ticket first. The owner must close or reschedule each.
  [[nodiscard]] std::vector<ticket> due(instant now) {
    if (size() == 0 || now < earliest_)
      return {};
    earliest_ = instant::max();
    return select([&](const call& c) {
      if (c.due <= now)
        return true;
      earliest_ = std::min(earliest_, c.due);
      return false;
    });
  }

  [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
  std::size_t bytes_ = 0;
  instant earliest_ = instant::max();
};

} // namespace understudy
