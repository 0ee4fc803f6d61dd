// SPDX-License-Identifier: BSL-1.0
//
// A typed actor takes the place of the puller. Its branch office fetches data only at night.

#include <understudy/parts.hpp>
#include <understudy/understudy.hpp>

#include <atomic>
#include <chrono>
#include <iostream>
#include <memory>
#include <utility>

using namespace std::chrono_literals;

struct visits {
  struct add {
    using reply = int;
  };
  using commands = understudy::commands<add>;

  int apply(const add&) { return ++count; }

  int count = 0;
};
UNDERSTUDY_MESSAGES_OF(visits_messages, visits)

std::atomic<bool> is_night{false}; // a real program reads the wall clock

/// Reuses the built-in puller, which sends its requests when it settles. The actor needs no timer,
/// because the raft core sends its view regularly.
understudy::component_actor<understudy::puller>::behavior_type
night_puller(understudy::part_link link) {
  const auto& context = link.context();
  const auto pulls
      = std::make_shared<understudy::puller>(context.self.id, context.puller, context.seed / 2);
  const auto handle = [link, pulls](auto&... message) {
    const auto now = std::chrono::steady_clock::now();
    understudy::outbox out;
    pulls->on(message..., now, out);
    if (is_night)
      pulls->settle(now, out);
    link.carry_out(std::move(out));
  };
  return {
      [=](understudy::member_id from, understudy::pull_reply& entries) { handle(from, entries); },
      [=](understudy::core_view& view) { handle(view); },
      [=](understudy::stored_through& stored) { handle(stored); },
      [=](understudy::entered_cluster& entered) { handle(entered); },
      [=](understudy::keep_fresh& fresh) { handle(fresh); },
      [=](understudy::peer_lost& lost) { handle(lost); }};
}

int main() {
  understudy::config prepared;
  caf::actor_system system{prepared};
  const auto head
      = understudy::spawn_node<visits>(system, {.name = "head office", .found = true}).value();

  understudy::node_options options{.name = "branch", .seeds = {head}};
  const auto spawn = [&](understudy::part_link link) { return system.spawn(night_puller, link); };
  options.parts = {understudy::in_place_of<understudy::puller>(
      "night puller", understudy::as_actor<understudy::puller>(spawn))};
  const auto branch = understudy::spawn_node<visits>(system, options).value();

  head.wait_until([](const auto& now) { return now.members.size() == 2; }, 10s).value();
  head.submit(visits::add{}).get().value();
  const auto by_day = branch.status().applied;

  is_night = true;
  const auto has_all = [&](const auto& now) { return now.applied >= head.status().commit; };
  const auto by_night = branch.wait_until(has_all, 10s).value().applied;
  std::cout << "entries at the branch: " << by_day.value << " by day, " << by_night.value
            << " by night\n";
  return by_day == understudy::log_index{} ? 0 : 1;
}
