// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets `mailboxes` record the new structs of a host's kinds, once their version is in use.

#include <understudy/detail/named/host/host_calls.hpp>
#include <understudy/detail/named/mailboxes/conversion_requests.hpp>

#include <cstdint>

namespace understudy::structures::detail {

class host_structs {
public:
  explicit host_structs(host_context& in) : in_{in} {}

  /// Returns false while no handler may begin. Without the record, an old reader would misread the
  /// states of a new struct.
  [[nodiscard]] bool is_current() const { return recorded_ >= in_.version; }

  void step(instant now) {
    if (is_current() || !calls_.is_free(now))
      return;
    mail::use_structs added;
    for (const auto& [kind, policy] : in_.terms.kinds)
      for (const auto since : policy.structs)
        if (recorded_ < since && since <= in_.version)
          added.structs.push_back({kind, since});
    if (added.structs.empty()) {
      recorded_ = in_.version;
      return;
    }
    calls_.submit(added, in_.terms.lease,
                  [this, version = in_.version](const expected<bool>& got, instant then) {
                    if (got)
                      recorded_ = version;
                    else if (got.error().code == errc::version_not_in_use)
                      in_.remarks.add("no handler runs, because a kind with `previous` needs "
                                      "protocol version 13: run nodectl finish-update",
                                      then + in_.terms.lease);
                  });
  }

  [[nodiscard]] instant wake_time(instant now) const { return calls_.wake_time(now); }

private:
  host_context& in_;
  mail::channel calls_{in_.calls};
  std::uint32_t recorded_ = 1; ///< `mailboxes` has the structs up to this version
};

} // namespace understudy::structures::detail
