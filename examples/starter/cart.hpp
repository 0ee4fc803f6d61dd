// SPDX-License-Identifier: BSL-1.0
#pragma once

// A shopping cart for each guest.

#include <understudy/actors.hpp>

#include "shop.hpp"

using namespace std::chrono_literals;

struct cart {
  static constexpr std::string_view kind_name = "cart";

  struct add {
    std::string article;
  };
  struct expire {};
  using messages = understudy::commands<add, expire>;

  int handle(const add& what, const structures::named<cart>& me) {
    me.set_timer("idle", expire{}, 24h);
    return ++items[what.article];
  }
  void handle(expire, const structures::named<cart>& me) { me.erase(); }

  struct count {};
  using queries = understudy::queries<count>;
  [[nodiscard]] std::size_t query(count) const { return items.size(); }

  std::map<std::string, int> items;
};
