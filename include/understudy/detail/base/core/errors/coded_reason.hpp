// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Carries the application's code of a refusal inside its reason, as in `[code sold_out] none
/// left`.
///
/// Sessions and the nodes of 0.10.0 carry only a text. So this form is a format, and never changes.

#include <understudy/core/errors.hpp>

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

namespace understudy::detail {

inline constexpr std::string_view code_start = "[code ";
inline constexpr std::string_view code_end = "] ";
inline constexpr std::size_t code_bytes_max = 64;

/// Returns the text of a refusal. A reason that looks as if it had a code gets an empty code.
[[nodiscard]] inline std::string with_code(const std::string& reason, std::string_view code) {
  if (code.empty() && !reason.starts_with(code_start))
    return reason;
  std::string plain{code.substr(0, code_bytes_max)};
  std::ranges::replace_if(plain, [](char c) { return c <= ' ' || c > '~' || c == ']'; }, '_');
  return std::string{code_start} + plain + std::string{code_end} + reason;
}

/// Returns the text from which `take_code` restores `why`.
[[nodiscard]] inline std::string coded_text(const failure& why) {
  return why.code == errc::rejected ? with_code(why.detail, why.application_code) : why.detail;
}

/// Moves the code of a refusal from its text into its field. Call it once, at the caller.
inline void take_code(failure& why) {
  if (why.code != errc::rejected || !why.detail.starts_with(code_start))
    return;
  if (const auto end = why.detail.find(code_end); end <= code_start.size() + code_bytes_max) {
    why.application_code = why.detail.substr(code_start.size(), end - code_start.size());
    why.detail.erase(0, end + code_end.size());
  }
}

} // namespace understudy::detail
