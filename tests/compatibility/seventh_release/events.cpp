// SPDX-License-Identifier: BSL-1.0
//
// A program follows the leader and the members through the fields of a node's events.

#include <understudy/understudy.hpp>

#include <chrono>
#include <iostream>
#include <string>
#include <vector>

struct tally {
  struct count {
    using reply = int;
  };
  using commands = understudy::commands<count>;

  int apply(const count&) { return ++total; }

  int total = 0;
};
UNDERSTUDY_MESSAGES_OF(tally_messages, tally)

int main() {
  using namespace std::chrono_literals;
  using kind = understudy::node_event::kind;
  std::vector<std::string> leaders;
  std::vector<understudy::event_member> members;
  bool leads = false;

  understudy::config config;
  caf::actor_system system{config};
  auto alpha = understudy::spawn_node<tally>(system, {.name = "alpha", .found = true}).value();
  understudy::node_options options{.name = "beta", .seeds = {alpha}};
  options.on_event = [&](const understudy::node_event& e) {
    if (e.what == kind::leader_changed && e.leader)
      leaders.push_back(e.leader_name);
    if (e.what == kind::roster_changed)
      members = e.members;
    leads = e.role == understudy::role::leader;
    std::cout << e.node_name << " (" << e.role << "): " << e << '\n';
  };
  auto beta = understudy::spawn_node<tally>(system, options).value();
  beta.wait_until([](const auto& now) { return now.ready; }, 10s).value();

  alpha.leave().get().value();
  beta.wait_until([](const auto& now) { return now.members.size() == 1; }, 10s).value();
  beta.stop().get(); // after this, `on_event` is not called any more
  const bool alone = members.size() == 1 && members[0].name == "beta" && members[0].votes;
  return leads && alone && leaders.front() == "alpha" && leaders.back() == "beta" ? 0 : 1;
}
