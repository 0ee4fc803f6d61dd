// SPDX-License-Identifier: BSL-1.0
//
// A service with types that compilers spell differently, for the test `mixed_compilers`.

#include <understudy/named.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/map.hpp>

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <variant>

namespace structures = understudy::structures;

enum wrapping { none, paper, box }; // NOLINT(performance-enum-size)
enum class urgency : std::uint8_t { usual, express };

template <class Amount, int Digits> struct money {
  Amount cents = 0;
};

struct parcel {
  struct door {
    std::string street;
  };
  wrapping wrapped = paper;
  urgency speed = urgency::express;
  std::variant<door, money<long, 2>, std::array<char, 2>> target;
  std::optional<std::chrono::system_clock::time_point> due;
  std::chrono::milliseconds grace{};
};

struct cart {
  static constexpr std::string_view kind_name = "cart";

  struct add {
    using reply = int;
    std::string article;
  };
  using messages = understudy::commands<add>;

  int handle(const add& what, const structures::named<cart>&) { return ++items[what.article]; }

  std::unordered_map<std::string, int> items;
  parcel shipment;
};

struct carts : understudy::as_member<1, structures::mailboxes, 4> {};
struct parcels : understudy::as_member<2, structures::map<std::string, parcel>> {};

struct shop : understudy::combined<shop, carts, parcels> {
  using versions = understudy::service_version<1>;
};

UNDERSTUDY_MESSAGES_OF(shop_messages, shop, cart)

int main(int argc, char** argv) {
  return understudy::run_actors<shop, cart>(argc, argv, {.offers = {"cart/add"}});
}
