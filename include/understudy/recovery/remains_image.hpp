// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// What a node still has, as one run of bytes: for a file, or for the way from a node that runs to
/// whoever collects what is left.
///
/// | bytes | content |
/// | --- | --- |
/// | 0-15 | `understudy rem 1` |
/// | 16-23 | XXH3 of all that follows |
/// | 24- | all of it, as `detail::remains_from` reads it; entries as in a log's records |
///
/// No node can be started on such a file as on its own data: a copy must not vote again.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/seam.hpp>
#include <understudy/recovery/remains.hpp>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

namespace understudy {

/// All of it. `decode_remains` reads it back.
[[nodiscard]] UNDERSTUDY_SEAM bytes encode_remains(const remains& what);

/// Fails with `undecodable` for what is none, or is damaged.
[[nodiscard]] UNDERSTUDY_SEAM expected<remains> decode_remains(std::span<const std::byte> from);

/// What is left at `path`: in the directory of a node, as `remains_in` has it, or in a file with
/// what `encode_remains` wrote. `storage_missing` if nothing is there.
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
