// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Renews certificates while the process runs.
///
/// To renew a certificate, replace the files. While a node or a client uses them, it reads them
/// within seconds. `reload` reads them at once. New connections then use the new
/// files. Open connections continue with the certificate that they began with.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/security/certificate_dates.hpp>
#include <understudy/options/tls_files.hpp>

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy::security {

class tls_context;

/// The files, and their content when they were last read. Copies share both, so `reload` renews all
/// copies. Safe from any thread.
class credentials {
public:
  /// Reads the files for the first time. Fails as `tls_context::load` does.
  [[nodiscard]] static expected<credentials> load(tls_files files);

  /// Returns the certificates for a session that begins now.
  [[nodiscard]] tls_context current() const;

  /// Returns the dates of the certificates in use.
  [[nodiscard]] std::vector<certificate_dates> dates() const;

  /// Returns true if the last `reload` has failed.
  [[nodiscard]] bool renewal_is_refused() const;

  /// Reads the files again. If it fails, the previous content stays in use. It fails as
  /// `tls_context::load` does, and if the new certificate:
  ///
  /// - has expired, or is not valid yet
  /// - lacks what `accept_connections` or `keep_name` needs
  /// - fails against the authority file, unless the files in use fail that check too
  [[nodiscard]] expected<void> reload() const;

  /// Nodes call this before they listen. Fails with `invalid_option` if the certificate is only for
  /// clients. From then on `reload` refuses such a certificate.
  [[nodiscard]] expected<void> accept_connections() const;

  /// Nodes call this. While the result exists, `reload` refuses to replace a certificate that has
  /// one of these names by a certificate that has neither. `cluster_name` may be empty.
  [[nodiscard]] std::shared_ptr<void> keep_name(std::string name, std::string cluster_name) const;

  /// Reloads the files whenever they change, while the result exists. Nodes and clients call this.
  /// All callers share one thread, which passes each outcome to the `report` of the first caller.
  [[nodiscard]] expected<std::shared_ptr<void>>
  follow_files(std::function<void(const expected<void>&)> report) const;

private:
  struct shared;
  explicit credentials(std::shared_ptr<shared> made) : shared_{std::move(made)} {}

  std::shared_ptr<shared> shared_;
};

} // namespace understudy::security

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/security/credentials.ipp>
#endif
