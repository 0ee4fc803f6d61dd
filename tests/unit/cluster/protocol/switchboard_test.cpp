// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/protocol/switchboard.hpp>

#include <doctest/doctest.h>

#include "support/environment.hpp"
#include "unit/cluster/protocol/support/exchange_hall.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace switchboard_test {

using namespace understudy;
using namespace understudy::protocol;
using namespace std::chrono_literals;
using test_support::exchange_hall;
using numbers = std::vector<std::uint64_t>;

namespace {

hello member_of(std::uint64_t id, std::uint64_t cluster) {
  auto made = exchange_hall::hello_of(id);
  made.cluster = {cluster};
  return made;
}

switchboard_inputs running(const std::string& service) {
  switchboard_inputs o;
  o.trust.service = service;
  return o;
}

numbers senders_to(const exchange_hall::office& one) {
  numbers all;
  for (const auto& m : one.messages)
    all.push_back(m.from.value);
  return all;
}

} // namespace

TEST_CASE("messages sent before the connection exists wait for it in order") {
  exchange_hall hall{1};
  hall.open(1);
  hall.open(2);
  for (const std::uint64_t n : {1u, 2u, 3u})
    hall.send(1, exchange_hall::address_of(2), n);
  hall.run_for(10ms);
  CHECK(hall.received(2, 1) == numbers{1, 2, 3});
  CHECK(hall.wires_between(1, 2) == 1);
}

TEST_CASE("an answer goes over the connection that is there, whoever made it") {
  exchange_hall hall{2};
  hall.open(1);
  hall.open(2).listens = true;
  hall.send(1, exchange_hall::address_of(2));
  hall.run_for(10ms);
  hall.at(1).listens = false;
  hall.send(2, endpoint{{}, 0, {1}}, 5); // a guest with an unknown address
  hall.run_for(10ms);
  CHECK(hall.received(1, 2) == numbers{5});
}

TEST_CASE("a seed is met under the id that it has") {
  exchange_hall hall{3};
  hall.open(1);
  hall.open(2);
  hall.send(1, exchange_hall::seed_at(2), 4);
  hall.run_for(10ms);
  REQUIRE(hall.at(1).met.size() == 1);
  CHECK(hall.at(1).met[0] == std::pair{exchange_hall::seed_at(2), member_id{2}});
  CHECK(hall.received(2, 1) == numbers{4});
  hall.send(1, exchange_hall::address_of(2), 5);
  hall.run_for(10ms);
  CHECK(hall.received(2, 1) == numbers{4, 5});
  CHECK(hall.wires_between(1, 2) == 1);
}

TEST_CASE("the bytes that one peer counts as sent equal those that the other counts as received") {
  exchange_hall hall{3};
  hall.open(1);
  hall.open(2);
  hall.send(1, exchange_hall::address_of(2), 4);
  hall.run_for(10ms);
  const auto& one = hall.at(1).switchboard.counters();
  const auto& other = hall.at(2).switchboard.counters();
  CHECK(one.open == 1);
  CHECK(other.open == 1);
  CHECK(one.sent_bytes > other.sent_bytes); // a hello each, and one message
  CHECK(one.sent_bytes == other.received_bytes);
  CHECK(other.sent_bytes == one.received_bytes);
}

TEST_CASE("a node that is among its own seeds finds out, and asks no more") {
  exchange_hall hall{4};
  hall.open(1);
  hall.send(1, exchange_hall::seed_at(1));
  hall.run_for(2s);
  REQUIRE(hall.at(1).met.size() >= 1);
  CHECK(hall.at(1).met[0].second == member_id{1});
  CHECK(hall.at(1).switchboard.counters().open == 0);
  CHECK(hall.at(1).switchboard.counters().dialed == 1);
  CHECK(hall.at(1).complaints.empty());
  CHECK(hall.at(1).messages.empty());
}

TEST_CASE("a new node dials a load balancer again that has led it to itself or to a new node") {
  for (const std::uint64_t first : {1U, 2U}) {
    CAPTURE(first);
    exchange_hall hall{4};
    for (const std::uint64_t id : {1U, 2U, 3U})
      hall.open(id);
    const auto ask_for_ten_seconds = [&](std::uint64_t behind) {
      hall.balancers[9] = behind;
      for (int i = 0; i < 100; ++i) {
        hall.send(1, exchange_hall::seed_at(9));
        hall.run_for(100ms);
      }
    };
    const auto& node = hall.at(1);
    ask_for_ten_seconds(first);
    CHECK(node.switchboard.counters().dialed <= 11);
    ask_for_ten_seconds(1);
    CHECK(node.met.size() == 1);
    CHECK(hall.received(2, 1).size() == (first == 2 ? 200U : 0U));
    ask_for_ten_seconds(3);
    CHECK(node.met.back().second == member_id{3});
    CHECK(hall.received(3, 1).size() >= 60);
    for (const std::uint64_t id : {1U, 2U, 3U}) {
      CHECK(hall.at(id).lost.empty());
      CHECK(hall.at(id).complaints.empty());
    }
  }
}

TEST_CASE("B8: a message for one process does not reach another process at its address") {
  exchange_hall hall{5};
  hall.open(1);
  hall.open(2);
  hall.send(1, {"host", 2, {77}});
  hall.run_for(10ms);
  CHECK(hall.at(2).messages.empty());
  REQUIRE_FALSE(hall.at(1).lost.empty());
  CHECK(hall.at(1).lost[0].who == member_id{77});
  CHECK_FALSE(hall.at(1).lost[0].gone);
  CHECK(hall.wires_between(1, 2) == 0);
}

TEST_CASE("calls for a member that is gone leave the connection to its successor alone") {
  for (const bool is_called : {false, true}) {
    exchange_hall hall{16};
    const auto next = exchange_hall::address_of(2);
    hall.open(1).switchboard.learn({5}, {{member_id{2}, {"node 2", next}}});
    hall.open(2);
    if (is_called)
      hall.send(1, next);
    else
      hall.send(2, exchange_hall::address_of(1));
    hall.run_for(2s);
    for (std::uint64_t n = 0; n < 20; ++n) {
      hall.send(1, {next.host, next.port, {77}});
      hall.send(1, next, n);
      hall.run_for(100ms);
    }
    CHECK(hall.received(2, 1).size() == (is_called ? 21 : 20));
    CHECK(hall.at(2).lost.empty());
    REQUIRE_FALSE(hall.at(1).lost.empty());
    for (const auto& l : hall.at(1).lost)
      CHECK(l.who == member_id{77});
  }
}

TEST_CASE("a member that ends is found out, also by one that never has anything to send to it") {
  exchange_hall hall{15};
  hall.open(1).switchboard.learn({5}, {{member_id{2}, {"node 2", exchange_hall::address_of(2)}},
                                       {member_id{3}, {"node 3", std::nullopt}}});
  hall.open(2);
  hall.open(3);
  for (const std::uint64_t from : {2u, 3u})
    hall.send(from, exchange_hall::address_of(1));
  hall.run_for(10ms);
  hall.kill(2);
  hall.kill(3);
  hall.run_for(50ms);
  const auto is_gone = [&](std::uint64_t id) {
    return std::ranges::any_of(
        hall.at(1).lost, [&](const peer_lost& l) { return l.gone && l.who == member_id{id}; });
  };
  CHECK(is_gone(2));
  CHECK_FALSE(is_gone(3)); // its address is unknown
}

TEST_CASE("a broken connection is reported immediately, and reopened") {
  exchange_hall hall{6};
  hall.open(1);
  hall.open(2);
  hall.send(1, exchange_hall::address_of(2), 1);
  hall.run_for(10ms);
  hall.cut(1);
  REQUIRE(hall.at(1).lost.size() == 1);
  CHECK(hall.at(1).lost[0].who == member_id{2});
  CHECK_FALSE(hall.at(1).lost[0].gone);
  CHECK(hall.at(2).lost.size() == 1);
  hall.send(1, exchange_hall::address_of(2), 2); // lost: it may be another process that answers
  hall.run_for(20ms);
  CHECK(hall.wires_between(1, 2) == 1); // reconnected in any case
  hall.send(1, exchange_hall::address_of(2), 3);
  hall.run_for(10ms);
  CHECK(hall.received(2, 1) == numbers{1, 3});
}

TEST_CASE("a refused connection shows that the process that had replied has ended") {
  exchange_hall hall{7};
  switchboard_inputs careful;
  careful.refused_means_ended = false;
  hall.open(1);
  hall.open(2);
  hall.open(3, careful);
  for (const std::uint64_t from : {1u, 3u}) {
    hall.send(from, exchange_hall::address_of(2), 1);
    hall.run_for(10ms);
  }
  hall.send(1, exchange_hall::address_of(9), 1); // no process has ever replied there
  hall.run_for(10ms);
  CHECK_FALSE(std::ranges::any_of(hall.at(1).lost, &peer_lost::gone));
  hall.kill(2);
  for (const std::uint64_t from : {1u, 3u})
    hall.send(from, exchange_hall::address_of(2), 2);
  hall.run_for(30ms);
  CHECK(std::ranges::any_of(hall.at(1).lost,
                            [](const peer_lost& l) { return l.gone && l.who == member_id{2}; }));
  CHECK_FALSE(std::ranges::any_of(hall.at(3).lost, &peer_lost::gone));
}

TEST_CASE("attempts at one that cannot be reached become rare, and end when nobody has a wish") {
  exchange_hall hall{8};
  hall.open(1);
  hall.send(1, exchange_hall::address_of(9));
  hall.run_for(60s);
  const auto tries = hall.at(1).lost.size();
  CHECK(tries > 15);
  CHECK(tries < 40); // ten seconds of interest, at half a second each
  hall.run_for(60s);
  CHECK(hall.at(1).lost.size() == tries);
}

TEST_CASE("a silent wire is given up after a second") {
  exchange_hall hall{9};
  hall.open(1);
  hall.open(2);
  hall.send(1, exchange_hall::address_of(2));
  hall.run_for(5s);
  CHECK(hall.at(1).lost.empty()); // both send pings
  hall.deaf = true;
  hall.run_for(450ms);
  CHECK(hall.at(1).lost.empty()); // it may be slow
  hall.run_for(950ms);
  CHECK(hall.at(1).lost.size() == 1);
  CHECK(hall.at(2).lost.size() == 1);
}

TEST_CASE("garbage ends its own connection, and nobody else's") {
  exchange_hall hall{10};
  hall.open(1);
  hall.open(2);
  hall.send(1, exchange_hall::address_of(2), 1);
  hall.run_for(10ms);
  for (int i = 0; i < 100; ++i)
    hall.intrude(2, std::vector<std::byte>(64, std::byte{'G'}));
  hall.run_for(100ms);
  CHECK(hall.at(2).switchboard.counters().faulty == 100);
  CHECK(hall.at(2).switchboard.counters().open == 1);
  CHECK(hall.at(2).complaints.size() == 7); // 1, 2, 4, ... 64
  hall.send(1, exchange_hall::address_of(2), 2);
  hall.run_for(10ms);
  CHECK(hall.received(2, 1) == numbers{1, 2});
}

TEST_CASE("T4: half-open connections are few, short-lived, and in nobody's way") {
  exchange_hall hall{11};
  hall.open(1);
  hall.open(2);
  for (int i = 0; i < 500; ++i)
    hall.intrude(2, {});
  CHECK(hall.at(2).switchboard.counters().open == switchboard_inputs{}.strangers_max);
  hall.send(1, exchange_hall::address_of(2), 1);
  hall.run_for(100ms);
  CHECK(hall.received(2, 1) == numbers{1});
  hall.run_for(3s);
  CHECK(hall.at(2).switchboard.counters().open == 1);
}

TEST_CASE("options that make no sense are named") {
  CHECK(complaints(switchboard_inputs{}).empty());
  switchboard_inputs wrong;
  wrong.connection.probe_after = 0ms;
  wrong.dialing = {.retry = 0ms, .retry_max = -1ms, .rest_after = 0ms};
  wrong.connections_max = wrong.strangers_max = 0;
  wrong.trust.require_certificate = true;
  const auto found = complaints(wrong);
  for (const auto* text : {"probe_after", "retry ", "retry_max", "rest_after", "connections_max",
                           "strangers_max", "require_certificate"})
    CHECK_MESSAGE(
        std::ranges::any_of(
            found, [&](const std::string& one) { return one.find(text) != std::string::npos; }),
        text);
}

TEST_CASE("there is a limit to connections") {
  exchange_hall hall{12};
  hall.open(1, {{.connections_max = 1, .strangers_max = 2}});
  for (const std::uint64_t other : {2u, 3u, 4u, 5u, 6u}) {
    hall.open(other);
    hall.send(other, exchange_hall::address_of(1));
    hall.run_for(100ms);
  }
  hall.run_for(1s);
  const auto& seen = hall.at(1).switchboard.counters();
  CHECK(seen.open == 3);
  CHECK(seen.accepted == seen.refused + 3);
  CHECK(seen.refused > 0);
  CHECK(hall.at(1).messages.size() == 3);
}

TEST_CASE("clients that use all connections lock no node out, and the next client pauses") {
  exchange_hall hall{18};
  switchboard_inputs options;
  SUBCASE("with a key") {
    const std::vector<std::byte> key(32, std::byte{'k'});
    options.trust.key = *security::cluster_key::from(security::secret{key});
  }
  SUBCASE("without a key") {}
  options.connections_max = 2;
  hall.open(1, options);
  for (const std::uint64_t other : {2U, 3U, 4U, 5U}) {
    auto own = exchange_hall::hello_of(other);
    own.role = other == 5 ? peer_role::node : peer_role::client;
    hall.open(own, options);
    hall.ask(other, 1);
    hall.run_for(100ms);
  }
  hall.run_for(2s);
  CHECK(senders_to(hall.at(1)) == numbers{2, 3, 5});
  CHECK(hall.at(4).lost.empty()); // it has never taken a connection for established
  CHECK(hall.at(4).switchboard.counters().dialed < 20);
  CHECK(hall.at(1).complaints.at(0).find("connections_max is reached") != std::string::npos);

  hall.kill(2);
  hall.kill(3);
  hall.ask(4, 1);
  hall.run_for(1s);
  CHECK(senders_to(hall.at(1)).back() == 4);
}

TEST_CASE("the last files of a process are for nodes, and not for clients") {
  exchange_hall hall{19};
  hall.open(1).lacks_files = true;
  auto client = exchange_hall::hello_of(2);
  client.role = peer_role::client;
  hall.open(client);
  hall.open(3);
  hall.ask(2, 1);
  hall.ask(3, 1);
  hall.run_for(1s);
  CHECK(senders_to(hall.at(1)) == numbers{3});
  CHECK(hall.at(1).complaints.at(0).find("limit of open files") != std::string::npos);
}

TEST_CASE("nodes of two clusters do not talk, and each learns of the other's cluster") {
  exchange_hall hall{13};
  hall.open(member_of(1, 5), running("stock"));
  hall.open(member_of(2, 6), running("stock"));
  hall.send(1, exchange_hall::seed_at(2));
  hall.run_for(10ms);
  CHECK(hall.at(2).messages.empty());
  REQUIRE_FALSE(hall.at(1).complaints.empty());
  CHECK(hall.at(1).complaints[0].find("cluster_mismatch") != std::string::npos);
  REQUIRE_FALSE(hall.at(1).clusters.empty());
  CHECK(hall.at(1).clusters[0].cluster == cluster_id{6});
  CHECK(hall.at(1).clusters[0].address == "tcp:host:2");
  REQUIRE_FALSE(hall.at(2).clusters.empty());
  CHECK(hall.at(2).clusters[0].cluster == cluster_id{5});
  CHECK(hall.at(2).clusters[0].address.empty()); // the acceptor lacks the caller's address
}

TEST_CASE("a node of another service is refused on both sides, and its cluster does not count") {
  exchange_hall hall{17};
  hall.open(member_of(1, 5), running("stock"));
  hall.open(member_of(2, 6), running("orders"));
  hall.send(1, exchange_hall::seed_at(2));
  hall.run_for(10ms);
  for (const std::uint64_t id : {1u, 2u}) {
    CAPTURE(id);
    REQUIRE_FALSE(hall.at(id).complaints.empty());
    for (const auto* text : {"service_mismatch", "'stock'", "'orders'"})
      CHECK(hall.at(id).complaints[0].find(text) != std::string::npos);
    CHECK(hall.at(id).clusters.empty());
  }
  REQUIRE_FALSE(hall.at(1).refused.empty());
  CHECK(hall.at(1).refused[0].first == exchange_hall::seed_at(2));
  CHECK(hall.at(1).refused[0].second.code == errc::service_mismatch);
  CHECK(hall.at(2).refused.empty());
}

TEST_CASE("a stranger that has proved nothing tells of no cluster") {
  exchange_hall hall{18};
  auto options = running("stock");
  const std::vector<std::byte> key(32, std::byte{'k'});
  options.trust.key = *security::cluster_key::from(security::secret{key});
  hall.open(member_of(1, 5), options);
  auto stranger = member_of(9, 6);
  stranger.keyed = true;
  hall.intrude(
      1, protocol_samples::on_the_wire(
             {protocol::encode(stranger), protocol::encode(protocol::service_report{"stock"})}));
  auto client = member_of(8, 6);
  client.role = peer_role::client;
  hall.open(2, running("stock")).switchboard.learn({5}, {});
  hall.intrude(
      2, protocol_samples::on_the_wire(
             {protocol::encode(client), protocol::encode(protocol::service_report{"stock"})}));
  hall.run_for(10ms);
  for (const std::uint64_t id : {1u, 2u}) {
    CHECK(hall.at(id).switchboard.counters().faulty == 1);
    CHECK(hall.at(id).clusters.empty());
  }
}

TEST_CASE("a seed or a member without a common protocol version is reported as a refusal") {
  exchange_hall hall{19};
  auto old = exchange_hall::hello_of(2);
  old.protocol_min = 1;
  old.protocol_max = version_min - 1;
  hall.open(1);
  hall.open(old);
  auto to = exchange_hall::seed_at(2);
  SUBCASE("a seed") {}
  SUBCASE("a member") {
    to = exchange_hall::address_of(2);
  }
  hall.send(1, to);
  hall.run_for(10ms);
  REQUIRE_FALSE(hall.at(1).refused.empty());
  CHECK(hall.at(1).refused[0].first == to);
  CHECK(hall.at(1).refused[0].second.code == errc::version_unsupported);
  CHECK(hall.at(1).complaints.at(0).find(release_of_oldest_protocol) != std::string::npos);
  CHECK(hall.received(2, 1).empty());
}

TEST_CASE("T6: a peer with a member's id must have that member's name") {
  exchange_hall hall{14};
  hall.open(1).switchboard.learn({5}, {{member_id{2}, {"node 2"}}, {member_id{3}, {"node 3"}}});
  auto impostor = exchange_hall::hello_of(2);
  impostor.name = "node 3";
  hall.open(impostor);
  hall.open(3);
  for (const std::uint64_t from : {2u, 3u})
    hall.send(from, exchange_hall::address_of(1));
  hall.run_for(100ms);
  CHECK(hall.received(1, 2).empty());
  CHECK(hall.received(1, 3) == numbers{1});
  REQUIRE_FALSE(hall.at(1).complaints.empty());
  CHECK(hall.at(1).complaints[0].find("not_trusted") != std::string::npos);
}

TEST_CASE("T6: a client that calls itself a member does not come between it and the others") {
  exchange_hall hall{16};
  hall.open(1).switchboard.learn({5}, {{member_id{2}, {"node 2", exchange_hall::address_of(2)}}});
  hall.open(2);
  hall.send(1, exchange_hall::address_of(2), 1);
  hall.run_for(10ms);
  auto own = exchange_hall::hello_of(2);
  own.role = peer_role::client; // so its name is not checked against a certificate
  hall.intrude(1, protocol_samples::on_the_wire(
                      {protocol::encode(own), protocol::encode(protocol::service_report{})}));
  hall.run_for(10ms);
  CHECK(hall.at(1).switchboard.counters().faulty == 1);
  hall.send(1, exchange_hall::address_of(2), 2);
  hall.run_for(10ms);
  CHECK(hall.received(2, 1) == numbers{1, 2});
  CHECK(hall.at(1).lost.empty());
}

TEST_CASE("however connections cross and break, one is left, and it works") {
  const auto first = test_support::number_from("UNDERSTUDY_SEED", 1);
  for (auto seed = first; seed < first + 200; ++seed) {
    CAPTURE(seed);
    exchange_hall hall{seed};
    random_source random{seed};
    constexpr std::uint64_t nodes = 4;
    for (std::uint64_t id = 1; id <= nodes; ++id)
      hall.open(id);
    std::uint64_t sent = 0;
    for (int i = 0; i < 60; ++i) {
      const auto from = 1 + random.below(nodes);
      const auto to = 1 + random.below(nodes);
      if (from != to)
        hall.send(from, exchange_hall::address_of(to), ++sent);
      if (random.below(4) == 0)
        hall.run_for(random.between(100us, 3ms));
      if (random.below(12) == 0)
        hall.cut(1 + random.below(nodes));
    }
    const auto send_all = [&] {
      ++sent;
      for (std::uint64_t from = 1; from <= nodes; ++from)
        for (std::uint64_t to = 1; to <= nodes; ++to)
          if (from != to)
            hall.send(from, exchange_hall::address_of(to), sent);
      hall.run_for(2s);
    };
    send_all(); // a message after a break may be lost, but triggers a reconnect
    send_all();
    for (std::uint64_t from = 1; from <= nodes; ++from)
      for (std::uint64_t to = 1; to <= nodes; ++to)
        if (from != to) {
          CHECK_MESSAGE(hall.wires_between(from, to) == 1, from, " and ", to);
          const auto got = hall.received(to, from);
          REQUIRE_FALSE(got.empty());
          CHECK(got.back() == sent);
          CHECK(std::ranges::is_sorted(got));
        }
  }
}

TEST_CASE("slow nodes that know each other as seed and as member keep one connection") {
  const auto first = test_support::number_from("UNDERSTUDY_SEED", 1);
  for (auto seed = first; seed < first + 40; ++seed) {
    CAPTURE(seed);
    exchange_hall hall{seed};
    hall.event_time = random_source{seed}.between(1ms, 40ms);
    const bool has_alias = seed % 2 == 0; // two addresses are dialed in parallel
    const auto& one = hall.open(1).switchboard.counters();
    const auto& two = hall.open(2).switchboard.counters();
    for (const std::uint64_t from : {1u, 2u}) {
      auto other = exchange_hall::seed_at(3 - from);
      if (has_alias)
        other.host = "alias";
      hall.send(from, other);
      hall.send(from, exchange_hall::address_of(3 - from));
    }
    hall.run_for(10s);
    const auto before = one.dialed + two.dialed;
    CHECK(before <= (has_alias ? 32 : 12));
    hall.cut(1);
    hall.run_for(10s);
    CHECK(one.dialed + two.dialed - before <= (has_alias ? 32 : 4));
    CHECK(one.open == 1);
    CHECK(two.open == 1);
    CHECK(hall.at(1).switchboard.is_connected(member_id{2}));
  }
}

TEST_CASE("an attempt that hangs at a seed does not delay the address of its member") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    exchange_hall hall{seed};
    hall.open(1).switchboard.learn({5}, {{member_id{2}, {"node 2", exchange_hall::address_of(2)}}});
    hall.open(2);
    hall.send(1, {"alias", 2, {}});
    hall.run_for(10ms);
    REQUIRE(hall.wires_between(1, 2) == 1);
    hall.hanging_host = "alias";
    hall.cut(1);
    hall.run_for(10ms);
    CHECK(hall.at(1).switchboard.is_connected(member_id{2}));
  }
}

TEST_CASE("a member that has moved is tried at its new address until the roster has it") {
  exchange_hall hall{1};
  auto& one = hall.open(1);
  const auto moved = exchange_hall::hello_of(2);
  hall.open_at(20, moved, {}, {.listed = {{.number = 1}}});
  const auto roster_at = [](std::uint16_t port) {
    return std::map<member_id, known_member>{{{1}, {"node 1", exchange_hall::address_of(1)}},
                                             {{2}, {"node 2", endpoint{"host", port, {2}}}}};
  };
  hall.send(20, exchange_hall::address_of(1));
  hall.run_for(2s); // the roster is not known yet
  CHECK(one.reached.empty());
  one.switchboard.learn({7}, roster_at(2));
  hall.run_for(2s);
  REQUIRE_FALSE(one.reached.empty());
  CHECK(one.reached.front().who == member_id{2});
  CHECK(one.reached.front().address == "tcp:host:20/2");
  CHECK(hall.wires_between(1, 20) == 1);
  CHECK(one.lost.empty());
  one.switchboard.learn({7}, roster_at(20));
  one.reached.clear();
  hall.run_for(3s);
  CHECK(one.reached.size() <= 1); // one may have been under way
}

TEST_CASE("a client stops dialing a member whose address another node has taken") {
  exchange_hall hall{17};
  auto own = exchange_hall::hello_of(1);
  own.role = peer_role::client;
  hall.open(own);
  hall.open_at(2, exchange_hall::hello_of(3));
  hall.send(1, exchange_hall::address_of(2));
  hall.run_for(5s);
  CHECK(hall.at(1).switchboard.counters().dialed == 1);
}

} // namespace switchboard_test
