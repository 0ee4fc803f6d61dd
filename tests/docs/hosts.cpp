// SPDX-License-Identifier: BSL-1.0
// The code of docs/developing/calling-others.md for other services, and of its reference page.

#include <understudy/named.hpp>
#include <understudy/service.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string_view>

namespace hosts_page {

using namespace std::chrono_literals;
namespace structures = understudy::structures;

class bank_client {
public:
  virtual ~bank_client() = default;
  /// Returns none if the bank has not replied.
  virtual std::optional<bool> charge(std::string key, int cents, std::stop_token stop) = 0;
};

struct invoice {
  static constexpr std::string_view kind_name = "invoice";
  struct pay {
    int cents = 0;
  };
  using messages = understudy::commands<pay>;
  using blocking = understudy::commands<pay>;
  static structures::kind_options hosting() { return {.threads_max = 32}; }

  bool handle(pay what, const structures::named<invoice>& me, bank_client& bank) {
    if (const auto charged = bank.charge(me.message_key(), what.cents, me.stop_token()))
      return is_paid = *charged;
    if (me.age() < 1min)
      return me.retry_later(5s);
    in_doubt = me.message_key(); // the bank may have charged the card
    return false;
  }

  bool is_paid = false;
  std::string in_doubt;
};

struct charge {
  std::string key;
  int cents = 0;
};

} // namespace hosts_page

UNDERSTUDY_MESSAGES_OF(hosts_page_messages, hosts_page::invoice, hosts_page::charge)

namespace hosts_page {

understudy::task<bool> pay(structures::named<invoice> me, caf::actor bank, int cents) {
  const auto paid = co_await me.async_ask<bool>(bank, 10s, charge{me.message_key(), cents});
  if (!paid)
    co_return me.retry_later(5s);
  co_return me.state().is_paid = *paid;
}

void start(understudy::service<structures::mailboxes>& here, bank_client& bank) {
  here.host<invoice>({.lease = 2s}, std::ref(bank));
}

} // namespace hosts_page
