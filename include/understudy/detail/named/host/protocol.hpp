// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Names the one request with which a host takes work, and the one with which it finishes.
///
/// `mailboxes` still answers the older requests of each family. Recorded layouts contain the names
/// of all those types, so the newest ones get their plain names only here.

#include <understudy/detail/named/mailboxes/host_requests.hpp>

#include <cstdint>

namespace understudy::structures::detail::host_protocol {

using take = mail::take_guarded;
using finish = mail::finish_submitting;

[[nodiscard]] inline take take_from(fencing_token host, mail::take::position seen,
                                    std::uint64_t count = mail::batch_max) {
  return {{mail::take{host, seen, count}}};
}

/// Returns the query that precedes the `join` of a host.
[[nodiscard]] inline take version_probe() {
  return take_from({}, {}, 0);
}

/// Returns false if a host has to wait for a newer version of `mailboxes`.
[[nodiscard]] inline bool is_hosted(const take::reply& of_probe) {
  return of_probe.format >= 5;
}

} // namespace understudy::structures::detail::host_protocol
