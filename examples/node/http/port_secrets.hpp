// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the certificate and the token of a port, and renews them from their files.

#include <understudy/core/errors.hpp>
#include <understudy/security/tls_context.hpp>

#include "port_options.hpp"
#include "token_file.hpp"
#include <openssl/crypto.h>

#include <algorithm>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace node_program {

/// The certificate and the token of one port. Safe from any thread.
class port_secrets {
public:
  using tls_context = understudy::security::tls_context;

  /// Call `load` before the port serves.
  explicit port_secrets(port_options from) : from_{std::move(from)} {}

  /// Reads the files. If a file is invalid, its previous content stays in use. An invalid
  /// certificate never prevents the change of a token, and vice versa.
  [[nodiscard]] understudy::expected<void> load() {
    auto token = demands_token() ? load_token() : understudy::expected<void>{};
    const auto certificate = demands_tls() ? load_certificate() : understudy::expected<void>{};
    if (!token && !certificate)
      token.error().detail += "; " + certificate.error().detail;
    return token ? certificate : token;
  }

  [[nodiscard]] bool demands_tls() const { return !from_.certificate.empty(); }
  [[nodiscard]] bool demands_token() const { return !from_.token_file.empty(); }
  [[nodiscard]] bool has_files() const { return demands_tls() || demands_token(); }

  /// Returns the certificate for a connection that begins now.
  [[nodiscard]] std::shared_ptr<const tls_context> certificate() const {
    const std::lock_guard lock{mutex_};
    return certificate_;
  }

  /// Adds the dates of the port's certificate that expires first, if the port has TLS.
  void add_dates(std::string_view use, std::vector<understudy::certificate_dates>& to) const {
    if (const auto now = certificate())
      to.emplace_back(std::ranges::min(now->dates(), {}, &understudy::certificate_dates::not_after))
          .use
          = use;
  }

  /// Returns true if `claimed` is the token. The time is independent of where they differ.
  [[nodiscard]] bool is_token(std::string_view claimed) const {
    const std::lock_guard lock{mutex_};
    return !token_.empty() && claimed.size() == token_.size()
           && CRYPTO_memcmp(claimed.data(), token_.data(), token_.size()) == 0;
  }

private:
  understudy::expected<void> load_token() {
    return read_token_file(from_.token_file).map([this](std::string next) {
      const std::lock_guard lock{mutex_};
      token_ = std::move(next);
    });
  }

  understudy::expected<void> load_certificate() {
    auto next = tls_context::load_for_server(from_.certificate, from_.key);
    if (!next)
      return tl::unexpected{std::move(next.error())};
    const std::lock_guard lock{mutex_};
    if (certificate_ && next->has_expired()) // a node can start without a correct clock
      return understudy::security::detail::file_failure("certificate", from_.certificate,
                                                        "has expired; renew it");
    certificate_ = std::make_shared<const tls_context>(std::move(*next));
    return {};
  }

  const port_options from_;
  mutable std::mutex mutex_;
  std::shared_ptr<const tls_context> certificate_;
  std::string token_;
};

} // namespace node_program
