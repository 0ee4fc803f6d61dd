// SPDX-License-Identifier: BSL-1.0
#pragma once

// Each order is a named actor, because it has a timer and calls a bank. handlers.cpp has the rules.

#include <understudy/actors.hpp>

#include "parts.hpp"

namespace orders {

enum class phase : std::uint8_t { unknown, reserved, paying, paid, canceled, in_doubt };

struct order {
  static constexpr std::string_view kind_name = "order";
  using self = structures::named<order>;

  struct open {
    std::string article = {};
    int count = 0;
  };
  struct pay {
    std::string card = {};
  };
  struct cancel {};
  struct collect {}; ///< makes the order call the bank
  struct redeem {
    std::string voucher = {};
  };
  struct get_status {};
  using messages = understudy::commands<open, pay, cancel, collect, redeem>;
  using blocking = understudy::commands<collect>;
  using queries = understudy::queries<get_status>;

  open goods = {};
  phase status = phase::unknown;
  std::string card = {};
  std::string key = {}; ///< the bank charges once for it

  /// `reserved` after `paying`: the bank has declined the card.
  [[nodiscard]] phase query(get_status) const { return status; }
  [[nodiscard]] std::int64_t price() const { return goods.count * 250LL; }

  void handle(const open& what, const self& me);
  phase handle(const pay& what, const self& me);
  void handle(collect, const self& me, const bank& charge);
  phase handle(cancel, const self& me);
  understudy::task<phase> handle(const redeem& what, const self& me);
  phase enter(phase next, const self& me);
};

} // namespace orders
