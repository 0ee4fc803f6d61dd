// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes and reads files with a node's remains. remains_format.hpp has their format.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/storage/load_progress.hpp>
#include <understudy/storage/remains.hpp>

#include <cstddef>
#include <span>
#include <string>

namespace understudy {

/// Writes `what` piece by piece to a file that only its owner can read. The file gets its name when
/// it is complete, and is durable when this returns. Fails with `storage_foreign` if the path
/// exists and may not be replaced, and with `storage_in_use` in the directory of a running node.
[[nodiscard]] UNDERSTUDY_SEAM expected<void>
save_remains(const remains& what, const std::string& path, if_exists then = if_exists::refuse);

/// Verifies a remains file or the directory of a stopped node. The image and the entries stay in
/// the files, which must not be overwritten while the result is in use. `on_loading` receives the
/// progress. Fails with `storage_missing` if `path` does not exist, with `undecodable` for a
/// damaged file, and as `remains_in` does.
[[nodiscard]] UNDERSTUDY_SEAM expected<remains> open_remains(const std::string& path,
                                                             const load_hook& on_loading = {});

/// Returns the bytes of a remains file, for `decode_remains`. The result is empty if a file of
/// `what` cannot be read, and `what.loaded()` then has the reason.
[[nodiscard]] UNDERSTUDY_SEAM bytes encode_remains(const remains& what);

/// Decodes the bytes of a remains file. Fails with `undecodable` for other or damaged data.
[[nodiscard]] UNDERSTUDY_SEAM expected<remains> decode_remains(std::span<const std::byte> from);

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/recovery/remains_image.ipp>
#endif
