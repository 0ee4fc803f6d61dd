// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/founding/restoring_together.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace restoring_together_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

const backup_offer monday{{{7}, {{17}, {2}}}};
const backup_offer tuesday{{{7}, {{25}, {2}}}};
const backup_offer no_file{};

monitor_inputs inputs_of(member self, std::optional<backup_offer> file,
                         std::vector<member_id> seeds, bool awaits_bootstrap) {
  monitor_inputs inputs;
  inputs.awaits_bootstrap = awaits_bootstrap;
  inputs.self = std::move(self);
  inputs.expect = 2;
  inputs.restore = std::move(file);
  inputs.contacts = std::move(seeds);
  return inputs;
}

/// One of two expected nodes. The test delivers its reports.
struct node {
  node(std::uint64_t id, std::string name, std::optional<backup_offer> file,
       std::vector<member_id> seeds = {}, bool awaits_bootstrap = false)
      : options{std::make_shared<const monitor_inputs>(
            inputs_of({.id = {id}, .name = std::move(name)}, std::move(file), std::move(seeds),
                      awaits_bootstrap))} {}

  /// Lets the time for one report pass.
  void step() {
    outbox out;
    it.pump(view, seed_list, newcomer, rival, now += founder_report_every, out);
    for (const auto& sent : out.letters)
      report = sent.what.get<restore_report>();
    letters += out.letters.size();
    for (const auto& told : out.notices)
      if (const auto* again = told.as<enter_again>())
        restored.push_back(again->restore);
  }

  void met(const seed_met& m) { it.forget(seed_list.met(m)); }

  void receive(std::optional<restore_report> what) {
    if (what)
      it.heard(what->self.id, *what, now);
    step();
  }

  std::shared_ptr<const monitor_inputs> options;
  understudy::seeds seed_list{options->self.id, options->contacts};
  restoring_together it{options};
  entering newcomer{options};
  core_view view = {};
  member_id rival = {};
  instant now{1h};
  std::optional<restore_report> report = {}; ///< the newest that it has sent
  std::size_t letters = 0;
  std::vector<backup_id> restored = {};
};

void talk(node& a, node& b) {
  for (int round = 0; round < 5; ++round) {
    a.receive(b.report);
    b.receive(a.report);
  }
}

/// Returns the reason why two nodes with these files wait.
std::string obstacle_with(const backup_offer& first, const backup_offer& second) {
  node a{1, "a", first, {{2}}};
  node b{2, "b", second, {{1}}};
  talk(a, b);
  CHECK(a.restored.empty());
  CHECK(b.restored.empty());
  CHECK(a.it.obstacle() == b.it.obstacle());
  return a.it.obstacle().detail;
}

} // namespace

TEST_CASE("the node with the smallest name restores, once, and then stops reporting") {
  node b{1, "b", monday, {{2}}};
  node a{2, "a", monday, {{1}}};
  talk(a, b);
  const auto sent = a.letters;
  talk(a, b);
  CHECK(a.restored == std::vector{monday.backup});
  CHECK(b.restored.empty());
  CHECK(a.letters == sent);
  b.now += 1min;
  b.step();
  CHECK(b.it.obstacle().detail.starts_with("1 of 2 expected nodes are here: b; a was chosen"));
}

TEST_CASE("nodes that await their bootstrap restore after a request at any of them") {
  node a{1, "a", monday, {{2}}, true};
  node b{2, "b", no_file, {{1}}, true};
  CHECK_FALSE(b.it.release(b.seed_list));
  talk(a, b);
  CHECK(a.restored.empty());
  CHECK(a.it.obstacle().detail.contains("nodectl bootstrap"));
  REQUIRE(b.it.release(b.seed_list));
  talk(a, b);
  CHECK(a.restored == std::vector{monday.backup});
}

TEST_CASE("one file is enough, even if the other node lacks the option") {
  for (const auto& file : {std::optional{no_file}, std::optional<backup_offer>{}}) {
    node a{1, "a", file, {{2}}};
    node b{2, "b", monday, {{1}}};
    talk(a, b);
    CHECK(a.it.active());
    CHECK(a.restored.empty());
    CHECK(b.restored == std::vector{monday.backup});
  }
}

TEST_CASE("the nodes wait if their backups are missing, different or damaged") {
  CHECK(obstacle_with(no_file, no_file).starts_with("no node has the backup"));
  CHECK(obstacle_with(monday, tuesday)
            .starts_with("the backups differ: a has cluster 7 up to entry 17 of term 2, and b has "
                         "cluster 7 up to entry 25 of term 2"));
  CHECK(obstacle_with(monday, {.trouble = "torn"}).starts_with("b cannot use its backup: torn"));
}

TEST_CASE("B3: no node restores while a seed is silent, or a node with `found` asks") {
  node a{1, "a", monday, {{2}}};
  node b{2, "b", monday, {{1}, {3}}};
  talk(a, b);
  CHECK(b.it.obstacle().detail.ends_with("may know a cluster"));
  node c{3, "c", monday, {{1}}};
  c.rival = {9};
  a.it.forget({2});
  a.met({{2}, {3}});
  talk(a, c);
  CHECK(c.it.obstacle().code == errc::another_founder);
  CHECK(a.restored.empty());
}

TEST_CASE("a node that knows a cluster sends no report") {
  node joining{1, "a", monday, {{2}}};
  REQUIRE_FALSE(joining.newcomer.heard({2}, census_reply{.cluster = {5}, .members = 1}));
  node resumed{1, "a", monday, {{2}}};
  resumed.view.newest.content = std::make_shared<const configuration>();
  for (auto* one : {&joining, &resumed}) {
    one->step();
    CHECK_FALSE(one->it.active());
    CHECK(one->letters == 0);
  }
}

TEST_CASE("B1: a delayed vote does not count after the candidate has voted for another node") {
  node before{1, "a", no_file, {{2}}};
  node b{2, "b", monday, {{1}}};
  before.step();
  b.receive(before.report);
  before.receive(b.report);
  REQUIRE(before.report->choice == member_id{2});

  node after{3, "a", monday, {{2}}}; // the operator has restarted the node with a file
  b.met({{1}, {1}});
  b.met({{1}, {3}});
  talk(after, b);
  REQUIRE(after.restored.size() == 1);

  b.met({{1}, {1}}); // the last report of the earlier process arrives only now
  b.receive(before.report);
  CHECK(b.report->choice == member_id{2});
  CHECK(b.restored.empty());
}

} // namespace restoring_together_test
