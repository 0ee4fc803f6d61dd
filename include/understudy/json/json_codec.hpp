// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts values from and to JSON, for an application's own routes. Any thread may call it.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/wire/describe.hpp>
#include <understudy/detail/service/json/converter.hpp>
#include <understudy/wire/json_form.hpp>

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <exception>
#include <memory>
#include <string>
#include <utility>

namespace understudy {

namespace detail {

template <class T> [[nodiscard]] const wire::detail::description& json_description() {
  static const auto type = wire::detail::description_of(T{});
  return *type;
}

/// Returns the exception that is being handled as an error.
[[nodiscard]] inline auto failed_conversion() {
  try {
    throw;
  } catch (const std::exception& e) {
    return std::unexpected{understudy::detail::partly_public(
        errc::undecodable, "cannot convert the value", std::string{": "} + e.what())};
  } catch (...) {
    return fail_publicly(errc::undecodable, "cannot convert the value: its serialize has thrown");
  }
}

} // namespace detail

/// Reads a `T` by the rules and limits of an offered request, so an empty text stands for `{}`.
/// Fails with `undecodable` or `too_large`, and names the offending field.
template <wire::codable T>
  requires std::default_initializable<T>
[[nodiscard]] expected<T> decode_json(const std::string& text, json_form = {}) {
  try {
    auto made
        = web::detail::bytes_from_json(detail::json_description<T>(), text.empty() ? "{}" : text);
    if (!made)
      return std::unexpected{std::move(made.error())};
    expected<T> result{std::in_place};
    if (auto read = wire::decode_in(made->version, made->data.view(), "the body", *result); !read)
      return std::unexpected{std::move(read.error())};
    return result;
  } catch (...) {
    return detail::failed_conversion();
  }
}

/// Returns `value` as JSON on one line. Fails with `too_large`, or with `undecodable` if a string
/// outside any struct is not UTF-8.
///
/// It leaves out the fields that were added after the version `in_use`, unless they are set.
template <wire::codable T>
  requires std::default_initializable<T>
[[nodiscard]] expected<std::string> encode_json(const T& value, std::uint32_t in_use = UINT32_MAX) {
  try {
    return web::detail::json_of(detail::json_description<T>(),
                                wire::detail::value_writer{std::addressof(value)},
                                {.after = std::max(in_use, 1U)});
  } catch (...) {
    return detail::failed_conversion();
  }
}

template <wire::codable T>
  requires std::default_initializable<T>
[[nodiscard]] expected<std::string> encode_json(const T& value, json_form,
                                                std::uint32_t in_use = UINT32_MAX) {
  return encode_json(value, in_use);
}

} // namespace understudy
