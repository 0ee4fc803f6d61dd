// SPDX-License-Identifier: BSL-1.0
//
// The order service that has written the archives `orders-*`, in the style of release 0.11.0.
//
// It began before that release, so it names the versions of its structures, and it has a field from
// its first version. It also refuses with codes and throws, so that the archives have such results.

#include <understudy/coordination/queue_client.hpp>
#include <understudy/named.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/queue.hpp>

#include <httplib.h>

#include <functional>
#include <iostream>
#include <optional>
#include <syncstream>

namespace orders {

namespace structures = understudy::structures;
using namespace std::chrono_literals;

using counters = structures::counters<>;
struct stock : understudy::as_member<1, counters, 2> {};
struct placed : understudy::as_member<2, counters, 2> {}; ///< 1 for each id of an order
struct mails : understudy::as_member<3, structures::queue<>, 3> {};
struct actors : understudy::as_member<4, structures::mailboxes, 3> {};

enum class phase : std::uint8_t { unknown, reserved, paying, paid, canceled, in_doubt };

struct order {
  static constexpr std::string_view kind_name = "order";
  using self = structures::named<order>;
  /// Charges a card. Returns false for a declined card, and nothing without a reply.
  using bank = std::function<std::optional<bool>(const order&, const std::string& key)>;

  struct open {
    std::string article = {};
    int count = 0;
  };
  struct pay {
    using reply = phase;
    std::string card = {};
  };
  struct cancel {
    using reply = phase;
  };
  struct collect {}; ///< makes the order call the bank
  struct get_status {
    using reply = phase; ///< `reserved` after `paying`: the bank has declined the card
  };
  using messages = understudy::commands<open, pay, cancel, collect>;
  using blocking = understudy::commands<collect>;
  using queries = understudy::queries<get_status>;

  open goods = {};
  phase status = phase::unknown;
  std::string card = {};
  std::uint64_t payment = 0; ///< stands for `key` in a payment that has begun in version 1
  std::string key = {};      ///< the bank charges once for it
  using added = understudy::added_fields<2, understudy::may_drop, &order::key>;

  [[nodiscard]] phase query(get_status) const { return status; }

  void handle(const open& what, const self& me);
  phase handle(const pay& what, const self& me);
  void handle(collect, const self& me, const bank& charge);
  phase handle(cancel, const self& me);
  phase enter(phase next, const self& me);
};

struct shop : understudy::combined<shop, stock, placed, mails, actors> {
  static constexpr std::string_view service_name = "orders";
  using versions = understudy::service_version<5, understudy::raises_member<2, actors, 4>,
                                               understudy::one_version_from<5>>;

  struct place {
    using reply = bool; ///< false: the id was used before, and nothing has changed
    std::string id = {};
    std::string article = {};
    int count = 1;
  };
  using commands = understudy::commands<place>;

  static bool apply(const place& what, transaction& all);
};

} // namespace orders

UNDERSTUDY_MESSAGES_OF(order_messages, orders::shop, orders::order)

namespace orders {

void order::handle(const open& what, const self& me) {
  goods = what;
  enter(phase::reserved, me);
}

/// Commits the key before the bank receives it. So a further `pay` never charges twice.
phase order::handle(const pay& what, const self& me) {
  if (what.card.empty())
    understudy::refuse("a payment needs a card", "no_card");
  if (what.card == "broken")
    throw std::runtime_error{"the card is broken"};
  me.send(me.name(), collect{});
  if (status != phase::reserved)
    return status;
  card = what.card;
  payment = me.message_id().value;
  key = me.message_key();
  return enter(phase::paying, me);
}

void order::handle(collect, const self& me, const bank& charge) {
  if (status != phase::paying)
    return;
  if (const auto is_charged = charge(*this, key.empty() ? std::to_string(payment) : key))
    enter(*is_charged ? phase::paid : phase::reserved, me);
  else if (me.age() < 10min)
    static_cast<void>(me.retry_later(1s));
  else
    enter(phase::in_doubt, me); // its stock stays reserved, until a clerk has asked the bank
}

phase order::handle(cancel, const self& me) {
  return status == phase::reserved ? enter(phase::canceled, me) : status;
}

/// The timer, the mail and the returned stock commit together with the status.
phase order::enter(phase next, const self& me) {
  next == phase::reserved ? me.set_timer("unpaid", cancel{}, 15min) : me.cancel_timer("unpaid");
  if (const std::string id{me.name()}; next == phase::paid)
    me.submit<mails>(structures::queue<>::push{"mail", "order " + id + " is paid"});
  if (next == phase::canceled)
    me.submit<stock>(counters::add{goods.article, goods.count});
  return status = next;
}

/// The reservation and the actor's first message commit together.
bool shop::apply(const place& what, transaction& all) {
  if (what.id.empty() || what.count < 1)
    understudy::refuse("an order needs an id and a positive count");
  if (what.count > 1'000)
    understudy::refuse("an order has too many items", "too_many");
  if (!all.apply<placed>(counters::add{.key = what.id, .most = 1}).done)
    return false;
  if (!all.apply<stock>(counters::add{.key = what.article, .by = -what.count, .least = 0}).done)
    understudy::refuse(what.article + " is out of stock");
  all.apply<actors>(structures::letter_to<order>(what.id, order::open{what.article, what.count}));
  return true;
}

} // namespace orders

using namespace orders;

/// The bank replies with 200, or with 402 if it declines the card. Each item costs 250 cents.
std::optional<bool> post_charge(const std::string& url, const order& of, const std::string& key) {
  httplib::Client bank{url};
  bank.set_connection_timeout(3s);
  const httplib::Params form{{"card", of.card}, {"cents", std::to_string(of.goods.count * 250LL)}};
  const auto got = bank.Post("/charges", {{"Idempotency-Key", key}}, form);
  if (!got || (got->status != 200 && got->status != 402))
    return std::nullopt;
  return got->status == 200;
}

void send_mails(const std::stop_token& stop, const structures::queue_client<>& queue) {
  while (const auto job = queue.take({.keys = {"mail"}, .lease = 3s}, stop).get()) {
    std::osyncstream{std::cerr} << "mail " << job->id().value << ": " << job->payload() << '\n';
    job->acknowledge();
  }
}

int main(int argc, char** argv) {
  std::string bank = "http://127.0.0.1:8090";
  understudy::service_options options{.own = {{"bank", &bank, "URL of the payment service"}}};
  options.admin.api = understudy::describe<shop, order>();
  options.admin.offers = {"place", "stock.get", "order/pay", "order/cancel", "order/get_status"};
  const auto start = [&](understudy::service<shop>& here) {
    here.host<order>({.lease = 2s}, order::bank{std::bind_front(post_charge, bank)});
    const structures::queue_client queue{here.system(), here.node().member<mails>()};
    here.keep(std::jthread{send_mails, queue});
  };
  return understudy::run_service<shop>(argc, argv, start, options);
}
