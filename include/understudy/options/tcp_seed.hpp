// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Creates contacts for nodes of which only the address is known.

#include <understudy/api/contact.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>

#include <string_view>

namespace understudy {

/// Returns the contact for a node that listens at `HOST:PORT`, for use as a seed or by a client.
/// Fails with `invalid_option` and the reason if the address is invalid.
[[nodiscard]] UNDERSTUDY_SEAM expected<contact> tcp_seed(std::string_view host_and_port);

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/transport/tcp_seed.ipp>
#endif
