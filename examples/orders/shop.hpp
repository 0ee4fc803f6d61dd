// SPDX-License-Identifier: BSL-1.0
#pragma once

// The rules of an order service. The state machine `shop` has what all orders share: the stock and
// the outgoing mail. Each order is a named actor, because it has a timer and calls a bank.

#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/queue.hpp>

#include <functional>
#include <optional>
#include <string>

namespace orders {

namespace structures = understudy::structures;
using namespace std::chrono_literals;

enum class phase : std::uint8_t { unknown, reserved, paying, paid, canceled, in_doubt };

struct order {
  static constexpr std::string_view kind_name = "order";
  static constexpr std::uint32_t machine_version = 2;

  struct open {
    std::string article = {};
    int count = 0;
    template <class Archive> void serialize(Archive& archive) { archive(article, count); }
  };
  struct pay {
    using reply = phase;
    std::string card = {};
    template <class Archive> void serialize(Archive& archive) { archive(card); }
  };
  struct cancel {
    using reply = phase;
  };
  struct collect {}; ///< makes the order call the bank
  using messages = understudy::commands<open, pay, cancel, collect>;

  struct get_status {
    using reply = phase; ///< `reserved` after `paying`: the bank has declined the card
  };
  using queries = understudy::queries<get_status>;
  [[nodiscard]] phase query(get_status) const { return status; }

  open goods = {};
  phase status = phase::unknown;
  std::string card = {};
  std::uint64_t payment = 0; ///< the key of a payment that has begun in version 1
  std::string key = {};
  template <class Archive> void serialize(Archive& to) {
    to(goods, status, card, payment, understudy::added_in<2>(key));
  }

  /// The bank charges once for this key.
  [[nodiscard]] std::string payment_key() const {
    return key.empty() ? std::to_string(payment) : key;
  }
};

using counters = structures::counters<>;
struct stock : understudy::as_member<1, counters, 2> {};
struct placed : understudy::as_member<2, counters, 2> {}; ///< 1 for each id of an order
struct mails : understudy::as_member<3, structures::queue<>, 3> {};
struct actors : understudy::as_member<4, structures::mailboxes, 3> {};

struct shop : understudy::combined<shop, stock, placed, mails, actors> {
  static constexpr std::string_view service_name = "orders";
  static constexpr std::uint32_t machine_version = 2;
  using versions = understudy::version_table<understudy::raises_member<2, actors, 4>>;

  struct place {
    using reply = bool; ///< false: the id was used before, and nothing has changed
    std::string id = {};
    std::string article = {};
    int count = 1;
    template <class Archive> void serialize(Archive& archive) { archive(id, article, count); }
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

namespace orders {

/// Charges an order, and may block. Returns false for a declined card, and nothing without a reply.
using bank_call = std::function<std::optional<bool>(const order&)>;

/// The timer, the mail and the returned stock commit together with the status.
inline phase enter(const structures::named<order>& me, phase next) {
  if (next == phase::reserved)
    me.set_timer("unpaid", order::cancel{}, 15min);
  else
    me.cancel_timer("unpaid");
  if (next == phase::paid)
    me.submit<mails>(
        structures::queue<>::push{"mail", "order " + std::string{me.name()} + " is paid"});
  if (next == phase::canceled)
    me.submit<stock>(counters::add{me.state().goods.article, me.state().goods.count});
  return me.state().status = next;
}

inline structures::hosted_kind order_kind(const bank_call& charge) {
  return structures::kind<order>([=](caf::event_based_actor*, const structures::named<order>& me) {
    const auto on_open = [=](const order::open& what) {
      me.state().goods = what;
      enter(me, phase::reserved);
    };
    // Commits the key before the bank receives it. Even if `collect` is set aside after the charge,
    // a further `pay` then uses the same key, and the order cannot be canceled.
    const auto on_pay = [=](const order::pay& what) {
      if (me.state().status == phase::reserved) {
        me.state().card = what.card;
        if (me.version() >= 2)
          me.state().key = me.message_key();
        else // the hosts of version 1 cannot read the added field
          me.state().payment = me.message_id().value;
        enter(me, phase::paying);
      }
      me.send(me.name(), order::collect{});
      return me.state().status;
    };
    const auto on_collect = [=](order::collect) {
      if (me.state().status != phase::paying)
        return;
      if (const auto is_charged = charge(me.state()))
        enter(me, *is_charged ? phase::paid : phase::reserved);
      else if (me.age() < 10min)
        static_cast<void>(me.retry_later(1s));
      else
        enter(me, phase::in_doubt); // its stock stays reserved, until a clerk has asked the bank
    };
    const auto on_cancel = [=](order::cancel) {
      return me.state().status == phase::reserved ? enter(me, phase::canceled) : me.state().status;
    };
    return me.behavior(on_open, on_pay, structures::blocking(on_collect), on_cancel);
  });
}

} // namespace orders
