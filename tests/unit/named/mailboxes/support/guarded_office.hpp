// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Applies commands to a `mailboxes` in version 5, whose hosts the test plays.

#include "unit/named/mailboxes/support/post_office.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace structure_support {

/// Its first host runs on node 1. `host` is always the newest host.
struct guarded_office : updated_office {
  guarded_office() {
    use_version(5);
    apply(mail::renew{{1}, lease});
    apply(mail::enlist{host});
  }

  void add_host(const mail::host_origin& origin, bool enlists = true) {
    host = apply(mail::join{{origin.start}, std::chrono::hours{1}});
    apply(mail::introduce{host, origin});
    if (enlists)
      apply_and_reload(mail::enlist{host});
  }

  [[nodiscard]] mail::take_guarded::reply taken() const {
    return ask(mail::take_guarded{{mail::take{host}}});
  }

  [[nodiscard]] std::vector<std::string> runnable() const {
    std::vector<std::string> names;
    for (const auto& one : taken().first)
      names.push_back(one.of.name);
    return names;
  }

  /// Returns the open attempt of a name.
  [[nodiscard]] mail::attempt attempt_of(const std::string& name) const {
    for (const auto& one : taken().first)
      if (one.of.name == name)
        return one.of;
    FAIL("no message to ", name, " can run");
    return {};
  }

  mail::verdict end(const std::string& name, mail::timed_result what = {}) {
    what.of = attempt_of(name);
    return apply_and_reload(mail::finish_timed{{what}}).verdicts.at(0);
  }

  [[nodiscard]] std::uint64_t used(const std::string& resource) const {
    std::vector<resource_usage> all;
    usage_meter meter{all, {}};
    machine.measure(meter);
    for (const auto& one : all)
      if (one.resource == resource)
        return one.used;
    FAIL("mailboxes does not measure ", resource);
    return 0;
  }
};

} // namespace structure_support
