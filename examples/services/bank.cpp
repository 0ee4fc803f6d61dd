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
    template <class Archive> void serialize(Archive& archive) { archive(to, cents); }
  };
  struct deposit {
    std::int64_t id = 0;
    int cents = 0;
    template <class Archive> void serialize(Archive& archive) { archive(id, cents); }
  };
  using messages = us::commands<transfer, deposit>;

  int balance = 1'000;
  std::vector<std::int64_t> statement; ///< the newest transfers. Those that it sent are negative

  void book(std::int64_t id, int cents) {
    balance += cents;
    statement.push_back(id);
    if (statement.size() > 2'000)
      statement.erase(statement.begin());
  }
  template <class Archive> void serialize(Archive& archive) { archive(balance, statement); }
};

struct tick {};
UNDERSTUDY_MESSAGES_OF(bank_messages, st::mailboxes, account, tick)

/// The new balance and the deposit commit together, so a failure cannot separate them.
caf::behavior serve(caf::event_based_actor*, const st::named<account>& me) {
  const auto on_transfer = [me](const account::transfer& what) {
    if (what.cents <= 0 || what.cents > me.state().balance)
      us::refuse("the balance does not cover this amount");
    const auto id = static_cast<std::int64_t>(me.message_id().value);
    me.state().book(-id, -what.cents);
    me.send<account>(what.to, account::deposit{id, what.cents});
    return id;
  };
  return me.behavior(on_transfer,
                     [me](const account::deposit& what) { me.state().book(what.id, what.cents); });
}

caf::behavior customer(caf::event_based_actor* self, const st::named_client& names) {
  self->send(self, tick{});
  return {[=, dice = std::mt19937{std::random_device{}()}](tick) mutable {
    const auto any_account = [&] { return std::to_string(dice() % 50); };
    const account::transfer order{any_account(), static_cast<int>(1 + dice() % 100)};
    self->request(names.actor<account>(any_account()), 1min, order)
        .then([](std::int64_t id) { std::osyncstream{std::cerr} << "transfer " << id << '\n'; },
              [](const caf::error& why) {
                std::osyncstream{std::cerr} << us::as_failure(why) << '\n';
              });
    self->delayed_send(self, 20ms, tick{});
  }};
}

int main(int argc, char** argv) {
  return us::run_service<st::mailboxes>(argc, argv, [](us::service<st::mailboxes>& here) {
    auto& system = here.system();
    const auto accounts = st::kind<account>(serve);
    here.keep(st::spawn_host(system, here.node(), {accounts}, {.lease = 3s}).value());
    here.spawn(customer, st::named_client{system, here.node()});
  });
}
