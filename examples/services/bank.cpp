// SPDX-License-Identifier: BSL-1.0
// Accounts that send each other money, as named actors. Stop or kill any one process:
//   bank --name a --listen 127.0.0.1:7001 --found
//   bank --name b --seed 127.0.0.1:7001
// Each process hosts some of the accounts, and orders transfers between all of them.

#include <understudy/named.hpp>
#include <understudy/service.hpp>

#include <iostream>
#include <random>
#include <syncstream>

using namespace std::chrono_literals;
namespace us = understudy;
namespace st = understudy::structures;

struct account {
  static constexpr std::string_view kind_name = "account";

  struct transfer {
    using reply = std::int64_t; ///< the id of the transfer
    std::string to;
    int cents = 0;
  };
  struct deposit {
    std::int64_t id = 0;
    int cents = 0;
  };
  using messages = us::commands<transfer, deposit>;

  /// The new balance and the deposit commit together, so a failure cannot separate them.
  std::int64_t handle(const transfer& what, const st::named<account>& me) {
    if (what.cents <= 0 || what.cents > balance)
      us::refuse("the balance does not cover this amount");
    const auto id = static_cast<std::int64_t>(me.message_id().value);
    book(-id, -what.cents);
    me.send(what.to, deposit{id, what.cents});
    return id;
  }
  void handle(const deposit& what) { book(what.id, what.cents); }

  int balance = 1'000;
  std::vector<std::int64_t> statement; ///< the newest transfers. Those that it sent are negative

  void book(std::int64_t id, int cents) {
    balance += cents;
    statement.push_back(id);
    if (statement.size() > 2'000)
      statement.erase(statement.begin());
  }
};

struct tick {};
UNDERSTUDY_MESSAGES_OF(bank_messages, st::mailboxes, account, tick)

caf::behavior customer(caf::event_based_actor* self, const st::named_client& names) {
  us::send_to_self(self, 0s, tick{});
  return {[=, dice = std::mt19937{std::random_device{}()}](tick) mutable {
    const auto any_account = [&] { return std::to_string(dice() % 50); };
    const account::transfer order{any_account(), static_cast<int>(1 + dice() % 100)};
    us::ask(self, names.actor<account>(any_account()), 1min, order)
        .then([](std::int64_t id) { std::osyncstream{std::cerr} << "transfer " << id << '\n'; },
              [](const caf::error& why) {
                std::osyncstream{std::cerr} << us::as_failure(why) << '\n';
              });
    us::send_to_self(self, 20ms, tick{});
  }};
}

int main(int argc, char** argv) {
  return us::run_service<st::mailboxes>(argc, argv, [](us::service<st::mailboxes>& here) {
    here.host<account>({.lease = 3s});
    here.spawn(customer, st::named_client{here.system(), here.node()});
  });
}
