// SPDX-License-Identifier: BSL-1.0
#include <understudy/options/tcp_network.hpp>
#include <understudy/service/service_options.hpp>

#include <doctest/doctest.h>

#include <support/scratch.hpp>

#include <cstdlib>
#include <fstream>
#include <initializer_list>
#include <iostream>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace command_line_test {

using namespace understudy;
using namespace std::literals;

namespace {

struct command_line {
  service_options options;
  bool over = false;
  std::string text; ///< the printed text, or the error
};

/// The defaults are strict and have no network, as those of the node program.
command_line read(std::vector<const char*> argv,
                  service_options defaults
                  = {.node = {.name = "host"}, .tcp = {.listen = ""}, .strict = true}) {
  networked_config config;
  argv.insert(argv.begin(), "node");
  const std::ostringstream printed;
  auto* const usual = std::cout.rdbuf(printed.rdbuf());
  const auto got = service_options_from(config, static_cast<int>(argv.size()), argv.data(),
                                        std::move(defaults));
  std::cout.rdbuf(usual);
  if (got)
    return {*got, false, printed.str()};
  return {{}, true, got.error().code == errc::stopped ? printed.str() : got.error().detail};
}

std::string seeds_in(const command_line& got) {
  std::string all;
  for (const auto& seed : got.options.node.seeds)
    all += seed.address + ' ';
  return all;
}

/// Returns the error text for a rejected command line.
std::string refused(std::initializer_list<const char*> arguments) {
  const auto got = read(arguments);
  CHECK(got.over);
  return got.text;
}

/// Returns the error text for a rejected configuration file.
std::string refused_file(const test_support::scratch& place, std::string_view content) {
  const auto path = place.path("node.toml");
  std::ofstream{path} << content;
  return refused({"--found", "--config", path.c_str()});
}

bool says(const std::string& text, std::string_view part) {
  CAPTURE(text);
  return text.find(part) != std::string::npos;
}

} // namespace

TEST_CASE("a founder needs no more than to be told so") {
  const auto got = read({"--found"});
  CHECK_FALSE(got.over);
  CHECK(got.options.node.found);
  CHECK(got.options.node.name == "host");
  CHECK_FALSE(got.options.node.network);
  CHECK(got.options.node.rules.max_voters == 5);
}

TEST_CASE("options come from the command line first, and then from the file") {
  const test_support::scratch place;
  const auto path = place.path("node.toml");
  std::ofstream{path} << "name = \"a\"\nfound = true\ndrain = 2.5\nhttp = \"[::1]:9\"\n"
                         "seed = [\"b:1\", \"c:2\"]\nlisten = \"d:3\"\ninsecure = true\n";
  const auto got = read({"--config", path.c_str(), "--name", "b"});
  CAPTURE(got.text);
  REQUIRE_FALSE(got.over);
  CHECK(got.options.node.name == "b");
  CHECK(got.options.drain == 2500ms);
  CHECK(got.options.admin.probes == "[::1]:9");
  CHECK(seeds_in(got) == "tcp:b:1 tcp:c:2 ");
}

TEST_CASE("a configuration file is read as Windows saves it") {
  const test_support::scratch place;
  const auto path = place.path("node.toml");
  for (const auto& content : {"\xef\xbb\xbfname = \"k\u00e4se#1\"\r\nfound = true\r\n"s,
                              "name = \"k\u00e4se#1\"\rfound = true\r"s}) {
    std::ofstream{path, std::ios::binary} << content;
    const auto got = read({"--config", path.c_str()});
    CAPTURE(got.text);
    CHECK(got.options.node.name == "k\u00e4se#1");
    CHECK(got.options.node.found);
  }
}

TEST_CASE("a configuration file may use all forms of TOML") {
  const test_support::scratch place;
  const auto path = place.path("node.toml");
  std::ofstream{path} << "seed = [\n  'a:1', # the founder\n  'b:1',\n]\n"
                         "understudy.name = \"caf\\u00e9\"\nlog-bytes-max = 1_000_000_000\n"
                         "listen = '127.0.0.1:2'\n";
  const auto got = read({"--config", path.c_str()});
  CAPTURE(got.text);
  CHECK(seeds_in(got) == "tcp:a:1 tcp:b:1 ");
  CHECK(got.options.node.name == "caf\u00e9");
  CHECK(got.options.node.core.log_bytes_max == 1'000'000'000);
}

TEST_CASE("a text that looks like a number stays as the file has it") {
  const test_support::scratch place;
  const auto path = place.path("node.toml");
  for (const std::string name : {"1.10", "0x10", "1e3", "1_0"}) {
    std::ofstream{path} << "found = true\nname = " << name << '\n';
    const auto got = read({"--config", path.c_str()});
    CAPTURE(got.text);
    CHECK(got.options.node.name == name);
  }
}

TEST_CASE("a number beyond the range of its option is refused, and not limited") {
  const test_support::scratch place;
  CHECK(says(refused_file(place, "\nlog-bytes-max = 99999999999999999999999\n"), ":2: "));
}

TEST_CASE("a wrong name is answered with the nearest right one") {
  CHECK(says(refused({"--fuond"}), "'--fuond'; did you mean --found?"));
  CHECK(says(refused({"--found", "--http-conections=3"}), "did you mean --http-connections?"));
  CHECK(says(refused({"--found", "--sed", "a:1"}), "did you mean --seed?"));
  const auto far = refused({"--found", "--quantum-entanglement"});
  CHECK(says(far, "'--quantum-entanglement'"));
  CHECK_FALSE(says(far, "did you mean"));
  CHECK(says(refused({"--found", "stray"}), "unexpected argument 'stray'"));
}

TEST_CASE("a wrong key of the file is answered likewise") {
  const test_support::scratch place;
  const auto path = place.path("node.toml");
  CHECK(says(refused_file(place, "\nnmae = \"a\"\n"),
             path + ":2: unknown key 'nmae'; did you mean name?"));
  CHECK(says(refused_file(place, "leave_limit = 3\n"), "did you mean leave-limit?"));
  CHECK(says(refused_file(place, "NAME = 'a'\n"), "did you mean name?"));
  CHECK(says(refused_file(place, "[http]\nport = 3\n"), ":2: unknown key 'http.port'"));
  CHECK_FALSE(says(refused_file(place, "nope = 3\n"), "did you mean"));
  CHECK(says(refused_file(place, "help = true\n"), ":1: unknown key 'help'"));
  CHECK(says(refused_file(place, "\ndrain = \"soon\"\n"), ":2: drain must be a time such as"));
  CHECK(says(refused_file(place, "drain = [2, 5]\n"), ":1: 'drain' needs one value, but has 2"));
  CHECK(says(refused_file(place, "\nname = a\n"), path + ":2: "));
  CHECK(says(refused_file(place, "name = 'a'\ndrain = 1\nunderstudy.name = 'b'\n"),
             ":3: 'understudy.name' is already set at " + path + ":1"));
  CHECK(says(refused_file(place, "name = \"k\xe4se\"\n"), ":1: the byte 0xe4 is not valid UTF-8"));
  CHECK(says(refused({"--found", "--config", "/no/such/file"}), "/no/such/file"));
}

TEST_CASE("min_voters is 1 for a single expected node, unless the options choose it") {
  const auto node_of = [](std::vector<const char*> argv) { return read(argv).options.node; };
  const auto alone = node_of({"--expect", "1", "--listen", "127.0.0.1:0", "--seed", "127.0.0.1:1"});
  CHECK(alone.rules.min_voters == 1);
  CHECK_FALSE(alone.monitor.compares_min_voters);
  const auto chosen = node_of(
      {"--expect", "1", "--listen", "127.0.0.1:0", "--seed", "127.0.0.1:1", "--min-voters", "3"});
  CHECK(chosen.rules.min_voters == 3);
  CHECK(chosen.monitor.compares_min_voters);
  CHECK(node_of({"--found"}).rules.min_voters == 3);
  CHECK(node_of({"--found", "--min-voters", "2"}).rules.min_voters == 2);
  CHECK(says(refused({"--found", "--min-voters", "6"}),
             "--min-voters must be from 1 to 5, but is 6"));
}

TEST_CASE("each complaint names the option and its value") {
  CHECK(says(refused({}), "set --found"));
  CHECK(says(refused({"--found", "--max-voters", "64"}), "--max-voters must be from 1 to 63, but "
                                                         "is 64"));
  CHECK(says(refused({"--found", "--max-voters", "-1"}), "but is '-1'"));
  CHECK(says(refused({"--found", "--http-connections", "0"}), "--http-connections"));
  CHECK(says(refused({"--found", "--drain", "-1"}), "--drain must be from 0 to 3600 seconds"));
  CHECK(says(refused({"--found", "--drain", "nan"}), "--drain must be"));
  CHECK(says(refused({"--found", "--leave-limit", "1e9"}), "--leave-limit must be"));
  CHECK(says(refused({"--found", "--leave-limit", "long"}), "but is 'long'"));
  CHECK(says(refused({"--found", "--log-level", "loud"}), "but is 'loud'"));
  const std::string name(256, 'n');
  CHECK(says(refused({"--found", "--name", name.c_str()}),
             "--name must have at most 255 bytes, and has 256"));
}

TEST_CASE("--recover founds a new cluster, and excludes --found and --seed") {
  CHECK_FALSE(read({"--recover", "/"}).over);
  CHECK(says(refused({"--recover", "/", "--found"}), "--recover founds a new cluster"));
  CHECK(says(refused({"--recover", "/", "--listen", "127.0.0.1:1", "--seed", "127.0.0.1:2"}),
             "remove --found, --expect and --seed"));
  CHECK(says(refused({"--recover", "/tmp", "--data", "/tmp/../tmp"}), "the same directory"));
  CHECK(says(refused({"--recover", "/no/such/file"}), "'/no/such/file' does not exist"));
}

TEST_CASE("all complaints come at once") {
  const auto text = refused({"--drain", "-1", "--log-level", "loud"});
  CHECK(says(text, "--found"));
  CHECK(says(text, "--drain"));
  CHECK(says(text, "--log-level"));
}

TEST_CASE("addresses are read as people write them") {
  for (const auto* good : {"a:1", "[::1]:65535", "[::1]:0", "10.0.0.1:8080"})
    CHECK_FALSE_MESSAGE(read({"--found", "--http", good}).over, good);
  for (const auto* bad : {":", "a", "a:", ":1", "a:65536", "a:-1", "a:+1", "a:1x", "::1:5", "[]:1",
                          "a b:1", "http://a:1", "a:99999999999999999999"}) {
    CAPTURE(bad);
    CHECK(says(refused({"--found", "--http", bad}), "is not HOST:PORT"));
  }
  CHECK(says(refused({"--found", "--http", "here"}),
             "--http: 'here' is not HOST:PORT: the port is missing"));
}

TEST_CASE("the timing is the name of a profile") {
  CHECK(read({"--found", "--timing", "fast"}).options.node.timing == timing::fast);
  CHECK(says(refused({"--found", "--timing", "quick"}), "--timing must be fast, standard or slow"));
}

TEST_CASE("a zone is a short name or empty, as Kubernetes passes it without the label") {
  CHECK(read({"--found", "--zone", "eu-west-1a"}).options.node.zone == "eu-west-1a");
  CHECK_FALSE(read({"--zone", "", "--found"}).over);
  CHECK(says(refused({"--found", "--zone", "a b"}), "--zone must consist of visible ASCII"));
}

TEST_CASE("incomplete network and security flags are refused") {
  CHECK(says(refused({"--seed", "a:1"}), "--seed needs --listen"));
  CHECK(says(refused({"--found", "--listen", "a:1"}), "--cluster-key, or --insecure"));
  CHECK(says(refused({"--found", "--listen", "a:1", "--key", "/no/key"}), "must be set together"));
  CHECK(says(refused({"--found", "--listen", "a:1", "--cluster-key", "/no/key"}), "/no/key"));
  CHECK(says(refused({"--found", "--listen", "0.0.0.0:1", "--insecure"}), "--advertise"));
  CHECK(says(refused({"--found", "--advertise", "a:1"}), "--advertise needs --listen"));
  CHECK(
      says(refused({"--seed", "a:0", "--listen", "b:1", "--insecure"}), "the port must not be 0"));
  CHECK_FALSE(read({"--seed", "a:1", "--listen", "b:1", "--insecure"}).over);
  CHECK_FALSE(read({"--seed", "a:1", "--listen", "127.0.0.1:1"}).over); // localhost only
  CHECK(says(refused({"--found", "--listen", "127.0.0.1:1", "--cluster-name", "c"}),
             "--cluster-name needs --certificate"));
}

TEST_CASE("an admin address beyond localhost is refused by default, and allowed with --insecure") {
  CHECK(read({"--found"}).options.admin.listen.empty());
  for (const auto* own : {"127.0.0.1:1", "[::1]:1", "localhost:0"})
    CHECK_FALSE_MESSAGE(read({"--found", "--admin", own}).over, own);
  for (const auto* wide : {"10.0.0.1:1", "0.0.0.0:1", "[::]:1", "example.org:1"}) {
    CAPTURE(wide);
    CHECK(says(refused({"--found", "--admin", wide}), "--insecure admits all peers"));
    CHECK_FALSE(read({"--found", "--admin", wide, "--insecure"}).over);
  }
  CHECK(says(refused({"--found", "--admin", "here"}), "--admin: 'here' is not HOST:PORT"));
}

TEST_CASE("a complaint stays on its line, and within reason") {
  const std::string nasty = "--" + std::string(1'000, 'x') + "\n\033[2J";
  const auto text = refused({"--found", nasty.c_str()});
  CHECK(text.size() < 300);
  CHECK(text.find('\033') == std::string::npos);
  CHECK(says(refused({"--found", "k\u00e4se\u009b\x9b\x7f"}), "argument 'k\u00e4se?\?\?'"));
}

TEST_CASE("refusals are tolerated only with a flag") {
  CHECK(read({"--found"}).options.tcp.limits.refused_means_ended);
  CHECK_FALSE(read({"--found", "--tolerate-refusals"}).options.tcp.limits.refused_means_ended);
}

TEST_CASE("polling is on unless a flag turns it off") {
  CHECK(read({"--found"}).options.tcp.poll_limit > 0s);
  CHECK(read({"--found", "--no-polling"}).options.tcp.poll_limit == 0s);
}

TEST_CASE("the help names every option in its group") {
  const auto got = read({"--help"});
  CHECK(got.over);
  for (const auto* part :
       {"--name",        "--listen",      "--advertise",     "--seed",
        "--found",       "--data",        "--http",          "--max-voters",
        "--certificate", "--key",         "--authority",     "--cluster-key",
        "--insecure",    "--leave-limit", "--drain",         "--http-connections",
        "--log-level",   "--config",      "--drain TIME=5s", "--version",
        "--admin",       "Cluster:",      "SIGNALS",         "EXIT STATUS"})
    CHECK(says(got.text, part));
  CHECK(read({"-h"}).text == got.text);
  CHECK(read({"--version"}, {.version = "7.1"}).text == "7.1\n");
}

TEST_CASE("the admin port listens beyond localhost with both TLS and a token") {
  const test_support::scratch place;
  const auto path = place.path("file");
  std::ofstream{path} << "content";
  const auto* file = path.c_str();
  const auto* wide = "--admin=0.0.0.0:9080";
  CHECK_FALSE(read({"--found", wide, "--admin-certificate", file, "--admin-key", file,
                    "--admin-token-file", file})
                  .over);
  CHECK(says(refused({"--found", wide, "--admin-certificate", file, "--admin-key", file}),
             "reachable from other hosts"));
  CHECK(says(refused({"--found", wide, "--admin-token-file", file}), "reachable from other hosts"));
}

TEST_CASE("invalid options of a port are refused by name") {
  CHECK(says(refused({"--found", "--http-key", "k"}), "--http-certificate and --http-key must"));
  CHECK(says(refused({"--found", "--http-token-file", "/no/such"}), "'/no/such' does not exist"));
  CHECK(
      says(refused({"--found", "--http-token-file", ""}), "--http-token-file: must not be empty"));
  CHECK(says(refused_file({}, "http-token-file = ''"), "must not be empty"));
  CHECK(says(refused({"--found", "--name="}), "--name: must not be empty"));
  CHECK(says(refused({"--found", "--http-url", "a:80"}), "--http-url must be http://HOST"));
  CHECK(says(refused({"--found", "--admin-url", "http://a"}), "need --admin"));
  CHECK(says(refused({"--found", "--http-read-token-file", "f"}), "needs --http-token-file"));
  CHECK(says(refused({"--found", "--http-allow-origin", "https://a/b"}), "but is 'https://a/b'"));
  CHECK(says(refused({"--found", "--admin-allow-origin", "*"}), "needs --admin-token-file"));
}

TEST_CASE("a restore needs a directory, and excludes other ways to found a cluster") {
  CHECK_FALSE(read({"--restore", "deleted", "--data", "d"}).over);
  CHECK(says(refused({"--restore", "f"}), "--restore needs --data"));
  for (const auto* other : {"--found", "--recover=/"})
    CHECK(says(refused({"--restore", "f", "--data", "d", other}), "--restore founds a new"));
  CHECK(says(refused({"--restore=f", "--data=d", "--seed=a:1"}), "--seed needs --expect"));
  CHECK_FALSE(
      read({"--restore=f", "--data=d", "--seed=a:1", "--expect=3", "--listen=127.0.0.1:1"}).over);
}

TEST_CASE("a time has a unit, or is in seconds") {
  for (const auto* time : {"90", "90.0", "90s", "1.5min", "90000ms", "0.025h"})
    CHECK(read({"--found", "--drain", time}).options.drain == 90s);
}

TEST_CASE("the released spellings of both programs work") {
  const auto got = read(
      {"--understudy.seeds=[::1]:7,b:8", "--understudy.zone=", "--understudy.name=\"a b\"",
       "--understudy.rejoin=false", "--understudy.probes", "c:9", "--understudy.directory=/"},
      {.node = {.zone = "east"}});
  CHECK(seeds_in(got) == "tcp:[::1]:7 tcp:b:8 ");
  CHECK(got.options.node.zone.empty());
  CHECK(got.options.node.name == "a b");
  CHECK(got.options.node.directory == "/");
  CHECK(got.options.admin.probes == "c:9");
  CHECK_FALSE(got.options.rejoin);
  CHECK(seeds_in(read({R"(--understudy.seeds=["a:1", "b:2"])"}, {})) == "tcp:a:1 tcp:b:2 ");
  CHECK(seeds_in(read({"--seed", "a:1", "b:2", "--found=No"}, {})) == "tcp:a:1 tcp:b:2 ");
}

TEST_CASE("an unset variable in a script costs no directory, file or flag") {
  for (const auto* word : {"--data=", "--config-file=", "--cluster-key=", "--zone"})
    CHECK(says(read({word, "--found"}, {}).text, "has no value"));
}

TEST_CASE("--data overrides a program that runs in memory") {
  CHECK(read({"--found"}, {.in_memory = true}).options.in_memory);
  CHECK_FALSE(read({"--found", "--data", "/"}, {.in_memory = true}).options.in_memory);
}

TEST_CASE("--recover overrides the ways in which the file starts a cluster") {
  const test_support::scratch place;
  const auto path = place.path("service.conf");
  std::ofstream{path} << "expect = 3\nseed = 'a:1'\n";
  const auto got = read({"--config", path.c_str(), "--recover", "/"}, {});
  CHECK(got.options.recover == "/");
  CHECK(got.options.node.expect == 0);
  CHECK(got.options.node.seeds.empty());
  std::ofstream{path, std::ios::app} << "recover = '/'\n";
  CHECK(says(read({"--config", path.c_str()}, {}).text, ":3: --recover founds a new cluster"));
}

TEST_CASE("an application's own options are read like the others, and win over them") {
  std::string name;
  std::uint16_t tills = 1;
  auto pause = 1s;
  const service_options own{
      .own = {{"name", &name, "of the shop"}, {"tills", &tills}, {"pause", &pause}}};
  const test_support::scratch place;
  const auto path = place.path("service.conf");
  std::ofstream{path} << "found = true\ntills = 4\n";
  const auto got
      = read({"--config", path.c_str(), "--name=shop", "--understudy.name=a", "--pause=2min"}, own);
  CHECK(got.options.node.name == "a");
  CHECK(name == "shop");
  CHECK(tills == 4);
  CHECK(pause == 120s);
  CHECK(says(read({"--tills=65536"}, own).text, "--tills must be a whole number from 0 to 65535"));
  CHECK(says(read({"--pause=5ms"}, own).text, "--pause must be a multiple of 1s"));
  CHECK(says(read({"--tils=1"}, own).text, "did you mean --tills?"));
  CHECK(says(read({"--help"}, own).text, "of the shop"));
}

TEST_CASE("an application's list has commas, and quotes in a file keep an item whole") {
  std::vector<std::string> towns;
  const service_options own{.node = {.found = true}, .own = {{"town", &towns}}};
  CHECK_FALSE(read({"--town", "Rome,New York, [Ulm]", "--town=Oslo"}, own).over);
  CHECK(towns == std::vector<std::string>{"Rome", "New York", "[Ulm]", "Oslo"});
  const test_support::scratch place;
  const auto path = place.path("service.conf");
  std::ofstream{path} << "town = ['Rome', 'Paris, Texas']\n";
  CHECK_FALSE(read({"--config", path.c_str()}, own).over);
  CHECK(towns == std::vector<std::string>{"Rome", "Paris, Texas"});
}

TEST_CASE("the environment variables of CAF 1.x change no option") {
  struct variable {
    const char* name;
    variable(const char* own, const char* value) : name{own} { ::setenv(name, value, 1); }
    ~variable() { ::unsetenv(name); }
  };
  const variable all[]{{"UNDERSTUDY_NAME", "other"},
                       {"UNDERSTUDY_DIRECTORY", "other"},
                       {"CONFIG_FILE", "no-such-file.yaml"},
                       {"CAF_SCHEDULER_MAX_THREADS", "many"}};

  const auto got = read({"--found", "--in-memory"});
  CHECK(got.text == "");
  CHECK(got.options.node.name == "host");
  CHECK(got.options.node.directory.empty());

  const auto dump = read({"--found", "--in-memory", "--name=anna", "--dump-config"});
  CHECK(dump.text.contains("anna"));
  CHECK_FALSE(dump.text.contains("other"));
  CHECK(read({"--long-help"}).text.contains("max-threads"));
}

TEST_CASE("CAF's own parser reads no environment variable for our options") {
  ::setenv("UNDERSTUDY_NAME", "other", 1);
  networked_config config;
  add_service_options(config);
  std::istringstream no_file;
  CHECK_FALSE(config.parse(std::vector<std::string>{}, no_file));
  ::unsetenv("UNDERSTUDY_NAME");
  CHECK(caf::get_or(config, "understudy.name", "none") == "none");
}

} // namespace command_line_test
