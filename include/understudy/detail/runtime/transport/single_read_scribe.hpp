// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides a connection that the event loop reads once a round.
///
/// CAF's own connections read until that fails, which costs a system call and lets one peer delay
/// the others. CAF's option against that would also change the application's brokers.

#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/native_socket.hpp>
#include <caf/io/network/stream.hpp>
#include <caf/io/scribe.hpp>
#include <caf/policy/tcp.hpp>

#include <poll.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace understudy::detail {

class single_read_scribe final : public caf::io::scribe {
  using socket = caf::io::network::native_socket;
  using buffer = decltype(std::declval<caf::io::scribe&>().wr_buf());

public:
  single_read_scribe(caf::io::network::default_multiplexer& loop, socket connected)
      : caf::io::scribe{caf::io::connection_handle::from_int(connected)}, stream_{loop, connected} {
  }

  /// The first call starts to read.
  void configure_read(caf::io::receive_policy::config how) override {
    stream_.configure_read(how);
    if (!std::exchange(has_started_, true))
      stream_.start(this);
  }

  void graceful_shutdown() override {
    stream_.graceful_shutdown();
    detach(&stream_.backend(), false);
  }

  /// The stream owns this scribe until the loop reports that it has stopped reading. The loop
  /// reports nothing if reading began in the same round, because the two changes cancel out. The
  /// scribe and its socket would then stay forever.
  void remove_from_loop() override {
    stream_.passivate();
    if ((stream_.eventbf() & POLLIN) == 0) // CAF 1.x does not export its `input_mask`
      stream_.removed_from_loop(caf::io::network::operation::read);
  }

  void add_to_loop() override { stream_.activate(this); }
  void ack_writes(bool enable) override { stream_.ack_writes(enable); }
  void flush() override { stream_.flush(this); }
  buffer wr_buf() override { return stream_.wr_buf(); }
  buffer rd_buf() override { return stream_.rd_buf(); }

  [[nodiscard]] std::string addr() const override {
    const auto found = caf::io::network::remote_addr_of_fd(stream_.fd());
    return found ? *found : std::string{};
  }

  [[nodiscard]] std::uint16_t port() const override {
    const auto found = caf::io::network::remote_port_of_fd(stream_.fd());
    return found ? *found : std::uint16_t{0};
  }

private:
  /// The policy for one event of the socket.
  struct one_read : caf::policy::tcp {
    caf::io::network::rw_state read_some(std::size_t& count, socket from, void* to,
                                         std::size_t space) {
      if (std::exchange(has_read, true))
        return caf::io::network::rw_state::indeterminate;
      return caf::policy::tcp::read_some(count, from, to, space);
    }

    bool has_read = false;
  };

  struct single_read_stream final : caf::io::network::stream {
    using stream::stream;

    void handle_event(caf::io::network::operation what) override {
      one_read policy;
      handle_event_impl(what, policy);
    }
  };

  single_read_stream stream_;
  bool has_started_ = false;
};

} // namespace understudy::detail
