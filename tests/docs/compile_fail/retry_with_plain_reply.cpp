// expect: needs_the_return_type_caf_result
// SPDX-License-Identifier: BSL-1.0
//
// A handler that returns the result of `retry_later` needs the return type `caf::result`.

#include <understudy/named/named_self.hpp>

struct invoice {
  static constexpr std::string_view kind_name = "invoice";
  struct pay {
    using reply = int;
  };
  using messages = understudy::commands<pay>;

  static int handle(pay, const understudy::structures::named<invoice>& me) {
    return me.retry_later(std::chrono::seconds{5});
  }
};
