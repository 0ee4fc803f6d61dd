// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/runtime/transport/dialer.hpp>
#include <understudy/detail/runtime/transport/socket_switch.hpp>
#include <understudy/options/tcp_network.hpp>

#include <doctest/doctest.h>

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

namespace socket_switch_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

/// Returns every received text. Before that, applies each of its letters to the newest connection:
/// h halts it, r reads from it and c closes it.
caf::behavior echo(caf::io::broker* self, const std::vector<int>& sockets) {
  const auto change = std::make_shared<socket_switch>(*self);
  std::vector<caf::io::connection_handle> all;
  for (const int socket : sockets)
    all.push_back(self->add_scribe(socket));
  for (const auto& one : all)
    self->configure_read(one, caf::io::receive_policy::at_most(16));
  return {[=](const caf::io::new_data_msg& m) {
            for (const auto letter : m.buf) {
              if (static_cast<char>(letter) == 'h')
                change->set(all.back(), socket_change::halt);
              if (static_cast<char>(letter) == 'r')
                change->set(all.back(), socket_change::read);
              if (static_cast<char>(letter) == 'c')
                change->set(all.back(), socket_change::close);
            }
            self->write(m.handle, m.buf.size(), m.buf.data());
            self->flush(m.handle);
          },
          [=](const caf::io::connection_closed_msg& m) {
            change->forget(m.handle);
            if (m.handle == all.front())
              self->quit();
          }};
}

/// Two connections to a broker that returns what it receives.
struct fixture {
  fixture() {
    const descriptor listening{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    sockaddr_in where{};
    where.sin_family = AF_INET;
    where.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof where;
    REQUIRE(::bind(listening.get(), reinterpret_cast<const sockaddr*>(&where), size) == 0);
    REQUIRE(::listen(listening.get(), 2) == 0);
    REQUIRE(::getsockname(listening.get(), reinterpret_cast<sockaddr*>(&where), &size) == 0);
    std::vector<int> accepted;
    for (auto* one : {&control, &tested}) {
      *one = std::move(dial("127.0.0.1", ntohs(where.sin_port), 5s).socket);
      accepted.push_back(::accept4(listening.get(), nullptr, nullptr, SOCK_CLOEXEC));
    }
    system.middleman().spawn_broker(echo, accepted);
  }

  static void say(const descriptor& to, const std::string& what) {
    REQUIRE(::send(to.get(), what.data(), what.size(), MSG_NOSIGNAL)
            == static_cast<ssize_t>(what.size()));
  }

  /// Returns the events on the socket; 0: none for 10 s.
  static int wait_for(const descriptor& at, short events) {
    pollfd waits{.fd = at.get(), .events = events, .revents = 0};
    return ::poll(&waits, 1, 10'000) == 1 ? waits.revents : 0;
  }

  static bool returns(const descriptor& from, const std::string& what) {
    for (const char expected : what) {
      char got = 0;
      if (wait_for(from, POLLIN) == 0 || ::read(from.get(), &got, 1) != 1 || got != expected)
        return false;
    }
    return true;
  }

  networked_config config;
  caf::actor_system system{config};
  descriptor control;
  descriptor tested;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a connection that is halted and resumed at once is read from") {
  for (const std::string letters : {"hr", "hrhr", "rhr"}) {
    say(tested, letters);
    REQUIRE(returns(tested, letters));
    say(tested, "x");
    REQUIRE(returns(tested, "x"));
  }
  for (int i = 0; i < 200; ++i) {
    say(control, i % 3 == 0 ? "hrh" : "rhr");
    REQUIRE(returns(control, i % 3 == 0 ? "hrh" : "rhr"));
  }
  say(tested, "x");
  CHECK(returns(tested, "x"));
}

TEST_CASE_FIXTURE(fixture, "a halted connection is not read from until it is resumed") {
  say(control, "h");
  REQUIRE(returns(control, "h"));
  say(control, "x"); // a later round
  REQUIRE(returns(control, "x"));
  say(tested, "y");
  pollfd waits{.fd = tested.get(), .events = POLLIN, .revents = 0};
  CHECK(::poll(&waits, 1, 50) == 0);
  say(control, "r");
  CHECK(returns(tested, "y"));
}

TEST_CASE_FIXTURE(fixture, "a connection that is resumed and closed at once frees its socket") {
  say(control, "h");
  REQUIRE(returns(control, "h"));
  say(control, "rc");
  REQUIRE(returns(control, "rc"));
  REQUIRE(wait_for(tested, POLLIN) != 0);
  say(tested, "x"); // a free socket refuses it
  CHECK((wait_for(tested, 0) & POLLERR) != 0);
}

} // namespace socket_switch_test
