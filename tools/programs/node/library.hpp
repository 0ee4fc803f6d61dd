// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the node program use the library's parts for routes by their short names.

#include <understudy/routes.hpp>

namespace node_program {

using namespace understudy::web;

} // namespace node_program
