// expect: till.*kind has no serialize.*cart::add.*message has no serialize.*sum.*reply has no
//
// The macro explains each mistake in a kind, with the name of its type.

#include <understudy/api/machine_type_ids.hpp>

struct till {
  static constexpr std::string_view kind_name = "till";
  using messages = understudy::commands<>;
  till() = default;
  int cents = 0;
};

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct add {
    add() = default;
    int count = 0;
  };
  using messages = understudy::commands<add>;
};

struct bill {
  static constexpr std::string_view kind_name = "bill";
  struct sum {
    using reply = till;
  };
  using messages = understudy::commands<sum>;
};

UNDERSTUDY_MESSAGES_OF(till_messages, till)
UNDERSTUDY_MESSAGES_OF(cart_messages, cart)
UNDERSTUDY_MESSAGES_OF(bill_messages, bill)
