// SPDX-License-Identifier: BSL-1.0
// The recipe for jobs in order, of docs/developing/structures.md.

#include <understudy/named.hpp>

#include "lone_node.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <iostream>
#include <map>
#include <mutex>
#include <string>

using namespace std::chrono_literals;
namespace structures = understudy::structures;

/// Records the order of the jobs, and how many of them overlap.
class warehouse {
public:
  /// The first attempt of step 1 fails, so a later step could overtake it.
  bool ship(int customer, int step) {
    std::unique_lock lock{mutex_};
    most_ = std::max(most_, ++running_);
    changed_.notify_all();
    changed_.wait_for(lock, 60s, [&] { return most_ > 1; });
    changed_.wait_for(lock, 10ms, [] { return false; }); // gives further jobs time to overlap
    --running_;
    if (steps_.try_emplace(customer).second)
      return false;
    steps_[customer] += ' ' + std::to_string(step);
    ++done_;
    changed_.notify_all();
    return true;
  }

  void print_after(int jobs) {
    std::unique_lock lock{mutex_};
    changed_.wait_for(lock, 120s, [&] { return done_ == jobs; });
    for (const auto& [customer, steps] : steps_)
      std::cout << "customer " << customer << ':' << steps << '\n';
    std::cout << "at most " << most_ << " jobs ran at once\n";
  }

private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<int, std::string> steps_;
  int running_ = 0, most_ = 0, done_ = 0;
};

struct shipper {
  static constexpr std::string_view kind_name = "shipper";
  struct job {
    int customer = 0;
    int step = 0;
  };
  using messages = understudy::commands<job>;
  using blocking = understudy::commands<job>;

  void handle(job what, const structures::named<shipper>& me, warehouse& store) {
    if (!store.ship(what.customer, what.step))
      me.retry_later(100ms);
  }
};

int main() {
  lone_node<structures::mailboxes> one;
  warehouse store;
  const auto host
      = structures::spawn_host(one.system, one.node, {structures::kind<shipper>(std::ref(store))})
            .value();
  const structures::named_client names{one.system, one.node};

  constexpr int shippers = 2;
  for (int step = 1; step <= 3; ++step)
    for (int customer = 1; customer <= 4; ++customer)
      names.send<shipper>(std::to_string(customer % shippers), shipper::job{customer, step}).wait();
  store.print_after(12);
}
