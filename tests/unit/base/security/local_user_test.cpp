// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/security/local_user.hpp>

#include <doctest/doctest.h>

#include <arpa/inet.h>

#include <optional>

namespace local_user_test {

using namespace understudy;
using namespace understudy::security::detail;

TEST_CASE("both ways find the user of a local peer, also between IPv4 and IPv6") {
  for (const int family : {AF_INET, AF_INET6}) {
    CAPTURE(family);
    ::sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* const name = reinterpret_cast<::sockaddr*>(&at);
    ::socklen_t size = sizeof at;
    const descriptor port{::socket(AF_INET, SOCK_STREAM, 0)};
    REQUIRE(::bind(port.get(), name, size) == 0);
    REQUIRE(::listen(port.get(), 1) == 0);
    REQUIRE(::getsockname(port.get(), name, &size) == 0);
    ::sockaddr_in6 mapped{};
    mapped.sin6_family = AF_INET6;
    mapped.sin6_port = at.sin_port;
    ::inet_pton(AF_INET6, "::ffff:127.0.0.1", &mapped.sin6_addr);
    descriptor caller{::socket(family, SOCK_STREAM, 0)};
    if (!caller)
      continue; // this kernel has no IPv6
    REQUIRE((family == AF_INET
                 ? ::connect(caller.get(), name, size)
                 : ::connect(caller.get(), reinterpret_cast<::sockaddr*>(&mapped), sizeof mapped))
            == 0);
    const descriptor accepted{::accept(port.get(), nullptr, nullptr)};
    CHECK(user_by_tables(accepted.get()) == std::optional{::geteuid()});
    CHECK(user_by_tables(caller.get()) == std::optional{::geteuid()});
    CHECK(is_own_user(accepted.get()));
    caller = descriptor{};
    CHECK(!user_of_peer(accepted.get())); // the tables give a closed socket to root
  }
  CHECK(remark_on_users().empty());
}

} // namespace local_user_test
