// SPDX-License-Identifier: BSL-1.0
#include <understudy/service.hpp>

#include <doctest/doctest.h>

#include <chrono>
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

} // namespace service_options_test
