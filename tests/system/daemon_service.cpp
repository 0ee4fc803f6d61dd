// SPDX-License-Identifier: BSL-1.0
//
// A service inside a process that does what daemons do. It has its own actor system and signals.
//
// POST /child lets a child list its descriptors in the file $LISTING. POST /stop ends the process.
// GET /tare returns the option --tare in milligrams.

#include <understudy/service.hpp>

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <locale>
#include <string>
#include <thread>

struct scale {
  struct weigh {
    using reply = double;
    double grams = 0;
  };
  using commands = understudy::commands<weigh>;

  double apply(const weigh& what) { return total += what.grams; }

  double total = 0;
};
UNDERSTUDY_MESSAGES_OF(scale_messages, scale)

namespace {

void become_daemon() {
  if (std::getenv("LOCKS_MEMORY") && ::mlockall(MCL_CURRENT | MCL_FUTURE) != 0) {
    std::perror("mlockall");
    std::exit(1);
  }
  ::umask(0);
  struct sigaction interrupting{}; // without SA_RESTART
  interrupting.sa_handler = [](int) {};
  ::sigaction(SIGUSR1, &interrupting, nullptr);
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    ::close(stream);
}

/// Sends signals to all threads until the service has ended, as a profiler does.
void interrupt_threads(const std::future<void>& ended) {
  while (ended.wait_for(std::chrono::milliseconds{5}) == std::future_status::timeout)
    for (const auto& thread : std::filesystem::directory_iterator{"/proc/self/task"})
      ::tgkill(::getpid(), std::stoi(thread.path().filename()), SIGUSR1);
}

} // namespace

int main(int argc, char** argv) {
  std::locale::global(std::locale{""}); // also calls setlocale
  if (argc < 2 || std::string{argv[1]} != "--help")
    become_daemon();
  understudy::networked_config config;
  understudy::service_options defaults;
  defaults.admin.api = understudy::describe<scale>();
  defaults.admin.offers = {"weigh"};
  double tare = 0.0000125;
  defaults.own = {{"tare", &tare, "in grams"}};
  const auto options = understudy::service_options_from(config, argc, argv, defaults);
  if (!options)
    return 2;
  config.share_work();
  caf::actor_system system{config};
  std::jthread profiler;
  std::promise<void> running; // its destructor ends the profiler
  profiler = std::jthread{interrupt_threads, running.get_future()};

  std::atomic<bool> stops = false;
  const auto add_routes = [&](understudy::service<scale>& here) {
    here.route("POST", "/child", [](const auto&, const understudy::web::http_reply& reply) {
      reply({.body = std::to_string(std::system("ls /proc/self/fd >\"$LISTING\""))});
    });
    here.route("GET", "/tare", [&](const auto&, const understudy::web::http_reply& reply) {
      reply({.body = std::to_string(static_cast<int>(tare * 1'000))});
    });
    here.route("POST", "/stop", [&](const auto&, const understudy::web::http_reply& reply) {
      reply({});
      stops = true;
      stops.notify_one();
    });
  };
  const auto service = understudy::start_service<scale>(system, *options, add_routes);
  if (!service || ::chdir("/") != 0)
    return 3;
  stops.wait(false);
  return service->stop().get();
}
