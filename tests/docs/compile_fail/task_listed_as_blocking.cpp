// expect: remove its message from `blocking`
//
// A task runs in a thread of CAF, where it must not block.

#include <understudy/actors.hpp>

struct account {
  static constexpr std::string_view kind_name = "account";
  struct pay {};
  using messages = understudy::commands<pay>;
  using blocking = messages;

  understudy::task<bool> handle(pay) { co_return true; }
};

const auto kind = understudy::structures::kind<account>();
