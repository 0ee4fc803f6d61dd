// SPDX-License-Identifier: BSL-1.0
//
// A part in front of the membership monitor asks a person before the cluster evicts a member.

#include <understudy/parts.hpp>
#include <understudy/understudy.hpp>

#include <chrono>
#include <functional>
#include <future>
#include <iostream>
#include <utility>
#include <variant>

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

/// Refuses the evictions that the monitor decides by itself. The person agrees by evicting.
struct ask_first : understudy::basic_part {
  using outbound_messages = understudy::type_list<understudy::change_roster>;

  void on(understudy::outbound, understudy::change_roster& change, understudy::instant,
          understudy::part_outbox& out) {
    const auto* mark = std::get_if<understudy::mark_member>(&change.what);
    if (!mark || mark->status != understudy::standing::evicted || mark->by_operator)
      return out.tell(std::move(change));
    if (std::exchange(asked_about, mark->who) != mark->who) // the monitor retries
      page_person(mark->who);
    out.pass_on(understudy::change_taken{
        change.id, understudy::fail(understudy::errc::busy, "a person has to agree")});
  }

  std::function<void(understudy::member_id)> page_person;
  understudy::member_id asked_about;
};

int main() {
  std::promise<understudy::member_id> pager;
  auto paged = pager.get_future();
  understudy::config prepared;
  caf::actor_system system{prepared};

  ask_first careful;
  careful.page_person = [&](understudy::member_id who) { pager.set_value(who); };
  const understudy::node_parts parts{
      understudy::in_front_of<understudy::monitor>("ask first", careful)}; // any node may lead
  const auto a
      = understudy::spawn_node<visits>(system, {.name = "a", .found = true, .parts = parts})
            .value();
  const auto b
      = understudy::spawn_node<visits>(system, {.name = "b", .seeds = {a}, .parts = parts}).value();
  b.wait_until([](const auto& now) { return now.ready; }, 10s).value();

  b.stop().wait();
  if (paged.wait_for(30s) != std::future_status::ready || paged.get() != b.id())
    return 1;
  a.submit(visits::add{}).get().value(); // the cluster works while the person thinks
  if (a.status().members.size() != 2)
    return 1;

  std::cout << "b is gone. Evict it? yes\n";
  a.evict(b.id()).get().value();
  return a.wait_until([](const auto& now) { return now.members.size() == 1; }, 10s) ? 0 : 1;
}
