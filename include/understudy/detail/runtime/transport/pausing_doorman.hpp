// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Accepts the connections of a node, and pauses while the process has no descriptor for them.
///
/// A port reports its queued connections until they are accepted. CAF's own doorman retries at
/// once, so it would silently occupy a processor until the shortage has passed.

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/file_budget.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>
#include <understudy/detail/runtime/actors/shell/alarm_clock.hpp>

#include <caf/io/abstract_broker.hpp>
#include <caf/io/doorman.hpp>
#include <caf/io/network/acceptor.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/native_socket.hpp>
#include <caf/io/scribe.hpp>

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

namespace understudy::detail {

/// Needs a broker on an `event_loop`, whose timers end the pauses.
class pausing_doorman final : public caf::io::doorman {
  using socket = caf::io::network::native_socket;

public:
  pausing_doorman(caf::io::network::default_multiplexer& loop, socket listening)
      : caf::io::doorman{caf::io::accept_handle::from_int(listening)},
        port_{loop, listening, *this} {}

  /// Receives the error number at the start of each pause, in the thread of the loop.
  std::function<void(int)> on_pause = [](int) {};

  bool new_connection() override {
    auto& loop = port_.backend();
    const auto connection = loop.new_scribe(port_.accepted_socket());
    parent()->add_scribe(connection);
    return caf::io::doorman::new_connection(&loop, connection->hdl());
  }

  void graceful_shutdown() override {
    port_.graceful_shutdown();
    detach(&port_.backend(), false);
  }

  /// The port owns this doorman until the loop reports that it has stopped reading. The loop
  /// reports nothing if reading began in the same round.
  void remove_from_loop() override {
    port_.passivate();
    if ((port_.eventbf() & POLLIN) == 0)
      port_.removed_from_loop(caf::io::network::operation::read);
  }

  void launch() override { port_.start(this); }
  void add_to_loop() override { port_.activate(this); }

  [[nodiscard]] std::string addr() const override {
    const auto found = caf::io::network::local_addr_of_fd(port_.fd());
    return found ? *found : std::string{};
  }

  [[nodiscard]] std::uint16_t port() const override {
    const auto found = caf::io::network::local_port_of_fd(port_.fd());
    return found ? *found : std::uint16_t{0};
  }

private:
  static constexpr interval pause_length = std::chrono::milliseconds{100};

  /// The listening socket, which is also its own policy for CAF.
  struct listening_port final : caf::io::network::acceptor {
    listening_port(caf::io::network::default_multiplexer& loop, socket listening,
                   pausing_doorman& of)
        : acceptor{loop, listening}, owner{of} {}

    void handle_event(caf::io::network::operation what) override {
      if (!owner.detached()) // the broker may have ended in this round
        handle_event_impl(what, *this);
    }

    bool try_accept(socket& accepted, socket listening) {
      accepted = understudy::detail::with_high_number(
          ::accept4(listening, nullptr, nullptr, SOCK_CLOEXEC));
      if (accepted < 0 && is_shortage(errno))
        owner.pause(errno);
      return accepted >= 0;
    }

    pausing_doorman& owner;
  };

  void pause(int why) {
    on_pause(why);
    port_.passivate();
    alarm_clock::of_thread->call_at(instant::clock::now() + pause_length,
                                    [self = caf::intrusive_ptr<pausing_doorman>{this}] {
                                      if (!self->detached())
                                        self->add_to_loop();
                                    });
  }

  listening_port port_;
};

} // namespace understudy::detail
