// SPDX-License-Identifier: BSL-1.0
#pragma once

// Each voucher is a named actor, whose name is its code. It is valid until a date.

#include <understudy/actors.hpp>

#include "parts.hpp"

namespace orders {

struct voucher {
  static constexpr std::string_view kind_name = "voucher";

  struct issue {
    std::int64_t cents = 0;
  };
  struct spend {
    std::int64_t cents = 0;
  };
  struct expire {};
  using messages = understudy::commands<issue, spend, expire>;

  std::int64_t cents = 0;

  /// The voucher ends at midnight UTC, even if the cluster was down meanwhile.
  void handle(issue what, const structures::named<voucher>& me) {
    cents = what.cents;
    const auto today = std::chrono::floor<std::chrono::days>(me.now());
    me.set_timer("expiry", expire{}, today + std::chrono::days{31});
  }

  void handle(spend what) {
    if (what.cents > cents)
      understudy::refuse("the voucher does not cover the price");
    cents -= what.cents;
  }

  static void handle(expire, const structures::named<voucher>& me) { me.erase(); }
};

} // namespace orders
