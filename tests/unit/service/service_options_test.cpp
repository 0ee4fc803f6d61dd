// SPDX-License-Identifier: BSL-1.0
#include <understudy/options/config_options.hpp>
#include <understudy/options/tcp_network.hpp>
#include <understudy/service/service_options.hpp>

#include <doctest/doctest.h>

#include "support/scratch.hpp"

#include <chrono>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

namespace service_options_test {

using namespace understudy;
using namespace std::chrono_literals;

struct parsed : networked_config {
  explicit parsed(std::vector<std::string> words) {
    add_service_options(*this);
    for (auto& word : words)
      word.insert(0, "--understudy.");
    std::istringstream no_file;
    REQUIRE(parse(words, no_file) == caf::error{});
  }
};

TEST_CASE("a written time wins over its profile, even if it equals its default") {
  auto options = service_options_from(parsed{{"found", "timing=fast", "heartbeat=50ms"}}).value();
  set_timing(options.node, options.node.timing); // as the start does
  CHECK(options.node.core.heartbeat == 50ms);
  CHECK(options.node.core.suspect_after == 75ms);
  CHECK(options.rejoin);
  set_timing(options.node, timing::standard);
  CHECK(options.node.core.suspect_after == core_options{}.suspect_after);
}

TEST_CASE("offers raise the default number of connections, and a written number wins") {
  const auto most = [](const parsed& config, const service_options& defaults) {
    return service_options_from(config, defaults).value().admin.probe_limits.connections_max;
  };
  const service_options offering{.admin = {.offers = {"place"}}};
  CHECK(most(parsed{{"found"}}, {}) == 256);
  CHECK(most(parsed{{"found"}}, offering) == 10'000);
  CHECK(most(parsed{{"found", "drain=1s", "probes-connections=256"}}, offering) == 256);
}

TEST_CASE("invalid options of a service are named") {
  const auto complaint = [](const char* word) {
    return service_options_from(parsed{{"found", word}}).error().detail;
  };
  CHECK(complaint("log-level=loud").starts_with("understudy.log-level "));
  CHECK(complaint("drain=90min").starts_with("understudy.drain "));
  CHECK(complaint("restore=file").starts_with("understudy.restore "));
}

TEST_CASE("a client takes its seeds and its deadline from the configuration") {
  const auto options = remote_options_from(parsed{{"seeds=127.0.0.1:1", "deadline=7s"}}).value();
  CHECK(options.seeds.at(0) == "127.0.0.1:1");
  CHECK(options.client.calls.deadline_default == 7s);
}

/// An application with options of its own in CAF's configuration, and a file for --config-file.
struct shop : networked_config {
  explicit shop(const std::string& text) {
    opt_group{custom_options_, "global"}.add(zone, "zone,z", "of delivery");
    opt_group{custom_options_, "shop"}.add(tills, "tills", "").add(prices, "prices", "");
    std::ofstream{path} << text;
  }

  expected<service_options> read(std::vector<const char*> words = {}) {
    words.insert(words.begin(), {"shop", "--config-file", path.c_str()});
    return service_options_from(*this, static_cast<int>(words.size()), words.data(),
                                {.node = {.found = true}});
  }

  expected<service_options> read_after_caf() {
    add_service_options(*this);
    static_cast<void>(parse(std::vector{"--config-file=" + path})); // CAF finds only some errors
    return service_options_from(*this, {.node = {.found = true}});
  }

  test_support::scratch folder;
  std::string path = folder.path("shop.conf");
  std::string zone;
  int tills = 0;
  std::map<std::string, int> prices;
};

TEST_CASE("a line counts after the group, in a second group, and as people save it") {
  for (const auto* content :
       {"understudy {\n name = \"a\"\n}\ndirectory = \"/\"\n",
        "understudy {\n name = \"a\"\n}\nunderstudy {\n directory = \"/\"\n}\n",
        "; caf\u00e9\n[understudy]\nname = \"a\"\ndirectory = \"/\"\n",
        "\xef\xbb\xbf# one\r\n[understudy] ; two\r\nname = \"a\"\r\ndata = \"/\"\r\n"})
    for (const auto& got : {shop{content}.read(), shop{content}.read_after_caf()}) {
      CHECK(got.value().node.name == "a");
      CHECK(got.value().node.directory == "/");
    }
}

TEST_CASE("a TOML file sets the options that the application has declared to CAF") {
  shop app{"zone = 'north'\n[shop]\ntills = 1_000\nprices = {tea = 0x10}\n"};
  const std::vector words{"shop", "--found", "--config", app.path.c_str()};
  REQUIRE(service_options_from(app, static_cast<int>(words.size()), words.data()));
  CHECK(app.zone == "north");
  CHECK(app.tills == 1000);
  CHECK(app.prices == std::map<std::string, int>{{"tea", 16}});
}

TEST_CASE("a line that would be lost stops the start with its place and the cause") {
  for (const auto& [content, cause] : std::map<std::string, std::string>{
           {"understudy {\n directory = \"/\"\n", "1: the '}' of this group is missing"},
           {"\n; caf\xe9\n", "2: the byte 0xe9 is not valid UTF-8"},
           {"understudie {\n name = \"a\"\n}\n", "2: 'name' has no effect in the group"},
           {"understudy {\n drian = 1s\n}\n", "2: unknown key 'understudy.drian'; did you mean"},
           {"understudy {\n drain = 1s\n drain = 2s\n}\n", "3: 'understudy.drain' is already set"}})
    for (const auto& got : {shop{content}.read(), shop{content}.read_after_caf()}) {
      REQUIRE_FALSE(got);
      CHECK_MESSAGE(got.error().detail.find("shop.conf:" + cause) != std::string::npos,
                    got.error());
    }
  for (const bool after_caf : {false, true}) {
    shop mounted{""};
    mounted.path = mounted.folder.path();
    const auto got = after_caf ? mounted.read_after_caf() : mounted.read();
    REQUIRE_FALSE(got);
    CHECK(got.error().detail.starts_with(mounted.path + ": cannot read the file"));
  }
}

TEST_CASE("an application keeps its undeclared keys that have the names of our options") {
  for (const bool after_caf : {false, true}) {
    shop config{"name = \"shop\"\nlistener = false\nuploads {\n directory = \"files\"\n}\n"
                "understudy {\n name = \"a\"\n}\n"};
    const auto got = (after_caf ? config.read_after_caf() : config.read()).value();
    CHECK(got.node.name == "a");
    CHECK(got.node.directory.empty());
    CHECK(caf::get_or(config, "name", "") == "shop");
    CHECK(caf::get_or(config, "uploads.directory", "") == "files");
    CHECK_FALSE(caf::get_or(config, "listener", true));
  }
}

TEST_CASE("a missing file, an unset variable or a wrong item of a map stops the start") {
  const auto names = [](const expected<service_options>& got, const char* cause) {
    return !got && got.error().detail.find(cause) != std::string::npos;
  };
  shop misspelled{""};
  misspelled.path += "f";
  CHECK(names(misspelled.read_after_caf(), "shop.conff: cannot read the file"));
  CHECK(names(shop{"data = \"/\""}.read({"--data", ""}), ":1: 'data' is set here"));
  CHECK(names(shop{"shop { prices { tea = \"x\" } }"}.read(), ":1: shop.prices.tea has a value"));
}

TEST_CASE("a name keeps its spelling although CAF reads it as a number") {
  CHECK(shop{"understudy {\n name = 01\n}\n"}.read_after_caf().value().node.name == "01");
}

TEST_CASE("the options of CAF and of the application reach CAF's configuration") {
  const std::string threads
      = UNDERSTUDY_CAF_1 ? "caf.scheduler.max-threads" : "scheduler.max-threads";
  shop config{threads
              + " = 3\nshop { tills = 2, prices { tea = 4 } }\ndatabase { name = \"b\", port = 5 "
                "}\nname = \"a\"\n"};
  const auto got = config.read({"-z", "north", "--shop.tills", "7", "--understudy.zone=east"});
  CHECK(got.value().node.zone == "east");
  CHECK(config.zone == "north");
  CHECK(config.tills == 7);
  CHECK(config.prices.at("tea") == 4);
  CHECK(caf::get_or(config, threads, 0) == 3);
  CHECK(caf::get_or(config, "database.port", 0) == 5);
  CHECK(caf::get_or(config, "understudy.name", "") == "a");
  CHECK(shop{"shop.tills = many"}.read().error().detail.find(
            ":1: shop.tills has a value of the wrong type")
        != std::string::npos);
}

TEST_CASE("CAF's parser passes on plain seconds and an IPv6 seed") {
  const auto got = service_options_from(parsed{{"seeds=[::1]:7000", "drain=2.5"}}).value();
  CHECK(got.node.seeds.at(0).address == "tcp:[::1]:7000");
  CHECK(got.drain == 2500ms);
}

TEST_CASE("a client takes the flags of a node") {
  networked_config config;
  const char* words[]{"client", "--seed", "a:1,b:2", "--deadline=7"};
  const auto options = remote_options_from(config, 4, words).value();
  CHECK(options.seeds == std::vector<std::string>{"a:1", "b:2"});
  CHECK(options.client.calls.deadline_default == 7s);
}

} // namespace service_options_test
