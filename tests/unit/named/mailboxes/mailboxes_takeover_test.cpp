// SPDX-License-Identifier: BSL-1.0
#include <understudy/storage/remains.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/post_office.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace mailboxes_takeover_test {

using namespace structure_support;
using namespace std::chrono_literals;

struct takeover : updated_office {
  void add_host(const mail::host_origin& origin) {
    host = apply(mail::join{{now.index.value}, 1h});
    apply_and_reload(mail::introduce{host, origin});
  }

  std::uint64_t report(member_id node, bool defers_trials = false) {
    return apply_and_reload(mail::report_end{node, now.index, {}, defers_trials});
  }

  void restore() { now.index = now.index + static_cast<std::uint64_t>(recovery_jump_min); }
};

TEST_CASE_FIXTURE(takeover,
                  "a known end moves the names at once, and later messages are not suspect") {
  add_host({{2}, 2});
  apply(mail::letter{"a"});
  CHECK(report({1}) == 1);
  apply(mail::letter{"b"});
  CHECK(work().at(0).is_suspect);
  CHECK_FALSE(work().at(1).is_suspect);
}

TEST_CASE_FIXTURE(takeover, "a trial that could lose the data waits for the old lease") {
  add_host({{2}, 2});
  apply(mail::letter{"a"});
  report({1}, true);
  apply(mail::letter{"b"});
  REQUIRE(work().size() == 1);
  CHECK(work()[0].of.name == "b");
  wait(lease);
  CHECK(work().size() == 2);
}

TEST_CASE_FIXTURE(takeover, "the successor of a fatal trial waits too if it could lose the data") {
  apply(mail::letter{"a"});
  apply(mail::letter{"a"});
  apply(mail::begin{work().at(0).of});
  add_host({{2}, 2});
  report({1}, true);
  CHECK(usage().set_aside == 1);
  CHECK(work().empty());
  wait(lease);
  CHECK(work().at(0).is_suspect);
}

TEST_CASE_FIXTURE(takeover, "a false alarm does not repeat for one start") {
  CHECK(report({1}) == 1);
  add_host({{1}, 1});
  CHECK(report({1}) == 0);
  add_host({{1}, 2});
  CHECK(usage().hosts == 1);
  CHECK(report({1}) == 1);
}

TEST_CASE_FIXTURE(takeover,
                  "a report spares later hosts, clients, and hosts that keep their lease") {
  const auto before = now.index;
  add_host({{2}, 2});
  add_host({{}, 3});
  add_host({{4}, 4, "", true});
  CHECK(apply(mail::report_end{{2}, before}) == 0);
  CHECK(report({}) == 0);
  CHECK(report({4}) == 0);
}

TEST_CASE_FIXTURE(takeover, "a follower's report counts only if the leader has no host") {
  add_host({{2}, 2});
  CHECK(apply(mail::report_end{{1}, now.index, {2}}) == 0);
  CHECK(apply(mail::report_end{{1}, now.index, {3}}) == 1);
}

TEST_CASE_FIXTURE(takeover, "a start ends only the hosts of earlier starts of its node") {
  const auto slow = apply(mail::join{{99}, 1h});
  add_host({{1}, 1});
  CHECK(usage().hosts == 3);
  add_host({{1}, 2});
  CHECK(usage().hosts == 2);
  apply(mail::introduce{slow, {{1}, 1}});
  CHECK(usage().hosts == 2);
}

TEST_CASE_FIXTURE(takeover, "a restore makes nothing suspect, and is not a second death") {
  apply(mail::letter{"a"});
  apply(mail::letter{"b"});
  apply(mail::begin{work().at(0).of});
  SUBCASE("the host of a node ends at once") {
    restore();
    add_host({{2}, 2});
  }
  SUBCASE("the host of a client ends with its lease") {
    apply(mail::introduce{host});
    restore();
    add_host({{2}, 2});
    CHECK(work().empty());
    wait(lease);
  }
  CHECK(usage().set_aside == 0);
  CHECK_FALSE(work().at(1).is_suspect);
}

TEST_CASE_FIXTURE(takeover, "a second death sets all open trials aside, and names the newest") {
  for (std::size_t i = 0; i < mail::trials_max + 2; ++i)
    apply(mail::letter{std::to_string(i)});
  replace_dead_host();
  const auto all = work();
  for (std::size_t i = 0; i < mail::trials_max; ++i)
    apply(mail::begin{all[i].of});
  CHECK(is_refused_for("100 open trials", mail::begin{all[100].of}));
  finish_first();
  CHECK(apply(mail::begin{all[100].of}));
  CHECK(apply_and_reload(mail::begin{all[5].of}));
  replace_dead_host();
  const auto aside = ask(mail::list_aside{}).items;
  REQUIRE(aside.size() == 100);
  CHECK(aside.front().reason.ends_with("because of message " + std::to_string(all[100].id.value)
                                       + " to 100"));
  CHECK(aside.back().reason == "two hosts have died with it");
}

} // namespace mailboxes_takeover_test
