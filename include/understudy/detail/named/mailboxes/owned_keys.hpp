// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Spells the idempotency key of a named caller. A key without a line feed belongs to no caller.
///
/// Version 6 of `mailboxes` stores `CALLER \n KEY`. Version 7 stores a hash in place of the name.

#include <openssl/sha.h>

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

namespace understudy::structures::detail::owned_keys {

inline constexpr std::size_t hash_bytes = 16;
inline constexpr std::string_view customer_mark = "\n\x01"; ///< before the hash and the key
inline constexpr std::string_view token_mark = "\n\x02";    ///< before the key, `\n` and the hash

/// A customer may choose its name, so it must not be able to find a name with another's hash.
[[nodiscard]] inline std::string hash_of(std::string_view caller) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> whole{};
  SHA256(reinterpret_cast<const unsigned char*>(caller.data()), caller.size(), whole.data());
  return {whole.begin(), whole.begin() + hash_bytes};
}

[[nodiscard]] inline std::string of_customer(const std::string& hash, std::string_view key) {
  return std::string{customer_mark}.append(hash).append(key);
}

/// Without a `hash`, it returns the beginning that this key has for all callers with a token.
[[nodiscard]] inline std::string of_token(std::string_view key, const std::string& hash = {}) {
  return std::string{token_mark}.append(key).append("\n").append(hash);
}

/// Returns the hash in the key of a caller without a token; empty for any other key.
[[nodiscard]] inline std::string customer_in(const std::string& stored) {
  return stored.starts_with(customer_mark) ? stored.substr(customer_mark.size(), hash_bytes) : "";
}

/// Returns a stored key in the form of version 7.
[[nodiscard]] inline std::string hashed(const std::string& stored) {
  const auto end = stored.rfind('\n');
  if (end == stored.npos || stored.starts_with(customer_mark) || stored.starts_with(token_mark))
    return stored;
  return of_customer(hash_of(stored.substr(0, end)), stored.substr(end + 1));
}

/// Takes a key in the form of version 7.
[[nodiscard]] inline bool belongs_to(const std::string& stored, const std::string& hash) {
  return customer_in(stored) == hash || (stored.starts_with(token_mark) && stored.ends_with(hash));
}

} // namespace understudy::structures::detail::owned_keys
