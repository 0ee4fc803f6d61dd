// expect: restock.*reply must not be void
//
// A command whose reply is void.

#include <understudy/detail/base/machine/machine_check.hpp>

#include <map>
#include <string>

struct inventory {
  struct restock {
    using reply = void;
    std::string sku;
    template <class Archive> void serialize(Archive& archive) { archive(sku); }
  };
  using commands = understudy::commands<restock>;

  int apply(const restock& c) { return ++stock[c.sku]; }

  std::map<std::string, int> stock;
  template <class Archive> void serialize(Archive& archive) { archive(stock); }
};

int main() {
  return understudy::explain_machine<inventory>() ? 0 : 1;
}
