// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/text_file.hpp>
#include <understudy/detail/runtime/api/node_guests.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/counters.hpp>

#include <doctest/doctest.h>

#include "support/certificates.hpp"
#include "support/eventually.hpp"
#include "support/scratch.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"
#include <httplib.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <stdexcept>
#include <string>
#include <vector>

// Both structures have `key_usage`.
UNDERSTUDY_MESSAGES_OF(port_numbers, understudy::structures::counters<int>)
UNDERSTUDY_MESSAGES_OF(port_letters, understudy::structures::counters<char>)

namespace admin_port_test {

using namespace coordination_support;
using numbers = structures::counters<int>;
using cluster = small_cluster<numbers>;

web::http_answer answer_of(const admin_port& port, web::http_request asked) {
  const auto result = std::make_shared<std::promise<web::http_answer>>();
  port.answer(std::move(asked),
              [result](web::http_answer one) { result->set_value(std::move(one)); });
  return got(result->get_future());
}

int status_at(const std::string& address, const std::string& path) {
  httplib::Client caller{"http://" + address};
  caller.set_read_timeout(patience);
  const auto response = caller.Get(path);
  return response ? response->status : 0;
}

TEST_CASE_FIXTURE(cluster, "the port of the probes has no admin routes, and follows the node") {
  auto port = admin_port::open({.listen = "127.0.0.1:0", .probes = "127.0.0.1:0"}).value();
  CHECK(status_at(port.probe_address(), "/livez") == 200);
  CHECK(status_at(port.probe_address(), "/readyz") == 503);
  port.serve(first);
  for (const auto* path : {"/livez", "/readyz", "/metrics"}) {
    CHECK(status_at(port.address(), path) == 200);
    CHECK(status_at(port.probe_address(), path) == 200);
  }
  for (const auto* path : {"/status", "/ui", "/admin/status"}) {
    CHECK(status_at(port.address(), path) == 200);
    CHECK(status_at(port.probe_address(), path) == 404);
  }
  CHECK(answer_of(port, {"GET", "/admin/status"}).status == 403);
  CHECK(answer_of(port, {"GET", "/livez"}).header("Understudy-Cluster")
        == std::to_string(first.status().cluster.value));
  port.begin_to_drain();
  CHECK(status_at(port.probe_address(), "/readyz") == 503);
}

TEST_CASE_FIXTURE(cluster, "an own route needs the token, unless it checks its callers") {
  const test_support::scratch place;
  std::ofstream{place.path("token")} << std::string(32, 't');
  std::filesystem::permissions(place.path("token"), std::filesystem::perms::owner_read);
  auto port = admin_port::open({.probes = "127.0.0.1:0",
                                .probe_access = {.token_file = place.path("token")},
                                .api = describe<numbers>(),
                                .offers = {"add"}})
                  .value();
  port.serve(first);
  const auto echo = [](const web::http_request& asked, const web::http_reply& reply) {
    const auto rest = std::make_shared<std::optional<std::string>>(asked.body);
    reply({.more
           = [rest](const web::part_taker& take) { take(std::exchange(*rest, std::nullopt)); }});
  };
  port.route("GET", "/ui", echo);
  for (const auto* method : {"GET", "POST"})
    port.route(method, "/*", echo, {.checks_callers = true});

  httplib::Client caller{"http://" + port.probe_address()};
  caller.set_read_timeout(patience);
  const std::string upload(100'000, 'u');
  const auto echoed = caller.Post("/hook", upload, "text/plain");
  CHECK((echoed && echoed->body == upload));
  const auto is_refused = [](const httplib::Result& one) { return one && one->status == 401; };
  for (const auto* path : {"/ui", "/metrics", "/openapi.json"})
    CHECK_MESSAGE(is_refused(caller.Get(path)), path);
  for (const auto* path : {"/call/add", "/sessions"})
    CHECK_MESSAGE(is_refused(caller.Post(path)), path);
  CHECK(is_refused(caller.Delete("/hook")));
  port.drop_routes();
  CHECK(is_refused(caller.Get("/hook")));
}

TEST_CASE_FIXTURE(cluster, "routes that replace the probes receive the dates of the certificate") {
  const test_support::scratch place;
  const test_support::authority signer;
  test_support::write_tls_files(place.path(), signer.issue({.names = {"port"}}), signer);
  std::vector<certificate_dates> dates;
  admin_options options{.probes = "127.0.0.1:0",
                        .probe_access = {place.path("own.pem"), place.path("key.pem")}};
  options.routes = [&](const web::route_context& in) {
    in.add_port_dates(dates);
    return nullptr;
  };
  auto port = admin_port::open(options).value();
  port.serve(first);
  REQUIRE(dates.size() == 1);
  CHECK(dates[0].use == "http");
  CHECK(dates[0].not_before < dates[0].not_after);
}

TEST_CASE_FIXTURE(cluster, "a node is not ready while a helper beside it cannot serve") {
  auto port = admin_port::open({}).value();
  port.serve(first);
  auto refused = std::make_shared<understudy::detail::node_guests::condition>(
      [] { return "it is refused"; });
  first.body().guests->add(refused);
  CHECK(answer_of(port, {"GET", "/readyz"}).body.find("it is refused") != std::string::npos);
  refused = nullptr;
  CHECK(answer_of(port, {"GET", "/readyz"}).status == 200);
}

TEST_CASE_FIXTURE(cluster,
                  "a command through the application's server needs insecure, and is logged") {
  const web::http_request add{
      .method = "POST", .path = "/admin/data/call/add", .body = R"({"key":7,"by":2})"};
  for (const bool insecure : {false, true}) {
    std::string log;
    auto port
        = admin_port::open({.insecure = insecure,
                            .log = web::event_log{web::level::warning,
                                                  [&](std::string_view line) { log += line; }},
                            .api = describe<numbers>()})
              .value();
    port.serve(first);
    CHECK(answer_of(port, add).status == (insecure ? 200 : 403));
    CHECK((log.find("request=add") != std::string::npos) == insecure);
  }
  CHECK(got(first.query(numbers::get{7})) == 2);
}

TEST_CASE_FIXTURE(cluster,
                  "a port does not serve a node of another state machine than it describes") {
  auto port = admin_port::open({.api = describe<structures::counters<>>()}).value();
  port.serve(first);
  CHECK(answer_of(port, {"GET", "/readyz"}).status == 503);
  CHECK_FALSE(admin_port::check({.offers = {"add"}}));
}

TEST_CASE_FIXTURE(cluster, "a port that closes never denies a command that it has passed on") {
  std::promise<web::http_answer> result;
  {
    auto port = admin_port::open({.insecure = true, .api = describe<numbers>()}).value();
    port.serve(first);
    port.answer({"POST", "/admin/data/call/add"},
                [&](web::http_answer one) { result.set_value(std::move(one)); });
  }
  CHECK(got(result.get_future()).body.find("not_applied") == std::string::npos);
}

TEST_CASE_FIXTURE(cluster, "a reply that a handler holds ends with that handler") {
  auto port = admin_port::open({.probes = "127.0.0.1:0"}).value();
  port.serve(first);
  std::promise<void> arrived;
  port.route("GET", "/poll", [&, held = web::http_reply{}](const auto&, auto reply) mutable {
    held = std::move(reply);
    arrived.set_value();
  });
  auto status = std::async(std::launch::async, status_at, port.probe_address(), "/poll");
  arrived.get_future().wait();
  port.detach();
  CHECK(status.get() == 500);
}

bool shows(const admin_port& port, const char* path, const char* text) {
  return answer_of(port, {"GET", path}).body.find(text) != std::string::npos;
}

TEST_CASE_FIXTURE(cluster,
                  "probes, status, metrics and other members agree about an unready application") {
  std::atomic<bool> is_ready = false;
  const auto second = add_node({.name = "b"});
  auto port
      = admin_port::open({.insecure = true, .is_ready = [&] { return is_ready.load(); }}).value();
  port.serve(first);
  const auto is_reported = [&](const char* problem) {
    return test_support::eventually([&] {
      const auto reports = got(second.survey()).value().reports;
      return reports.contains(first.id()) && reports.at(first.id()).problem == problem;
    });
  };
  CHECK(is_reported("the application is not ready"));
  for (const auto* path : {"/readyz", "/status", "/admin/status"})
    CHECK(shows(port, path, "the application is not ready"));
  CHECK(shows(port, "/status", R"("ready": false)"));
  CHECK(shows(port, "/metrics", "\nunderstudy_ready 0\n"));
  CHECK(shows(port, "/metrics", R"(understudy_unready{reason="application"} 1)"));
  is_ready = true;
  CHECK(is_reported(""));
  CHECK(shows(port, "/metrics", "\nunderstudy_ready 1\n"));
  port.begin_to_drain();
  CHECK(shows(port, "/metrics", R"(understudy_unready{reason="stopping"} 1)"));
  CHECK(is_reported("stopping"));
}

TEST_CASE_FIXTURE(cluster, "bad metrics of the application are left out, and logged once") {
  bool throws = false;
  const auto own = [&] {
    if (throws)
      throw std::runtime_error{"no till"};
    return std::vector<metric>{{.name = "shop-open", .samples = 1},
                               {.name = "understudy_ready", .samples = 7},
                               {.name = "shop_tills", .samples = 2}};
  };
  std::vector<std::string> lines;
  const web::event_log log{web::level::warning, [&](auto line) { lines.emplace_back(line); }};
  auto port = admin_port::open({.metrics = own, .log = log}).value();
  port.serve(first);
  CHECK(shows(port, "/metrics", "\nshop_tills 2\n"));
  CHECK_FALSE(shows(port, "/metrics", "shop-open"));
  CHECK_FALSE(shows(port, "/metrics", "understudy_ready 7"));
  throws = true;
  CHECK(shows(port, "/metrics", "\nunderstudy_ready 1\n"));
  REQUIRE(lines.size() == 2);
  CHECK(lines[0].find("shop-open") != std::string::npos);
  CHECK(lines[1].find("no till") != std::string::npos);
}

/// Returns the descriptors, and the blocked and ignored signals, with which a child starts.
std::string inheritance() {
  const test_support::scratch files;
  const auto command = "exec >" + files.path("list")
                       + "; ls /proc/self/fd; exec grep -E 'Sig(Blk|Ign)' /proc/self/status";
  CHECK(std::system(command.c_str()) == 0);
  return read_text_file(files.path("list")).value();
}

int serve_numbers(const service_starter<numbers>& start, admin_options admin = {}) {
  return run_service<numbers>(0, nullptr, start,
                              {.node = {.found = true},
                               .admin = std::move(admin),
                               .in_memory = true,
                               .drain = {},
                               .log_level = web::level::error});
}

TEST_CASE("a child of a service inherits no port, no connection and no state of a signal") {
  const auto before = inheritance();
  std::string during;
  const auto start = [&](service<numbers>& here) {
    const auto page = here.node().status().pages.admin;
    httplib::Client caller{page.substr(0, page.rfind('/'))};
    caller.set_keep_alive(true);
    CHECK(caller.Get("/livez"));
    during = inheritance();
    here.stopper()();
  };
  CHECK(serve_numbers(start, {.listen = "127.0.0.1:0"}) == 0);
  CHECK(during == before);
}

TEST_CASE("a service takes the signals of an earlier thread, and restores the handlers") {
  const auto usual = std::signal(SIGHUP, SIG_DFL);
  std::promise<void> started;
  const std::jthread earlier{[&] {
    started.get_future().wait();
    for (const int number : {SIGPIPE, SIGHUP, SIGTERM})
      std::raise(number);
  }};
  REQUIRE(serve_numbers([&](service<numbers>&) { started.set_value(); }) == 0);
  CHECK((std::signal(SIGHUP, usual) == SIG_DFL));
}

TEST_CASE("an unprotected admin port beyond localhost is refused") {
  CHECK(admin_port::check({.listen = "0.0.0.0:0"}).error().detail.find("other hosts")
        != std::string::npos);
  CHECK(admin_port::check({.listen = "0.0.0.0:0", .insecure = true}));
}

TEST_CASE_FIXTURE(cluster, "an application's own server passes on requests, with their tokens") {
  const test_support::scratch files;
  const std::string token(32, 't');
  std::ofstream{files.path("token")} << token;
  std::filesystem::permissions(files.path("token"), std::filesystem::perms::owner_read);
  const auto own = [] {
    return std::vector<metric>{{.name = "shop_open", .help = "1 if open", .samples = 1}};
  };
  auto port
      = admin_port::open({.access = {.token_file = files.path("token")}, .metrics = own}).value();
  const auto second = add_node({.name = "b"});
  port.serve(second);
  const auto send = [&](const char* method, const char* path) {
    return answer_of(port, {method, path, {}, {{"Authorization", "Bearer " + token}}});
  };
  CHECK(answer_of(port, {"GET", "/metrics"}).status == 401);
  CHECK(send("GET", "/metrics").body.find("\nshop_open 1\n") != std::string::npos);
  const auto part = std::make_shared<std::promise<std::string>>();
  send("GET", "/admin/backup").more([part](const auto& text) {
    part->set_value(text.value_or(""));
  });
  CHECK(got(part->get_future()).starts_with("understudy rem"));
  CHECK(send("POST", "/admin/leave").status == 200);
  second.ended().wait();
}

TEST_CASE_FIXTURE(cluster, "a backup has the newest write, and another service refuses it") {
  const auto listener = add_node({.name = "b"});
  const auto written = got(first.submit_with_receipt(numbers::add{1})).value().receipt.index;
  const test_support::scratch files;
  REQUIRE(save_remains(got(listener.backup(patience)).value(), files.path("backup")));
  const auto backup = open_remains(files.path("backup")).value();
  CHECK(backup.committed >= written);
  CHECK(spawn_node<structures::counters<char>>(system, {.recover = backup}).error().code
        == errc::service_mismatch);
  const auto restored = spawn_node<numbers>(system, {.recover = backup, .watch_bytes = 0}).value();
  CHECK(got(restored.query(numbers::get{1}, {}, patience)) == 1);
  CHECK(got(restored.backup(patience)));
}

} // namespace admin_port_test
