// expect: restock.*is listed twice
//
// A command that is listed twice.

#include <understudy/detail/base/machine/machine_check.hpp>

#include <map>
#include <string>

struct inventory {
  struct restock {
    using reply = int;
    std::string sku;
    template <class Archive> void serialize(Archive& archive) { archive(sku); }
  };
  using commands = understudy::commands<restock, restock>;

  int apply(const restock& c) { return ++stock[c.sku]; }

  std::map<std::string, int> stock;
  template <class Archive> void serialize(Archive& archive) { archive(stock); }
};

int main() {
  return understudy::explain_machine<inventory>() ? 0 : 1;
}
