// SPDX-License-Identifier: BSL-1.0
#pragma once

// The rules of an order service. The state machine `shop` has what all orders share: the stock and
// the outgoing mail. Each order is a named actor, because it has a timer and calls a bank.

#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/queue.hpp>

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
  static constexpr std::uint32_t machine_version = 2;
  using self = structures::named<order>;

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
  using added = understudy::added_fields<2, &order::key>;

  [[nodiscard]] phase query(get_status) const { return status; }

  void handle(const open& what, const self& me) {
    goods = what;
    enter(phase::reserved, me);
  }

  /// Commits the key before the bank receives it. So a further `pay` never charges twice.
  phase handle(const pay& what, const self& me) {
    me.send(me.name(), collect{});
    if (status != phase::reserved)
      return status;
    card = what.card;
    payment = me.message_id().value;
    key = me.version() >= 2 ? me.message_key() : ""; // older hosts cannot read the added field
    return enter(phase::paying, me);
  }

  /// `charge` returns false for a declined card, and nothing without a reply.
  void handle(collect, const self& me, auto& charge) {
    if (status != phase::paying)
      return;
    if (const auto is_charged = charge(*this, key.empty() ? std::to_string(payment) : key))
      enter(*is_charged ? phase::paid : phase::reserved, me);
    else if (me.age() < 10min)
      static_cast<void>(me.retry_later(1s));
    else
      enter(phase::in_doubt, me); // its stock stays reserved, until a clerk has asked the bank
  }

  phase handle(cancel, const self& me) {
    return status == phase::reserved ? enter(phase::canceled, me) : status;
  }

  /// The timer, the mail and the returned stock commit together with the status.
  phase enter(phase next, const self& me) {
    next == phase::reserved ? me.set_timer("unpaid", cancel{}, 15min) : me.cancel_timer("unpaid");
    if (const std::string id{me.name()}; next == phase::paid)
      me.submit<mails>(structures::queue<>::push{"mail", "order " + id + " is paid"});
    if (next == phase::canceled)
      me.submit<stock>(counters::add{goods.article, goods.count});
    return status = next;
  }
};

struct shop : understudy::combined<shop, stock, placed, mails, actors> {
  static constexpr std::string_view service_name = "orders";
  using versions = understudy::version_table<understudy::raises_member<2, actors, 4>>;

  struct place {
    using reply = bool; ///< false: the id was used before, and nothing has changed
    std::string id = {};
    std::string article = {};
    int count = 1;
  };
  using commands = understudy::commands<place>;

  /// The reservation and the actor's first message commit together.
  static bool apply(const place& what, transaction& all) {
    if (what.id.empty() || what.count < 1)
      understudy::refuse("an order needs an id and a positive count");
    if (!all.apply<placed>(counters::add{.key = what.id, .most = 1}).done)
      return false;
    if (!all.apply<stock>(counters::add{.key = what.article, .by = -what.count, .least = 0}).done)
      understudy::refuse(what.article + " is out of stock");
    all.apply<actors>(structures::letter_to<order>(what.id, order::open{what.article, what.count}));
    return true;
  }
};

} // namespace orders

UNDERSTUDY_MESSAGES_OF(order_messages, orders::shop, orders::order)
