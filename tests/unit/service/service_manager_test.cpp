// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/process/service_manager.hpp>

#include <doctest/doctest.h>

#include "support/notify_socket.hpp"
#include "support/scratch.hpp"
#include <unistd.h>

#include <chrono>
#include <string>

namespace service_manager_test {

using namespace std::chrono_literals;
using test_support::notify_socket;
using understudy::web::service_manager;

TEST_CASE("reports go to the socket, whether it is a file or an abstract name") {
  const test_support::scratch dir;
  for (const auto& name : {dir.path("notify"), "@understudy-test-" + std::to_string(::getpid())}) {
    const notify_socket systemd{name};
    service_manager manager{name, "", ""};
    CHECK(manager.is_there());
    CHECK(manager.beat() == 0s);
    manager.tell("READY=1");
    CHECK(systemd.next() == "READY=1");
    manager.extend(30s);
    CHECK(systemd.next() == "EXTEND_TIMEOUT_USEC=30000000");
    manager.tell_reloading();
    CHECK(systemd.next().starts_with("RELOADING=1\nMONOTONIC_USEC="));
  }
}

TEST_CASE("a status is sent when it has changed") {
  const test_support::scratch dir;
  const notify_socket systemd{dir.path("notify")};
  service_manager manager{dir.path("notify"), "", ""};
  manager.tell_status("leads");
  manager.tell_status("leads");
  manager.tell_status("follows");
  CHECK(systemd.next() == "STATUS=leads");
  CHECK(systemd.next() == "STATUS=follows");
  CHECK(systemd.next().empty());
}

TEST_CASE("the watchdog of this process is fed at half of its time, that of another one never") {
  const test_support::scratch dir;
  const auto name = dir.path("notify");
  CHECK(service_manager{name, "3000000", ""}.beat() == 1500ms);
  CHECK(service_manager{name, "3000000", std::to_string(::getpid())}.beat() == 1500ms);
  CHECK(service_manager{name, "3000000", "1"}.beat() == 0s);
  CHECK(service_manager{name, "nonsense", ""}.beat() == 0s);
}

TEST_CASE("without a service manager nothing is sent") {
  service_manager nobody{"", "3000000", ""};
  CHECK_FALSE(nobody.is_there());
  CHECK(nobody.beat() == 0s);
  nobody.tell("READY=1");
  CHECK_FALSE(service_manager{std::string(200, 'x'), "", ""}.is_there());
}

} // namespace service_manager_test
