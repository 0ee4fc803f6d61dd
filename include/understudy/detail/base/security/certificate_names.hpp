// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads and compares the names in certificates.

#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/detail/base/security/openssl.hpp>

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::security {

/// Returns true if two DNS names are equal, ignoring case (RFC 4343). A `*` in a certificate is not
/// a wildcard, because a node has exactly one name.
[[nodiscard]] inline bool is_same_name(std::string_view a, std::string_view b) {
  return understudy::detail::equal_ignoring_case(a, b);
}

namespace detail {

/// Returns the name if it is printable ASCII without spaces; empty otherwise. A certificate may
/// contain any bytes, and "node-1" followed by a zero byte and more text must not match node-1.
[[nodiscard]] inline std::string plain_name(const unsigned char* data, int size) {
  const std::string_view text{reinterpret_cast<const char*>(data), static_cast<std::size_t>(size)};
  const bool is_plain = std::ranges::all_of(text, [](char c) { return c > ' ' && c < '\x7f'; });
  return is_plain ? std::string{text} : std::string{};
}

[[nodiscard]] inline std::string common_name(const X509& certificate) {
  const auto* subject = X509_get_subject_name(&certificate);
  const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at < 0)
    return {};
  const auto* value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));
  unsigned char* text = nullptr;
  const int size = ASN1_STRING_to_UTF8(&text, value);
  if (size < 0)
    return {};
  auto name = plain_name(text, size);
  OPENSSL_free(text);
  return name;
}

} // namespace detail

/// Returns the DNS names in the certificate's subjectAltName, or the subject's common name if there
/// are none (RFC 6125 §6.4.4). Omits names that are not printable ASCII.
[[nodiscard]] inline std::vector<std::string> names_of(const X509& certificate) {
  const detail::clean_errors scope;
  const detail::names_ptr listed{static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr))};
  std::vector<std::string> found;
  bool has_dns = false;
  const int count = listed ? sk_GENERAL_NAME_num(listed.get()) : 0;
  for (int i = 0; i < count; ++i) {
    const auto* one = sk_GENERAL_NAME_value(listed.get(), i);
    if (one->type != GEN_DNS)
      continue;
    has_dns = true;
    found.push_back(detail::plain_name(ASN1_STRING_get0_data(one->d.dNSName),
                                       ASN1_STRING_length(one->d.dNSName)));
  }
  if (!has_dns)
    found.push_back(detail::common_name(certificate));
  std::erase(found, std::string{});
  return found;
}

} // namespace understudy::security
