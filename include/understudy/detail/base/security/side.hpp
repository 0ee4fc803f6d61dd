// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Names the two sides of a connection, which send different proofs.

#include <cstdint>

namespace understudy::security {

/// A side of a connection. Each peer determines its side locally.
enum class side : std::uint8_t {
  opener,  ///< opened the connection; the TLS client
  acceptor ///< accepted the connection; the TLS server
};

[[nodiscard]] constexpr side opposite(side of) {
  return of == side::opener ? side::acceptor : side::opener;
}

} // namespace understudy::security
