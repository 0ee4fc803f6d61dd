// SPDX-License-Identifier: BSL-1.0
//
// An added component elects the worker for a nightly job from the roster. The same code runs in the
// simulator and in a real node.

#include <understudy/parts.hpp>
#include <understudy/testing/simulation.hpp>
#include <understudy/understudy.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <future>
#include <iostream>
#include <string>
#include <utility>

using namespace std::chrono_literals;

/// Two nodes can have different rosters for a moment. So the log gives each night to one of them.
struct calendar {
  struct claim {
    using reply = bool; ///< true for the first claim of the night
    int night = 0;
  };
  using commands = understudy::commands<claim>;

  bool apply(const claim& c) { return std::exchange(taken, std::max(taken, c.night)) < c.night; }

  int taken = 0;
};
UNDERSTUDY_MESSAGES_OF(calendar_messages, calendar)

/// Elects the newest member, which is the least likely to vote. Runs the job at most once a night.
struct nightly_worker : understudy::basic_part {
  using notices = understudy::type_list<understudy::core_view, understudy::local_answer>;

  void on(understudy::core_view& view, understudy::instant, understudy::outbox& out) {
    if (!view.committed.content || claimed == night())
      return;
    understudy::member_id elected;
    for (const auto& one : view.committed.content->members)
      if (one.status == understudy::standing::present)
        elected = one.id;
    if (elected != self.id)
      return;
    claimed = night();
    out.tell(understudy::local_call{
        .body = understudy::command{
            .body = understudy::encode_command<calendar>(calendar::claim{claimed})}});
  }

  void on(understudy::local_answer& done, understudy::instant, understudy::outbox&) {
    if (!done.result)
      claimed = 0; // retries with the next view
    else if (understudy::decode_reply<calendar::claim>(done.result->body).value())
      job(self.name);
  }

  understudy::member self;
  std::function<int()> night;
  std::function<void(const std::string&)> job;
  int claimed = 0;
};

understudy::node_part worker(std::function<int()> night,
                             std::function<void(const std::string&)> job) {
  return understudy::added("nightly worker", [=](const understudy::part_context& context) {
    return nightly_worker{{}, context.self, night, job};
  });
}

/// Returns the workers of two nights. The first worker crashes between them.
std::string simulated_workers() {
  int night = 0;
  std::string workers;
  const auto part = worker([&] { return night; }, [&](const auto& name) { workers += name; });
  understudy::testing::simulation<calendar> run{{.parts = {part}}, 42};
  run.found("a");
  for (const auto* name : {"b", "c", "d"}) {
    run.enter(name);
    run.run_for(1s);
  }
  night = 1;
  run.run_for(1s);
  run.crash(run.nodes().back());
  run.run_for(1s);
  night = 2;
  run.run_for(1s);
  return workers;
}

std::string real_worker() {
  std::promise<std::string> ran;
  auto name = ran.get_future();
  understudy::config prepared;
  caf::actor_system system{prepared};
  const auto part = worker([] { return 1; }, [&](const auto& at) { ran.set_value(at); });
  const auto only
      = understudy::spawn_node<calendar>(system, {.name = "a", .found = true, .parts = {part}});
  return name.wait_for(30s) == std::future_status::ready ? name.get() : "";
}

int main() {
  const auto simulated = simulated_workers();
  const auto real = real_worker();
  std::cout << "workers in the simulator: " << simulated << "\nreal worker: " << real << '\n';
  return simulated == "dc" && real == "a" ? 0 : 1;
}
