// SPDX-License-Identifier: BSL-1.0
//
// The code of docs/developing/structures.md for locks and queues.

#include <understudy/coordination/lock_client.hpp>
#include <understudy/coordination/queue_client.hpp>

#include <chrono>
#include <string>

namespace locks_page {

using namespace std::chrono_literals;
namespace st = understudy::structures;

bool write_page(st::fencing_token token);
bool send_mail(const std::string& text);

void report(caf::actor_system& system, const understudy::caller<st::locks<>>& node) {
  const st::lock_client doors{system, node};
  const auto held = doors.acquire({.key = "report", .lease = 10s, .wait = 1min}).get();
  while (held && held->is_held() && write_page(held->token())) {
  }
}

void produce(const understudy::caller<st::queue<>>& node) {
  node.submit(st::queue<>::enqueue{.key = "mail", .payload = "Hello", .backoff = {10s}}).wait();
}

void synchronize(const understudy::caller<st::queue<>>& node) {
  const st::queue<>::enqueue sync{.key = "sync", .payload = "7", .unique_id = "customer-7"};
  node.submit(st::queue<>::enqueue_unique{sync, st::unique_until::claimed}).wait();
}

void work(caf::actor_system& system, const understudy::caller<st::queue<>>& node) {
  const st::queue_client worker{system, node};
  while (const auto job = worker.take({.keys = {"mail"}, .limit = 5min}).get()) {
    if (send_mail(job->payload()))
      job->acknowledge();
    else
      job->retry();
  }
}

} // namespace locks_page
