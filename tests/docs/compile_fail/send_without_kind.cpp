// expect: name the receiver's kind
// SPDX-License-Identifier: BSL-1.0
//
// Without a kind, `me.send` addresses the handler's own kind.

#include <understudy/named/named_self.hpp>

struct stock {
  static constexpr std::string_view kind_name = "stock";
  struct reserve {};
  using messages = understudy::commands<reserve>;
};

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct order {};
  using messages = understudy::commands<order>;

  static void handle(order, const understudy::structures::named<cart>& me) {
    me.send("tea", stock::reserve{});
  }
};
