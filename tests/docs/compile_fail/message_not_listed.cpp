// expect: must list this message
// SPDX-License-Identifier: BSL-1.0
//
// Each way to send a message encodes it as `letter_to` does.
#include <understudy/structures/mailboxes/kind.hpp>

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct add {};
  struct expire {};
  using messages = understudy::commands<add>;
};

const auto sent = understudy::structures::letter_to<cart>("42", cart::expire{});
