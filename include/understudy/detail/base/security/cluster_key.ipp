// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>
#include <understudy/detail/base/security/openssl.hpp>
#include <understudy/detail/base/security/secret_file.hpp>
#include <understudy/options/cluster_key.hpp>

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/params.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <utility>

namespace understudy::security {

namespace detail {

[[nodiscard]] inline const unsigned char* octets(std::span<const std::byte> data) {
  return reinterpret_cast<const unsigned char*>(data.data());
}

} // namespace detail

UNDERSTUDY_SEAM bool is_same(const mac& right, std::span<const std::byte> claimed) {
  return claimed.size() == right.size()
         && CRYPTO_memcmp(right.data(), claimed.data(), right.size()) == 0;
}

UNDERSTUDY_SEAM expected<cluster_key> cluster_key::load(const std::string& path) {
  if (understudy::detail::may_be_secret(path, cluster_key_bytes_min))
    return fail(errc::invalid_option, "the cluster key file does not exist; its name is not shown, "
                                      "because it may be a key");
  auto content = read_file("cluster key", path, readable_by::this_process, cluster_key_bytes_max);
  if (!content)
    return std::unexpected<failure>{std::move(content.error())};
  auto made = from(std::move(*content));
  if (!made)
    return detail::file_failure("cluster key", path, made.error().detail);
  return made;
}

UNDERSTUDY_SEAM expected<cluster_key> cluster_key::from(secret key) {
  if (key.size() < cluster_key_bytes_min || key.size() > cluster_key_bytes_max)
    return fail(errc::invalid_option, formatted("has {} bytes, but needs {} to {}", key.size(),
                                                cluster_key_bytes_min, cluster_key_bytes_max));
  return cluster_key{std::make_shared<const secret>(std::move(key))};
}

UNDERSTUDY_SEAM std::vector<cluster_key> cluster_key::with_any_line_ends() const {
  constexpr std::byte carriage_return{'\r'}, line_feed{'\n'};
  auto text = key_->view();
  while (!text.empty() && (text.back() == carriage_return || text.back() == line_feed))
    text = text.first(text.size() - 1);
  std::vector<cluster_key> all;
  for (const bool has_returns : {false, true})
    for (const bool ends_line : {false, true}) {
      secret other{2 * text.size() + 2};
      std::size_t size = 0;
      for (std::size_t i = 0; i < text.size() + (ends_line ? 1 : 0); ++i) {
        const auto next = i < text.size() ? text[i] : line_feed;
        if (next == line_feed && has_returns)
          other.writable()[size++] = carriage_return;
        if (next != carriage_return)
          other.writable()[size++] = next;
      }
      other.cut(size);
      all.push_back(cluster_key{std::make_shared<const secret>(std::move(other))});
    }
  return all;
}

UNDERSTUDY_SEAM expected<mac>
cluster_key::sign(std::initializer_list<std::span<const std::byte>> parts) const {
  const detail::clean_errors scope;
  const auto failed = [] {
    return fail(errc::not_trusted, "HMAC-SHA256: " + detail::error_text("not available"));
  };
  const detail::mac_ptr kind{EVP_MAC_fetch(nullptr, OSSL_MAC_NAME_HMAC, nullptr)};
  const detail::mac_context_ptr context{kind ? EVP_MAC_CTX_new(kind.get()) : nullptr};
  char digest[] = "SHA256"; // OpenSSL takes a pointer to non-const data
  const std::array<OSSL_PARAM, 2> with{
      OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
      OSSL_PARAM_construct_end()};
  if (!context
      || EVP_MAC_init(context.get(), detail::octets(key_->view()), key_->size(), with.data()) != 1)
    return failed();
  for (const auto& part : parts) {
    std::array<std::byte, 8> length{};
    for (std::size_t i = 0; i < length.size(); ++i)
      length[i] = static_cast<std::byte>(static_cast<std::uint64_t>(part.size()) >> (8 * i));
    if (EVP_MAC_update(context.get(), detail::octets(length), length.size()) != 1
        || EVP_MAC_update(context.get(), detail::octets(part), part.size()) != 1)
      return failed();
  }
  mac made{};
  std::size_t size = 0;
  if (EVP_MAC_final(context.get(), reinterpret_cast<unsigned char*>(made.data()), &size,
                    made.size())
          != 1
      || size != made.size())
    return failed();
  return made;
}

} // namespace understudy::security
