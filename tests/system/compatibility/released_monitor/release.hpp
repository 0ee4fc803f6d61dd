// SPDX-License-Identifier: BSL-1.0
#pragma once

#include "unit/testing/deployment/earlier_release.hpp"

namespace test_support {

/// Returns the monitor of the release that the script `extract` has copied. Each run needs its own.
[[nodiscard]] understudy::testing::detail::earlier_release last_release();

} // namespace test_support
