// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <string>

namespace understudy::security {

/// The paths of a process's PEM files.
struct tls_files {
  /// The certificate of this process, then those between it and the authority. Nodes need the
  /// extended key usages `clientAuth` and `serverAuth`, clients only `clientAuth`.
  std::string certificate = {};
  std::string key = {};       ///< key of the certificate, without a passphrase; see `readable_by`
  std::string authority = {}; ///< trusted authorities, root or intermediate
};

} // namespace understudy::security
