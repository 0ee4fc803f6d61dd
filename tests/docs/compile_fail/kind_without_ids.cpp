// expect: (Kind = cart|never<cart>).*the kind is missing from UNDERSTUDY_MESSAGES_OF
// SPDX-License-Identifier: BSL-1.0
//
// On CAF 1.x, `kind` names the kind that the macro does not list.

#include <understudy/named/short_form.hpp>

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct expire {};
  using messages = understudy::commands<expire>;
  void handle(expire) {}
};

UNDERSTUDY_MESSAGES_OF(shop_messages, understudy::structures::mailboxes)

const auto carts = understudy::structures::kind<cart>();
