// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares the classes of CAF that the headers without CAF name in their signatures.

namespace caf {

class actor_system;
class behavior;
class event_based_actor;

} // namespace caf
