// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Includes RapidCheck, which uses std::aligned_storage although C++23 deprecates that.

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
#include <rapidcheck.h>
#pragma GCC diagnostic pop
