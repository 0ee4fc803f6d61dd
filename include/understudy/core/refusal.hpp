// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a state machine refuse a command that it cannot apply in its present state.
///
/// \code
///   int apply(const withdraw& c) {
///     if (accounts[c.account] < c.cents)
///       understudy::refuse("the account holds less");
///     return accounts[c.account] -= c.cents;
///   }
/// \endcode
///
/// The caller receives `errc::rejected` with the reason. The node stores the reason like a reply,
/// so a retry of the command receives it too, on every node and after a restart.
///
/// A state machine must refuse before it changes anything, because the change stays on every node.
/// `check_all()` of the simulator finds state machines that refuse after a change.
///
/// Refusing a command that an earlier build applies requires a new state machine version
/// (core/machine_version.hpp). Earlier releases of this library store a refused number as used up.

#include <understudy/detail/base/core/errors/coded_reason.hpp>

#include <stdexcept>
#include <string>
#include <string_view>

namespace understudy {

/// The exception that `refuse` throws.
class refusal : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

/// Ends `apply` without a reply. The reason must be the same on every node.
///
/// The caller receives `code` as `failure::application_code`. It has up to 64 printable ASCII
/// characters, and `_` replaces any other character, a space or a `]`.
[[noreturn]] inline void refuse(const std::string& reason, std::string_view code = {}) {
  throw refusal{detail::with_code(reason, code)};
}

} // namespace understudy
