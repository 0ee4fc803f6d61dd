// expect: cart::expire.*has no handler
//
// `named::behavior` names the message whose handler is missing.

#include <understudy/named/named_self.hpp>

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct add {
    using reply = int;
  };
  struct expire {};
  using messages = understudy::commands<add, expire>;
};

UNDERSTUDY_MESSAGES_OF(cart_messages, cart)

caf::behavior serve(const understudy::structures::named<cart>& me) {
  return me.behavior([](cart::add) { return 1; });
}
