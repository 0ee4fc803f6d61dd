// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The rules that both directions of the converter and the schemas share.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/description.hpp>
#include <understudy/detail/service/json/numbers.hpp>

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <typeindex>
#include <utility>

namespace understudy::web::detail {

/// Maximum size of a result in both directions. Names and initial values make it exceed the input.
inline constexpr std::size_t converted_bytes_max = 16 << 20;

/// Ends the name of a field whose texts are in base64. Nested fields decide for themselves.
inline constexpr std::string_view coded_suffix = "_base64";

/// The exception that ends a conversion.
struct conversion_failure {
  failure why;
};

inline void check_converted_size(std::size_t size) {
  if (size > converted_bytes_max)
    throw conversion_failure{
        public_failure(errc::too_large, formatted("the converted value has more than {} bytes",
                                                  converted_bytes_max))};
}

/// Returns true if an optional has its value in an array, because that value can be null too.
[[nodiscard]] inline bool wraps_value(const description& optional) {
  return optional.parts.front().form == form::optional;
}

/// Returns true if a field of this type can have `coded_suffix`.
[[nodiscard]] inline bool has_own_texts(const description& part) {
  const auto how = part.resolved().form;
  if (how == form::record || how == form::variant || how == form::result || how == form::opaque)
    return false;
  return how == form::text || part.enclosing || std::ranges::any_of(part.parts, has_own_texts);
}

inline void copy_opaque(const description& type, wire::input_archive& from,
                        wire::output_archive& to) {
  if (!type.copy)
    throw wire::malformed{"the type is unknown"};
  type.copy(from, to);
}

/// Follows cereal, which stores the version of a class once in each archive.
class class_versions {
public:
  [[nodiscard]] bool is_due(const description& record, const void* archive) {
    return record.class_version && seen_.emplace(archive, *record.type).second;
  }

private:
  std::set<std::pair<const void*, std::type_index>> seen_;
};

} // namespace understudy::web::detail
