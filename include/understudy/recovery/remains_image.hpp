// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes a node's remains as bytes, for a file or for a transfer from a running node.
///
/// | bytes | content |
/// | --- | --- |
/// | 0-15 | `understudy rem 1` |
/// | 16-23 | XXH3 of all that follows |
/// | 24- | the remains, as `detail::remains_from` reads them; entries as in a log's records |
///
/// A node cannot resume from this file under its old id, because a copy must never vote again.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/seam.hpp>
#include <understudy/recovery/remains.hpp>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

namespace understudy {

/// Encodes `what` for `decode_remains`.
[[nodiscard]] UNDERSTUDY_SEAM bytes encode_remains(const remains& what);

/// Decodes the result of `encode_remains`. Fails with `undecodable` for other or damaged data.
[[nodiscard]] UNDERSTUDY_SEAM expected<remains> decode_remains(std::span<const std::byte> from);

/// Reads a node's directory with `remains_in`, or a file with the result of `encode_remains`. Fails
/// with `storage_missing` if `path` does not exist.
[[nodiscard]] UNDERSTUDY_SEAM expected<remains> remains_at(const std::string& path);

/// The action of `keep_remains` if the path already names a regular file.
enum class if_exists : std::uint8_t { refuse, replace };

/// Writes an `image` of `encode_remains` to a file that only its owner can read. The file gets its
/// name when it is complete, and is durable when this returns.
///
/// Fails with `storage_foreign` if the path exists and may not be replaced. Fails with
/// `storage_in_use` in the directory of a running node.
[[nodiscard]] UNDERSTUDY_SEAM expected<void> keep_remains(std::span<const std::byte> image,
                                                          const std::string& path,
                                                          if_exists then = if_exists::refuse);

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/recovery/remains_image_engine.hpp>
#endif
