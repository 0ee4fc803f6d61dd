// SPDX-License-Identifier: BSL-1.0
//
// A node with a directory is stopped, killed and restarted. It keeps its id and all data that it
// has confirmed.

#include <understudy/api/node_faults.hpp>
#include <understudy/understudy.hpp>

#include <stdlib.h>

#include <chrono>
#include <filesystem>
#include <iostream>
#include <string>

struct visits {
  struct visit {
    using reply = int;
    std::string who;
  };
  struct count {
    using reply = int;
  };
  using commands = understudy::commands<visit>;
  using queries = understudy::queries<count>;

  int apply(const visit&) { return ++total; }
  int query(const count&) const { return total; }

  int total = 0;
};
UNDERSTUDY_MESSAGES_OF(visits_messages, visits)

int main(int argc, char** argv) {
  using namespace std::chrono_literals;
  std::string directory
      = argc > 1 ? argv[1] : std::filesystem::temp_directory_path() / "understudy_XXXXXX";
  if (argc > 1)
    std::filesystem::create_directories(directory);
  else if (!::mkdtemp(directory.data()))
    return std::cerr << "cannot create a temporary directory\n", 1;

  understudy::config config;
  caf::actor_system system{config};
  for (const bool killed : {false, true, false}) {
    // The first start founds a cluster. Later starts ignore `found`, because the directory has
    // data.
    const auto node = understudy::spawn_node<visits>(
        system, {.name = "a", .found = true, .directory = directory, .rejoin = true});
    if (!node)
      return std::cerr << node.error() << '\n', 1;
    if (!node->wait_until([](const auto& now) { return now.ready; }, 10s))
      return std::cerr << "the node did not become ready in time\n", 1;
    const auto before = node->query(visits::count{}).get();
    const auto after = node->submit(visits::visit{"ada"}).get();
    if (!before || !after)
      return std::cerr << "the node did not reply\n", 1;
    std::cout << "found " << *before << " visits, now " << *after << '\n';

    if (killed)
      understudy::testing::crash(*node); // as kill -9 would
    node->stop().wait();
  }
  std::filesystem::remove_all(directory);
}
