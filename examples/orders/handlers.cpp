// SPDX-License-Identifier: BSL-1.0
// The rules of the order service. An edit here compiles only this file, which starts no node.

#include "shop.hpp"

namespace orders {

void order::handle(const open& what, const self& me) {
  goods = what;
  enter(phase::reserved, me);
}

/// Commits the key before the bank receives it. So a further `pay` never charges twice.
phase order::handle(const pay& what, const self& me) {
  me.send(me.name(), collect{});
  if (status != phase::reserved)
    return status;
  card = what.card;
  key = me.message_key();
  return enter(phase::paying, me);
}

void order::handle(collect, const self& me, const bank& charge) {
  if (status != phase::paying)
    return;
  if (const auto is_charged = charge(*this, key))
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
  if (!all.apply<placed>(counters::add{.key = what.id, .most = 1}).done)
    return false;
  if (!all.apply<stock>(counters::add{.key = what.article, .by = -what.count, .least = 0}).done)
    understudy::refuse(what.article + " is out of stock");
  all.apply<actors>(structures::letter_to<order>(what.id, order::open{what.article, what.count}));
  return true;
}

} // namespace orders
