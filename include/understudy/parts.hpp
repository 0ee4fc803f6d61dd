// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The one include for an application's own actors and components in a node
/// (docs/reference/parts.md).

#include <understudy/api/component_actor.hpp>
#include <understudy/api/parts.hpp>
