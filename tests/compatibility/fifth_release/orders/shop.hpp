// SPDX-License-Identifier: BSL-1.0
#pragma once

// The rules of an order service. The state machine `shop` has what all orders share: the stock and
// the outgoing mail. Each order is a named actor, because it has a timer and calls a bank.

#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/queue.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace orders {

namespace structures = understudy::structures;
using namespace std::chrono_literals;

enum class phase : std::uint8_t { unknown, reserved, paying, paid, canceled, in_doubt };

struct order {
  static constexpr std::string_view kind_name = "order";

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
  struct get_status {
    using reply = phase; ///< `reserved` after `pay`: the bank has declined the card
  };
  struct collect {}; ///< makes the order call the bank
  struct report {};  ///< makes the order report its end to the shop
  using messages = understudy::commands<open, pay, cancel, get_status, collect, report>;

  open goods = {};
  phase status = phase::unknown;
  std::string card = {};
  std::uint64_t payment = 0; ///< the key under which the bank knows the newest charge
  template <class Archive> void serialize(Archive& archive) {
    archive(goods, status, card, payment);
  }
};

using counters = structures::counters<>;
struct stock : understudy::as_member<1, counters, 2> {};
struct steps : understudy::as_member<2, counters, 2> {}; ///< by order. 1: placed, 2: closed
struct mails : understudy::as_member<3, structures::queue<>, 3> {};
struct actors : understudy::as_member<4, structures::mailboxes, 2> {};

struct shop : understudy::combined<shop, stock, steps, mails, actors> {
  struct place {
    using reply = bool; ///< false: the id was used before, and nothing has changed
    std::string id = {};
    std::string article = {};
    int count = 1;
    template <class Archive> void serialize(Archive& archive) { archive(id, article, count); }
  };
  struct close {
    using reply = bool;
    place placed = {};
    bool is_paid = false;
    template <class Archive> void serialize(Archive& archive) { archive(placed, is_paid); }
  };
  using commands = understudy::commands<place, close>;

  /// The reservation and the actor's first message commit together.
  static bool apply(const place& what, transaction& all) {
    if (what.id.empty() || what.count < 1)
      understudy::refuse("an order needs an id and a positive count");
    if (!takes_step(all, what.id, 1))
      return false;
    if (!all.apply<stock>(counters::add{.key = what.article, .by = -what.count, .least = 0}).done)
      understudy::refuse(what.article + " is out of stock");
    all.apply<actors>(structures::letter_to<order>(what.id, order::open{what.article, what.count}));
    return true;
  }

  static bool apply(const close& what, transaction& all) {
    const auto& [id, article, count] = what.placed;
    if (!takes_step(all, id, 2))
      return false;
    if (what.is_paid)
      all.apply<mails>(structures::queue<>::push{"mail", "order " + id + " is paid"});
    else
      all.apply<stock>(counters::add{article, count});
    return true;
  }

  /// Returns true only once for each step. So customers and handlers may repeat their commands.
  static bool takes_step(transaction& all, const std::string& id, int step) {
    return all.apply<steps>(counters::add{.key = id, .least = step, .most = step}).done;
  }
};

/// A request to the bank, which replies false if it declines the card.
struct charge {
  std::uint64_t key = 0; ///< the bank charges once for each key; 0: it charges for each request
  std::string card = {};
  std::int64_t cents = 0;
};

} // namespace orders

UNDERSTUDY_MESSAGES_OF(order_messages, orders::shop, orders::order, orders::charge)

namespace orders {

inline constexpr std::int64_t cents_per_item = 250;

inline void enter(const structures::named<order>& me, phase next) {
  me.state().status = next;
  if (next == phase::reserved)
    me.set_timer("unpaid", order::cancel{}, 15min);
  else
    me.cancel_timer("unpaid");
  if (next == phase::paid || next == phase::canceled)
    me.send(me.name(), order::report{});
}

/// Commits the key before the bank receives it. Even if `collect` is set aside after the charge, a
/// repeated `pay` then uses the same key, and the order cannot be canceled.
inline phase pay(const structures::named<order>& me, const order::pay& what) {
  if (me.state().status == phase::reserved) {
    me.state().card = what.card;
    me.state().payment = me.message_id().value;
    enter(me, phase::paying);
  }
  if (me.state().status == phase::paying)
    me.send(me.name(), order::collect{});
  return me.state().status;
}

inline caf::result<void> collect(caf::event_based_actor* self, const structures::named<order>& me,
                                 const caf::actor& bank) {
  const auto& own = me.state();
  if (own.status != phase::paying)
    return caf::unit;
  auto done = self->make_response_promise();
  const auto on_reply = [=](bool is_charged) mutable {
    enter(me, is_charged ? phase::paid : phase::reserved);
    done.deliver(caf::unit);
  };
  const auto on_error = [=](const caf::error&) mutable {
    if (me.age() < 10min) {
      done.deliver(me.retry_later(1s));
    } else {
      enter(me, phase::in_doubt); // its stock stays reserved, until a clerk has asked the bank
      done.deliver(caf::unit);
    }
  };
  self->request(bank, 10s, charge{own.payment, own.card, own.goods.count * cents_per_item})
      .then(on_reply, on_error);
  return done;
}

/// The service passes its node and a client of the bank. The test passes its bench and a mock.
inline structures::hosted_kind order_kind(const understudy::machine_actor<shop>& data,
                                          const caf::actor& bank) {
  const auto serve = [=](caf::event_based_actor* self, const structures::named<order>& me) {
    const auto on_open = [=](const order::open& what) {
      me.state().goods = what;
      enter(me, phase::reserved);
    };
    const auto on_pay = [=](const order::pay& what) { return pay(me, what); };
    const auto on_collect = [=](order::collect) { return collect(self, me, bank); };
    const auto on_get_status = [=](order::get_status) { return me.state().status; };
    const auto on_cancel = [=](order::cancel) {
      if (me.state().status == phase::reserved)
        enter(me, phase::canceled);
      return me.state().status;
    };
    const auto on_report = [=](order::report) {
      const auto& goods = me.state().goods;
      const shop::place placed{std::string{me.name()}, goods.article, goods.count};
      auto done = self->make_response_promise();
      self->request(data, 10s, shop::close{placed, me.state().status == phase::paid})
          .then([=](bool) mutable { done.deliver(caf::unit); },
                [=](const caf::error&) mutable { done.deliver(me.retry_later(1s)); });
      return done;
    };
    return me.behavior(on_open, on_pay, on_collect, on_get_status, on_cancel, on_report);
  };
  return structures::kind<order>(serve);
}

} // namespace orders
