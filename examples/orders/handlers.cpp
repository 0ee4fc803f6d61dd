// SPDX-License-Identifier: BSL-1.0
// The rules of an order. An edit here compiles only this file, which needs no CAF.

#include "order.hpp"
#include "shop.hpp"
#include "voucher.hpp"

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
  if (const auto is_charged = charge({card, price(), key}))
    enter(*is_charged ? phase::paid : phase::reserved, me);
  else if (me.age() < 10min)
    me.retry_later(1s);
  else
    enter(phase::in_doubt, me); // its stock stays reserved, until a clerk has asked the bank
}

phase order::handle(cancel, const self& me) {
  return status == phase::reserved ? enter(phase::canceled, me) : status;
}

/// A wrong code cancels the order, so that nobody can try many. That commits with the error.
understudy::task<phase> order::handle(const redeem& what, const self& me) {
  if (status != phase::reserved)
    co_return status;
  if (co_await me.async_request<voucher>(what.voucher, voucher::spend{price()}))
    co_return enter(phase::paid, me);
  enter(phase::canceled, me);
  co_return me.decline("the voucher does not cover the price", "no_cover",
                       understudy::refusal_status::payment_required);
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

} // namespace orders
