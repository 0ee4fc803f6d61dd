// expect: restock.*has no reply
//
// A command without a reply, where a node is started.

#include <understudy/node.hpp>

#include <map>
#include <string>

struct inventory {
  struct restock {
    std::string sku;
    template <class Archive> void serialize(Archive& archive) { archive(sku); }
  };
  using commands = understudy::commands<restock>;

  int apply(const restock& c) { return ++stock[c.sku]; }

  std::map<std::string, int> stock;
  template <class Archive> void serialize(Archive& archive) { archive(stock); }
};

int main() {
  caf::actor_system_config config;
  caf::actor_system system{config};
  auto node = understudy::spawn_node<inventory>(system, {.found = true});
}
