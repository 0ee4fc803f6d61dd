// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a state machine refuse a command that it cannot apply in its present state.
///
/// \code
///   int apply(const withdraw& c) {
///     const int left = accounts[c.account] -= c.cents;
///     if (left < 0)
///       understudy::refuse("the account holds less");
///     return left;
///   }
/// \endcode
///
/// The caller receives `errc::rejected` with the reason. The node stores the reason like a reply,
/// so a retry of the command receives it too, on every node and after a restart.
///
/// A refusal leaves the state as it was. For that, a node keeps an older copy of the state machine,
/// and applies the recent commands to it again. A state machine that never refuses after a change
/// saves this with `static constexpr bool refuses_first = true;`.
///
/// Refusing a command that an earlier build applies requires a new state machine version
/// (core/machine_version.hpp). Earlier releases of this library store a refused number as used up.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/errors/old_texts.hpp>

#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace understudy {

/// The exception that `refuse` throws.
class refusal : public std::runtime_error {
public:
  explicit refusal(const std::string& reason) : refusal{public_failure(errc::rejected, reason)} {}

  /// Refuses with the fields of `why`, and the code `rejected`.
  explicit refusal(failure why) : refusal{shared(std::move(why))} {}

  /// Returns the error that the caller receives.
  [[nodiscard]] const failure& why() const { return *why_; }

private:
  [[nodiscard]] static std::shared_ptr<const failure> shared(failure why) {
    why.code = errc::rejected;
    return std::make_shared<const failure>(std::move(why));
  }

  // A transaction may store `what()`, so that text never changes.
  explicit refusal(std::shared_ptr<const failure> why)
      : runtime_error{detail::old_texts::write(*why)}, why_{std::move(why)} {}

  std::shared_ptr<const failure> why_;
};

/// Ends `apply` without a reply. The reason must be the same on every node, and is public.
///
/// The caller receives `code` as `failure::application_code`. It has up to 64 printable ASCII
/// characters, and `_` replaces any other character, a space or a `]`. A caller on
/// HTTP gets `status`, once the cluster uses protocol version 13.
[[noreturn]] inline void refuse(const std::string& reason, std::string_view code = {},
                                refusal_status status = {}) {
  throw refusal{
      failure{errc::rejected, reason, {}, detail::plain_code(code), reason, {}, 0, status}};
}

} // namespace understudy
