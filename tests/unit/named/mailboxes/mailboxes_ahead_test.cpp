// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/named/mailboxes/run_rules.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/host_bench.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace mailboxes_ahead_test {

using namespace structure_support;
using namespace std::chrono_literals;
using mail::ending;
using structures::mailboxes;
using texts = std::vector<std::string>;

/// The actor of "k/a" has message "1", and its followers "2" to "4". Each result stores the text
/// of its message.
struct running : host_bench {
  running() {
    terms.kinds.at("k").runs_ahead = true;
    start_host();
    queue({"0", "1", "2", "3", "4"});
    REQUIRE(own().open.value().followers.empty());
    finish();
    REQUIRE(offered() == texts{"1", "2", "3", "4"});
  }

  void queue(const texts& all, const std::string& name = "k/a") {
    for (const auto& one : all)
      apply(mail::letter{name, {bytes{one}}});
    run();
  }

  [[nodiscard]] actor& own() const { return *actors.at("k/a"); }

  [[nodiscard]] texts offered() const {
    texts all{std::string{own().open.value().body.text()}};
    for (const auto& one : own().open.value().followers)
      all.emplace_back(one.body.text());
    return all;
  }

  [[nodiscard]] mail::timed_result next_result(mail::timed_result how) {
    const auto& first = own().open.value();
    const auto& work = position == 0 ? first : first.followers.at(position - 1);
    how.of = work.of;
    if (how.how == ending::handled)
      how.state = {work.body};
    if (how.how != ending::crashed)
      how.again = mail::retry_terms::of_run(own().start.number.value);
    return how;
  }

  /// Ends the open message, and begins the next follower.
  void follow(const mail::timed_result& how = {}) {
    auto result = next_result(how);
    ++position;
    host->on_followed(own().start.number, std::move(result), {}, time());
  }

  void finish(const mail::timed_result& how = {}) {
    auto result = next_result(how);
    position = 0;
    own().open.reset();
    host->on_handled(own().start.number, std::move(result), time());
    run();
  }

  void finish_all() {
    while (position < own().open.value().followers.size())
      follow();
    finish();
  }

  [[nodiscard]] std::string stored() const {
    const auto state = machine.query(mail::read_states{{"k/a"}}).states.at(0);
    return std::string{state.value_or(mail::payload{}).data.text()};
  }

  /// Requires a new actor with this state, whose first message has had no failure.
  void check_reloaded(const std::string& state, const std::string& first) const {
    CHECK(stored() == state);
    CHECK(own().start.state.value().data.text() == state);
    CHECK(offered().at(0) == first);
    CHECK(own().open.value().failures == 0);
  }

  std::size_t position = 0;
};

TEST_CASE_FIXTURE(running, "the results of a run commit in one entry, and not before its end") {
  follow();
  follow();
  run();
  CHECK(stored() == "0");
  follow();
  const auto before = now.index;
  const auto actor_number = own().start.number;
  finish();
  CHECK(now.index - before == 2); // the other entry is the tick of `run`
  CHECK(stored() == "4");
  CHECK(usage().waiting == 0);
  CHECK(records.size() == 5);
  CHECK(own().start.number == actor_number);
}

TEST_CASE_FIXTURE(running, "a refusal is an ordinary result of a run") {
  follow();
  follow({{.how = ending::refused}});
  finish_all();
  CHECK(stored() == "4");
  CHECK(usage().waiting == 0);
}

TEST_CASE_FIXTURE(running, "a follower that fails keeps the results before it") {
  follow();
  SUBCASE("by its result") {
    finish({{.how = ending::crashed}});
  }
  SUBCASE("by the end of its actor") {
    host->on_ended("k/a", own().start.number, "it threw", time());
  }
  SUBCASE("by its time limit") {
    run(terms.handle_limit);
  }
  run();
  CHECK(stored() == "1");
  run(1s);
  CHECK(offered() == texts{"2"});
  CHECK(own().open.value().failures == 1);
}

TEST_CASE_FIXTURE(running, "an error that counts as a failure ends the run") {
  host.reset();
  calls.clear();
  apply(mail::leave{{1}});
  terms.kinds.at("k").retries_errors = true;
  start_host();
  while (own().open.value().followers.empty())
    finish();
  follow({{.how = ending::refused}});
  CHECK_FALSE(actors.contains("k/a"));
  run();
  run(1s);
  CHECK(own().open.value().failures == 1);
}

TEST_CASE_FIXTURE(running, "a result that is not stored discards the later ones") {
  follow();
  follow({{.reply = bytes{std::string(100'000, 'x')}}});
  finish_all();
  CHECK(usage().set_aside == 1);
  check_reloaded("1", "3");
}

TEST_CASE_FIXTURE(running,
                  "a follower that is gone takes no effect, and neither do the later ones") {
  const auto third = own().open.value().followers.at(1);
  apply(mail::set_aside{third.id});
  finish_all();
  check_reloaded("2", "4");
  const auto voided = machine.query(mail::list_void_results{}).items;
  CHECK(std::ranges::contains(voided, third.of.turn, &mail::list_void_results::item::turn));
}

TEST_CASE_FIXTURE(running, "a pause lets only the first message of a run commit") {
  follow();
  apply(mail::pause_names{.name = "k/a"});
  finish_all();
  CHECK(stored() == "1");
  CHECK(usage().waiting == 3);
  apply(mail::resume_names{.name = "k/a"});
  run();
  check_reloaded("1", "2");
}

TEST_CASE_FIXTURE(running, "set_state discards a whole run") {
  follow();
  apply(mail::set_state{.name = "k/a", .state = {bytes{"set"}}});
  finish_all();
  check_reloaded("set", "1");
}

TEST_CASE_FIXTURE(running, "a follower whose command is refused runs again as the first message") {
  follow();
  follow({{}, {}, {}, bytes{"only a combined machine applies this"}});
  finish_all();
  check_reloaded("1", "2");
  const auto voided = machine.query(mail::list_void_results{}).items;
  CHECK(std::ranges::contains(voided, mail::turn_number{own().open.value().id.value},
                              &mail::list_void_results::item::turn));
}

TEST_CASE_FIXTURE(running, "a run that fits no command shrinks to its first result") {
  follow();
  follow({{.reply = bytes{std::string(2 << 20, 'x')}}});
  finish_all();
  CHECK(oversized == 1);
  CHECK(usage().set_aside == 0);
  check_reloaded("1", "2");
}

TEST_CASE_FIXTURE(running, "the followers of a dead host are suspect, so none of them runs ahead") {
  reload();
  host.reset();
  calls.clear();
  run(terms.lease);
  start_host();
  for (const auto* next : {"1", "2", "3", "4"}) {
    CHECK(offered() == texts{next});
    CHECK(own().open.value().is_suspect);
    finish();
  }
}

TEST_CASE_FIXTURE(running, "a host that has not claimed the followers does not get them") {
  const auto other = apply(mail::join{{2}, 1h});
  apply(mail::leave{{1}});
  const auto got = machine.query(mail::take_guarded{{mail::take{other}}}, {now.index, now.stamp});
  CHECK(got.first.size() == 1);
  CHECK(got.followers.empty());
}

TEST_CASE_FIXTURE(running, "runs grow up to a limit") {
  queue(texts(1'000, "more"));
  std::vector<std::size_t> followers;
  for (int i = 0; i < 4; ++i) {
    finish_all();
    followers.push_back(own().open.value().followers.size());
  }
  CHECK(followers == std::vector<std::size_t>{64, 130, 256, 256});
}

TEST_CASE_FIXTURE(host_bench, "a backlog of a kind that does not run ahead gets one remark") {
  start_host();
  for (int i = 0; i < 150; ++i)
    apply(mail::letter{"k/a"});
  run(2s);
  for (int i = 0; i < 150; ++i) {
    REQUIRE(actors.at("k/a")->open.value().followers.empty());
    CHECK(warnings.size() == (i < 100 ? 0 : 1));
    end("k/a", {{}, {}, mail::retry_terms::of_run(1)});
    run(i == 0 ? 2s : 5ms);
  }
  CHECK(warnings.at(0).contains("set runs_ahead"));
}

TEST_CASE_FIXTURE(host_bench, "one message that its handler keeps deferring is no backlog") {
  start_host();
  apply(mail::letter{"k/a"});
  for (int i = 0; i < 150; ++i) {
    run(200ms);
    end("k/a", {{.how = ending::crashed}, {}, {.pause = 100ms, .is_deferral = true}});
    run(5ms);
  }
  CHECK(std::ranges::none_of(warnings, [](const auto& one) { return one.contains("backlog"); }));
}

} // namespace mailboxes_ahead_test
