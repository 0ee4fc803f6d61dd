// expect: cart::add.*must be const.*till::open.*must be const.*bill::sum.*must be const
// SPDX-License-Identifier: BSL-1.0
//
// `kind` names the missing `const`: in a handler, beside shared objects, and in the long form.

#include <understudy/named/short_form.hpp>

using understudy::structures::kind;
using understudy::structures::named;

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct add {};
  using messages = understudy::commands<add>;
  void handle(add, named<cart>&) {}
};

struct till {
  static constexpr std::string_view kind_name = "till";
  struct open {};
  using messages = understudy::commands<open>;
  void handle(open, named<till>&, int) {}
};

struct bill {
  static constexpr std::string_view kind_name = "bill";
  struct sum {};
  using messages = understudy::commands<sum>;
};

UNDERSTUDY_MESSAGES_OF(shop_messages, cart, till, bill)

caf::behavior serve(caf::event_based_actor*, named<bill>& me) {
  return me.behavior([](bill::sum) {});
}

const auto all = {kind<cart>(), kind<till>(7), kind<bill>(serve)};
