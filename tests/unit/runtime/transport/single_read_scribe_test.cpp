// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/runtime/transport/event_loop.hpp>
#include <understudy/options/tcp_network.hpp>

#include <doctest/doctest.h>

#include <sys/socket.h>

#include <array>

namespace single_read_scribe_test {

using namespace understudy;

TEST_CASE("a connection frees its socket if its broker ends in the round that added it") {
  std::array<int, 2> ends{};
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0);
  const descriptor peer{ends[0]};
  const auto add_and_end = [socket = ends[1]](caf::io::broker* self) {
    const auto connection = understudy::detail::loop_of(*self).new_scribe(socket);
    self->add_scribe(connection);
    self->configure_read(connection->hdl(), caf::io::receive_policy::at_most(16));
    self->quit();
    return caf::behavior{};
  };
  {
    networked_config config;
    caf::actor_system system{config};
    auto& loop = *understudy::detail::event_loop::of(system);
    static_cast<void>(understudy::detail::loop_broker::start(loop, add_and_end));
  }
  CHECK(::send(peer.get(), "x", 1, MSG_NOSIGNAL) == -1); // an open socket would take it
}

} // namespace single_read_scribe_test
