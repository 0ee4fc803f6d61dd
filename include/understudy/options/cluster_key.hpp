// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides a key that all nodes of a cluster share, as an alternative to certificates.
///
/// A peer proves that it has the key with an HMAC-SHA256 (RFC 2104) of fresh data, without
/// revealing the key. This authenticates only the start of a connection. Protecting later traffic
/// from changes requires TLS. The key also cannot distinguish one node from another.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::security {

class secret; // security/secret_file.hpp

/// Minimum size of a key: 256 bits. Use a random key, because a proof allows guessing offline.
inline constexpr std::size_t cluster_key_bytes_min = 32;
inline constexpr std::size_t cluster_key_bytes_max = 1024;

/// An HMAC-SHA256.
using mac = std::array<std::byte, 32>;

/// Returns true if `claimed` equals `right`. Takes constant time, to hide how many bytes match.
[[nodiscard]] UNDERSTUDY_SEAM bool is_same(const mac& right, std::span<const std::byte> claimed);

/// The shared key. Copies share its memory, which is overwritten when the last copy is destroyed.
/// Safe from any thread.
class cluster_key {
public:
  /// Reads all bytes of `path` as the key, including a final newline. The file must exist, satisfy
  /// `readable_by::this_process`, and have 32 to 1024 bytes. Otherwise fails with `invalid_option`
  /// and a text that names the file.
  [[nodiscard]] static expected<cluster_key> load(const std::string& path);

  /// Takes a key from memory. Fails with `invalid_option` if it is too short or too long.
  [[nodiscard]] static expected<cluster_key> from(secret key);

  /// Returns the HMAC of `parts`, which also covers their boundaries. Fails with `not_trusted` if
  /// OpenSSL lacks HMAC-SHA256.
  [[nodiscard]] expected<mac> sign(std::initializer_list<std::span<const std::byte>> parts) const;

  /// Returns the keys that the same text gives with each kind of line end, and without a final one.
  [[nodiscard]] std::vector<cluster_key> with_any_line_ends() const;

private:
  explicit cluster_key(std::shared_ptr<const secret> key) : key_{std::move(key)} {}

  std::shared_ptr<const secret> key_;
};

} // namespace understudy::security

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/security/cluster_key.ipp>
#endif
