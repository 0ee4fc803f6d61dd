// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares the functions of `node_body` that `async_calls` needs, without CAF.

#include <understudy/api/calls.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/api/call_slot.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>

#include <cstddef>
#include <span>

namespace understudy {

struct node_body;

namespace detail {

UNDERSTUDY_SEAM void begin_calls(const node_body& at, std::span<outside_call> calls,
                                 interval deadline);
UNDERSTUDY_SEAM void begin_call(const node_body& at, expected<request_body>&& what,
                                interval deadline, call_slot&& slot, checked is = checked::no);
UNDERSTUDY_SEAM void reserve_calls(const node_body& at, std::size_t count,
                                   result_taker<reservation> then);

} // namespace detail

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/api/node_body.hpp>
#endif
