// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Names the one request with which a host takes work, and the one with which it finishes.
///
/// Recorded layouts contain the names of the older requests of each family, so the newest ones get
/// their plain names only here.

#include <understudy/detail/named/mailboxes/host_requests.hpp>

#include <cstdint>

namespace understudy::structures::detail::host_protocol {

using take = mail::take_guarded;
using finish = mail::finish_submitting;

[[nodiscard]] inline take take_from(fencing_token host, mail::take::position seen,
                                    std::uint64_t count) {
  return {{mail::take{host, seen, count}}};
}

} // namespace understudy::structures::detail::host_protocol
