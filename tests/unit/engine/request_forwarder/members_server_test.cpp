// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/request_forwarder/members_server.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace members_server_test {

using namespace understudy;

namespace {

placed_configuration placed(std::uint64_t index, std::vector<member> members) {
  return {{index},
          std::make_shared<const configuration>(
              configuration{.cluster = {77}, .members = std::move(members)})};
}

std::vector<letter> flushed(members_server& server) {
  outbox out;
  server.flush(out);
  return std::move(out.letters);
}

} // namespace

TEST_CASE("a client with a missing, older or foreign configuration gets an immediate reply") {
  members_server server;
  server.update(placed(5, {{.id = {1}, .address = "x"}, {.id = {2}, .status = standing::evicted}}));
  server.ask({10}, {});
  server.ask({11}, {{77}, {4}});
  server.ask({12}, {{78}, {9}});
  server.ask({13}, {{77}, {5}});
  const auto told = flushed(server);
  REQUIRE(told.size() == 3);
  const auto& all = told[0].what.get<members_reply>();
  CHECK(all.cluster == cluster_id{77});
  CHECK(all.index == log_index{5});
  CHECK(all.members == std::vector<member_place>{{{1}, "x"}, {{2}, ""}});
  CHECK(server.waiting() == 1);
}

TEST_CASE("an up-to-date client waits for the next configuration, and gets one reply") {
  members_server server;
  server.ask({10}, {});
  CHECK(flushed(server).empty()); // not in a cluster yet
  server.update(placed(5, {{.id = {1}}}));
  CHECK(flushed(server).size() == 1);
  server.ask({10}, {{77}, {5}});
  server.ask({11}, {{77}, {5}});
  server.ask({10}, {{77}, {5}}); // a repeated request
  server.forget({11});
  CHECK(flushed(server).empty());
  server.update(placed(5, {{.id = {1}}}));
  CHECK(flushed(server).empty()); // the configuration is unchanged
  server.update(placed(6, {{.id = {1}}, {.id = {2}}}));
  const auto told = flushed(server);
  REQUIRE(told.size() == 1);
  CHECK(told[0].to == member_id{10});
  CHECK(flushed(server).empty());
}

TEST_CASE("the number of waiting requests is limited, but a newer list is always sent") {
  members_server server;
  server.update(placed(5, {{.id = {1}}}));
  for (std::uint64_t i = 0; i < members_server::askers_max + 10; ++i)
    server.ask({100 + i}, {{77}, {5}});
  CHECK(server.waiting() == members_server::askers_max);
  server.ask({1}, {});
  CHECK(flushed(server).size() == 1);
  CHECK(server.waiting() == members_server::askers_max);
}

} // namespace members_server_test
