// SPDX-License-Identifier: BSL-1.0
// An order service. An order reserves stock, is paid at a bank or times out, and queues a mail.
//   orders --found --insecure --listen 127.0.0.1:7001 --http 127.0.0.1:8080 --admin 127.0.0.1:9001
//   nodectl --admin 127.0.0.1:9001 call stock.add key=tea by=10
//   curl 127.0.0.1:8080/call/place --json '{"id": "42", "article": "tea", "count": 2}'
//   curl 127.0.0.1:8080/actors/order/42/pay --json '{"card": "ann"}'
//   curl 127.0.0.1:8080/actors/order/42/get_status --json '{}'     (waits for the bank)
// --bank sets the URL of the bank. shop.hpp has the rules, and test.cpp tests them without a
// cluster.

#include <understudy/coordination/queue_client.hpp>
#include <understudy/service.hpp>

#include "shop.hpp"
#include <httplib.h>

#include <iostream>
#include <syncstream>

namespace orders {

/// Posts one charge. The bank replies with 200, or with 402 if it declines the card.
caf::behavior bank_call(const std::string& url) {
  return {[url](const charge& what) -> caf::result<bool> {
    httplib::Client bank{url};
    bank.set_connection_timeout(3s);
    const httplib::Params form{{"card", what.card}, {"cents", std::to_string(what.cents)}};
    const auto got = bank.Post("/charges", {{"Idempotency-Key", std::to_string(what.key)}}, form);
    if (!got || (got->status != 200 && got->status != 402))
      return caf::make_error(caf::sec::runtime_error);
    return got->status == 200;
  }};
}

/// Gives each charge its own thread, because the HTTP client blocks.
caf::behavior bank_client(caf::event_based_actor* self, const std::string& url) {
  return {[=](const charge& what) {
    return self->delegate(self->spawn<caf::detached>(bank_call, url), what);
  }};
}

void send_mails(const std::stop_token& stop, const structures::queue_client<>& queue) {
  while (const auto job = queue.take({.keys = {"mail"}, .lease = 3s}, stop).get()) {
    std::osyncstream{std::cerr} << "mail " << job->id().value << ": " << job->payload() << '\n';
    job->acknowledge();
  }
}

void start(understudy::service<shop>& here, const std::string& bank_url) {
  const auto node = here.node();
  const auto kind = order_kind(node.actor(), here.spawn(bank_client, bank_url));
  here.keep(structures::spawn_host(here.system(), node.member<actors>(), {kind}).value());
  here.keep(
      std::jthread{send_mails, structures::queue_client{here.system(), node.member<mails>()}});
}

} // namespace orders

int main(int argc, char** argv) {
  std::string bank = "http://127.0.0.1:8090";
  understudy::service_options options{.own = {{"bank", &bank, "URL of the payment service"}}};
  options.admin.api = understudy::describe<orders::shop, orders::order>();
  options.admin.offers = {"place", "stock.get", "order/pay", "order/cancel", "order/get_status"};
  const auto start = [&](understudy::service<orders::shop>& here) { orders::start(here, bank); };
  return understudy::run_service<orders::shop>(argc, argv, start, options);
}
