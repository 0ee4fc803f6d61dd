// SPDX-License-Identifier: BSL-1.0
//
// The application decides which nodes may join its cluster, and which of them may vote.

#include <understudy/understudy.hpp>

#include <chrono>
#include <iostream>
#include <map>
#include <string>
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

/// Admits web servers as voters, and hosts for reports only as listeners, so that they cannot slow
/// down the group. Refuses all other nodes.
understudy::admission_ruling our_hosts(const understudy::member& newcomer,
                                       const understudy::configuration&) {
  using enum understudy::admission_verdict;
  if (newcomer.name.starts_with("web"))
    return {take_in};
  if (newcomer.name.starts_with("report"))
    return {as_listener};
  return {refuse, newcomer.name + " is not one of our hosts"};
}

int main() {
  using namespace std::chrono_literals;
  understudy::config config;
  caf::actor_system system{config};

  std::vector<node> nodes;
  const auto start = [&](const std::string& name) {
    understudy::node_options options{.name = name, .found = nodes.empty()};
    options.seeds.assign(nodes.begin(), nodes.end());
    options.monitor.admission = our_hosts; // on every node, because any node may lead
    nodes.push_back(understudy::spawn_node<tally>(system, options).value());
    return nodes.back();
  };
  for (const auto* name : {"web 1", "report 1", "web 2", "web 3"})
    start(name).wait_until([](const auto& now) { return now.ready; }, 10s).value();
  const auto whole = nodes.front().wait_until(
      [](const auto& now) { return now.voters.size() == 3 && now.plan_settled; }, 10s);
  for (const auto& m : whole.value().members)
    std::cout << m.name << " is a " << understudy::to_string(m.role) << '\n';

  const auto refused = start("laptop").wait_until(
      [](const auto& now) { return now.obstacle.code != understudy::errc::none; }, 10s);
  std::cout << refused.value().obstacle << '\n';
}
