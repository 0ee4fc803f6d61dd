// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <chrono>
#include <string_view>

namespace understudy {

/// The period in which a certificate is valid.
struct certificate_dates {
  /// `node`: the certificate of this process. `chain`: a further certificate in its file.
  /// `authority`: a trusted authority.
  std::string_view use = {};
  std::chrono::sys_seconds not_before = {};
  std::chrono::sys_seconds not_after = {};
};

} // namespace understudy
