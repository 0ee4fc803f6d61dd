// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/wire/watch.hpp>
#include <understudy/detail/engine/request_forwarder/client.hpp>

#include <doctest/doctest.h>

#include <set>
#include <utility>
#include <vector>

namespace forwarding_client_test {

using namespace understudy;
using namespace std::chrono_literals;

static_assert(component<client>);

namespace {

constexpr member_id a{1}, b{2}, c{3};

/// A client for which the test plays the nodes.
struct fixture {
  client_options options = {};
  std::vector<member_id> nodes = {a, b, c};
  client it{options, nodes, random_source{1}};
  instant now{100s};
  outbox out = {};

  void call(std::uint64_t id, request_body body = command{}, interval patience = 10s) {
    local_call m{{id}, std::move(body), now + patience};
    it.on(m, now, out);
    it.settle(now, out);
  }

  void answer(member_id from, ticket id, expected<reply> result) {
    answers m{{{id, std::move(result), {}}}};
    it.on(from, m, now, out);
    it.settle(now, out);
  }

  void lose(member_id who) {
    peer_lost m{who};
    it.on(m, now, out);
    it.settle(now, out);
  }

  void pass(interval time) {
    now += time;
    it.wake(now, out);
    it.settle(now, out);
  }

  /// Returns the receiver and the requests of the only message since the last call.
  std::pair<member_id, std::vector<request>> sent() {
    static_cast<void>(asked());
    auto letters = std::exchange(out.letters, {});
    REQUIRE(letters.size() == 1);
    auto& m = letters[0].what.get<requests>();
    CHECK(!m.forwarded);
    return {letters[0].to, std::move(m.batch)};
  }

  /// Returns each `members_request` since the last call, with its receiver.
  std::vector<std::pair<member_id, members_request>> asked() {
    std::vector<std::pair<member_id, members_request>> found;
    std::erase_if(out.letters, [&](const letter& l) {
      const auto* question = l.what.as<members_request>();
      if (question != nullptr)
        found.emplace_back(l.to, *question);
      return question != nullptr;
    });
    return found;
  }

  void tell_members(member_id from, std::uint64_t index, std::vector<member_place> members,
                    cluster_id cluster = {7}) {
    members_reply m{cluster, {index}, std::move(members)};
    it.on(from, m, now, out);
    it.settle(now, out);
  }

  void tell_ids(member_id from, std::uint64_t index, const std::vector<member_id>& ids,
                cluster_id cluster = {7}) {
    std::vector<member_place> members;
    for (const auto id : ids)
      members.push_back({id, {}});
    tell_members(from, index, std::move(members), cluster);
  }

  void meet(member_id contact, member_id who) {
    seed_met m{contact, who};
    it.on(m, now, out);
    it.settle(now, out);
  }

  void look_up(member_id contact, std::vector<member_id> places) {
    seed_places m{contact, std::move(places)};
    it.on(m, now, out);
    it.settle(now, out);
  }

  void open(std::uint64_t session) {
    const auto [to, batch] = sent();
    REQUIRE(batch.size() == 1);
    REQUIRE(std::holds_alternative<open_session>(batch[0].body));
    answer(to, batch[0].id, reply{.index = {session}});
  }

  std::vector<local_answer> told() {
    std::vector<local_answer> found;
    for (auto& n : std::exchange(out.notices, {}))
      if (auto* answer = n.as<local_answer>())
        found.push_back(std::move(*answer));
    return found;
  }
};

errc code_of(const local_answer& l) {
  return l.result ? errc::none : l.result.error().code;
}

} // namespace

TEST_CASE("a client opens its session first, and then sends its commands in it") {
  fixture s;
  s.call(1);
  s.call(2);
  s.open(50);
  CHECK(s.it.session() == session_id{50});
  const auto [to, batch] = s.sent();
  CHECK(to == a);
  REQUIRE(batch.size() == 2);
  CHECK(std::get<command>(batch[0].body) == command{{50}, {1}, {1}, {}});
  CHECK(std::get<command>(batch[1].body) == command{{50}, {2}, {1}, {}});
  s.answer(a, batch[1].id, reply{.index = {52}});
  s.answer(a, batch[0].id, reply{.index = {51}});
  const auto told = s.told();
  REQUIRE(told.size() == 2);
  CHECK(told[0].id == ticket{2});
  CHECK(told[1].result->index == log_index{51});
  CHECK(s.it.retries() == 0);
}

TEST_CASE("a query needs no session") {
  fixture s;
  s.call(1, query{});
  const auto [to, batch] = s.sent();
  CHECK(std::holds_alternative<query>(batch.at(0).body));
}

TEST_CASE(
    "C6: when a client's node fails, its calls continue at another node with the same numbers") {
  fixture s;
  s.call(1);
  s.open(50);
  const auto [first, batch] = s.sent();
  SUBCASE("lost") {
    s.lose(first);
  }
  SUBCASE("silent") {
    s.pass(s.options.attempt_timeout + s.options.calls.answer_grace);
  }
  SUBCASE("stopped") {
    s.answer(first, batch[0].id, fail(errc::stopped));
    s.pass(s.options.calls.retry_pause);
  }
  const auto [second, again] = s.sent();
  CHECK(second != first);
  CHECK(s.it.node() == second);
  REQUIRE(again.size() == 1);
  CHECK(again[0].body == batch[0].body);
  CHECK(s.it.retries() == 1);
  s.answer(first, batch[0].id, reply{});
  CHECK(s.told().empty());
  s.answer(second, again[0].id, reply{});
  CHECK(s.told().size() == 1);
}

TEST_CASE("a caller hears at once that the machines have stopped, even if it has no session yet") {
  fixture s;
  s.call(1);
  const auto [first, batch] = s.sent();
  REQUIRE(std::holds_alternative<open_session>(batch.at(0).body));
  s.answer(first, batch[0].id, fail(errc::machine_stopped, "before entry 8"));
  const auto told = s.told();
  REQUIRE(told.size() == 1);
  CHECK(told[0].result.error() == failure{errc::machine_stopped, "before entry 8"});
  CHECK(s.it.open_calls() == 0);
}

TEST_CASE("the session is opened at another node if the first does not answer") {
  fixture s;
  s.call(1);
  const auto [first, batch] = s.sent();
  s.lose(first);
  const auto [second, again] = s.sent();
  CHECK(second != first);
  CHECK(std::holds_alternative<open_session>(again.at(0).body));
}

TEST_CASE("no more commands are in flight than the window allows") {
  fixture s{.options = {.window = 2}};
  for (std::uint64_t i = 1; i <= 3; ++i)
    s.call(i);
  s.open(50);
  const auto [to, batch] = s.sent();
  REQUIRE(batch.size() == 2);
  CHECK(s.out.letters.empty());
  s.answer(to, batch[0].id, reply{});
  const auto [next_to, next] = s.sent();
  REQUIRE(next.size() == 1);
  CHECK(std::get<command>(next[0].body) == command{{50}, {3}, {2}, {}});
}

TEST_CASE("C4: at its deadline a call ends with what is certain") {
  fixture s;
  SUBCASE("no node answers the open: nothing was done") {
    s.call(1, command{}, 200ms);
    s.pass(200ms);
    const auto told = s.told();
    REQUIRE(told.size() == 1);
    CHECK(code_of(told[0]) == errc::no_leader);
  }
  SUBCASE("the command is in flight: unknown") {
    s.call(1, command{}, 200ms);
    s.open(50);
    s.pass(200ms);
    const auto told = s.told();
    REQUIRE(told.size() == 1);
    CHECK(code_of(told[0]) == errc::outcome_unknown);
  }
}

TEST_CASE("an expired session is replaced; what was in doubt under it is settled") {
  fixture s;
  s.call(1);
  s.open(50);
  auto [to, batch] = s.sent();
  s.lose(to);
  std::tie(to, batch) = s.sent();
  s.answer(to, batch.at(0).id, fail(errc::session_unknown));
  std::tie(to, batch) = s.sent();
  REQUIRE(batch.size() == 1);
  CHECK(std::get<settle>(batch[0].body) == settle{{50}, {1}});
  s.answer(to, batch[0].id, fail(errc::not_applied));
  s.pass(0ms);
  s.open(60);
  std::tie(to, batch) = s.sent();
  CHECK(std::get<command>(batch.at(0).body).session == session_id{60});
}

TEST_CASE("nodes that all fail are asked on at a bounded pace") {
  fixture s;
  s.call(1, query{}, 60s);
  int attempts = 0;
  for (int i = 0; i < 1'000; ++i) {
    static_cast<void>(s.asked());
    for (auto& l : std::exchange(s.out.letters, {})) {
      ++attempts;
      s.lose(l.to);
    }
    s.pass(1ms);
  }
  CHECK(attempts >= 15);
  CHECK(attempts <= 40);
}

TEST_CASE("a session query that waits for a future entry pauses no other call") {
  fixture f{.nodes = {a}};
  f.call(1, query{.consistency = consistency::session, .at_least = {9}}, 100ms);
  CHECK(f.sent().first == a);
  f.pass(100ms);
  f.call(2, query{});
  CHECK(f.sent().first == a);
}

TEST_CASE("a client may begin with any node") {
  std::set<member_id> first;
  for (std::uint64_t seed = 0; seed < 50; ++seed)
    first.insert(client{{.spread = true}, {a, b, c}, random_source{seed}}.node());
  CHECK(first == std::set{a, b, c});
}

TEST_CASE("when its nodes change, a client stays where it is if it can") {
  fixture s;
  s.lose(a);
  REQUIRE(s.it.node() == b);
  s.it.update_nodes({c, b});
  CHECK(s.it.node() == b);
  s.it.update_nodes({c});
  CHECK(s.it.node() == c);
  s.it.update_nodes({});
  static_cast<void>(s.asked());
  s.call(1, query{});
  CHECK(s.out.letters.empty());
  s.it.update_nodes({a});
  s.pass(0ms);
  CHECK(s.sent().first == a);
}

TEST_CASE("a client asks its node for the members, and then the other nodes in turn") {
  fixture s;
  s.call(1, query{});
  auto asked = s.asked();
  REQUIRE(asked.size() == 1);
  CHECK(asked[0].first == a);
  CHECK(!asked[0].second.cluster);
  s.answer(a, s.sent().second.at(0).id, reply{});
  s.pass(9s);
  CHECK(s.asked().empty());
  s.pass(1s); // the request may have been lost, or node a may be cut off
  CHECK(s.asked().at(0).first == b);
  s.pass(10s);
  CHECK(s.asked().at(0).first == c);
  s.pass(10s);
  CHECK(s.asked().at(0).first == a);
  s.tell_members(a, 5, {{a, "at a"}, {b, "at b"}});
  asked = s.asked(); // the poll for the next change
  REQUIRE(asked.size() == 1);
  CHECK(asked[0].first == a);
  CHECK(asked[0].second.cluster == cluster_id{7});
  CHECK(asked[0].second.known == log_index{5});
  s.tell_members(a, 5, {{a, "at a"}, {b, "at b"}}); // nothing new
  s.tell_members(a, 2, {{a, "at a"}}, {8});         // node a now belongs to another cluster
  CHECK(s.asked().empty());
  s.pass(1s);
  CHECK(s.asked().size() == 1);
}

TEST_CASE("a faulty node that always has news does not keep a client busy") {
  fixture s;
  s.call(1, query{});
  std::size_t questions = 0;
  for (std::uint64_t i = 1; i <= 1'000; ++i) {
    s.tell_ids(a, i, {a});
    questions += s.asked().size();
  }
  CHECK(questions <= 40);
}

TEST_CASE("news that another node has is news") {
  fixture s;
  s.call(1, query{});
  s.answer(a, s.sent().second.at(0).id, reply{});
  s.tell_ids(a, 5, {a, b, c});
  static_cast<void>(s.asked());
  s.pass(10s);
  CHECK(s.asked().at(0).first == b); // the client polls only two nodes
  s.pass(10s);
  CHECK(s.asked().at(0).first == a);
  s.tell_members(b, 9, {{b, ""}, {{8}, "at 8"}}); // a is cut off
  CHECK(s.it.node() == b);
}

TEST_CASE("if the called node does not serve the member list, a client polls another node") {
  fixture s{.nodes = {a, b}};
  s.call(1, query{});
  s.answer(a, s.sent().second.at(0).id, reply{});
  s.tell_ids(b, 5, {a, b, {8}}); // the client has not polled node b
  s.lose(b);
  CHECK(s.it.node() == a);
  s.pass(10s);
  REQUIRE(s.asked().at(0).first == b);
  s.tell_ids(b, 5, {a, {8}});
  CHECK(s.it.node() == a);
  s.lose(a);
  CHECK(s.it.node() == member_id{8});
}

TEST_CASE("clients that begin anywhere continue anywhere among the members") {
  std::set<member_id> next;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    fixture s{.options = {.spread = true}, .nodes = {a, b}};
    s.it = client{s.options, {a, b}, random_source{seed}};
    s.call(1, query{});
    s.tell_ids(s.it.node(), 5, {{7}, {8}, {9}});
    next.insert(s.it.node());
  }
  CHECK(next == std::set<member_id>{{7}, {8}, {9}});
}

TEST_CASE("a late member list of the previous cluster does not redirect a client") {
  fixture s;
  s.call(1, query{});
  s.tell_ids(a, 5, {a, b, c});
  s.it.update_nodes({{8}});
  s.pass(0ms);
  REQUIRE(s.it.node() == member_id{8});
  s.tell_ids(a, 6, {a, b}); // the reply to an earlier poll
  CHECK(s.it.node() == member_id{8});
}

TEST_CASE("a node that is of another cluster takes nobody away for good") {
  fixture s{.nodes = {a, {9}}};
  s.call(1, query{});
  s.tell_ids(a, 5, {a, {8}});
  s.lose(a);
  s.lose({8});
  REQUIRE(s.it.node() == member_id{9}); // a leftover node of an earlier cluster
  s.tell_ids({9}, 3, {{9}, a}, {6});
  s.lose({9});
  s.lose(a);
  CHECK(s.it.node() == member_id{8});
}

TEST_CASE("a name under which somebody answers is not left for a roster that may be old") {
  fixture s{.nodes = {{100}, {101}}};
  s.call(1, query{});
  s.meet({100}, a);
  s.tell_ids({100}, 5, {a});
  s.lose({100});
  REQUIRE(s.it.node() == member_id{101});
  s.meet({101}, {7}); // entered meanwhile
  CHECK(s.it.node() == member_id{101});
}

TEST_CASE("nodes that say hello and end do not keep a client busy") {
  fixture s{.nodes = {{100}, {101}}};
  s.call(1, query{}, 60s);
  std::size_t sent = 0;
  for (std::uint64_t i = 0; i < 1'000; ++i) {
    static_cast<void>(s.asked());
    sent += std::exchange(s.out.letters, {}).size();
    const auto at = s.it.node();
    s.meet(at, {200 + i});
    s.lose(at);
  }
  CHECK(sent <= 4);
}

TEST_CASE("a client continues at a member that its application never named") {
  fixture s{.nodes = {a}};
  s.call(1);
  s.open(50);
  auto [to, batch] = s.sent();
  s.tell_members(a, 5, {{a, "at a"}, {{8}, "at 8"}});
  const auto heard = std::exchange(s.out.notices, {}).at(0).get<members_heard>();
  CHECK(heard.members == std::vector<member_place>{{a, "at a"}, {{8}, "at 8"}});
  s.lose(a);
  const auto [second, again] = s.sent();
  CHECK(second == member_id{8});
  CHECK(again.at(0).body == batch.at(0).body);
  s.answer(second, again.at(0).id, reply{});
  static_cast<void>(s.asked());
  s.pass(1s);
  const auto asked = s.asked();
  REQUIRE(asked.size() == 1);
  CHECK(asked[0].first == member_id{8});
}

TEST_CASE("a client that has made no call follows the members") {
  fixture s{.nodes = {a}};
  s.pass(0s);
  REQUIRE(s.asked().at(0).first == a);
  s.tell_ids(a, 5, {a, b});
  s.lose(a);
  s.call(1, query{});
  CHECK(s.sent().first == b);
}

TEST_CASE("a client leaves a node that is no member any more, and takes no older news") {
  fixture s;
  s.call(1, query{});
  s.tell_ids(a, 5, {b, c});
  CHECK(s.it.node() == b);
  s.tell_ids(a, 4, {a});
  CHECK(s.it.node() == b);
  s.tell_ids(a, 9, {a}, {8}); // another cluster, and node a is no longer the current node
  CHECK(s.it.node() == b);
  s.tell_ids(b, 2, {c}, {8});
  CHECK(s.it.node() == c);
}

TEST_CASE("a client that is not to follow the members does not ask, and takes no answer") {
  fixture s{.options = {.follow_members = false}};
  s.call(1, query{});
  CHECK(s.asked().empty());
  s.tell_ids(a, 5, {b});
  CHECK(s.it.node() == a);
  CHECK(s.out.notices.empty());
}

TEST_CASE("a call in flight completes after its member turns out to be a seed") {
  fixture s{.nodes = {{100}}};
  s.call(1, query{});
  s.answer({100}, s.sent().second.at(0).id, reply{});
  s.told();
  s.tell_members({100}, 5, {{a, "at a"}, {b, "at b"}}); // 100 is not yet known to be node a
  s.lose({100});
  s.call(2, query{});
  const auto [to, batch] = s.sent();
  REQUIRE(to == a);
  s.meet({100}, a);
  CHECK(s.it.node() == member_id{100});
  s.answer({100}, batch.at(0).id, reply{});
  CHECK(s.told().size() == 1);
}

TEST_CASE("a client that is closed lets its calls end, closes its session, and takes no more") {
  fixture s;
  s.call(1);
  s.open(50);
  const auto [to, batch] = s.sent();
  s.it.close();
  s.call(2);
  auto told = s.told();
  REQUIRE(told.size() == 1);
  CHECK(told[0].id == ticket{2});
  CHECK(code_of(told[0]) == errc::stopped);
  CHECK(!s.it.closed());
  s.answer(to, batch[0].id, reply{});
  told = s.told();
  REQUIRE(told.size() == 1);
  CHECK(code_of(told[0]) == errc::none);
  const auto [where, closing] = s.sent();
  REQUIRE(closing.size() == 1);
  CHECK(std::get<close_session>(closing[0].body).session == session_id{50});
  CHECK(!s.it.closed());
  s.answer(where, closing[0].id, reply{});
  CHECK(s.it.closed());
  CHECK(s.told().empty());
}

TEST_CASE("C4: a client that stops at once tells each caller what is certain") {
  fixture s{.options = {.window = 1}};
  s.call(1);
  s.open(50);
  s.sent();
  s.call(2);
  s.it.stop(s.now, s.out);
  const auto told = s.told();
  REQUIRE(told.size() == 2);
  CHECK(code_of(told[0]) == errc::outcome_unknown);
  CHECK(code_of(told[1]) == errc::stopped);
  CHECK(s.it.closed());
}

TEST_CASE("a client that every node refuses tells its callers why") {
  fixture s{.nodes = {a, b}};
  const failure why{errc::service_mismatch, "the peer belongs to another service"};
  const auto refuse = [&](member_id contact) {
    seed_refused m{contact, why};
    s.it.on(m, s.now, s.out);
    s.it.settle(s.now, s.out);
  };
  s.call(1);
  s.call(2, query{});
  refuse(a);
  CHECK(s.told().empty());
  CHECK(s.it.node() == b);
  refuse(b);
  const auto told = s.told();
  REQUIRE(told.size() == 2);
  for (const auto& one : told)
    CHECK(one.result.error() == why);
  s.out = {};
  s.pass(1s);
  s.call(3); // a refusal is not permanent
  CHECK(s.sent().first == a);
}

TEST_CASE("a name is called at its places, and what waited for it is sent there at once") {
  constexpr member_id name{100};
  fixture s{.nodes = {name}};
  s.call(1);
  CHECK(s.sent().first == name);
  s.look_up(name, {a, b});
  CHECK(s.it.node() == a);
  s.open(50);
  CHECK(s.sent().first == a);
  s.lose(a);
  CHECK(s.sent().first == b);
  s.look_up(name, {c}); // b is gone as well
  CHECK(s.it.node() == c);
}

TEST_CASE("a query that has met a stopped state machine names the reason at its deadline") {
  fixture s;
  s.call(1, query{});
  const auto [to, batch] = s.sent();
  s.answer(to, batch.at(0).id, fail(errc::machine_stopped, "apply threw: boom"));
  CHECK(s.told().empty());
  s.pass(10s);
  const auto ended = s.told().at(0);
  REQUIRE(code_of(ended) == errc::timed_out);
  CHECK(ended.result.error().detail.ends_with("apply threw: boom"));
}

TEST_CASE("a deadline's error has the refusal of one seed if the other seeds are silent") {
  fixture s{.nodes = {a, b}};
  s.call(1, query{});
  seed_refused refusal{a, {errc::version_unsupported, "the peer is too old"}};
  s.it.on(refusal, s.now, s.out);
  s.pass(10s);
  CHECK(s.told().at(0).result.error().detail.ends_with("refused this client: the peer is too old"));
}

TEST_CASE("a deadline's error points to the seeds until a node has replied") {
  fixture s;
  const auto names_seeds = [&](std::uint64_t id, request_body body) {
    s.call(id, std::move(body));
    s.pass(10s);
    const auto ended = s.told().at(0);
    REQUIRE(!ended.result);
    return ended.result.error().detail.ends_with("check its seeds");
  };
  CHECK(names_seeds(1, query{}));
  CHECK(names_seeds(2, command{}));
  SUBCASE("with the members") {
    s.tell_ids(s.it.node(), 1, {a, b, c});
  }
  SUBCASE("with a late reply") {
    s.answer(a, {}, reply{});
  }
  SUBCASE("with its hello") {
    s.meet(a, {9});
  }
  CHECK(!names_seeds(3, query{}));
  CHECK(!names_seeds(4, command{}));
}

TEST_CASE("a query that waits for an entry tries other nodes alone, and avoids a silent node") {
  fixture s;
  s.call(1, query{.consistency = consistency::session, .at_least = {9}});
  for (const auto node : {a, b, c, a, b, a}) {
    const auto [to, batch] = s.sent();
    REQUIRE(to == node);
    s.pass(batch.at(0).time_left);
    if (to != c)
      s.answer(to, batch[0].id, fail(errc::timed_out));
    s.pass(s.options.calls.answer_grace);
    CHECK(s.it.node() == a);
  }
}

TEST_CASE("a client with only session queries leaves a node that sends nothing") {
  fixture s;
  for (std::uint64_t id = 1; id <= 2; ++id) {
    CHECK(s.it.node() == a);
    s.call(id, query{.consistency = consistency::session}, 100ms);
    s.pass(100ms);
  }
  CHECK(s.it.node() == b);
}

TEST_CASE("short deadlines move a client only while its node serves nothing") {
  fixture s;
  for (std::uint64_t id = 1; id <= 10; ++id) {
    s.call(id, query{}, 100ms);
    const auto [to, batch] = s.sent();
    REQUIRE(to == a);
    if (id % 2 == 0)
      s.answer(a, batch.at(0).id, reply{});
    s.pass(100ms);
  }
  for (std::uint64_t id = 11; id <= 13; ++id) {
    s.call(id, query{}, 100ms);
    s.pass(100ms);
  }
  CHECK(s.it.node() == b);
}

TEST_CASE("a client forgets the members of a replaced cluster once the new cluster serves it") {
  fixture s{.nodes = {{100}}};
  s.call(1, query{});
  s.meet({100}, a);
  s.tell_ids({100}, 5, {a, b});
  s.meet({100}, c);
  s.tell_ids({100}, 9, {c}, {8});
  s.answer({100}, s.sent().second.at(0).id, reply{});
  s.lose({100});
  CHECK(s.it.node() == member_id{100});
}

TEST_CASE("a client calls no member whose seed has answered with a new id") {
  fixture s{.nodes = {{100}}};
  s.call(1, query{});
  s.meet({100}, a);
  s.tell_ids({100}, 5, {a});
  s.meet({100}, c);
  s.lose({100});
  CHECK(s.it.node() == member_id{100});
}

TEST_CASE("only session queries avoid a node that lacks a committed entry") {
  fixture s;
  s.call(1, query{});
  s.answer(a, s.sent().second.at(0).id, reply{.index = {9}});
  const query own_write{.consistency = consistency::session, .at_least = {9}};
  s.call(2, own_write);
  s.answer(a, s.sent().second.at(0).id, fail(errc::timed_out));
  s.call(3, own_write);
  CHECK(s.sent().first == b);
  s.call(4, query{});
  CHECK(s.sent().first == a);
}

TEST_CASE("a watcher learns of a lost history after one wait for each silent member") {
  fixture s;
  s.call(1, wire::as_query({}));
  s.answer(a, s.sent().second.at(0).id, fail(errc::history_lost));
  for (const auto silent : {b, c}) {
    CHECK(s.sent().first == silent);
    s.pass(600ms);
  }
  s.answer(a, s.sent().second.at(0).id, fail(errc::history_lost));
  const auto told = s.told();
  REQUIRE(told.size() == 1);
  CHECK(code_of(told[0]) == errc::history_lost);
}

TEST_CASE("after slow replies, a client repeats a lost request for a session after 4 s") {
  fixture s;
  s.call(1, query{});
  s.now += 3s;
  s.answer(a, s.sent().second.at(0).id, reply{});
  s.call(2);
  CHECK(s.sent().first == a);
  s.pass(3900ms);
  CHECK(s.it.retries() == 0);
  s.pass(200ms);
  s.open(50);
  CHECK(s.it.session() == session_id{50});
}

} // namespace forwarding_client_test
