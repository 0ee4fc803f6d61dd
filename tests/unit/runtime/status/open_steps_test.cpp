// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/status/open_steps.hpp>

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace open_steps_test {

using namespace understudy;

using texts = std::vector<std::string>;

TEST_CASE("an update lists the old members, and then each version to raise") {
  configuration in{.cluster = {1},
                   .members
                   = {{.id = {1}, .name = "a", .protocol_version = 12, .machine_version = 2},
                      {.id = {2}, .name = "b", .protocol_version = 11}},
                   .protocol_version = 11};
  CHECK(detail::update_steps(in) == texts{"update b", "use-protocol 12", "use-version 2"});
  in.members.pop_back();
  in.protocol_version = 12;
  CHECK(detail::update_steps(in) == texts{"use-version 2"});
  in.machine_version = 2;
  CHECK(detail::update_steps(in).empty());
}

TEST_CASE("a version of the kinds that all hosts know is a step of an update") {
  texts steps;
  detail::add_kinds_steps({{"carts", "mailboxes", "kinds_version", 1},
                           {"carts", "mailboxes", "kinds_version_of_hosts", 2},
                           {"tabs", "mailboxes", "kinds_version", 3},
                           {"tabs", "mailboxes", "kinds_version_of_hosts", 3}},
                          steps);
  CHECK(steps == texts{"raise-kinds 2 --member carts"});
}

TEST_CASE("a zone without a voter, and the pin of a voter, are unmet wishes") {
  node_status s;
  s.members = {{.id = {1}, .name = "a", .zone = "west"}, {.id = {2}, .zone = "east"}};
  s.voters = {{1}};
  s.leader = {1};
  s.leader_zone = "west";
  CHECK(detail::unmet_wishes(s).empty());
  s.leader_zone = "east";
  CHECK(detail::unmet_wishes(s).at(0).ends_with("has no voter"));
  s.leader_zone = "wets";
  s.members[0].pinned = true;
  CHECK(detail::unmet_wishes(s).at(0).ends_with("has no member"));
  CHECK(detail::unmet_wishes(s).at(1).starts_with("a is pinned"));
}

} // namespace open_steps_test
