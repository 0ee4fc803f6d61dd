// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/options/config_options.hpp>

#include <doctest/doctest.h>

#include "support/nodes.hpp"
#include "support/scratch.hpp"

#include <chrono>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

namespace config_options_test {

using namespace understudy;
using namespace std::chrono_literals;
using test_support::inventory;

namespace {

struct parsed : networked_config {
  /// `lines` are those of the group in the file.
  explicit parsed(std::vector<std::string> arguments, const std::string& lines = {}) {
    opt_group{custom_options_, "global"}.add(own_name, "name", "an option of the application");
    add_options(*this);
    std::istringstream file{UNDERSTUDY_CAF_1 ? "understudy {\n" + lines + "\n}\n"
                                             : "[understudy]\n" + lines + "\n"};
    REQUIRE_FALSE(parse(std::move(arguments), file));
  }

  [[nodiscard]] std::string help() const { return custom_options_.help_text(); }

  std::string own_name;
};

std::string error_of(std::vector<std::string> arguments, const std::string& lines = {}) {
  const auto options = node_options_from(parsed{std::move(arguments), lines});
  REQUIRE_FALSE(options);
  CHECK(options.error().code == errc::invalid_option);
  return options.error().detail;
}

} // namespace

TEST_CASE("the command line overrides the file, which overrides the program's defaults") {
  const test_support::scratch data;
  const parsed config{{"--name=shop", "--understudy.name=b", "--understudy.rejoin",
                       "--understudy.timing=fast",
                       "--understudy.seeds=127.0.0.1:7001,127.0.0.1:7002"},
                      "name=\"a\"\nheartbeat=20ms\nexpect=3\ndirectory=\"" + data.path() + '"'};
  const auto o = node_options_from(config, {.name = "c", .watch_bytes = 7}).value();
  CHECK(config.own_name == "shop");
  CHECK(o.name == "b");
  CHECK(o.rejoin);
  CHECK(o.timing == timing::fast);
  CHECK(o.expect == 3);
  CHECK(o.directory == data.path());
  CHECK(o.core.heartbeat == 20ms);
  CHECK(o.watch_bytes == 7);
  REQUIRE(o.seeds.size() == 2);
  CHECK(o.seeds[1].address == tcp_seed("127.0.0.1:7002")->address);
  CHECK(tcp_options_from(parsed{{"--understudy.insecure"}}).value().insecure);
}

TEST_CASE("--help shows the options") {
  CHECK(parsed{{"--name=shop"}}.help().find("--understudy.seeds=") != std::string::npos);
}

TEST_CASE("an error names the option as the user wrote it") {
  CHECK(error_of({}) == "understudy.seeds must name a seed, unless understudy.found is set");
  CHECK(error_of({}, "sedes=[\"a:1\"]")
        == "understudy.sedes is not an option; did you mean understudy.seeds?");
  CHECK(error_of({"--understudy.found", "--understudy.suspect-after=1s"})
        == "understudy.suspect-after (1000 ms) must not exceed understudy.election-timeout-min "
           "(300 ms)");
  for (const std::string wrong :
       {"seeds=nowhere", "listen=nowhere", "advertise=nowhere", "directory=/no/such", "expect=65",
        "cluster-key=/no/such", "deadline=0s", "heartbeat=1s", "timing=quick"}) {
    const auto text = error_of({"--understudy.seeds=127.0.0.1:7001", "--understudy." + wrong});
    CHECK_MESSAGE(text.starts_with("understudy." + wrong.substr(0, wrong.find('='))), text);
  }
  CHECK(error_of({"--understudy.certificate=a.crt"}).starts_with("understudy.key: "));
  CHECK(error_of({}, "certificate=\"/no/a\"\nkey=\"/no/b\"\nauthority=\"/no/c\"").find("/no/")
        != std::string::npos);
  CHECK(error_of({"--understudy.listen=0.0.0.0:1", "--understudy.advertise=127.0.0.1:1"})
            .find("understudy.insecure")
        != std::string::npos);
  CHECK(error_of({}, "heartbeat=true").starts_with("understudy.heartbeat must be a time such as"));
  CHECK(error_of({}, "expect=-1").starts_with("understudy.expect must be a whole number"));
}

TEST_CASE("nodes and clients start with these options") {
  parsed first{{"--understudy.name=a", "--understudy.found"}};
  caf::actor_system system{first};
  const auto a = spawn_node<inventory>(system, node_options_from(first).value()).value();
  const auto address
      = protocol::host_and_port(*protocol::endpoint_of(static_cast<contact>(a).address));

  const auto o = node_options_from(parsed{{"--understudy.seeds=" + address}}).value();
  const auto client = spawn_client<inventory>(system, o.seeds, {}, 0, o.network).value();
  CHECK(test_support::value(client.submit(inventory::restock{"apple", 2})) == 2);

  const parsed same_port{{"--understudy.found", "--understudy.listen=" + address}};
  const auto second = spawn_node<inventory>(system, node_options_from(same_port).value());
  REQUIRE_FALSE(second);
  CHECK(second.error().detail.starts_with("understudy.listen: cannot listen on"));
  a.stop();
}

} // namespace config_options_test
