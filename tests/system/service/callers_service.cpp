// SPDX-License-Identifier: BSL-1.0
//
// The service of the tests `callers_service` and `topics`. Each booking changes an account, queues
// a job, and publishes an event.

#include <understudy/named.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/queue.hpp>
#include <understudy/structures/topics.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace structures = understudy::structures;
using namespace std::chrono_literals;

struct account {
  static constexpr std::string_view kind_name = "account";

  struct book {
    using reply = int; ///< the new balance
    std::string event;
    int cents = 1;
    template <class Archive> void serialize(Archive& archive) { archive(event, cents); }
  };
  struct stall {
    std::int64_t since_ns = std::chrono::steady_clock::now().time_since_epoch().count();
    template <class Archive> void serialize(Archive& archive) { archive(since_ns); }
  };
  using messages = understudy::commands<book, stall>;

  struct get_balance {
    using reply = int;
    int unit = 1;
    template <class Archive> void serialize(Archive& archive) { archive(unit); }
  };
  using queries = understudy::queries<get_balance>;

  [[nodiscard]] int query(const get_balance& what) const {
    if (what.unit < 1)
      understudy::refuse("the unit must be positive");
    return balance / what.unit;
  }

  int balance = 0;
  template <class Archive> void serialize(Archive& archive) { archive(balance); }
};

struct jobs : understudy::as_member<1, structures::queue<>, 3> {};
struct accounts : understudy::as_member<2, structures::mailboxes, 5> {};
struct news : understudy::as_member<3, structures::topics<>> {};

struct bank : understudy::combined<bank, jobs, accounts, news> {
  struct publish {
    using reply = structures::mail::message_number;
    std::string to;
    template <class Archive> void serialize(Archive& archive) { archive(to); }
  };
  using commands = understudy::commands<publish>;

  static publish::reply apply(const publish& what, transaction& all) {
    return all.apply<accounts>(structures::letter_to<account>(what.to, account::book{}));
  }
};

UNDERSTUDY_MESSAGES_OF(bank_messages, bank, account)

caf::behavior serve(caf::event_based_actor*, const structures::named<account>& me) {
  const auto on_book = [me](const account::book& what) {
    if (me.state().balance + what.cents < 0)
      understudy::refuse("the balance is " + std::to_string(me.state().balance));
    me.submit<jobs>(structures::queue<>::push{"booked", what.event});
    me.submit<news>(structures::topics<>::publish{"account/" + std::string{me.name()}, what.event});
    return me.state().balance += what.cents;
  };
  return me.behavior(on_book, [me](account::stall) { static_cast<void>(me.retry_later(1h)); });
}

int main(int argc, char** argv) {
  const auto start = [](understudy::service<bank>& here) {
    const auto kind = structures::kind<account>(serve);
    here.keep(
        structures::spawn_host(here.system(), here.node().member<accounts>(), {kind}).value());
    const auto stream = here.topic_streamer<news>();
    const auto follow = [stream](const auto& asked, const understudy::web::http_reply& reply) {
      if (asked.parameter("ticket") != "of-acme") // look up a ticket or a cookie here
        return reply({.status = 403, .body = "{}"});
      stream("acme/" + asked.path.substr(6), asked, reply);
    };
    here.route("GET", "/mine/*", follow, {.checks_callers = true});
    const auto inbox = [stream](const auto& asked, const understudy::web::http_reply& reply) {
      if (asked.header("Cookie") != "user=ann")
        return reply(understudy::web::failure_response({understudy::errc::overloaded}));
      stream({"account/ann", "all"}, asked, reply);
    };
    here.route("GET", "/inbox", inbox, {.checks_callers = true, .takes_cookies = true});
  };
  understudy::service_options options;
  options.admin.api = understudy::describe<bank, account>();
  options.admin.offers = {"publish",         "jobs.list",           "account/book",
                          "account/stall",   "account/get_balance", "/topics/account/*",
                          "news:/topics/all"};
  return understudy::run_service<bank>(argc, argv, start, options);
}
