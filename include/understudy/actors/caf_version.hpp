// SPDX-License-Identifier: BSL-1.0
#pragma once

// Released programs include this path.
#include <understudy/api/caf_version.hpp>
