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

#include <stdexcept>
#include <string>

namespace understudy {

/// The exception that `refuse` throws.
class refusal : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

/// Ends `apply` without a reply. The reason must be the same on every node.
[[noreturn]] inline void refuse(const std::string& reason) {
  throw refusal{reason};
}

// A stored refusal has only its text. So its writer and its readers share these parts, which never
// change.

namespace detail::version_refusal {
inline constexpr auto of_command = "it needs a newer version of the state machine than ";
inline constexpr auto of_request = "the request for ";
inline constexpr auto receiver_uses = " of the state machine, but its receiver uses version ";
inline constexpr auto of_message = "a message";
inline constexpr auto needs = " needs version ";
inline constexpr auto needs_raise = " of the kinds: update all hosts, and submit raise_version";
inline constexpr auto of_raise = "a host knows only version ";
inline constexpr auto kinds_use = " of the kinds, but version ";
} // namespace detail::version_refusal

namespace detail::space_refusal {
inline constexpr auto of_all = "the mailboxes are full: ";
inline constexpr auto of_mailbox = "the mailbox of ";
inline constexpr auto is_full = " is full: mailbox_max is ";
} // namespace detail::space_refusal

} // namespace understudy
