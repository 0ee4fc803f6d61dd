// expect: reset.*reply must not be void
//
// The macro explains a mistake before any use of the combined machine.

#include <understudy/api/machine_type_ids.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>

struct visits : understudy::as_member<1, understudy::structures::counters<>> {};

struct shop : understudy::combined<shop, visits> {
  struct reset {
    using reply = void;
  };
  using commands = understudy::commands<reset>;

  static void apply(const reset&, transaction&) {}
};

UNDERSTUDY_MESSAGES_OF(shop_messages, shop)
