// expect: cart::label.*type that owns its data
// SPDX-License-Identifier: BSL-1.0
//
// A reply has the type that its handler returns, so that type must be stored.

#include <understudy/actors.hpp>

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct label {};
  using messages = understudy::commands<label>;
  static std::string_view handle(label) { return "tea"; }
};

int main(int argc, char** argv) {
  return understudy::run_actors<cart>(argc, argv);
}
