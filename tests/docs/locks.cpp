// SPDX-License-Identifier: BSL-1.0
//
// The code of docs/developing/structures.md for locks and queues.

#include <understudy/coordination/lock_client.hpp>
#include <understudy/coordination/queue_client.hpp>

#include "lone_node.hpp"

#include <chrono>
#include <functional>
#include <iostream>
#include <stop_token>
#include <string>

using namespace std::chrono_literals;
namespace structures = understudy::structures;

UNDERSTUDY_MESSAGES_OF(page_messages, structures::locks<>, structures::queue<>)

void write_report(structures::fencing_token) {}

void report(caf::actor_system& system, const understudy::caller<structures::locks<>>& node) {
  const structures::lock_client doors{system, node};
  const auto held = doors.acquire({.key = "report", .lease = 10s, .wait = 1min}).get();
  if (held && held->is_held())
    write_report(held->token());

  if (const auto rival = doors.acquire({.key = "report", .wait = 100ms}).get(); !rival)
    std::cout << rival.error() << '\n';
}

void produce(const understudy::caller<structures::queue<>>& node) {
  node.submit(structures::queue<>::enqueue{.key = "mail", .payload = "Hello", .backoff = {1s}})
      .wait();
}

void synchronize(const understudy::caller<structures::queue<>>& node) {
  const structures::queue<>::enqueue sync{.key = "sync", .payload = "7", .unique_id = "customer-7"};
  node.submit(structures::queue<>::enqueue_unique{sync, structures::unique_until::claimed}).wait();
}

void work(caf::actor_system& system, const understudy::caller<structures::queue<>>& node,
          const std::stop_token& stop, const std::function<bool(const std::string&)>& send_mail) {
  const structures::queue_client worker{system, node};
  while (const auto job = worker.take({.keys = {"mail"}, .limit = 5min}, stop).get()) {
    std::cout << "attempt " << job->attempts() << ": " << job->payload() << '\n';
    if (send_mail(job->payload()))
      job->acknowledge();
    else
      job->retry();
  }
}

void send_after_one_failure() {
  lone_node<structures::queue<>> here;
  std::stop_source sent;
  int attempts = 0;
  produce(here.node);
  work(here.system, here.node, sent.get_token(),
       [&](const std::string&) { return ++attempts > 1 && sent.request_stop(); });
}

int main() {
  send_after_one_failure();
  lone_node<structures::locks<>> here;
  report(here.system, here.node);
}
