// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/founding/founding_together.hpp>
#include <understudy/detail/engine/raft_core/first_entries.hpp>

#include <doctest/doctest.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace founding_together_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

/// One founder: the component, and what its core has stored.
struct founder {
  founder(const monitor_inputs& o, std::uint64_t seed)
      : options{std::make_shared<const monitor_inputs>(o)}, it{options}, entering{options},
        core{o.self.id, {}, seed}, random{seed} {}

  [[nodiscard]] core_view view() const {
    return {.term = core.term(),
            .last = core.log.last(),
            .newest = core.newest(),
            .founding = view_founding(core)};
  }

  std::shared_ptr<const monitor_inputs> options;
  understudy::seeds seed_list{options->self.id, options->contacts};
  founding_together it;
  understudy::entering entering;
  core_state core;
  random_source random;
};

/// Founders whose seeds are the addresses of all. An address is the id of the first process there.
class table {
public:
  explicit table(std::vector<std::string> names) : names_{std::move(names)} {}

  std::function<bool(member_id from, const letter&)> loses = {};
  member_id rival = {}; ///< a node with `found` that has asked all of them

  /// Starts `name`, or starts it again with an empty directory. Returns its id.
  std::uint64_t start(const std::string& name, std::uint32_t expect, std::uint64_t address = 0) {
    const member_id id{++last_id_};
    monitor_inputs o;
    o.self = {.id = id, .name = name, .start = 100 + id.value};
    o.expect = expect;
    for (std::size_t i = 1; i <= names_.size(); ++i)
      o.contacts.push_back({i});
    if (address != 0) {
      nodes_.erase(at_[{address}]);
      at_[{address}] = id;
    } else {
      at_[id] = id;
    }
    nodes_.emplace(id, std::make_unique<founder>(o, id.value));
    for (auto& [other, node] : nodes_)
      for (const auto& [place, who] : at_)
        node->it.forget(node->seed_list.met({place, who}));
    return id.value;
  }

  void stop(std::uint64_t id) { nodes_.erase({id}); }

  void run(interval time) {
    for (const auto end = now_ + time; now_ < end; now_ += 10ms) {
      for (auto& [id, node] : nodes_)
        pump(*node);
      for (auto mail = std::exchange(mail_, {}); const auto& [from, what] : mail)
        deliver(from, what);
    }
  }

  [[nodiscard]] founder& node(std::uint64_t id) { return *nodes_.at({id}); }
  [[nodiscard]] failure obstacle(std::uint64_t id) { return node(id).it.obstacle(); }
  [[nodiscard]] bool starts(std::uint64_t id) { return node(id).core.may_start; }
  [[nodiscard]] const configuration& first(std::uint64_t id) {
    REQUIRE(node(id).core.newest().content);
    return *node(id).core.newest().content;
  }

private:
  void pump(founder& f) {
    outbox out;
    f.it.pump(f.view(), f.seed_list, f.entering, rival, now_, f.random, out);
    for (auto& l : out.letters)
      if (!loses || !loses(f.core.self, l))
        mail_.emplace_back(f.core.self, std::move(l));
    for (auto& n : out.notices)
      if (auto* step = n.as<found_together>()) {
        outbox ignored;
        take_step(*step, f.core, ignored);
        f.core.next.reset();
      }
  }

  void deliver(member_id from, const letter& l) {
    const auto place = at_.find(l.to);
    const auto to = nodes_.find(place == at_.end() ? l.to : place->second);
    if (to == nodes_.end())
      return;
    auto copy = l.what.get<founding_report>();
    to->second->it.heard(from, copy, now_);
  }

  std::vector<std::string> names_;
  std::map<member_id, std::unique_ptr<founder>> nodes_;
  std::map<member_id, member_id> at_; ///< the node at each address
  std::vector<std::pair<member_id, letter>> mail_;
  std::uint64_t last_id_ = 0;
  instant now_{1h};
};

std::vector<std::string> names_in(const configuration& c) {
  std::vector<std::string> names;
  for (const auto& m : c.members)
    names.push_back(m.name);
  return names;
}

} // namespace

TEST_CASE("a cluster of equal command lines founds itself, with all nodes in it by name") {
  table t{{"b", "c", "a"}};
  t.start("b", 3);
  t.start("c", 3);
  t.run(1min);
  CHECK_FALSE(t.node(1).core.newest().content);
  CHECK(t.obstacle(1).detail == "2 of 3 expected nodes are here: b, c");
  t.start("a", 3);
  t.run(1s);
  for (const auto id : {1u, 2u, 3u}) {
    CHECK(t.starts(id));
    CHECK(t.first(id) == t.first(1));
  }
  CHECK(names_in(t.first(1)) == std::vector<std::string>{"a", "b", "c"});
  CHECK(t.first(1).voters == std::vector<member_id>{{3}, {1}, {2}});
}

TEST_CASE("B1: nobody founds a cluster if more nodes are there than expected") {
  table t{{"a", "b", "c"}};
  for (const auto* name : {"a", "b", "c"})
    t.start(name, 2);
  t.run(10s);
  for (const auto id : {1u, 2u, 3u}) {
    CHECK_FALSE(t.node(id).core.newest().content);
    CHECK(t.obstacle(id).code == errc::invalid_option);
    CHECK(t.obstacle(id).detail == "3 nodes wait for a cluster, but `expect` is 2: a, b, c");
  }
}

TEST_CASE("a node that one founder does not see keeps all from founding") {
  std::vector<std::string> seeds{"a", "b"};
  SUBCASE("only the other founder reports it") {}
  SUBCASE("it is a silent seed") {
    seeds.emplace_back("c");
  }
  table t{seeds};
  t.loses = [](member_id from, const letter& l) {
    return (from == member_id{1} && l.to == member_id{3})
           || (from == member_id{3} && l.to == member_id{1});
  };
  for (const auto* name : {"a", "b", "c"})
    t.start(name, 2);
  t.run(10s);
  CHECK_FALSE(t.node(1).core.newest().content);
  CHECK_FALSE(t.node(3).core.newest().content);
}

TEST_CASE("nodes that expect different numbers say so") {
  table t{{"a", "b"}};
  t.start("a", 2);
  t.start("b", 3);
  t.run(10s);
  CHECK(t.obstacle(1).code == errc::settings_differ);
  CHECK(t.obstacle(1).detail
        == "b expects 3 nodes, but this node expects 2. Use the same number on all nodes");
  CHECK_FALSE(t.node(1).core.newest().content);
}

TEST_CASE("two nodes of one name say so") {
  table t{{"a", "a"}};
  t.start("a", 2);
  t.start("a", 2);
  t.run(10s);
  CHECK(t.obstacle(1).code == errc::duplicate_id);
  CHECK(t.obstacle(1).detail == "two nodes have the name a. Stop one of them");
  CHECK_FALSE(t.node(1).core.newest().content);
}

TEST_CASE("B3: a seed that does not reply may know a cluster, so nobody founds one") {
  table t{{"a", "b", "old"}};
  t.start("a", 2);
  t.start("b", 2);
  t.run(10s);
  CHECK(t.obstacle(1).code == errc::no_seed_answers);
  CHECK(t.obstacle(1).detail.starts_with("1 seed addresses belong to none of the 2 expected"));
  CHECK_FALSE(t.node(1).core.newest().content);
}

TEST_CASE("no configuration is made without the votes of all nodes (B1)") {
  table t{{"a", "b", "c"}};
  for (const auto* name : {"a", "b", "c"})
    t.start(name, 3);
  t.loses = [](member_id from, const letter& l) {
    return from == member_id{3} && l.what.get<founding_report>().vote.term > term_number{};
  };
  t.run(1s);
  CHECK(t.node(2).core.term() == term_number{1});
  CHECK_FALSE(t.node(1).core.newest().content);
}

TEST_CASE("a node with `found` goes first") {
  table t{{"a", "b"}};
  t.rival = {77};
  t.start("a", 2);
  t.start("b", 2);
  t.run(10s);
  CHECK(t.obstacle(1).code == errc::another_founder);
  CHECK_FALSE(t.node(1).core.newest().content);
}

TEST_CASE("a node that restarts before all have the configuration gets its place in the next one") {
  table t{{"a", "b", "c"}};
  for (const auto* name : {"a", "b", "c"})
    t.start(name, 3);
  t.loses = [](member_id, const letter& l) { // c votes, and receives no configuration
    return l.to == member_id{3} && l.what.get<founding_report>().first.content;
  };
  t.run(1s);
  REQUIRE(t.first(2).members.back().id == member_id{3});
  CHECK_FALSE(t.starts(1));
  const auto cluster = t.first(2).cluster;
  const auto again = t.start("c", 3, 3);
  t.run(5s);
  for (const auto id : {std::uint64_t{1}, std::uint64_t{2}, again}) {
    CHECK(t.starts(id));
    CHECK(t.first(id).cluster == cluster);
    CHECK(t.first(id).members.back().id == member_id{again});
    CHECK(t.first(id).departed == std::vector<departure>{{{3}, {1}}});
  }
}

TEST_CASE("a founder that restarts founds the cluster that the others have stored") {
  table t{{"a", "b", "c"}};
  for (const auto* name : {"a", "b", "c"})
    t.start(name, 3);
  t.loses = [](member_id, const letter& l) {
    return l.to == member_id{3} && l.what.get<founding_report>().first.content;
  };
  t.run(1s);
  const auto cluster = t.first(2).cluster;
  t.loses = {};
  const auto again = t.start("a", 3, 1);
  t.run(5s);
  for (const auto id : {again, std::uint64_t{2}, std::uint64_t{3}}) {
    CHECK(t.starts(id));
    CHECK(t.first(id).cluster == cluster);
    CHECK(t.first(id).members.front().id == member_id{again});
  }
}

TEST_CASE("B2: when a majority has lost its data, the others wait for an operator") {
  table t{{"a", "b", "c"}};
  for (const auto* name : {"a", "b", "c"})
    t.start(name, 3);
  t.run(1s);
  REQUIRE(t.starts(3)); // a and b may have taken writes by now
  const auto a = t.start("a", 3, 1);
  t.start("b", 3, 2);
  t.run(10s);
  CHECK_FALSE(t.node(a).core.newest().content);
  CHECK(t.obstacle(a).code == errc::no_leader);
  CHECK(t.obstacle(a).detail
        == "2 of 3 voters have lost their data before all nodes had the first configuration. "
           "Restart all nodes with empty directories");
}

TEST_CASE("a report that arrives late changes nothing") {
  table t{{"a", "b"}};
  t.start("a", 2);
  t.start("b", 2);
  std::vector<founding_report> early;
  t.loses = [&](member_id from, const letter& l) {
    if (from == member_id{1})
      early.push_back(l.what.get<founding_report>());
    return false;
  };
  t.run(1s);
  REQUIRE(t.starts(2));
  const auto before = t.first(2);
  for (auto& r : early) {
    t.node(2).it.heard({1}, r, instant{2h});
    t.run(10ms);
  }
  CHECK(t.first(2) == before);
  CHECK(t.starts(2));
}

TEST_CASE("a cluster of one needs nobody") {
  table t{{"a"}};
  t.start("a", 1);
  t.run(100ms);
  CHECK(t.first(1).members.size() == 1);
  CHECK_FALSE(t.node(1).core.can_found());
}

} // namespace founding_together_test
