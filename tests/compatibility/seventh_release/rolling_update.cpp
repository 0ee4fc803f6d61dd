// SPDX-License-Identifier: BSL-1.0
//
// A new node replaces each node of a cluster while the cluster is in use, as in an update. An actor
// of the application receives the events.

#include <understudy/understudy.hpp>

#include <chrono>
#include <iostream>
#include <map>
#include <string>
#include <utility>
#include <vector>

struct tally {   // the business data
  struct count { // a command and its reply
    using reply = int;
    std::string what;
  };
  using commands = understudy::commands<count>;

  int apply(const count& c) { return ++counts[c.what]; }

  std::map<std::string, int> counts;
};
UNDERSTUDY_MESSAGES_OF(tally_messages, tally)

using node = understudy::node<tally>;

/// Reports new leaders. Any actor with a handler for `node_event` can receive events.
caf::behavior herald(caf::event_based_actor*) {
  return {[](const understudy::node_event& e) {
    if (e.what == understudy::node_event::kind::role_changed && e.role == understudy::role::leader)
      std::cout << e.leader_name << " leads\n";
  }};
}

int main() {
  using namespace std::chrono_literals;
  understudy::config config;
  caf::actor_system system{config};
  const caf::actor ears = system.spawn(herald);

  std::vector<node> nodes;
  const auto enter = [&](const std::string& name) {
    understudy::node_options options{.name = name, .found = nodes.empty()};
    options.seeds.assign(nodes.begin(), nodes.end());
    nodes.push_back(understudy::spawn_node<tally>(system, options).value());
    nodes.back().subscribe(ears);
    nodes.back().wait_until([](const auto& now) { return now.ready; }, 10s).value();
  };
  for (const auto* name : {"old 1", "old 2", "old 3"})
    enter(name);

  int uses = 0;
  const auto use = [&] { uses = nodes.back().submit(tally::count{"uses"}).get().value(); };
  for (const auto* name : {"new 1", "new 2", "new 3"}) {
    use();
    enter(name); // before the old node leaves, so that the new node can take its seat
    use();
    const auto gone = nodes.front().leave().get().value();
    if (gone.how != understudy::leave_outcome::left)
      return std::cerr << "the node did not leave in time: " << gone.detail << '\n', 1;
    nodes.erase(nodes.begin());
    use();
  }
  const auto healed = nodes.front().wait_until(
      [](const auto& now) { return now.voters.size() == 3 && now.members.size() == 3; }, 10s);
  std::cout << uses << " uses counted, " << healed.value().voters.size() << " new nodes vote\n";
  caf::anon_send_exit(ears, caf::exit_reason::user_shutdown);
}
