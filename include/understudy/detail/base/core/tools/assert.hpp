// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks invariants in every build.
///
/// A broken invariant is a bug, and continuing could return wrong data. So the check throws. In a
/// node the actor shell catches the exception, stops the whole node and reports the reason. In the
/// simulator the run fails and reports its seed.

#include <understudy/detail/base/core/text/formatted.hpp>

#include <stdexcept>
#include <string>

namespace understudy {

/// Thrown by UNDERSTUDY_ASSERT. It never leaves the API: the node reports `errc::node_broken`.
class invariant_broken : public std::logic_error {
public:
  using std::logic_error::logic_error;
};

namespace detail {

[[noreturn, gnu::noinline]] inline void invariant_failed(const char* what, const char* file,
                                                         int line, const char* why) {
  throw invariant_broken{formatted("{}:{}: {} ({})", file, line, why, what)};
}

} // namespace detail
} // namespace understudy

/// Throws `invariant_broken` unless `condition` holds. `why` states the rule that must hold, for
/// the log.
#ifndef UNDERSTUDY_ASSERT
#define UNDERSTUDY_ASSERT(condition, why)                                                          \
  (static_cast<bool>(condition)                                                                    \
       ? static_cast<void>(0)                                                                      \
       : ::understudy::detail::invariant_failed(#condition, __FILE__, __LINE__, why))
#endif
