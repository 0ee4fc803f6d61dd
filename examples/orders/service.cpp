// SPDX-License-Identifier: BSL-1.0
// An order service. An order reserves stock, is paid at a bank or times out, and queues a mail.
//   orders --found --insecure --listen 127.0.0.1:7001 --http 127.0.0.1:8080 --admin 127.0.0.1:9001
//   nodectl --admin 127.0.0.1:9001 call stock.add key=tea by=10
//   curl 127.0.0.1:8080/call/place --json '{"id": "42", "article": "tea", "count": 2}'
//   curl 127.0.0.1:8080/actors/order/42/pay --json '{"card": "ann"}' -H 'Idempotency-Key: 1'
//   nodectl --admin 127.0.0.1:9001 send order 42 get_status --follow
// To pay with a voucher, issue it and call `redeem` in place of `pay`:
//   nodectl --admin 127.0.0.1:9001 send voucher X7 issue cents=500
//   curl 127.0.0.1:8080/actors/order/42/redeem --json '{"voucher": "X7"}'
// With its key, a retry of `pay` never tries a declined card again. parts.hpp lists the other
// files.

#include <understudy/coordination/queue_client.hpp>
#include <understudy/named.hpp>
#include <understudy/service.hpp>

#include "shop.hpp"

#include <iostream>
#include <syncstream>

using namespace orders;

void send_mails(const std::stop_token& stop, const structures::queue_client<>& queue) {
  while (const auto job = queue.take({.keys = {"mail"}, .lease = 3s}, stop).get()) {
    std::osyncstream{std::cerr} << "mail " << job->id().value << ": " << job->payload() << '\n';
    job->acknowledge();
  }
}

int main(int argc, char** argv) {
  std::string bank = "http://127.0.0.1:8090";
  understudy::service_options options{.own = {{"bank", &bank, "URL of the payment service"}}};
  options.admin.api = understudy::describe<shop>(kinds);
  options.admin.offers = offers();
  const auto start = [&](understudy::service<shop>& here) {
    here.host(kinds, {.lease = 2s}, bank_at(bank));
    add_routes(here.router(), {here.system(), here.node().member<actors>()},
               here.node().member<stock>().async({}));
    const structures::queue_client queue{here.system(), here.node().member<mails>()};
    here.keep(std::jthread{send_mails, queue});
  };
  return understudy::run_service<shop>(argc, argv, start, options);
}
