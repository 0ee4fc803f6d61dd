// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/testing/simulator/observation.hpp>

namespace understudy::testing {

/// Inspects a whole cluster. `Run` must have `nodes()`, which returns the running nodes, and
/// `look(id)`, which returns an `observation`.
template <class Run> class overview {
public:
  /// Returns the leader with the highest term, or none if no node leads.
  [[nodiscard]] member_id leader() {
    member_id found;
    term_number highest;
    for (const auto id : run().nodes())
      if (const auto o = run().look(id); o.leads && o.vote.term >= highest) {
        found = id;
        highest = o.vote.term;
      }
    return found;
  }

  /// Returns true if there is one leader, and all nodes have committed and applied its whole log.
  [[nodiscard]] bool settled() {
    const auto first = leader();
    if (!first)
      return false;
    const auto lead = run().look(first);
    for (const auto id : run().nodes()) {
      const auto o = run().look(id);
      if (o.leads != (id == first) || o.log.last() != lead.log.last()
          || o.commit != o.log.last().index || o.applied != o.commit)
        return false;
    }
    return true;
  }

private:
  [[nodiscard]] Run& run() { return *static_cast<Run*>(this); }
};

} // namespace understudy::testing
