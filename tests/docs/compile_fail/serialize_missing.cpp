// expect: restock.*has no serialize
//
// A command that cannot be sent.

#include <understudy/detail/base/machine/machine_check.hpp>

#include <map>
#include <string>

struct inventory {
  struct restock {
    using reply = int;
    restock() = default;
    std::string sku;
  };
  using commands = understudy::commands<restock>;

  int apply(const restock& c) { return ++stock[c.sku]; }

  std::map<std::string, int> stock;
  template <class Archive> void serialize(Archive& archive) { archive(stock); }
};

int main() {
  return understudy::explain_machine<inventory>() ? 0 : 1;
}
