// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the dates of certificates.

#include <understudy/detail/base/security/certificate_dates.hpp>
#include <understudy/detail/base/security/openssl.hpp>

#include <chrono>
#include <ctime>
#include <optional>
#include <span>
#include <string_view>

namespace understudy::security::detail {

/// Returns the start of 1970 for a malformed date, so that its certificate counts as expired.
[[nodiscard]] inline std::chrono::sys_seconds time_of(const ASN1_TIME* date) {
  std::tm parts{};
  const bool is_valid = ASN1_TIME_to_tm(date, &parts) == 1;
  return std::chrono::sys_seconds{std::chrono::seconds{is_valid ? ::timegm(&parts) : 0}};
}

/// Returns the dates of the certificate that expires first; none if `among` is empty.
[[nodiscard]] inline std::optional<certificate_dates>
first_to_expire(std::string_view use, std::span<const certificate_ptr> among) {
  std::optional<certificate_dates> first;
  for (const auto& one : among)
    if (const auto end = time_of(X509_get0_notAfter(one.get())); !first || end < first->not_after)
      first = {use, time_of(X509_get0_notBefore(one.get())), end};
  return first;
}

} // namespace understudy::security::detail
