// expect: using blocking
//
// A kind without blocking handlers cannot wait for a reply.

#include <understudy/named/named_self.hpp>

struct account {
  static constexpr std::string_view kind_name = "account";
  struct pay {};
  using messages = understudy::commands<pay>;

  bool handle(pay what, const understudy::structures::named<account>& me) {
    return me.request("other", what).has_value();
  }
};
