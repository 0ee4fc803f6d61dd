// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Builds the library's texts. Only the engine compiles the machinery of `std::format`.

#include <understudy/detail/base/core/tools/seam.hpp>

#include <concepts>
#include <format>
#include <string>
#include <string_view>

namespace understudy {

namespace detail {

/// A value that `std::format` prints as `std::to_string` and `+` do. Some texts are stored, so
/// their bytes must stay the same.
template <class T>
concept printed_one_way
    = !std::same_as<T, bool> && !std::same_as<T, char> && !std::floating_point<T>;

[[nodiscard]] UNDERSTUDY_SEAM std::string format_values(std::string_view pattern,
                                                        std::format_args values);

} // namespace detail

/// Acts as `std::format`. It is not for applications.
template <detail::printed_one_way... Ts>
[[nodiscard]] std::string formatted(std::format_string<const Ts&...> pattern, const Ts&... values) {
  return detail::format_values(pattern.get(), std::make_format_args(values...));
}

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/core/text/formatted.ipp>
#endif
