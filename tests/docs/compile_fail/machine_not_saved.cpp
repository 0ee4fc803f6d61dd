// expect: the state machine has no serialize
//
// A machine of which no snapshot can be written.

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

  int apply(const restock& c) { return ++stock[c.sku]; }

private:
  std::map<std::string, int> stock;
};

int main() {
  return understudy::explain_machine<inventory>() ? 0 : 1;
}
