// SPDX-License-Identifier: BSL-1.0
#pragma once

// The state machine has what all orders share: the stock and the outgoing mail.

#include <understudy/structures/combined.hpp>
#include <understudy/structures/mailboxes.hpp>
#include <understudy/structures/queue.hpp>

#include "parts.hpp"

namespace orders {

struct stock : understudy::as_member<1, counters> {};
struct placed : understudy::as_member<2, counters> {}; ///< 1 for each id of an order
struct mails : understudy::as_member<3, structures::queue<>> {};
struct actors : understudy::as_member<4, structures::mailboxes> {};

struct shop : understudy::combined<shop, stock, placed, mails, actors> {
  static constexpr std::string_view service_name = "orders";
  using versions = understudy::service_version<1>;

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
