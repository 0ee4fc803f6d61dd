// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the puller's actor, which fetches committed entries from other nodes.

#include <understudy/detail/engine/listener_puller/puller.hpp>
#include <understudy/detail/runtime/actors/member_handles.hpp>
#include <understudy/detail/runtime/actors/shell/shell.hpp>

#include <concepts>

namespace understudy {

/// The shell around a node's puller, or around a puller with a part.
template <std::derived_from<puller> Puller> class puller_actor : public shell<Puller> {
public:
  using handle_type = puller_handle;

  using shell<Puller>::shell;

  [[nodiscard]] const char* name() const override { return "understudy.puller_actor"; }
};

} // namespace understudy
