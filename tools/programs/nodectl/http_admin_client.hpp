// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends requests to nodes over HTTP or HTTPS. Only http_admin_client.cpp includes Boost.Beast.

#include "admin_client.hpp"

#include <chrono>
#include <string>
#include <utility>

namespace nodectl {

struct http_options {
  std::chrono::milliseconds timeout = {};
  std::string authority = {};     ///< path of the trusted certificates; empty: those of the system
  std::string token = {};         ///< empty: requests have no header `Authorization`
  std::string option = "--admin"; ///< the option with the addresses, for error texts
};

/// Opens one connection for each request.
class http_admin_client final : public admin_client {
public:
  explicit http_admin_client(http_options options) : options_{std::move(options)} {}

  reply ask(const std::string& address, const request& what) override;

private:
  const http_options options_;
};

} // namespace nodectl
