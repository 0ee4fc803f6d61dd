// SPDX-License-Identifier: BSL-1.0
// Calls the bank, which replies with 200, or with 402 if it declines the card.

#include "parts.hpp"
#include <httplib.h>

orders::bank orders::bank_at(std::string url) {
  return [url = std::move(url)](const payment& what) -> std::optional<bool> {
    httplib::Client client{url};
    client.set_connection_timeout(3s);
    const httplib::Params form{{"card", what.card}, {"cents", std::to_string(what.cents)}};
    const auto got = client.Post("/charges", {{"Idempotency-Key", what.key}}, form);
    if (!got || (got->status != 200 && got->status != 402))
      return std::nullopt;
    return got->status == 200;
  };
}
