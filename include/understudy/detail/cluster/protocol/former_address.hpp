// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Looks for the original at the address that a node had before this start.
///
/// A copy of a directory looks like a node that has moved. So a node that resumes at another
/// address connects to its former one first. It accepts no peer meanwhile, so no member records a
/// copy whose original answers. While the former address is silent, the node tries again from time
/// to time.

#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

namespace understudy::protocol {

/// Schedules the connections to the former address. Not thread-safe: part of a switchboard.
class former_address {
public:
  /// Time between two attempts.
  static constexpr interval retry = std::chrono::seconds{5};

  /// `where` is none if the node has not moved. The node waits `patience` for the first connection.
  explicit former_address(std::optional<endpoint> where = {}, interval patience = {})
      : where_{std::move(where)}, patience_{patience} {}

  /// Returns the address if an attempt is due, which lasts until `ended`. Lowers `wake` to the time
  /// of the next change.
  [[nodiscard]] std::optional<endpoint> due(instant now, std::optional<instant>& wake) {
    const bool begins = where_ && is_wanted_ && step_ == step::idle && now >= next_;
    if (begins) {
      step_ = step::dialing;
      is_wanted_ = false;
      next_ = now + patience_;
    }
    if (where_ && next_ > now && (is_wanted_ || step_ == step::dialing))
      wake = std::min(wake.value_or(next_), next_);
    return begins ? where_ : std::nullopt;
  }

  void connected() { step_ = step::connected; }

  /// Plans another attempt, because the original may still run.
  void try_again() { is_wanted_ = true; }

  void ended(instant now) {
    step_ = step::idle;
    is_first_ = false;
    next_ = now + retry;
  }

  /// Returns true while the node must not accept peers.
  [[nodiscard]] bool is_awaited(instant now) const {
    return where_ && is_first_ && (step_ != step::dialing || now < next_);
  }

private:
  enum class step : std::uint8_t { idle, dialing, connected };

  std::optional<endpoint> where_;
  interval patience_;
  step step_ = step::idle;
  instant next_ = {}; ///< end of the patience, or time of the next attempt
  bool is_first_ = true;
  bool is_wanted_ = true;
};

} // namespace understudy::protocol
