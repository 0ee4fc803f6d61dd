// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/named/host/host.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/guarded_office.hpp"
#include "unit/named/mailboxes/support/host_bench.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace mailboxes_repair_test {

using namespace structure_support;
using namespace std::chrono_literals;
using names = std::vector<std::string>;

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

// -- pauses ---------------------------------------------------------------------------------------

TEST_CASE("the table finds a pause for exactly the names that one covers") {
  constexpr std::uint64_t seed = 1;
  CAPTURE(seed);
  testing::random_stream random{seed};
  const auto any_text = [&] {
    std::string made(random.below(5), 'a');
    for (auto& one : made)
      one = "ab\xff"[random.below(3)];
    return made;
  };
  for (int round = 0; round < 300; ++round) {
    std::vector<mail::pause_scope> all(random.below(8));
    for (auto& one : all)
      one = {any_text(), random.chance(0.3), random.chance(0.3)};
    const structures::detail::pause_table table{all};
    for (int i = 0; i < 30; ++i) {
      const auto name = any_text();
      const auto covers = [&](const mail::pause_scope& one) {
        return one.is_prefix ? name.starts_with(one.name) : name == one.name;
      };
      const auto* found = table.of(name);
      REQUIRE((found ? covers(found->first) : std::ranges::none_of(all, covers)));
    }
  }
}

TEST_CASE_FIXTURE(guarded_office, "a pause refuses requests, and lets all other messages wait") {
  apply(mail::send_keyed{{{7}, 0, 1h, {{{"k/a"}, {1}, true}}}, {"key"}});
  const auto open = attempt_of("k/a");
  CHECK(apply_and_reload(mail::pause_names{"k", "", true, "ticket 7"}));
  const auto got = apply(mail::send_keyed{{{7},
                                           0,
                                           1h,
                                           {{{"k/a"}, {2}, true},
                                            {{"k/b"}, {3}, true},
                                            {{"k/b"}, {4}},
                                            {{"k/c", {}, 1s}, {5}, true},
                                            {{"k/d"}, {6 | mail::send::item::patient}, true},
                                            {{"kk/a"}, {7}, true}}},
                                          {"key"}});
  REQUIRE(got.refused.size() == 1);
  CHECK(got.refused[0].request.value == 3);
  CHECK(got.refused[0].error == errc::overloaded);
  CHECK(got.refused[0].body.text() == "k/b is paused with the prefix 'k/': ticket 7");
  CHECK(finish({open}) == mail::verdict::done);
  CHECK(ask(mail::read_answers{{7}}).answers.size() == 2);
  wait(1s);
  CHECK(runnable() == names{"kk/a"});
  CHECK(apply_and_reload(mail::resume_names{"k", "", true}));
  CHECK(runnable() == names{"k/b", "k/d", "kk/a", "k/c"});
}

TEST_CASE_FIXTURE(guarded_office, "a paused backlog ages its pause, and not the oldest message") {
  apply(mail::letter{"k/a"});
  apply(mail::pause_names{"k", "a"});
  apply(mail::letter{"k/a"});
  pass(5s);
  apply(mail::letter{"k/b"});
  pass(2s);
  CHECK_FALSE(apply(mail::pause_names{"k", "a", false, "later"}));
  apply_and_reload(mail::renew{{1}, lease});
  CHECK(used("oldest_seconds") == 2);
  CHECK(used("oldest_pause_seconds") == 7);
  CHECK(ask(mail::list_pauses{}).items.at(0).age == 7s);
  CHECK(ask(mail::inspect_name{"k", "a"}).pause.value().reason == "later");
  apply(mail::resume_names{"k", "a"});
  CHECK(used("oldest_seconds") == 7);
  CHECK(used("pauses") == 0);
}

TEST_CASE_FIXTURE(guarded_office, "an erasure ends only its own pause, and an operator ends both") {
  const mail::pause_names of_erasure{"k", "t/", true, "", true};
  apply(mail::letter{"k/t/a"});
  apply(of_erasure);
  apply(mail::pause_names{"k", "t/", true});
  CHECK(apply(mail::resume_names{"k", "t/", true, true}));
  CHECK(runnable().empty());
  apply(of_erasure);
  CHECK_FALSE(apply(mail::resume_names{"k", "t/a"}));
  CHECK(apply(mail::resume_names{"k", "t/", true}));
  CHECK(runnable().size() == 1);
}

TEST_CASE_FIXTURE(guarded_office, "the number of pauses has a limit") {
  for (std::size_t i = 0; i < mail::pauses_max; ++i)
    apply(mail::pause_names{"k", std::to_string(i)});
  CHECK(is_refused_for("pause a prefix", mail::pause_names{"k", "more"}));
  CHECK_FALSE(apply(mail::pause_names{"k", "0"}));
}

TEST_CASE("a pause before the first host leaves the version of the kinds to that host") {
  stepped<structures::mailboxes> boxes;
  boxes.use_version(5);
  boxes.apply(mail::pause_names{"k", "a"});
  boxes.apply(mail::join{{1}, 1s, 3});
  CHECK(boxes.machine.query(mail::get_usage{}).version == 3);
}

TEST_CASE_FIXTURE(updated_office, "the commands for repairs need version 5") {
  use_version(4);
  CHECK(is_refused_for("version 5", mail::pause_names{"k", "a"}));
  CHECK(is_refused_for("version 5", mail::resume_names{"k", "a"}));
  CHECK(is_refused_for("version 5", mail::set_aside{{1}}));
  CHECK(is_refused_for("version 5", mail::set_state{"k", "a"}));
}

struct running : host_bench {
  running() {
    terms.always_on = {"k/on"};
    terms.active_max = 3;
    start_host();
  }

  [[nodiscard]] names unaware() const {
    return machine.query(mail::list_pauses{}, {now.index, now.stamp}).unaware;
  }
};

TEST_CASE_FIXTURE(running, "a host begins no paused handler, and lets a running one finish") {
  for (const auto* name : {"k/a", "k/a", "k/b", "k/c", "k/d"})
    post(name);
  REQUIRE(handled == names{"k/a", "k/b", "k/c"});
  report("k/b", handler_step::needs_thread);
  actors.at("k/c")->began.reset(); // it waits in CAF's scheduler
  apply(mail::pause_names{"k", "", true});
  CHECK(unaware().size() == 1);
  run();
  pool_places = 1;
  CHECK(unaware().empty());
  CHECK(actors.size() == 1);
  end("k/a");
  run(5s);
  CHECK(actors.empty());
  CHECK(usage().waiting == 4);
  handled.clear();
  apply(mail::resume_names{"k", "", true});
  run();
  CHECK(actors.contains("k/on"));
  for (int i = 0; i < 4; ++i) {
    end(handled.at(static_cast<std::size_t>(i)));
    run();
  }
  CHECK(usage().waiting == 0);
  CHECK(warnings.empty());
}

TEST_CASE_FIXTURE(running, "a pause that ends while its actors stop loses no message") {
  post("k/a");
  end("k/a");
  run();
  lets_actors_stop = false;
  apply(mail::letter{"k/a"});
  apply(mail::pause_names{"k", "", true});
  run();
  apply(mail::resume_names{"k", "", true});
  run();
  lets_actors_stop = true;
  run();
  run(1s);
  CHECK(runs("k/a"));
  CHECK(actors.contains("k/on"));
}

TEST_CASE_FIXTURE(running, "a request behind a full window gets the text of the pause at once") {
  std::vector<expected<bytes>> results;
  const auto request = [&] {
    sender.add({"k/a"}, true, time() + 1h, [&](expected<bytes> got) { results.push_back(got); });
    run();
  };
  while (usage().waiting == sender.newest().value)
    request();
  apply(mail::pause_names{"k", "a"});
  run(250ms);
  request();
  run(250ms);
  REQUIRE(results.size() == 2);
  CHECK(results[1].error().detail == "k/a is paused");
}

// -- crashes --------------------------------------------------------------------------------------

struct crashes : guarded_office {
  /// Ends the newest host during the trials of these names.
  void die_with(const names& trials) {
    for (const auto& name : trials)
      apply(mail::begin{attempt_of(name)});
    const auto dead = member_id{nodes};
    ++nodes;
    add_host({{nodes}, nodes});
    apply_and_reload(mail::report_end{dead, now.index});
  }

  std::uint64_t nodes = 1;
};

TEST_CASE_FIXTURE(crashes, "the third death pauses a name, even after a good message") {
  const auto fatal = apply(mail::letter{"k/a"});
  apply(mail::letter{"k/a"});
  die_with({"k/a"});
  REQUIRE(taken().lone_trials.size() == 1);
  end("k/a");
  apply(mail::letter{"k/a"});
  apply(mail::letter{"k/b"});
  CHECK(taken().lone_trials == std::vector{attempt_of("k/a").turn});
  CHECK(ask(mail::inspect_name{"k", "a"}).is_on_trial);
  SUBCASE("until the fatal message is erased") {
    apply(mail::erase{fatal});
    CHECK(taken().lone_trials.empty());
  }
  SUBCASE("if that is the only trial") {
    die_with({"k/a"});
    CHECK(runnable() == names{"k/b"});
    CHECK(has(ask(mail::list_pauses{}).items.at(0).reason, "keep ending their hosts"));
    CHECK(usage().set_aside == 1);
    apply(mail::resume_names{"k", "a"});
    CHECK(runnable().size() == 2);
  }
  SUBCASE("also after a trial that its host has dropped") {
    die_with({"k/b", "k/a"});
    CHECK(runnable() == names{"k/b"});
    CHECK(usage().set_aside == 1);
  }
  SUBCASE("but no bystander") {
    die_with({"k/a", "k/b"});
    CHECK(ask(mail::list_pauses{}).items.empty());
  }
}

TEST_CASE_FIXTURE(crashes, "from version 6 on, one shared dead letter puts no name on trial") {
  use_version(6);
  for (const auto* name : {"k/a", "k/a", "k/a", "k/b", "k/b", "k/c"})
    apply(mail::letter{name});
  die_with({"k/b", "k/a"});
  CHECK(usage().set_aside == 2);
  CHECK(taken().lone_trials.empty());
  die_with({"k/c", "k/a"});
  CHECK(taken().lone_trials == std::vector{attempt_of("k/a").turn});
  die_with({"k/a", "k/b"}); // the first has waited for a request
  CHECK(ask(mail::list_pauses{}).items.at(0).name == "k/a");
  CHECK(ask(mail::list_pauses{}).items.size() == 1);
  CHECK(usage().set_aside == 5);
}

TEST_CASE_FIXTURE(crashes, "the switch to version 6 ends the trials of bystanders") {
  for (const auto* name : {"k/a", "k/a", "k/b", "k/b"})
    apply(mail::letter{name});
  die_with({"k/b", "k/a"});
  CHECK(taken().lone_trials.size() == 2);
  use_version(6);
  reload();
  CHECK(taken().lone_trials == std::vector{attempt_of("k/a").turn});
}

TEST_CASE_FIXTURE(crashes, "a name stays on trial if a handler renews its fatal timer") {
  const auto set_watchdog = [this] {
    apply(mail::letter{"k/a"});
    end("k/a", {{}, {{"watchdog", text("bark")}}});
  };
  set_watchdog();
  die_with({"k/a"});
  set_watchdog();
  die_with({"k/a"});
  CHECK(ask(mail::list_pauses{}).items.size() == 1);
  CHECK(usage().set_aside == 1);
}

TEST_CASE_FIXTURE(host_bench,
                  "the message of a name on trial runs beside no other trial, until it asks") {
  use_version(5);
  const auto dead = apply(mail::join{{9}, 1s});
  for (const auto* name : {"k/a", "k/a", "k/b", "k/b", "k/c"})
    apply(mail::letter{name});
  for (const auto& one : work_in(machine, {dead}).first)
    if (one.of.name == "k/b")
      apply(mail::begin{one.of});
  run(1s);
  start_host();
  REQUIRE(handled == names{"k/a"});
  report("k/a", handler_step::returned);
  REQUIRE(handled == names{"k/a", "k/c"});
  report("k/c", handler_step::returned);
  CHECK_FALSE(runs("k/b"));
  end("k/c");
  actors.at("k/a")->target = "k/b";
  run();
  CHECK(runs("k/b"));
}

// -- repairs --------------------------------------------------------------------------------------

TEST_CASE_FIXTURE(guarded_office, "an operator sets aside a message wherever it waits") {
  apply(mail::send{{7}, 0, 1h, {{{"a"}, {1}, true}}});
  const auto open = taken().first.at(0);
  const auto later = apply(mail::letter{"a"});
  const auto last = apply(mail::letter{"a"});
  for (const auto id : {apply(mail::letter{"a", {}, 1h}), later, open.id})
    CHECK(apply_and_reload(mail::set_aside{id, "stuck"}));
  CHECK_FALSE(apply(mail::set_aside{later}));
  CHECK(finish({open.of}) == mail::verdict::outdated);
  CHECK(ask(mail::read_answers{{7}}).answers.at(0).error == errc::outcome_unknown);
  CHECK(has(ask(mail::list_aside{}).items.at(0).reason, "operator has asked for that: stuck"));
  CHECK(taken().first.at(0).id == last);
  CHECK(usage().set_aside == 3);
}

TEST_CASE_FIXTURE(guarded_office, "set_state returns the old state, and can depend on it") {
  CHECK(apply(mail::set_state{"k", "a", text("one"), 0}).is_set);
  const auto read = ask(mail::list_states{"k"}).items.at(0).digest;
  const auto before = now.index;
  CHECK(apply(mail::set_state{"k", "a", text("two"), read}).state.value().data.text() == "one");
  CHECK(ask(mail::read_changes{before}).names == std::vector{mail::hash_of("k/a")});
  const auto late = apply_and_reload(mail::set_state{"k", "a", text("three"), read});
  CHECK_FALSE(late.is_set);
  CHECK(late.digest == ask(mail::inspect_name{"k", "a"}).digest);
  CHECK(
      is_refused_for("state_bytes_max", mail::set_state{"k", "a", text(std::string(70'000, 'x'))}));
  CHECK(is_refused_for("needs version 2", mail::set_state{"k", "a", {{}, 2}}));
}

TEST_CASE_FIXTURE(guarded_office, "set_state outdates all actors of an older host in that slot") {
  apply(mail::leave{{1}});
  add_host({{2}, 2}, false);
  const auto slot = mail::slot_of("k/a");
  const auto before = taken().slots.at(slot).token;
  apply(mail::set_state{"k", "a"});
  CHECK(taken().slots.at(slot).token > before);
}

TEST_CASE_FIXTURE(running, "no actor with the old state stores a result after set_state") {
  const auto state_of = [&](const std::string& name) {
    return actors.at(name)->start.state.value_or(mail::payload{}).data.text();
  };
  post("k/idle");
  end("k/idle");
  post("k/runs");
  for (const auto* name : {"idle", "runs", "on"})
    apply(mail::set_state{"k", name, text("new")});
  run();
  end("k/runs", {{.state = text("derived")}});
  post("k/idle");
  run(1s);
  for (const auto* name : {"k/idle", "k/runs", "k/on"})
    CHECK(state_of(name) == "new");
  CHECK(actors.at("k/runs")->open->failures == 0);
  const auto number = actors.at("k/idle")->start.number;
  end("k/idle");
  post("k/idle");
  CHECK(actors.at("k/idle")->start.number == number);
}

// -- searches -------------------------------------------------------------------------------------

TEST_CASE_FIXTURE(guarded_office, "list_states reads the states of a prefix in pages") {
  for (const auto* name : {"j/a", "k/a", "k/b", "k/c", "l/a"})
    apply(mail::set_state{"", name});
  const auto first = ask(mail::list_states{.kind = "k", .count = 2});
  CHECK(first.has_more);
  const auto rest = ask(mail::list_states{.kind = "k", .after = first.items.at(1).name});
  CHECK_FALSE(rest.has_more);
  REQUIRE(rest.items.size() == 1);
  CHECK(rest.items[0].name == "k/c");
}

TEST_CASE_FIXTURE(guarded_office, "list_largest adds the state and all messages of each name") {
  const auto large = text(std::string(1'000, 'x'));
  for (int i = 0; i < 30; ++i)
    apply(mail::set_state{"k", std::to_string(i), text(std::string(2'000, 'x'))});
  apply(mail::set_state{"k", "a", large});
  apply(mail::letter{"k/a", large, 1h});
  apply(mail::set_aside{apply(mail::letter{"k/a", large})});
  for (int i = 0; i < 2; ++i)
    apply(mail::letter{"k/b", large});
  const auto found = ask(mail::list_largest{.count = 3}).items;
  REQUIRE(found.size() == 3);
  CHECK(names{found[0].name, found[1].name, found[2].name} == names{"k/a", "k/b", "k/10"});
  std::uint64_t sum = 0;
  for (const auto& one : ask(mail::list_largest{.count = 100}).items)
    sum += one.total();
  CHECK(sum == usage().bytes);
}

TEST_CASE_FIXTURE(running, "the refusal of full mailboxes names the largest name") {
  apply(mail::set_state{"k", "hog", text(std::string(5'000, 'x'))});
  apply(mail::set_limits{{.bytes_max = 5'000}});
  names errors;
  for (int i = 0; i < 2; ++i) {
    sender.add({"k/a"}, true, time() + 1h,
               [&](expected<bytes> got) { errors.push_back(got.error().detail); });
    run();
    CHECK(has(errors.at(errors.size() - 1), "The largest name is k/hog, with 5133 bytes"));
    apply(mail::set_state{"k", "other", text(std::string(4'000, 'x'))});
  }
  CHECK(errors.size() == 2);
}

TEST_CASE_FIXTURE(guarded_office, "the metrics count the states from 80 % of their limit") {
  apply(mail::set_limits{{.state_bytes_max = 100}});
  apply(mail::set_state{"k", "a", text(std::string(79, 'x'))});
  apply_and_reload(mail::set_state{"k", "b", text(std::string(80, 'x'))});
  CHECK(used("large_states") == 1);
  apply(mail::set_limits{{.state_bytes_max = 90}});
  CHECK(used("large_states") == 2);
  apply(mail::erase_names{"k", "a"});
  CHECK(used("large_states") == 1);
}

TEST_CASE_FIXTURE(host_bench, "a host logs a state near its limit once, and the limit beyond it") {
  apply(mail::set_limits{{.state_bytes_max = 100}});
  start_host();
  for (const std::size_t size : {79U, 80U, 90U, 101U}) {
    post("k/a");
    end("k/a", {{.state = text(std::string(size, 'x'))}});
    run();
  }
  REQUIRE(warnings.size() == 2);
  CHECK(has(warnings[0], "the state of k/a has 80 bytes"));
  CHECK(has(warnings[1], "to k/a is set aside, because the state has 101 bytes"));
  CHECK(has(machine.query(mail::list_void_results{}).items.at(0).reason, "state_bytes_max"));
}

} // namespace mailboxes_repair_test
