// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes commands and queries: a tag for the type, and then the fields.
///
/// A request is written in the oldest version that holds all its values. From version 2 on, it
/// begins with `versioned_tag` and the version. Releases without `added_in` take that tag for an
/// unknown request, and refuse it.

#include <understudy/core/bytes.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/wire/versioned.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace understudy::wire {

/// The largest tag of two bytes.
inline constexpr std::size_t versioned_tag = (1 << 14) - 1;

/// Begins a request for a member of a combined machine: see members.hpp. The tags of types are
/// smaller.
inline constexpr std::size_t addressed_tag = versioned_tag - 1;

struct request_parts {
  std::size_t tag = 0;
  std::span<const std::byte> body = {};
  std::uint32_t version = 1; ///< of the newest fields in `body`
};

namespace detail {

[[nodiscard]] inline std::optional<request_parts> split_tag(std::span<const std::byte> encoded) {
  const auto digit = [&](std::size_t i) { return std::to_integer<std::size_t>(encoded[i]); };
  if (encoded.empty())
    return std::nullopt;
  if (digit(0) < 0x80)
    return request_parts{digit(0), encoded.subspan(1)};
  if (encoded.size() < 2 || digit(1) == 0 || digit(1) >= 0x80)
    return std::nullopt;
  return request_parts{(digit(0) & 0x7f) | digit(1) << 7, encoded.subspan(2)};
}

/// Splits the bytes after `versioned_tag`. This rare case would keep `split_request` from being
/// inlined.
[[nodiscard, gnu::cold]] inline std::optional<request_parts>
split_version(std::span<const std::byte> rest) {
  std::uint32_t version = 0;
  if (rest.size() < sizeof version)
    return std::nullopt;
  input_archive{rest}(version);
  const auto inner = split_tag(rest.subspan(sizeof version));
  if (!inner || version < 2)
    return std::nullopt;
  return request_parts{inner->tag, inner->body, version};
}

} // namespace detail

/// Returns the bytes of a request. `known` is the newest version of its state machine.
template <codable R>
[[nodiscard]] bytes encode_request(std::size_t tag, const R& what, std::uint32_t known,
                                   bytes_pool* pool = nullptr, item_order order = {}) {
  output_archive archive;
  archive.select({1, known, order});
  archive(cereal::make_size_tag(tag), what);
  const std::uint32_t version = archive.skipped_fields() ? oldest_version_for(what) : 1;
  if (version == 1)
    return archive.take(pool);
  return encode_in({version, known, order}, cereal::make_size_tag(versioned_tag), version,
                   cereal::make_size_tag(tag), what);
}

/// Returns the parts of an encoded request, or none if its tag or its version is malformed.
[[nodiscard]] inline std::optional<request_parts>
split_request(std::span<const std::byte> encoded) {
  const auto outer = detail::split_tag(encoded);
  if (!outer || outer->tag != versioned_tag)
    return outer;
  return detail::split_version(outer->body);
}

/// Reverses `split_request`.
[[nodiscard]] inline bytes join_request(const request_parts& parts) {
  output_archive archive;
  if (parts.version > 1)
    archive(cereal::make_size_tag(versioned_tag), parts.version);
  archive.write_size(parts.tag);
  archive.write(parts.body.data(), parts.body.size());
  return archive.take();
}

} // namespace understudy::wire
