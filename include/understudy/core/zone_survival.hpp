// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <string>

namespace understudy {

/// The effect that the loss of a whole zone would have on a cluster.
struct zone_survival {
  bool survives = false;   ///< a majority of the voters remains without any one zone
  std::string detail = {}; ///< human-readable; names the zone whose loss is the worst
  std::string remedy = {}; ///< human-readable; empty if the cluster survives

  /// Returns the detail and the remedy as one line.
  [[nodiscard]] std::string text() const {
    return remedy.empty() ? detail : detail + ": " + remedy;
  }

  friend bool operator==(const zone_survival&, const zone_survival&) = default;
};

} // namespace understudy
