// expect: (Kind = cart|never<cart>).*the kind is missing from UNDERSTUDY_MESSAGES_OF
// SPDX-License-Identifier: BSL-1.0
//
// On CAF 1.x, the long form names the kind that the macro does not list.

#include <understudy/named/short_form.hpp>

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct expire {};
  using messages = understudy::commands<expire>;
};

UNDERSTUDY_MESSAGES_OF(shop_messages, understudy::structures::mailboxes)

caf::behavior serve(caf::event_based_actor*, const understudy::structures::named<cart>& me) {
  return me.behavior([](cart::expire) {});
}

const auto carts = understudy::structures::kind<cart>(serve);
