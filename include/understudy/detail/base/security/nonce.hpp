// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Creates numbers that are used only once, so that a proof is valid on only one connection.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/security/openssl.hpp>

#include <openssl/rand.h>

#include <array>
#include <cstddef>

namespace understudy::security {

/// 128 random bits, which never repeat in the life of a cluster.
using nonce = std::array<std::byte, 16>;

/// Returns a new nonce from the random numbers of OpenSSL. Safe from any thread. Fails with
/// `not_trusted` if OpenSSL returns no random numbers.
[[nodiscard]] inline expected<nonce> fresh_nonce() {
  const detail::clean_errors scope;
  nonce made{};
  if (RAND_bytes(reinterpret_cast<unsigned char*>(made.data()), static_cast<int>(made.size())) != 1)
    return fail(errc::not_trusted,
                "OpenSSL returned no random numbers: " + detail::error_text("unknown reason"));
  return made;
}

} // namespace understudy::security
