// expect: restock.*has no apply
//
// The state machine lacks `apply` for one of its commands.

#include <understudy/detail/base/machine/machine_check.hpp>

#include <map>
#include <string>

struct inventory {
  struct restock {
    using reply = int;
    std::string sku;
    template <class Archive> void serialize(Archive& archive) { archive(sku); }
  };
  using commands = understudy::commands<restock>;

  std::map<std::string, int> stock;
  template <class Archive> void serialize(Archive& archive) { archive(stock); }
};

int main() {
  return understudy::explain_machine<inventory>() ? 0 : 1;
}
