// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts between JSON and the bytes of a described type. docs/reference/types.md lists the
/// rules.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/wire/description.hpp>
#include <understudy/detail/service/json/hidden_fields.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace understudy::web::detail {

struct converted_value {
  bytes data = {};           ///< with the fields up to `version` in place
  std::uint32_t version = 1; ///< the oldest version that holds all given values
  std::string newest = {};   ///< the path of a given field of that version, unless it is 1
  std::string varying = {};  ///< the path of a missing field whose initial value is not constant

  /// Fails if the same body can give other bytes. Its retry would then count as another request.
  [[nodiscard]] expected<void> check_repeatable() const {
    if (varying.empty())
      return {};
    return fail_publicly(
        errc::undecodable,
        "'" + varying + "' is missing, and would have another initial value in a retry: set it");
  }
};

/// Fails with `undecodable` or `too_large`, and names the path of the offending value. An
/// operator's state may have 100 times as many values as a request.
[[nodiscard]] UNDERSTUDY_SEAM expected<converted_value>
bytes_from_json(const wire::detail::description& type, const std::string& text,
                bool is_state = false);

/// Returns `"NAME":VALUE`, or `"NAME_base64":VALUE` if a text of the value is not UTF-8. Bytes that
/// contradict `type` become `"NAME_bytes":"BASE64"`. So the only error is `too_large`.
///
/// `data` has the fields up to `version` in place. Without a version it is layered.
[[nodiscard]] UNDERSTUDY_SEAM expected<std::string>
json_field(std::string_view name, const wire::detail::description& type,
           std::span<const std::byte> data, std::optional<std::uint32_t> version = {},
           hidden_fields hidden = {});

/// Returns the JSON of a value. Throws what its `serialize` throws.
[[nodiscard]] UNDERSTUDY_SEAM expected<std::string> json_of(const wire::detail::description& type,
                                                            wire::detail::value_writer value,
                                                            hidden_fields hidden = {});

} // namespace understudy::web::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/service/json/converter.ipp>
#endif
