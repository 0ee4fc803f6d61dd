// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Certificates for the attacked node and its attackers.

#include <understudy/detail/base/security/tls_context.hpp>

#include <doctest/doctest.h>

#include "support/certificates.hpp"
#include "support/scratch.hpp"

#include <string>
#include <utility>
#include <vector>

namespace hostile {

/// The certificate and key of one process, and the authority that it trusts.
class tls_files {
public:
  /// Uses a new authority.
  explicit tls_files(const test_support::certificate_wish& own)
      : tls_files{own, test_support::authority{}} {}

  /// `by` signs the certificate. The process trusts `other` if given, otherwise `by`.
  tls_files(const test_support::certificate_wish& own, const test_support::authority& by,
            const test_support::authority* other = nullptr)
      : files_{test_support::write_tls_files(disk_.path(), by.issue(own), other ? *other : by)} {}

  [[nodiscard]] understudy::security::tls_context context() const {
    return understudy::security::tls_context::load(files_).value();
  }

  /// Returns the TLS options for the node program.
  [[nodiscard]] std::vector<std::string> options() const {
    return {"--certificate", files_.certificate, "--key",
            files_.key,      "--authority",      files_.authority};
  }

private:
  test_support::scratch disk_;
  understudy::security::tls_files files_;
};

} // namespace hostile
