// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets an event loop wait for a timer or an event counter of the kernel, beside its sockets.

#include <understudy/detail/base/core/tools/assert.hpp>

#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/event_handler.hpp>
#include <caf/io/network/operation.hpp>

#include <functional>
#include <utility>

namespace understudy::detail {

/// Keeps its loop running until `passivate`.
class loop_signal final : public caf::io::network::event_handler {
public:
  using operation = caf::io::network::operation;

  /// Owns `file`, and calls `on_ready` whenever it is readable.
  loop_signal(caf::io::network::default_multiplexer& loop, int file, std::function<void()> on_ready)
      : event_handler{loop, file}, on_ready_{std::move(on_ready)} {
    UNDERSTUDY_ASSERT(file >= 0, "the process can open the files of an event loop");
    loop.add(operation::read, file, this);
    loop.handle_internal_events();
  }

  void handle_event(operation) override { on_ready_(); }
  void removed_from_loop(operation) override {}
  void graceful_shutdown() override {}

private:
  std::function<void()> on_ready_;
};

} // namespace understudy::detail
