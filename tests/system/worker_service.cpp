// SPDX-License-Identifier: BSL-1.0
//
// A service that produces jobs and runs them. One worker is always within a job at the stop.
// If the environment has STUBBORN, a further thread ignores its stop token.

#include <understudy/coordination/queue_client.hpp>
#include <understudy/service.hpp>

#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <iostream>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

using namespace std::chrono_literals;
using jobs = understudy::structures::queue<>;
UNDERSTUDY_MESSAGES_OF(job_messages, jobs)

namespace {

void report(const std::string& what, understudy::structures::job_id id) {
  std::cerr << what + " job " + std::to_string(id.value) + '\n';
}

void await_stop(const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock{mutex};
  std::condition_variable_any{}.wait(lock, stop, [] { return false; });
}

void start(understudy::service<jobs>& here) {
  const understudy::structures::queue_client client{here.system(), here.node()};
  const auto work = [client](const std::stop_token& stop, bool is_slow) {
    while (const auto job = client.take({.keys = {"mail"}}, stop).get()) {
      report(is_slow ? "slowly runs" : "runs", job->id());
      if (is_slow)
        await_stop(stop);
      job->acknowledge();
    }
  };
  here.keep(std::jthread{work, true});
  auto& pool = here.keep(std::vector<std::jthread>{});
  for (int i = 0; i < 4; ++i)
    pool.emplace_back(work, false);
  here.keep(std::jthread{[node = here.node()](const std::stop_token& stop) {
    while (!stop.stop_requested())
      if (const auto pushed = node.submit(jobs::push{"mail", "Hello"}).get())
        report("pushes", pushed->id);
  }});
  here.keep(std::jthread{[client, node = here.node()](const std::stop_token& stop) {
    const auto now = node.status();
    std::cerr << "serves at " + now.member(now.id)->address + '\n';
    const auto is_whole = [](const auto& is) { return is.voters.size() == 3 && !is.changing; };
    if (now.name == "c" && node.wait_until(is_whole, 2min))
      std::cerr << "has three voters\n";
    const auto key = "last of " + std::to_string(now.applied.value) + now.name;
    if (node.submit(jobs::push{.key = key, .delay = 12s}).get()
        && client.take({.keys = {key}}, stop).get())
      std::cerr << "runs the last job\n";
  }});
  if (std::getenv("STUBBORN"))
    here.keep(std::jthread{[] { await_stop({}); }});
}

} // namespace

int main(int argc, char** argv) {
  return understudy::run_service<jobs>(argc, argv, start);
}
