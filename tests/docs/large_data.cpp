// SPDX-License-Identifier: BSL-1.0
//
// The state machine of docs/developing/state-machines.md.

#include <understudy/machine.hpp>
#include <understudy/understudy.hpp>

#include <string>

namespace large_data {

struct restock {
  using reply = int;
  std::string article = {};
  int count = 0;
};

struct inventory {
  using commands = understudy::commands<restock>;
  int apply(const restock& what) { return stock[what.article] += what.count; }

  understudy::cow_map<std::string, int> stock;
  inventory freeze() const { return *this; }
};

static_assert(understudy::freezable<inventory>);

} // namespace large_data
