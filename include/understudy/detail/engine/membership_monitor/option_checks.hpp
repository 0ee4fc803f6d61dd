// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/options/monitor_options.hpp>
#include <understudy/roster/settings.hpp>

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy {

/// Returns the errors in the options, each with the name and the value; empty if they are valid.
[[nodiscard]] inline std::vector<std::string> complaints(const monitor_inputs& o) {
  std::vector<std::string> found;
  const auto positive_time = [&](std::string_view name, interval value) {
    if (value <= interval{0})
      found.push_back(formatted("{} must be positive, and is {} ns", name, value.count()));
  };
  if (auto good = detail::acceptable_member(o.self); !good)
    found.push_back("self: " + good.error().detail);
  for (auto& complaint : complaints(o.rules))
    found.push_back("rules: " + std::move(complaint));
  if (o.returning && (o.returning->self.id != o.self.id || o.returning->self.start != o.self.start))
    found.push_back("returning must have the id and the start of self");
  if (!o.found && o.expect != 1 && !o.returning && o.contacts.empty())
    found.push_back("contacts must name a seed, unless found is set");
  if (o.contacts.size() > contacts_limit)
    found.push_back(formatted("contacts must name at most {} seeds, but names {}", contacts_limit,
                              o.contacts.size()));
  if (o.found && o.cluster)
    found.push_back("found and cluster are both set: use found only for a new cluster");
  if (o.found && o.expect > 0)
    found.push_back("found and expect are both set: use only one of them");
  if (o.expect > contacts_limit)
    found.push_back(formatted("expect must be at most {}, and is {}", contacts_limit, o.expect));
  if (o.expect > 0 && o.self.name.empty())
    found.push_back("expect needs a name, which must differ between the nodes");
  positive_time("retry", o.retry);
  positive_time("founding_patience", o.founding_patience);
  positive_time("entering_patience", o.entering_patience);
  positive_time("seat_retry", o.seat_retry);
  positive_time("catch_up_limit", o.catch_up_limit);
  positive_time("suspect_after", o.suspect_after);
  positive_time("presence_every", o.presence_every);
  positive_time("order_patience", o.order_patience);
  positive_time("leave_limit", o.leave_limit);
  if (o.presence_every >= o.rules.evict_after())
    found.push_back(
        formatted("presence_every ({} ns) must be less than rules.evict_after_ms ({} ms)",
                  o.presence_every.count(), o.rules.evict_after_ms));
  if (o.retry_max < o.retry)
    found.push_back(formatted("retry_max ({} ns) must not be less than retry ({} ns)",
                              o.retry_max.count(), o.retry.count()));
  if (o.entering_max == 0)
    found.push_back("entering_max must be positive, and is 0");
  return found;
}

/// Returns all errors as one failure, or success.
[[nodiscard]] inline expected<void> validate(const monitor_inputs& o) {
  return detail::one_failure(complaints(o));
}

} // namespace understudy
