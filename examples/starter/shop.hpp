// SPDX-License-Identifier: BSL-1.0
#pragma once

// The replicated data: a shopping cart for each guest of a shop.

#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>

using namespace std::chrono_literals;
namespace structures = understudy::structures;

struct carts : understudy::as_member<1, structures::mailboxes> {};

struct shop : understudy::combined<shop, carts> {
  using versions = understudy::service_version<1>;
  static constexpr std::string_view service_name = "shop"; // never change it after a release
};

struct cart {
  static constexpr std::string_view kind_name = "cart";

  struct add {
    using reply = int;
    std::string article;
  };
  struct expire {}; // has no reply
  using messages = understudy::commands<add, expire>;

  int handle(const add& what, const structures::named<cart>& me) {
    me.set_timer("idle", expire{}, 24h);
    return ++items[what.article];
  }
  void handle(expire, const structures::named<cart>& me) { me.erase(); }

  struct count {
    using reply = std::size_t;
  };
  using queries = understudy::queries<count>;
  [[nodiscard]] std::size_t query(count) const { return items.size(); }

  std::map<std::string, int> items;
};

UNDERSTUDY_MESSAGES_OF(shop_messages, shop, cart)
