// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/named/host/host.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/guarded_office.hpp"
#include "unit/named/mailboxes/support/host_bench.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace mailboxes_silence_test {

using namespace structure_support;
using namespace std::chrono_literals;

struct silence : guarded_office {
  std::uint64_t report(member_id node) {
    return apply_and_reload(mail::report_silence{node, now.index});
  }
  [[nodiscard]] bool has_doubt() const { return !taken().doubted.empty(); }
};

TEST_CASE_FIXTURE(silence,
                  "a silence moves the names, which are doubted until the old lease ends") {
  add_host({{2}, 2});
  apply(mail::letter{"a"});
  CHECK(report({1}) == 1);
  CHECK(taken().doubted.size() == mail::slot_count);
  CHECK(taken().first.at(0).is_suspect);
  wait(lease - 1ms);
  CHECK(has_doubt());
  const auto seen = taken().seen;
  wait(1ms);
  CHECK_FALSE(ask(mail::take_guarded{{mail::take{host, seen}}}).slots.empty());
  CHECK_FALSE(has_doubt());
  CHECK(work().size() == 1);
}

TEST_CASE_FIXTURE(silence, "a doubt ends when the old host has certainly stopped") {
  add_host({{2}, 2});
  report({1});
  const auto seen = taken().seen;
  SUBCASE("it leaves") {
    apply(mail::leave{{1}});
  }
  SUBCASE("its process has ended") {
    apply(mail::report_end{{1}, now.index, {2}});
    CHECK(has_doubt()); // only the leader's verdict counts
    apply(mail::report_end{{1}, now.index});
  }
  SUBCASE("its node has restarted") {
    add_host({{1}, 3});
  }
  CHECK_FALSE(has_doubt());
  CHECK(taken().seen.placement != seen.placement);
  CHECK(taken().contested.size() == mail::slot_count);
}

TEST_CASE_FIXTURE(silence,
                  "from version 6 on, only an attempt that ran to its end passes its trial") {
  for (const std::uint32_t format : {5U, 6U}) {
    use_version(format);
    for (const auto again : {mail::retry_terms::cut_short(), {.is_deferral = true}}) {
      apply(mail::letter{"a"});
      apply(mail::begin{attempt_of("a")});
      end("a", {{.how = mail::ending::crashed}, {}, again});
      wait(1s);
      CHECK(taken().first.at(0).is_suspect == (format == 6 && again.is_cut_short()));
      end("a");
    }
  }
}

TEST_CASE_FIXTURE(silence,
                  "from version 6 on, no name waits for the lease of a host that has left") {
  use_version(6);
  add_host({{2}, 2});
  apply(mail::letter{"a"});
  SUBCASE("after a silence") {
    REQUIRE(apply_and_reload(mail::report_silence{{1}, now.index}) == 1);
  }
  SUBCASE("after a false alarm") {
    REQUIRE(apply_and_reload(mail::report_end{{1}, now.index}) == 1);
  }
  const auto seen = taken().seen;
  apply_and_reload(mail::leave{{1}});
  CHECK(taken().seen.placement != seen.placement);
  CHECK(taken().contested.empty());
  CHECK_FALSE(has_doubt());
}

TEST_CASE_FIXTURE(silence, "from version 6 on, a refusal proves no end, but a restart does") {
  use_version(6);
  add_host({{2}, 2}, false);
  SUBCASE("after a silence") {
    REQUIRE(report({1}) == 1);
  }
  SUBCASE("by itself") {}
  apply_and_reload(mail::report_end{{1}, now.index});
  CHECK(usage().hosts == 1);
  CHECK(taken().doubted.size() == mail::slot_count);
  add_host({{1}, 3});
  CHECK_FALSE(has_doubt());
}

/// A message may have ended one of three voters without directories.
struct endangered : silence {
  endangered() {
    use_version(6);
    add_host({{2}, 2});
    apply(mail::letter{"a"});
    apply_and_reload(mail::report_end{{1}, now.index, {}, true});
    apply(mail::letter{"b"});
  }
  void report_risk(bool lasts) { apply_and_reload(mail::report_end{{}, now.index, {}, lasts}); }
};

TEST_CASE_FIXTURE(endangered, "a suspect message waits until the cluster could survive a death") {
  for (int i = 0; i < 10; ++i) {
    CHECK(runnable() == std::vector<std::string>{"b"});
    CHECK(used("deferred_trials") == 1);
    wait(5s);
    report_risk(true);
  }
  apply(mail::report_end{{}, {1}}); // from before the death
  CHECK(runnable().size() == 1);
  const auto seen = taken().seen;
  SUBCASE("the leader reports that") {
    report_risk(false);
  }
  SUBCASE("that report is lost") {
    wait(mail::risk_time);
  }
  report_risk(true); // begins no new wait
  CHECK(taken().seen.placement != seen.placement);
  CHECK(runnable().size() == 2);
  CHECK(used("deferred_trials") == 0);
}

TEST_CASE_FIXTURE(silence, "a message that has arrived after the end of a node is not suspect") {
  use_version(6);
  SUBCASE("its host has claimed no window") {}
  SUBCASE("its host has a window") {
    apply(mail::claim{host, 1, true, {}, taken().seen.placement, 16});
  }
  apply(mail::letter{"a"});
  const auto reached = now.stamp;
  pass(1ms);
  apply(mail::letter{"b"});
  add_host({{2}, 2});
  apply_and_reload(mail::report_end_timed{{{1}, now.index, {}, true}, reached});
  CHECK(runnable() == std::vector<std::string>{"b"});
  CHECK(used("deferred_trials") == 1);
}

TEST_CASE_FIXTURE(endangered, "during a risk to the data, only a host on a client begins a trial") {
  const auto taken_before = attempt_of("b");
  CHECK_FALSE(apply(mail::begin{taken_before}));
  apply(mail::introduce{host});
  CHECK(attempt_of("b").turn > taken_before.turn);
  CHECK(apply(mail::begin{attempt_of("a")}));
}

TEST_CASE_FIXTURE(silence, "a slot stays contested while an earlier host may still use it") {
  use_version(6);
  add_host({{2}, 2});
  REQUIRE(apply(mail::report_end{{1}, now.index}) == 1);
  add_host({{3}, 3});
  REQUIRE(report({2}) == 1);
  apply(mail::leave{{2}});
  CHECK(taken().contested.size() == mail::slot_count);
}

TEST_CASE_FIXTURE(silence, "a pause waits for the lease of a silent host") {
  add_host({{2}, 2});
  report({1});
  apply(mail::pause_names{"k", "a"});
  apply(mail::claim{.host = host, .number = 1, .placement = taken().seen.placement});
  CHECK(ask(mail::list_pauses{}).unaware.at(0) == "first, which is silent");
  wait(lease);
  CHECK(ask(mail::list_pauses{}).unaware.empty());
}

TEST_CASE_FIXTURE(silence, "another host of the same start ends no doubt") {
  add_host({{2}, 2});
  report({1});
  const auto again = apply(mail::join{{9}, lease});
  apply(mail::introduce{again, {{1}, 1}});
  CHECK(has_doubt());
}

TEST_CASE_FIXTURE(silence,
                  "messages that a doubt has hidden from an older host spare no other message") {
  const auto first = host;
  const auto undoubted = taken().slots.at(mail::slot_of("deadly")).token;
  add_host({{2}, 2});
  apply(mail::hand_over{first, {undoubted}});
  REQUIRE(report({1}) == 1);
  add_host({{3}, 3}, false);
  apply(mail::leave{{2}});
  apply(mail::letter{"hidden"});
  apply(mail::letter{"deadly"});
  apply(mail::claim{host, 1, true, {}, taken().seen.placement, 1});
  add_host({{4}, 4});
  apply(mail::report_end{{3}, now.index});
  CHECK(taken().first.at(1).is_suspect);
}

TEST_CASE_FIXTURE(silence, "a silent host keeps its lease") {
  auto through = log_index{UINT64_MAX};
  SUBCASE("if it is the last") {}
  SUBCASE("if the only other host leaves") {
    add_host({{2}, 2});
    apply(mail::hand_over{host, {}, true});
  }
  SUBCASE("if it has an open trial") {
    apply(mail::letter{"a"});
    apply(mail::begin{attempt_of("a")});
    add_host({{2}, 2});
  }
  SUBCASE("if it has renewed since") {
    add_host({{2}, 2});
    through = now.index;
    apply(mail::renew{{1}, lease});
  }
  SUBCASE("if it has keeps_lease") {
    apply(mail::introduce{host, {{1}, 1, "", true}});
    add_host({{2}, 2});
  }
  SUBCASE("while a host of an older release has joined") {
    add_host({{2}, 2});
    add_host({{3}, 3}, false);
  }
  CHECK(apply(mail::report_silence{{1}, through}) == 0);
  CHECK_FALSE(has_doubt());
  CHECK(usage().set_aside == 0);
}

TEST_CASE_FIXTURE(silence, "a silence leaves the quick takeover for a later end of that node") {
  add_host({{2}, 2});
  report({1});
  apply(mail::leave{{1}});
  const auto again = apply(mail::join{{9}, lease});
  apply(mail::introduce{again, {{1}, 1}});
  CHECK(apply(mail::report_end{{1}, now.index}) == 1);
}

// -- the host -------------------------------------------------------------------------------------

/// The host of the bench has taken over from a silent host on node 9.
struct successor : host_bench {
  successor() {
    use_version(5);
    const auto silent = apply(mail::join{{9}, 10s});
    apply(mail::introduce{silent, {{9}, 9}});
    apply(mail::enlist{silent});
    start_host();
    apply(mail::report_silence{{9}, now.index});
    run();
  }
};

TEST_CASE_FIXTURE(successor, "a handler that has seen a doubt runs once more when that ends") {
  post("k/a");
  post("k/b");
  CHECK(actors.at("k/a")->is_doubted);
  actors.at("k/a")->doubts = true;
  SUBCASE("after a reply") {
    end("k/a");
  }
  SUBCASE("after an exception") {
    host->on_ended("k/a", actors.at("k/a")->start.number, "thrown", time());
  }
  end("k/b");
  for (int i = 0; i < 9; ++i)
    run(1s);
  CHECK(handled.size() == 2);
  CHECK(usage().waiting == 1);
  run(1s);
  REQUIRE(runs("k/a"));
  CHECK(actors.at("k/a")->open->failures == 0);
  CHECK_FALSE(actors.at("k/a")->is_doubted);
  CHECK_FALSE(actors.at("k/b")->is_doubted);
  CHECK(warnings.empty());
}

TEST_CASE_FIXTURE(successor, "a trial that has seen a doubt is repeated as a trial") {
  post("k/a");
  apply(mail::begin{actors.at("k/a")->open.value().of});
  actors.at("k/a")->doubts = true;
  end("k/a");
  for (int i = 0; i < 10; ++i)
    run(1s);
  REQUIRE(runs("k/a"));
  apply(mail::report_end{{1}, now.index});
  CHECK(usage().set_aside == 1);
}

struct exposed : host_bench {
  exposed() {
    terms.contact_limit = 600ms;
    start_host();
  }

  /// Answers the polls of the host, but none of its calls to the leader.
  void cut_off() {
    delays = [](const command&) { return true; };
    holds_leader = true;
  }
};

TEST_CASE_FIXTURE(exposed,
                  "a host that may be cut off begins no handler until the leader replies") {
  cut_off();
  run(599ms);
  post("k/a");
  CHECK(runs("k/a"));
  run(1ms);
  post("k/b");
  CHECK_FALSE(runs("k/b"));
  holds_leader = false;
  SUBCASE("its lease exists") {
    run();
    CHECK(runs("k/b"));
  }
  SUBCASE("another host has taken over") {
    apply(mail::leave{{1}});
    run();
    CHECK(host->has_ended());
    CHECK(handled.size() == 1);
  }
}

TEST_CASE_FIXTURE(exposed, "a host works with a leader whose replies are all slow") {
  cut_off();
  run(1s);
  post("k/a");
  for (int i = 0; i < 2; ++i) {
    CHECK_FALSE(runs("k/a"));
    pass(2s);
    answer_at_leader();
  }
  CHECK(runs("k/a"));
}

TEST_CASE_FIXTURE(exposed, "a busy host needs no query to the leader") {
  holds_leader = true;
  for (int i = 0; i < 10; ++i) {
    post("k/a");
    REQUIRE(runs("k/a"));
    end("k/a");
    run();
    pass(500ms);
  }
}

} // namespace mailboxes_silence_test
