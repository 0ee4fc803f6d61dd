// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>

#include <optional>
#include <utility>
#include <vector>

namespace understudy {

/// A leadership transfer in progress (thesis §3.10).
///
/// Proposals are held meanwhile, so callers see a pause: see `transfer_limit`. If the
/// transfer fails, the leader appends them.
class transfer {
public:
  void begin(member_id to, instant until) {
    to_ = to;
    until_ = until;
    asked_ = false;
  }

  /// Ends the transfer, and returns the held proposals.
  std::vector<propose> end() {
    to_ = {};
    return std::exchange(kept_, {});
  }

  void keep(propose what) { kept_.push_back(std::move(what)); }

  [[nodiscard]] bool active() const { return static_cast<bool>(to_); }
  [[nodiscard]] member_id to() const { return to_; }
  [[nodiscard]] instant until() const { return until_; }
  [[nodiscard]] bool asked() const { return asked_; }
  void ask() { asked_ = true; }

private:
  member_id to_;
  instant until_ = {};
  bool asked_ = false; ///< `timeout_now` was sent
  std::vector<propose> kept_;
};

} // namespace understudy
