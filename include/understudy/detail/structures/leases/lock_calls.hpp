// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends the commands of a `lock_client` or a singleton.

#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/structures/leases/lease_handler.hpp>
#include <understudy/structures/lease_request.hpp>
#include <understudy/structures/locks.hpp>

#include <string>

namespace understudy::structures::detail {

/// Implements `lease_order::send` for a lock.
template <class Locks, class Key>
void send_lock_call(const lock_request<Key>& request, const lease_call& call,
                    const lease_link& own) {
  const auto take = [own](const auto& got) {
    if (got)
      own.take_result(as_lease_reply(got->value, got->receipt.index));
    else
      own.take_result(std::unexpected{got.error()});
  };
  send_command<Locks>(request, call,
                      [&](const auto& what) { own.call<Locks>(what, call.deadline, take); });
}

#ifdef UNDERSTUDY_COMPILED
UNDERSTUDY_DECLARE_INSTANCE(add_granted<locks<>>);
UNDERSTUDY_DECLARE_INSTANCE(send_lock_call<locks<>, std::string>);
#endif

} // namespace understudy::structures::detail
