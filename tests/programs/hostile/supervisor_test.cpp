// SPDX-License-Identifier: BSL-1.0

// Tests a node as systemd, health checks and log readers see it.

#include <doctest/doctest.h>

#include "programs/hostile/support/victim.hpp"
#include "support/child_process.hpp"
#include "support/notify_socket.hpp"
#include "support/scratch.hpp"
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <list>
#include <string>
#include <vector>

namespace supervisor_test {

using namespace hostile;
using namespace std::chrono_literals;

TEST_CASE("systemd learns that a node has started, that it lives, and that it stops") {
  const test_support::scratch disk;
  const test_support::notify_socket systemd{disk.path("notify")};
  test_support::child_process node{{"/usr/bin/env", "NOTIFY_SOCKET=" + disk.path("notify"),
                                    "WATCHDOG_USEC=200000", UNDERSTUDY_NODE_PROGRAM, "--name", "a",
                                    "--found", "--http", "127.0.0.1:0", "--drain", "0", "--data",
                                    disk.make("data")}};
  REQUIRE_MESSAGE(systemd.next_with("READY=1") == "READY=1", node.last_words());
  CHECK(systemd.next_with("STATUS=a leader, rank 1 of 1") != "");
  for (int i = 0; i < 5; ++i)
    CHECK(systemd.next_with("WATCHDOG=1") == "WATCHDOG=1");
  node.signal(SIGHUP);
  CHECK(systemd.next_with("RELOADING=1").starts_with("RELOADING=1\nMONOTONIC_USEC="));
  CHECK(systemd.next_with("READY=1") == "READY=1");
  node.signal(SIGTERM);
  CHECK(systemd.next_with("STOPPING=1") == "STOPPING=1");
  CHECK_MESSAGE(node.wait() == 0, node.last_words());
}

TEST_CASE("health checks are answered while callers hold every connection and nobody leads") {
  victim first{{"--http-connections", "4"}};
  victim second{{}, &first, "b"};
  victim third{{}, &first, "c"};
  while (first.status().at("voters").size() != 3 || first.status().at("changing") == true)
    REQUIRE(first.process().is_running());
  second.process().signal(SIGSTOP);
  third.process().signal(SIGSTOP);
  std::list<stranger> callers;
  for (int i = 0; i < 40; ++i)
    callers.emplace_back(first.http())
        .say("PUT /kv/a?timeout=60 HTTP/1.1\r\nHost: localhost\r\nConnection: "
             "close\r\nContent-Length: "
             "1\r\n\r\nx");
  for (const auto* path : {"GET /livez", "GET /metrics", "GET /livez"}) {
    const auto begun = stranger::clock::now();
    CHECK(has(first.ask(path), " 200 "));
    CHECK(stranger::clock::now() - begun < 5s); // callers wait for a minute
  }
  while (!has(first.ask("GET /readyz"), " 503 ")) // until it detects the loss of its peers
    REQUIRE(first.process().is_running());
  second.process().signal(SIGCONT);
  third.process().signal(SIGCONT);
  for (auto& caller : callers)
    CHECK(caller.hear_all().starts_with("HTTP/1.1 "));
}

TEST_CASE("a node whose log nobody reads takes writes, counts what it drops, and ends when told") {
  const test_support::scratch disk;
  const auto pipe = disk.path("log");
  REQUIRE(::mkfifo(pipe.c_str(), 0600) == 0);
  const understudy::descriptor reader{::open(pipe.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC)};
  REQUIRE(reader);
  while (::write(reader.get(), "x", 1) == 1) // until it is full
    ;
  const auto http = test_support::free_port();
  test_support::child_process node{{"/bin/sh", "-c", R"(exec "$@" 2>"$0")", pipe,
                                    UNDERSTUDY_NODE_PROGRAM, "--found", "--in-memory", "--drain",
                                    "0", "--http", "127.0.0.1:" + std::to_string(http)}};
  while (!understudy::dial("127.0.0.1", http, patience).socket)
    REQUIRE(node.is_running());
  const auto ask = [&](const std::string& what) {
    stranger caller{http};
    caller.say(what
               + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
    return caller.hear_all();
  };
  while (!has(ask("GET /readyz"), " 200 "))
    REQUIRE(node.is_running());
  CHECK(has(ask("PUT /kv/a"), " 201 "));
  const auto metrics = ask("GET /metrics");
  CHECK(has(metrics, "\nunderstudy_log_lines_dropped_total "));
  CHECK_FALSE(has(metrics, "\nunderstudy_log_lines_dropped_total 0\n"));
  node.signal(SIGTERM);
  CHECK(node.wait() == 0);
}

} // namespace supervisor_test
