// SPDX-License-Identifier: BSL-1.0
// The rules of the state machine.

#include "shop.hpp"

#include "order.hpp"

namespace orders {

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
