// SPDX-License-Identifier: BSL-1.0
// An order service. An order reserves stock, is paid at a bank or times out, and queues a mail.
//   orders --found --insecure --listen 127.0.0.1:7001 --http 127.0.0.1:8080 --admin 127.0.0.1:9001
//   nodectl --admin 127.0.0.1:9001 call stock.add key=tea by=10
//   curl 127.0.0.1:8080/call/place --json '{"id": "42", "article": "tea", "count": 2}'
//   curl 127.0.0.1:8080/actors/order/42/pay --json '{"card": "ann"}' -H 'Idempotency-Key: 1'
//   nodectl --admin 127.0.0.1:9001 send order 42 get_status --follow
// With its key, a retry of `pay` never tries a declined card again. handlers.cpp has the rules.

#include <understudy/coordination/queue_client.hpp>
#include <understudy/service.hpp>

#include "shop.hpp"
#include <httplib.h>

#include <iostream>
#include <syncstream>

using namespace orders;

/// The bank replies with 200, or with 402 if it declines the card. Each item costs 250 cents.
std::optional<bool> post_charge(const std::string& url, const order& of, const std::string& key) {
  httplib::Client bank{url};
  bank.set_connection_timeout(3s);
  const httplib::Params form{{"card", of.card}, {"cents", std::to_string(of.goods.count * 250LL)}};
  const auto got = bank.Post("/charges", {{"Idempotency-Key", key}}, form);
  if (!got || (got->status != 200 && got->status != 402))
    return std::nullopt;
  return got->status == 200;
}

void send_mails(const std::stop_token& stop, const structures::queue_client<>& queue) {
  while (const auto job = queue.take({.keys = {"mail"}, .lease = 3s}, stop).get()) {
    std::osyncstream{std::cerr} << "mail " << job->id().value << ": " << job->payload() << '\n';
    job->acknowledge();
  }
}

int main(int argc, char** argv) {
  std::string bank = "http://127.0.0.1:8090";
  understudy::service_options options{.own = {{"bank", &bank, "URL of the payment service"}}};
  options.admin.api = understudy::describe<shop, order>();
  options.admin.offers = {"place", "stock.get", "order/pay", "order/cancel", "order/get_status"};
  const auto start = [&](understudy::service<shop>& here) {
    here.host<order>({.lease = 2s}, order::bank{std::bind_front(post_charge, bank)});
    const structures::queue_client queue{here.system(), here.node().member<mails>()};
    here.keep(std::jthread{send_mails, queue});
  };
  return understudy::run_service<shop>(argc, argv, start, options);
}
