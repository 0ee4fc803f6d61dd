// SPDX-License-Identifier: BSL-1.0
#pragma once

// The types of an order service. The state machine `shop` has what all orders share: the stock and
// the outgoing mail. Each order is a named actor, because it has a timer and calls a bank.
// handlers.cpp has the rules.

#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/queue.hpp>

#include <functional>
#include <optional>

namespace orders {

namespace structures = understudy::structures;
using namespace std::chrono_literals;

using counters = structures::counters<>;
struct stock : understudy::as_member<1, counters> {};
struct placed : understudy::as_member<2, counters> {}; ///< 1 for each id of an order
struct mails : understudy::as_member<3, structures::queue<>> {};
struct actors : understudy::as_member<4, structures::mailboxes> {};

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
  std::string key = {}; ///< the bank charges once for it

  [[nodiscard]] phase query(get_status) const { return status; }

  void handle(const open& what, const self& me);
  phase handle(const pay& what, const self& me);
  void handle(collect, const self& me, const bank& charge);
  phase handle(cancel, const self& me);
  phase enter(phase next, const self& me);
};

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

UNDERSTUDY_MESSAGES_OF(order_messages, orders::shop, orders::order)
