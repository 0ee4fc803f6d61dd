// SPDX-License-Identifier: BSL-1.0
//
// A service whose transfers await accounts, which the script `waits` loads.

#include <understudy/actors.hpp>

#include <atomic>
#include <chrono>
#include <string>
#include <string_view>
#include <vector>

using understudy::structures::named;
using namespace std::chrono_literals;

std::atomic<int> waiting = 0; ///< transfers in this process

struct account {
  static constexpr std::string_view kind_name = "account";
  struct withdraw {};
  struct hold {
    int seconds = 0;
  };
  struct count_waiting {};
  using messages = understudy::commands<withdraw, hold>;
  using queries = understudy::queries<count_waiting>;

  int handle(withdraw) { return ++paid; }
  static void handle(hold what, const named<account>& me) {
    if (me.age() < what.seconds * 1s)
      me.retry_later(1s);
  }
  [[nodiscard]] int query(count_waiting) const { return waiting; }

  int paid = 0;
};

struct transfer {
  static constexpr std::string_view kind_name = "transfer";
  /// Asks the accounts `from-0`, `from-1`, and so on.
  struct start {
    std::string from;
    int requests = 1;
    bool at_once = false;
  };
  /// Starts so many transfers.
  struct spread {
    start what;
    int count = 0;
  };
  using messages = understudy::commands<start, spread>;

  static understudy::task<int> handle(const start& what, const named<transfer>& me) {
    ++waiting;
    std::vector<understudy::pending<understudy::expected<int>>> open;
    int sum = 0;
    for (int i = 0; i < what.requests; ++i) {
      auto one
          = me.async_request<account>(what.from + '-' + std::to_string(i), account::withdraw{});
      if (what.at_once)
        open.push_back(one);
      else
        sum += (co_await one).value();
    }
    for (const auto& one : open)
      sum += (co_await one).value();
    --waiting;
    co_return sum;
  }

  static void handle(spread all, const named<transfer>& me) {
    for (int sent = 0; sent < 99 && all.count > 0; ++sent)
      me.send(std::to_string(all.count--), all.what);
    if (all.count > 0)
      me.send(me.name(), all);
  }
};

int main(int argc, char** argv) {
  return understudy::run_actors<account, transfer>(
      argc, argv,
      {.offers = {"account/hold", "account/count_waiting", "transfer/start", "transfer/spread"}});
}
