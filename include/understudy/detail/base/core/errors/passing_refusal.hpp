// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reports a command that has met a full mailbox as `overloaded`.
///
/// A session stores only the text of a refusal, and the request forwarder takes `overloaded` for a
/// command that has not used its number. So the code changes after the forwarder, at the caller.
///
/// A text of the application can look like such a refusal. It then travels with a further space at
/// its beginning, which the caller removes.

#include <understudy/core/errors.hpp>
#include <understudy/core/refusal.hpp>
#include <understudy/detail/base/core/errors/causes.hpp>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

namespace understudy::detail {

/// The refusal of a message for which `mailboxes` lacks space.
class passing_refusal : public refusal {
public:
  using refusal::refusal;
};

/// Returns the number of spaces before the text of a `passing_refusal`. None: it is another text.
[[nodiscard]] inline std::optional<std::size_t> spaces_before_passing(std::string_view text) {
  const auto spaces = std::min(text.find_first_not_of(' '), text.size());
  return is_lack_of_space(cause_of(text.substr(spaces))) ? std::optional{spaces} : std::nullopt;
}

/// Takes an error by which the application refuses a command, so that it keeps its code.
[[nodiscard]] inline failure as_lasting(failure why) {
  if (why.code == errc::rejected && spaces_before_passing(why.detail))
    why.detail.insert(0, 1, ' ');
  return why;
}

/// Returns the error of a command that `apply` has refused.
[[nodiscard]] inline tl::unexpected<failure> error_of(const refusal& cause) {
  failure why{errc::rejected, cause.what()};
  const bool passes = dynamic_cast<const passing_refusal*>(&cause) != nullptr;
  return tl::unexpected{passes ? std::move(why) : as_lasting(std::move(why))};
}

/// Takes the error of a command at its caller, and changes its code if the refusal will pass.
inline void mark_if_passing(failure& why) {
  const auto spaces = why.code == errc::rejected ? spaces_before_passing(why.detail) : std::nullopt;
  if (!spaces)
    return;
  if (*spaces > 0) {
    why.detail.erase(0, 1);
    return;
  }
  why.code = errc::overloaded;
  why.detail += cause_text::needs_new_number;
}

} // namespace understudy::detail
