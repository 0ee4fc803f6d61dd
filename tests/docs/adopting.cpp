// SPDX-License-Identifier: BSL-1.0
//
// The last program of docs/developing/combining.md. It is compiled, and not run.

#include <understudy/named.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/topics.hpp>

#include <string_view>

namespace structures = understudy::structures;

/// Stands for the cart of the README.
struct cart {
  static constexpr std::string_view kind_name = "cart";

  struct add {};
  using messages = understudy::commands<add>;
  void handle(add, const structures::named<cart>&) { ++items; }

  int items = 0;
};

struct carts : understudy::adopted<structures::mailboxes> {};
struct news : understudy::as_member<2, structures::topics<>> {};

struct shop : understudy::combined<shop, carts, news> {
  using versions = understudy::service_version<2, understudy::adds_member<2, news>>;
};

int main(int argc, char** argv) {
  return understudy::run_actors<shop, cart>(argc, argv, {.offers = {"cart/add", "cart/count"}});
}
