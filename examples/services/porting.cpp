// SPDX-License-Identifier: BSL-1.0
//
// An ordinary actor, and the same actor as a named actor that outlives its node.

#include <understudy/api/node_faults.hpp>
#include <understudy/named.hpp>
#include <understudy/understudy.hpp>

#include <chrono>
#include <iostream>
#include <set>
#include <string>
#include <string_view>
#include <vector>

using namespace std::chrono_literals;
namespace structures = understudy::structures;

struct join {
  using reply = int; // the number of players
  std::string player;
};
struct close_room {};

// -- before ---------------------------------------------------------------------------------------

struct plain_room : caf::event_based_actor {
  using event_based_actor::event_based_actor;

  caf::behavior make_behavior() override {
    return {[this](const ::join& what) {
              players.insert(what.player);
              return static_cast<int>(players.size());
            },
            [this](close_room) { quit(); }};
  }

  std::set<std::string> players;
};

// -- after ----------------------------------------------------------------------------------------

struct room {
  static constexpr std::string_view kind_name = "room";
  using messages = understudy::commands<join, close_room>;

  int handle(const join& what) {
    players.insert(what.player);
    return static_cast<int>(players.size());
  }
  void handle(close_room, const structures::named<room>& me) { me.erase(); }

  std::set<std::string> players;
};

UNDERSTUDY_MESSAGES_OF(lobby_messages, structures::mailboxes, room)

/// Takes the handle of either form.
template <class Room> int enter(caf::actor_system& system, const Room& to, const char* player) {
  const caf::scoped_actor self{system};
  int players = 0;
  understudy::ask(self, to, 1min, join{player})
      .receive([&](int count) { players = count; },
               [](const caf::error& why) { std::cerr << understudy::as_failure(why) << '\n'; });
  std::cout << player << " is player " << players << '\n';
  return players;
}

using lobby_node = understudy::node<structures::mailboxes>;

/// The fourth node replaces a lost voter. Until then, three in-memory voters hold back each message
/// that may have caused that loss.
std::vector<lobby_node> start_nodes(caf::actor_system& system) {
  std::vector<lobby_node> nodes;
  for (const char* name : {"a", "b", "c", "d"}) {
    understudy::node_options options{.name = name, .found = nodes.empty()};
    if (!nodes.empty())
      options.seeds = {nodes[0]};
    nodes.push_back(understudy::spawn_node<structures::mailboxes>(system, options).value());
  }
  const auto is_complete = [](const auto& now) { return now.voters.size() == 3 && !now.changing; };
  for (const auto& one : nodes)
    one.wait_until(is_complete, 1min).value();
  return nodes;
}

int main() {
  understudy::config config;
  caf::actor_system system{config};
  if (enter(system, system.spawn<plain_room>(), "ann") != 1)
    return 1;

  const auto nodes = start_nodes(system);
  const auto host_at = [&](const lobby_node& node) {
    return structures::spawn_host(system, node, {structures::kind<room>()}, {.lease = 2s}).value();
  };
  const auto blue = structures::named_client{system, nodes[2]}.actor<room>("blue");

  const auto first_host = host_at(nodes[0]);
  enter(system, blue, "ann");

  understudy::testing::crash(nodes[0]);
  const auto second_host = host_at(nodes[1]);
  return enter(system, blue, "bob") == 2 ? 0 : 1;
}
