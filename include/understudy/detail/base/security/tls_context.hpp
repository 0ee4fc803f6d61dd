// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Loads a process's certificate and key, and the authorities that it trusts.
///
/// All connections use TLS 1.3. Between nodes and clients, both peers send a certificate. Sessions
/// are not resumed, so each connection proves that the peer has its key.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/security/certificate_dates.hpp>
#include <understudy/detail/base/security/certificate_expiry.hpp>
#include <understudy/detail/base/security/certificate_names.hpp>
#include <understudy/detail/base/security/openssl.hpp>
#include <understudy/detail/base/security/secret_file.hpp>
#include <understudy/detail/base/security/side.hpp>
#include <understudy/options/tls_files.hpp>

#include <openssl/pem.h>

#include <algorithm>
#include <cstddef>
#include <ctime>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::security {

/// Maximum size of a file. A certificate has 1 to 2 KB.
inline constexpr std::size_t pem_bytes_max = std::size_t{1} << 20;

namespace detail {

/// Returns no passphrase. Without this callback, OpenSSL would ask for it on the terminal.
inline int no_passphrase(char*, int, int, void*) {
  return -1;
}

/// Returns a reader for OpenSSL. `content` must outlive the reader.
[[nodiscard]] inline bio_ptr reader_of(const secret& content) {
  return bio_ptr{BIO_new_mem_buf(content.view().data(), static_cast<int>(content.size()))};
}

/// Returns all certificates in a file, in their order. There is at least one.
[[nodiscard]] inline expected<std::vector<certificate_ptr>>
read_certificates(std::string_view what, const std::string& path) {
  const auto content = read_file(what, path, readable_by::anybody, pem_bytes_max);
  if (!content)
    return std::unexpected<failure>{content.error()};
  const clean_errors scope;
  const auto from = reader_of(*content);
  std::vector<certificate_ptr> found;
  while (certificate_ptr next{PEM_read_bio_X509(from.get(), nullptr, no_passphrase, nullptr)})
    found.push_back(std::move(next));
  // At the end of the file, OpenSSL reports that no further certificate begins.
  const auto last = ERR_peek_last_error();
  if (ERR_GET_LIB(last) != ERR_LIB_PEM || ERR_GET_REASON(last) != PEM_R_NO_START_LINE)
    return file_failure(what, path, "is damaged: " + error_text("unknown reason"));
  if (found.empty())
    return file_failure(what, path, "does not contain a certificate in PEM format");
  return found;
}

[[nodiscard]] inline expected<key_ptr> read_private_key(const std::string& path) {
  const auto content = read_file("key", path, readable_by::this_process, pem_bytes_max);
  if (!content)
    return std::unexpected<failure>{content.error()};
  const clean_errors scope;
  const auto from = reader_of(*content);
  key_ptr key{PEM_read_bio_PrivateKey(from.get(), nullptr, no_passphrase, nullptr)};
  if (key)
    return key;
  const auto text = [&] {
    const auto view = content->view();
    return std::string_view{reinterpret_cast<const char*>(view.data()), view.size()};
  }();
  const bool is_locked = text.find("ENCRYPTED") != text.npos;
  return file_failure("key", path,
                      is_locked ? "must not be protected by a passphrase"
                                : "does not contain a private key in PEM format");
}

/// Returns why a peer refuses the certificate of a process on this side of a connection, and the
/// fix; empty if the peer accepts it.
[[nodiscard]] inline std::string complaint_about_use(X509& certificate, side of) {
  const bool opens = of == side::opener;
  const int purpose = opens ? X509_PURPOSE_SSL_CLIENT : X509_PURPOSE_SSL_SERVER;
  if (X509_check_purpose(&certificate, purpose, 0) == 1)
    return {};
  const auto allowed = X509_get_extended_key_usage(&certificate);
  if ((allowed & (opens ? XKU_SSL_CLIENT : XKU_SSL_SERVER)) != 0)
    return "must have digitalSignature in its keyUsage";
  return opens
             ? "is only for servers, but nodes and clients open connections; add clientAuth to its "
               "extendedKeyUsage"
             : "is only for clients, but nodes accept connections; add serverAuth to its "
               "extendedKeyUsage";
}

/// Returns false for the certificate of a node, which OpenSSL would trust for itself.
[[nodiscard]] inline bool is_authority(const certificate_ptr& one) {
  return X509_check_ca(one.get()) != 0 || (X509_get_extension_flags(one.get()) & EXFLAG_SS) != 0;
}

/// Makes `store` trust all `authorities`, also those that another authority has signed. Returns
/// false if there is no authority.
[[nodiscard]] inline bool trust(X509_STORE& store,
                                const std::vector<certificate_ptr>& authorities) {
  X509_STORE_set_flags(&store, X509_V_FLAG_PARTIAL_CHAIN);
  bool has_any = false;
  for (const auto& one : authorities)
    has_any = X509_STORE_add_cert(&store, one.get()) == 1 || has_any;
  return has_any;
}

/// Returns a context without certificates and authorities, or null if OpenSSL fails.
[[nodiscard]] inline ssl_context_ptr bare_context() {
  ssl_context_ptr made{SSL_CTX_new(TLS_method())};
  if (!made || SSL_CTX_set_min_proto_version(made.get(), TLS1_3_VERSION) != 1
      || SSL_CTX_set_max_proto_version(made.get(), TLS1_3_VERSION) != 1
      || SSL_CTX_set_num_tickets(made.get(), 0) != 1)
    return nullptr;
  SSL_CTX_set_security_level(made.get(), 2); // 112 bits: no RSA below 2048, no SHA-1
  SSL_CTX_set_options(made.get(), SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_session_cache_mode(made.get(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(made.get(), SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_verify(made.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  return made;
}

} // namespace detail

/// The certificate, key and authorities that were read from files. Copies share them. They never
/// change, so they are safe from any thread. To renew certificates, see credentials.hpp.
class tls_context {
public:
  /// Reads the files. Fails with `invalid_option` and a text that names the file:
  ///
  /// - if a file is missing, unreadable or not in PEM format
  /// - if other users can read the key, or if the key does not match the first certificate
  /// - if the certificate is only for servers, because every process opens connections
  /// - if the authority file contains no authority
  ///
  /// It ignores the dates, so that a node can start without a correct clock.
  [[nodiscard]] static expected<tls_context> load(const tls_files& files) {
    auto made = load_own(files, side::opener);
    if (!made)
      return made;
    auto authorities = detail::read_certificates("authority", files.authority);
    if (!authorities)
      return std::unexpected<failure>{authorities.error()};
    const detail::clean_errors scope;
    std::erase_if(*authorities, [](const auto& one) { return !detail::is_authority(one); });
    if (!detail::trust(*SSL_CTX_get_cert_store(made->native()), *authorities))
      return detail::file_failure("authority", files.authority,
                                  "does not contain the certificate of an authority");
    made->add_dates("authority", *authorities);
    return made;
  }

  /// Reads the files of a server that accepts peers without a certificate, as in HTTPS. Use the
  /// result only with `side::acceptor`. Fails as `load` does, but needs a certificate for servers.
  [[nodiscard]] static expected<tls_context> load_for_server(const std::string& certificate,
                                                             const std::string& key) {
    auto made = load_own({.certificate = certificate, .key = key}, side::acceptor);
    if (made)
      SSL_CTX_set_verify(made->native(), SSL_VERIFY_NONE, nullptr);
    return made;
  }

  /// Returns why the process cannot accept connections with its certificate; empty if it can.
  [[nodiscard]] std::string complaint_about_accepting() const {
    const detail::clean_errors scope;
    return detail::complaint_about_use(own(), side::acceptor);
  }

  /// Returns the names in the certificate.
  [[nodiscard]] std::vector<std::string> names() const { return names_of(own()); }

  /// Returns true if the certificate has expired.
  [[nodiscard]] bool has_expired() const {
    const auto order = ASN1_TIME_cmp_time_t(X509_get0_notAfter(&own()), std::time(nullptr));
    return order == -1 || order == 0; // -2 stands for an error
  }

  /// Returns why the certificate is invalid at this time; empty if it is valid.
  [[nodiscard]] std::string complaint_about_dates() const {
    if (ASN1_TIME_cmp_time_t(X509_get0_notBefore(&own()), std::time(nullptr)) > 0)
      return "is not valid yet; wait, or correct the clock";
    return has_expired() ? "has expired; renew it" : "";
  }

  /// Returns why a peer with the same authorities refuses this process on the side `as`; empty if
  /// the peer accepts it. `flags` are those of OpenSSL's verification.
  [[nodiscard]] std::string complaint_about_issuer(side as, unsigned long flags = 0) const {
    const detail::clean_errors scope;
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(native(), &chain);
    const detail::verifier_ptr peer{X509_STORE_CTX_new()};
    if (!peer
        || X509_STORE_CTX_init(peer.get(), SSL_CTX_get_cert_store(native()), &own(), chain) != 1)
      return detail::error_text("out of memory");
    X509_STORE_CTX_set_default(peer.get(), as == side::opener ? "ssl_client" : "ssl_server");
    X509_STORE_CTX_set_flags(peer.get(), flags);
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(peer.get()),
                                     SSL_CTX_get_security_level(native()));
    if (X509_verify_cert(peer.get()) == 1)
      return {};
    return X509_verify_cert_error_string(X509_STORE_CTX_get_error(peer.get()));
  }

  /// Returns for each use the dates of the certificate that expires first.
  [[nodiscard]] const std::vector<certificate_dates>& dates() const { return dates_; }

  /// Returns the context of OpenSSL, from which tls_session.hpp creates sessions. Do not change it.
  [[nodiscard]] SSL_CTX* native() const { return context_.get(); }

private:
  tls_context(detail::ssl_context_ptr made, std::span<const detail::certificate_ptr> chain)
      : context_{std::move(made)} {
    add_dates("node", chain.first(1));
    add_dates("chain", chain.subspan(1));
  }

  /// Reads the certificate, which must be valid for the side `used_as`, and its key.
  [[nodiscard]] static expected<tls_context> load_own(const tls_files& files, side used_as) {
    auto chain = detail::read_certificates("certificate", files.certificate);
    if (!chain)
      return std::unexpected<failure>{std::move(chain.error())};
    const auto key = detail::read_private_key(files.key);
    if (!key)
      return std::unexpected<failure>{key.error()};
    const detail::clean_errors scope;
    auto made = detail::bare_context();
    if (!made)
      return fail(errc::invalid_option,
                  "OpenSSL cannot set up TLS 1.3: " + detail::error_text("unknown reason"));
    if (auto shown = show(*made, files, *chain, **key, used_as); !shown)
      return std::unexpected<failure>{std::move(shown.error())};
    return tls_context{std::move(made), *chain};
  }

  void add_dates(std::string_view use, std::span<const detail::certificate_ptr> among) {
    if (const auto first = detail::first_to_expire(use, among))
      dates_.push_back(*first);
  }

  [[nodiscard]] X509& own() const { return *SSL_CTX_get0_certificate(context_.get()); }

  /// Adds this process's certificate, its chain and its key to `into`.
  [[nodiscard]] static expected<void> show(SSL_CTX& into, const tls_files& files,
                                           std::vector<detail::certificate_ptr>& chain,
                                           EVP_PKEY& key, side used_as) {
    auto& own = *chain.front();
    const auto fits = [&](const auto& one) { return X509_check_private_key(one.get(), &key) == 1; };
    if (const auto found = std::ranges::find_if(chain, fits); found == chain.end())
      return detail::file_failure("key", files.key,
                                  "does not match the certificate in " + files.certificate);
    else if (found != chain.begin())
      return detail::file_failure(
          "certificate", files.certificate,
          formatted("must begin with the certificate of the key, which is number {}",
                    found - chain.begin() + 1));
    if (const auto why = detail::complaint_about_use(own, used_as); !why.empty())
      return detail::file_failure("certificate", files.certificate, why);
    if (SSL_CTX_use_certificate(&into, &own) != 1)
      return detail::file_failure("certificate", files.certificate, detail::error_text("refused"));
    for (std::size_t i = 1; i < chain.size(); ++i)
      if (SSL_CTX_add1_chain_cert(&into, chain[i].get()) != 1)
        return detail::file_failure("certificate", files.certificate,
                                    detail::error_text("refused"));
    if (SSL_CTX_use_PrivateKey(&into, &key) != 1)
      return detail::file_failure("key", files.key, detail::error_text("refused"));
    return {};
  }

  std::shared_ptr<SSL_CTX> context_;
  std::vector<certificate_dates> dates_;
};

} // namespace understudy::security
