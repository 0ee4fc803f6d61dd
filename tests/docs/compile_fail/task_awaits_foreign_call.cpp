// expect: inside me.async_call
//
// A foreign awaitable would continue the handler in another thread.

#include <understudy/actors.hpp>

#include <coroutine>

understudy::task<int> pay() {
  co_await std::suspend_always{};
  co_return 0;
}
