// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace understudy::detail {

/// Returns at most `bytes_max` bytes of a text, without a part of a UTF-8 character at the end.
[[nodiscard]] inline std::string cut_text(std::string_view text, std::size_t bytes_max) {
  const auto continues = [&](std::size_t at) { return (text[at] & 0xc0) == 0x80; };
  auto end = bytes_max;
  while (end < text.size() && end > 0 && bytes_max - end < 3 && continues(end))
    --end;
  return std::string{text.substr(0, end)};
}

} // namespace understudy::detail
