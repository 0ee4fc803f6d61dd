// expect: cart::add.*other shared objects than the host has
// SPDX-License-Identifier: BSL-1.0
//
// A handler takes an object that `run_actors` did not get.

#include <understudy/actors.hpp>

struct prices {};

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct add {};
  using messages = understudy::commands<add>;
  static int handle(add, const understudy::structures::named<cart>&, const prices&) { return 1; }
};

int main(int argc, char** argv) {
  return understudy::run_actors<cart>(argc, argv);
}
