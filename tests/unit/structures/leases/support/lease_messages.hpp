// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares the messages of `locks<>` and `queue<>` to CAF, which takes each type only once.

#include <understudy/api/machine_type_ids.hpp>
#include <understudy/structures/lease_request.hpp>
#include <understudy/structures/locks.hpp>
#include <understudy/structures/queue.hpp>

namespace ready_made = understudy::structures;

UNDERSTUDY_MESSAGES_OF(test_locks, ready_made::locks<>::acquire, ready_made::locks<>::renew,
                       ready_made::locks<>::release, ready_made::locks<>::set_limits,
                       ready_made::locks<>::describe, ready_made::locks<>::get_usage,
                       ready_made::lock_reply, ready_made::granted, ready_made::lock_state,
                       ready_made::lock_usage, ready_made::lock_request<>)

UNDERSTUDY_MESSAGES_OF(test_queue, ready_made::queue<>::push, ready_made::queue<>::claim,
                       ready_made::queue<>::acknowledge, ready_made::queue<>::extend,
                       ready_made::queue<>::retry, ready_made::queue<>::withdraw,
                       ready_made::queue<>::revive, ready_made::queue<>::erase,
                       ready_made::queue<>::set_limits, ready_made::queue<>::count,
                       ready_made::queue<>::list, ready_made::queue<>::get_usage,
                       ready_made::pushed, ready_made::queue<>::claim_reply, ready_made::job_reply,
                       ready_made::queue_usage, ready_made::queue_counts, ready_made::queue<>::page,
                       ready_made::job_request<>, ready_made::queue<>::job)
