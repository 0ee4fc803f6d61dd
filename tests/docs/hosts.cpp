// SPDX-License-Identifier: BSL-1.0
// The code of docs/hosts.md.

#include <understudy/named.hpp>
#include <understudy/service.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string_view>

namespace hosts_page {

using namespace std::chrono_literals;
namespace structures = understudy::structures;

struct invoice {
  static constexpr std::string_view kind_name = "invoice";
  struct pay {
    using reply = bool;
    int cents = 0;
  };
  using messages = understudy::commands<pay>;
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

class bank_client {
public:
  virtual ~bank_client() = default;
  /// Returns none if the bank has not replied.
  virtual std::optional<bool> charge(std::string key, int cents, std::stop_token stop) = 0;
};

structures::hosted_kind invoices(const std::shared_ptr<bank_client>& bank) {
  const auto serve = [bank](caf::event_based_actor*, const structures::named<invoice>& me) {
    const auto on_pay = structures::blocking([=](const invoice::pay& what) -> caf::result<bool> {
      const auto charged = bank->charge(me.message_key(), what.cents, me.stop_token());
      if (charged)
        return me.state().is_paid = *charged;
      if (me.age() < 1min)
        return me.retry_later(5s);
      me.state().in_doubt = me.message_key(); // the bank may have charged the card
      return false;
    });
    return me.behavior(on_pay);
  };
  return structures::kind<invoice>(serve, {.threads_max = 32});
}

caf::result<bool> pay(caf::event_based_actor* self, const structures::named<invoice>& me,
                      const caf::actor& bank, const invoice::pay& what) {
  auto paid = self->make_response_promise<bool>();
  self->request(bank, 10s, charge{.key = me.message_key(), .cents = what.cents})
      .then([=](bool done) mutable { paid.deliver(me.state().is_paid = done); },
            [=](const caf::error&) mutable { paid.deliver(me.retry_later(5s)); });
  return paid;
}

void start(understudy::service<structures::mailboxes>& here, const structures::hosted_kind& kind) {
  here.keep(structures::spawn_host(here.system(), here.node(), {kind}, {.lease = 2s}).value());
}

} // namespace hosts_page
