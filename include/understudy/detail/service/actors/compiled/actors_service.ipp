// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compiles the service of `run_actors` whose state machine is `mailboxes`.

#include <understudy/named.hpp>
#include <understudy/service.hpp>

#ifdef UNDERSTUDY_COMPILED
template class understudy::actors_node<void>;
#endif
