// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Turns reading from a broker's connections on and off, and closes them.
///
/// CAF applies such changes at the end of a round of its event loop, and loses one of two changes
/// in the same round. If a connection is halted and triggered, it stays halted for good. If it is
/// triggered and closed, its socket stays open. So each connection has at most one change in a
/// round.

#include <understudy/detail/runtime/transport/event_loop.hpp>

#include <caf/io/broker.hpp>
#include <caf/io/network/multiplexer.hpp>

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

namespace understudy {

/// A change to a connection.
enum class socket_change : std::uint8_t { halt, read, close };

/// Must not outlive the broker. Call it only from the broker.
class socket_switch {
public:
  explicit socket_switch(caf::io::broker& owner) : owner_{&owner} {}

  /// Applies `change` in the next round. Replaces an earlier change that is not applied yet.
  void set(caf::io::connection_handle at, socket_change change) {
    due_->changes[at] = change;
    if (std::exchange(due_->is_posted, true))
      return;
    detail::loop_of(*owner_).post([owner = owner_, due = std::weak_ptr{due_}] {
      if (const auto all = due.lock())
        for (const auto& [where, what] : std::exchange(*all, {}).changes)
          apply(*owner, where, what);
    });
  }

  /// The connection is closed. A new one can have the same handle.
  void forget(caf::io::connection_handle at) { due_->changes.erase(at); }

private:
  struct next_round {
    std::map<caf::io::connection_handle, socket_change> changes = {};
    bool is_posted = false;
  };

  static void apply(caf::io::broker& owner, caf::io::connection_handle at, socket_change change) {
    switch (change) {
    case socket_change::halt:
      owner.halt(at);
      break;
    case socket_change::read:
      owner.trigger(at);
      break;
    case socket_change::close:
      owner.close(at);
    }
  }

  caf::io::broker* owner_;
  std::shared_ptr<next_round> due_ = std::make_shared<next_round>(); ///< expires with this object
};

} // namespace understudy
