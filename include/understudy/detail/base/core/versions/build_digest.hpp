// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Identifies this build, so that an option which skips a check has no effect on a later build.

#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <cstddef>
#include <cstdio>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace understudy::detail {

inline constexpr const char* unknown_build = "unknown, because /proc/self/exe cannot be read";

/// Returns the digest of this process's executable file. Nothing names a file that it cannot read.
[[nodiscard]] inline const std::string& build_digest() {
  static const std::string text = [] {
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file{std::fopen("/proc/self/exe", "rbe"),
                                                               std::fclose};
    if (!file)
      return std::string{unknown_build};
    running_digest all;
    std::vector<std::byte> piece(std::size_t{64} << 10);
    while (const auto size = std::fread(piece.data(), 1, piece.size(), file.get()))
      all.add(std::span{piece}.first(size));
    return formatted("b{}", all.value()); // the letter keeps it a text in each file format
  }();
  return text;
}

/// Returns true if the value of `accept_types` or `accept_replay` names this build.
[[nodiscard]] inline bool names_this_build(const std::string& accepted) {
  return !accepted.empty() && accepted != unknown_build && accepted == build_digest();
}

/// Returns the end of an error that an operator can override, but rarely should.
[[nodiscard]] inline std::string build_note() {
  return " (build " + build_digest() + ')';
}

} // namespace understudy::detail
