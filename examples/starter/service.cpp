// SPDX-License-Identifier: BSL-1.0
//
// One node of the shop. --help lists its options.

#include "cart.hpp"

int main(int argc, char** argv) {
  return understudy::run_actors<shop, cart>(argc, argv, {.offers = {"cart/add", "cart/count"}});
}
