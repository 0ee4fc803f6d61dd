// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/named/host/host.hpp>

#include <doctest/doctest.h>

#include "support/environment.hpp"
#include "unit/named/mailboxes/support/host_bench.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace mailboxes_load_test {

using namespace structure_support;
using namespace std::chrono_literals;
using structures::mailboxes;
using structures::detail::attempt_outcome;

struct loaded : host_bench {
  loaded() { terms.kinds["other"] = {}; }

  void add_backlog(int count, const std::string& prefix = "k/") {
    for (int i = 0; i < count; ++i)
      apply(mail::letter{prefix + std::to_string(i)});
  }

  void add_caller(const std::string& name) {
    apply(mail::send{{7}, 0, 1h, {{{name}, {now.index.value}, true}}});
    run();
  }

  [[nodiscard]] std::vector<std::string> running() const {
    std::vector<std::string> names;
    for (const auto& [name, one] : actors)
      if (one->open)
        names.push_back(name);
    return names;
  }

  void drain() {
    for (auto names = running(); !names.empty(); names = running()) {
      for (const auto& one : names)
        end(one);
      run();
    }
  }

  /// Returns the names that would be suspect if all hosts died now.
  [[nodiscard]] std::set<std::string> suspects() const {
    stepped<mailboxes> later = *this;
    later.pass(100h);
    while (!later.tick().empty()) {
    }
    std::set<std::string> found;
    mail::take next{later.apply(mail::join{{99}, 1h})};
    for (bool has_more = true; has_more;) {
      const auto got = structure_support::work_in(later.machine, next);
      for (const auto& one : got.first)
        if (one.is_suspect)
          found.insert(one.of.name);
      next.seen = got.seen;
      has_more = got.has_more;
    }
    return found;
  }

  /// Lets the open queries reach their deadlines.
  void time_out_queries(interval after) {
    pass(after);
    step();
    for (const auto& one : std::exchange(calls, {}))
      one.then(fail(errc::timed_out, "from the test"), time());
    run();
  }

  [[nodiscard]] std::ptrdiff_t warnings_with(const std::string& text) const {
    return std::ranges::count_if(warnings,
                                 [&](const auto& one) { return one.find(text) != one.npos; });
  }

  const mail::timed_result defers{{.how = mail::ending::crashed}, {}, {.is_deferral = true}};
};

// -- a busy host ----------------------------------------------------------------------------------

TEST_CASE_FIXTURE(loaded, "a backlog leaves places for a caller and for another kind") {
  terms.active_max = terms.queued_max = 100;
  add_backlog(1'500);
  start_host();
  CHECK(running().size() == 95);
  add_caller("k/caller");
  post("other/a");
  CHECK(runs("k/caller"));
  CHECK(runs("other/a"));
  drain();
  CHECK(usage().waiting == 0);
  CHECK(handled.size() == 1'502);
}

TEST_CASE_FIXTURE(loaded, "callers and timers take turns for the places of a full host") {
  terms.active_max = 1;
  start_host();
  for (int i = 0; i < 3; ++i)
    add_caller("k/caller" + std::to_string(i));
  add_backlog(3);
  run();
  drain();
  CHECK(handled
        == std::vector<std::string>{"k/caller0", "k/caller1", "k/0", "k/caller2", "k/1", "k/2"});
}

TEST_CASE_FIXTURE(loaded, "a host starts one slow handler for each thread, and one for a caller") {
  returns_at_once = false;
  add_backlog(50);
  start_host();
  CHECK(running().size() == terms.threads);
  actors.at("k/0")->on_thread = 20ms;
  report("k/0", handler_step::returned);
  CHECK(running().size() == terms.threads + 1);
  add_caller("k/caller");
  CHECK(runs("k/caller"));
}

TEST_CASE_FIXTURE(loaded, "handle_limit begins with the handler") {
  has_threads = false;
  start_host();
  post("k/a");
  run(29s);
  actors.at("k/a")->began = time();
  run(29s);
  CHECK(warnings.empty());
  run(1s);
  CHECK(warnings_with("it has exceeded handle_limit") == 1);
}

TEST_CASE_FIXTURE(loaded, "handle_limit leaves out the time in which the process stood still") {
  has_threads = false;
  start_host();
  post("k/a");
  const auto run_awake = [this](interval length) {
    for (const auto end = time() + length; time() < end;)
      pass(std::min(host->step_and_skip_pause(time()), end) - time());
  };
  SUBCASE("before the handler") {
    run_awake(1s);
    pass(45s);
    actors.at("k/a")->began = time();
  }
  SUBCASE("three times in the handler, which has waited for a thread") {
    run_awake(10s);
    actors.at("k/a")->began = time();
    for (int i = 0; i < 3; ++i) {
      run_awake(100ms);
      pass(45s);
    }
  }
  run_awake(28s);
  CHECK(warnings.empty());
  CHECK_FALSE(unfit);
  run_awake(3s);
  CHECK(warnings_with("it has exceeded handle_limit") == 1);
}

TEST_CASE_FIXTURE(loaded, "a host stays while any of its handlers makes progress") {
  start_host();
  post("k/a");
  has_threads = false;
  post("k/b");
  run(20s);
  end("k/a");
  run(10s);
  CHECK_FALSE(unfit);
  CHECK(warnings.empty());
}

TEST_CASE_FIXTURE(loaded, "a full pool delays no other handler, and fails no attempt") {
  pool_places = 1;
  start_host();
  for (const auto* name : {"k/a", "k/b"}) {
    post(name);
    report(name, handler_step::needs_thread);
  }
  run(30s); // the first handler keeps its thread
  post("k/c");
  CHECK(runs("k/c"));
  end("k/c");
  run(1s);
  end("k/a");
  run(1h - 1min);
  CHECK_FALSE(unfit);
  CHECK(warnings_with("k/b") == 0);
  pool_places = 1;
  run();
  CHECK(actors.at("k/b")->has_thread);
}

TEST_CASE_FIXTURE(loaded, "a handler that holds a thread of CAF is logged once a minute") {
  start_host();
  for (const auto pause : {0s, 59s, 1s}) {
    run(pause);
    post("k/a");
    actors.at("k/a")->on_thread = 1s;
    drain();
  }
  CHECK(warnings_with("mark its handler with structures::blocking") == 2);
}

TEST_CASE_FIXTURE(loaded, "an erased message of a backlog does not run") {
  terms.active_max = 1;
  add_backlog(40);
  start_host();
  apply(mail::erase_names{"k", "39"});
  drain();
  CHECK(handled.size() == 39);
}

TEST_CASE_FIXTURE(loaded, "each attempt has a record with its times and its outcome") {
  use_version(2);
  pass(1s);
  apply(mail::letter{"k/a"});
  pass(2s);
  start_host();
  run(3s);
  end("k/a", defers);
  run(4s);
  REQUIRE(records.size() == 1);
  CHECK(records[0].outcome == attempt_outcome::deferred);
  CHECK(records[0].waited == 2s);
  CHECK(records[0].handled == 3s);
  CHECK(records[0].committed == 4s);
}

// -- a sick host ----------------------------------------------------------------------------------

TEST_CASE_FIXTURE(loaded, "a host gives up its names if its node applies nothing") {
  terms.lease = 10s;
  start_host();
  apply(mail::renew{{1}, 1h});
  run();
  is_stalled = true;
  time_out_queries(10s);
  CHECK_FALSE(unfit);
  SUBCASE("while its lease is renewed") {
    time_out_queries(5s);
    CHECK(unfit == unfitness::node_stalls);
    CHECK(host->has_ended());
  }
  SUBCASE("but not after an outage of the cluster") {
    ++own_lease.lapses;
    time_out_queries(5s);
    CHECK_FALSE(unfit);
  }
  SUBCASE("but not if the node is only slow") {
    is_stalled = false;
    apply(mail::renew{{1}, 1h});
    run();
    time_out_queries(10s);
    CHECK_FALSE(unfit);
  }
}

TEST_CASE_FIXTURE(loaded, "a host on a client notices a stall while it checks for the switch") {
  terms.lease = 10s;
  terms.version = 2;
  terms.common_from = 1;
  is_on_client = true;
  apply(mail::join{{2}, 1h, 1}); // the first host sets the version of the kinds
  apply(mail::leave{{2}});
  start_host();
  REQUIRE(usage().version == 1);
  apply(mail::renew{{1}, 1h});
  run();
  for (auto& poll : calls)
    poll.then = [this, then = poll.then](const expected<reply>& got, instant at) {
      is_stalled = true;
      then(got, at);
    };
  post("k/a");
  REQUIRE_FALSE(runs("k/a"));
  time_out_queries(10s);
  CHECK_FALSE(unfit);
  SUBCASE("and gives up its names") {
    time_out_queries(5s);
    CHECK(unfit == unfitness::node_stalls);
    CHECK(host->has_ended());
  }
  SUBCASE("but stays if the node replies again") {
    is_stalled = false;
    run();
    CHECK(runs("k/a"));
    CHECK_FALSE(unfit);
  }
}

TEST_CASE_FIXTURE(loaded, "during a lapse no handler begins, and only always_on actors end") {
  terms.always_on = {"k/on"};
  start_host();
  post("k/a");
  post("k/b");
  end("k/b");
  own_lease.left = {};
  post("k/b");
  run(5s);
  CHECK(running() == std::vector<std::string>{"k/a"});
  CHECK_FALSE(actors.contains("k/on"));
  const auto before = actors.at("k/b")->start.number;
  own_lease = {1h, 1};
  run(1s);
  CHECK(running() == std::vector<std::string>{"k/a", "k/b"});
  CHECK(actors.at("k/b")->start.number == before);
  CHECK(actors.contains("k/on"));
  ++own_lease.lapses; // the host has slept through it
  run();
  CHECK_FALSE(actors.contains("k/on"));
}

// -- suspects -------------------------------------------------------------------------------------

TEST_CASE_FIXTURE(loaded, "a death makes few messages of a backlog suspect") {
  terms.active_max = 10;
  SUBCASE("which the host has begun") {
    add_backlog(2'000);
    start_host();
  }
  SUBCASE("which has arrived since") {
    start_host();
    add_backlog(2'000);
  }
  CHECK(suspects().contains("k/9"));
  CHECK(suspects().size() <= 32);
}

TEST_CASE_FIXTURE(loaded, "a steady load needs no claims") {
  start_host();
  int claims = 0;
  delays = [&](const command& what) {
    claims += std::holds_alternative<mail::claim>(decode_command<mailboxes>(what.body).value());
    return false;
  };
  for (int round = 0; round < 3; ++round) {
    CHECK((std::exchange(claims, 0) > 0) == (round == 1));
    add_backlog(100);
    run(1s);
    drain();
  }
  CHECK(claims == 0);
}

TEST_CASE("each message that a host has begun would be suspect after its death") {
  for (std::uint64_t seed = 1; seed <= test_support::walks(12); ++seed) {
    CAPTURE(seed);
    random_source random{seed};
    const auto below = [&](std::uint64_t limit) { return random.next() % limit; };
    loaded in;
    in.terms.window_min = 1 + below(2);
    in.terms.queued_max = 1 + below(6);
    in.terms.active_max = 2 + below(12);
    in.start_host();
    bool holds_claims = false;
    in.delays = [&](const command& what) {
      return holds_claims
             && std::holds_alternative<mail::claim>(decode_command<mailboxes>(what.body).value());
    };
    for (int i = 0; i < 150; ++i) {
      const auto name = std::to_string(below(40));
      const auto open = in.running();
      if (const auto choice = below(20); choice < 7 && !open.empty())
        in.end(open[below(open.size())], choice == 0 ? in.defers : mail::timed_result{});
      else if (choice < 12)
        in.apply(mail::letter{(choice == 7 ? "missing/" : "k/") + name});
      else if (choice < 15)
        in.add_caller("other/" + name);
      else if (choice == 15)
        in.add_backlog(6, "k/" + name);
      else if (choice == 16)
        holds_claims = !holds_claims;
      else if (choice == 17)
        in.pass(2s);
      else if (choice == 18)
        below(2) == 0 ? in.apply(mail::join{{2}, 1h}) : in.apply(mail::leave{{2}});
      in.run();
      const auto suspects = in.suspects();
      for (const auto& one : in.running())
        REQUIRE(suspects.contains(one));
    }
  }
}

TEST_CASE_FIXTURE(loaded, "a message that has passed its trial needs no further trial") {
  use_version(5);
  apply(mail::join{{2}, 1s});
  add_backlog(1);
  run(1s);
  start_host();
  end("k/0", defers);
  run();
  run(1s);
  REQUIRE(runs("k/0"));
  CHECK(suspects().contains("k/0")); // and not set aside
}

TEST_CASE_FIXTURE(loaded, "the next host logs a message that has ended two hosts") {
  use_version(2);
  add_backlog(1);
  apply(mail::begin{work_in(machine, {apply(mail::join{{2}, 1s})}).first.at(0).of});
  run(1s);
  start_host();
  CHECK(warnings_with("to k/0 is set aside, because two hosts have died with it") == 1);
}

// -- submitted commands ---------------------------------------------------------------------------

TEST_CASE_FIXTURE(loaded, "a refused command fails only its own attempt") {
  add_backlog(2);
  start_host();
  SUBCASE("in apply") {}
  SUBCASE("at the gate") {
    gate = [](const command& what) {
      return what.body.text().find("forbidden") == std::string::npos;
    };
  }
  end("k/0", {{}, {}, {}, bytes{"forbidden"}});
  end("k/1");
  for (int i = 0; i < 3; ++i)
    run(10ms);
  CHECK(usage().waiting == 1);
  CHECK(warnings_with("k/0 has failed: its command was refused") == 1);
  CHECK_FALSE(actors.contains("k/0"));
  CHECK_FALSE(host->has_ended());
}

} // namespace mailboxes_load_test
