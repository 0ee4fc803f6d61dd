// SPDX-License-Identifier: BSL-1.0

// Whole nodes over real sockets, each behind a network that fails. The history of the clients must
// be linearizable.

#include <understudy/client.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/node.hpp>
#include <understudy/options/tcp_network.hpp>

#include <doctest/doctest.h>

#include "support/certificates.hpp"
#include "support/environment.hpp"
#include "support/free_port.hpp"
#include "support/ledger.hpp"
#include "support/nodes.hpp"
#include "support/scratch.hpp"
#include "support/tcp_proxy.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace faulty_network_test {

using namespace understudy;
using namespace std::chrono_literals;
using test_support::inventory;
using test_support::set_between;
using test_support::tcp_proxy;
using test_support::wire_fault;
using inventory_node = node<inventory>;
using ledger = test_support::ledger<inventory>;
using model = ledger::model;
using kind = wire_fault::kind;

/// A state machine with large replies.
struct library {
  struct add {
    using reply = int;
    std::string text;
    template <class Archive> void serialize(Archive& archive) { archive(text); }
  };
  struct read {
    using reply = std::string;
    template <class Archive> void serialize(Archive&) {}
  };
  using commands = understudy::commands<add>;
  using queries = understudy::queries<read>;

  int apply(const add& c) {
    text += c.text;
    return static_cast<int>(text.size());
  }
  std::string query(const read&) const { return text; }

  std::string text;
  template <class Archive> void serialize(Archive& archive) { archive(text); }
};

} // namespace faulty_network_test

UNDERSTUDY_MESSAGES_OF(faulty_network_test, faulty_network_test::library::add,
                       faulty_network_test::library::read)

namespace faulty_network_test {

namespace {

constexpr std::array skus{"apple", "pear", "plum"};

/// Sends one request after the other until it is stopped.
class customer {
public:
  customer(std::uint64_t number, cluster_client<inventory> shop, ledger& all)
      : number_{number}, shop_{std::move(shop)}, all_{&all}, random_{number},
        thread_{[this] { run(); }} {}
  ~customer() {
    over_ = true;
    thread_.join();
  }

private:
  void run() {
    while (!over_) {
      const std::string sku = random_.pick(skus);
      if (random_.chance(0.7)) {
        const inventory::restock what{sku, 1};
        const auto id = all_->ask(number_, sku, model::command(what));
        all_->end<inventory::restock>(id, shop_.submit(what, 2s).get());
      } else {
        const inventory::in_stock what{sku};
        const auto id = all_->ask(number_, sku, model::query(what));
        all_->end<inventory::in_stock>(id, shop_.query(what, {}, 2s).get());
      }
    }
  }

  std::uint64_t number_;
  cluster_client<inventory> shop_;
  ledger* all_;
  testing::random_stream random_;
  std::atomic<bool> over_{false};
  std::thread thread_;
};

struct town {
  core_options core = {};
  networked_config config;
  caf::actor_system system{config};
  std::vector<std::unique_ptr<tcp_proxy>> networks;
  std::vector<inventory_node> nodes;

  [[nodiscard]] static std::string name_of(std::size_t i) {
    return std::string(1, static_cast<char>('a' + i));
  }
  [[nodiscard]] static std::string place(std::uint16_t port) {
    return "127.0.0.1:" + std::to_string(port);
  }

  /// Starts one more node, behind a proxy with the fault `line`.
  void start(const wire_fault& line = {}) {
    const auto i = nodes.size();
    const auto port = test_support::free_port();
    networks.push_back(std::make_unique<tcp_proxy>(port));
    networks.back()->set("", line);
    for (const auto& n : networks)
      n->set(name_of(i), line);
    node_options o{.name = name_of(i),
                   .found = i == 0,
                   .rules = {.max_voters = 3},
                   .network
                   = over_tcp({.listen = place(port), .advertise = place(networks.back()->port())}),
                   .core = core,
                   .log = {}};
    if (i > 0)
      o.seeds = {tcp_seed(place(networks.front()->port())).value()};
    auto started = spawn_node<inventory>(system, std::move(o));
    REQUIRE_MESSAGE(started, started.error());
    nodes.push_back(std::move(*started));
  }

  void grow(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      start();
      wait(i, [](const node_status& s) { return s.ready; });
    }
    for (std::size_t i = 0; i < count; ++i)
      wait(i, [&](const node_status& s) { return s.voters.size() == 3 && !s.changing; });
  }

  template <class Condition> void wait(std::size_t i, Condition condition) const {
    const auto seen = nodes[i].wait_until(condition, test_support::patience);
    REQUIRE_MESSAGE(seen, seen.error().detail, '\n', *this);
  }

  friend std::ostream& operator<<(std::ostream& out, const town& all) {
    for (const auto& n : all.nodes)
      out << n.status() << '\n';
    return out;
  }

  void between(std::size_t one, std::size_t other, const wire_fault& what) {
    set_between({*networks[one], name_of(one)}, {*networks[other], name_of(other)}, what);
  }

  /// Applies `what` between node `one` and all other nodes. Clients still reach it.
  void around(std::size_t one, const wire_fault& what) {
    for (std::size_t other = 0; other < nodes.size(); ++other)
      if (other != one)
        between(one, other, what);
  }

  void heal() {
    for (auto& n : networks)
      n->heal();
  }

  void fail_somehow(testing::random_stream& random) {
    const auto one = random.below(nodes.size());
    const auto other = (one + 1 + random.below(nodes.size() - 1)) % nodes.size();
    switch (random.below(8)) {
    case 0:
      return around(one, wire_fault::both(kind::cut));
    case 1:
      return around(one, wire_fault::both(kind::lose));
    case 2:
      return around(one, {.to_node = kind::stall}); // it sends, but receives nothing
    case 3:
      return around(one, {.from_node = kind::lose}); // it receives, but its output is lost
    case 4:
      return around(one, {.delay = 20ms});
    case 5:
      return around(one, {.bytes_per_ms = 200});
    case 6:
      return networks[one]->inject(std::vector<std::byte>(100, std::byte{0x5a}));
    default:
      return between(one, other, wire_fault::both(kind::cut));
    }
  }
};

} // namespace

TEST_CASE("under network faults, the clients' history is linearizable") {
  const auto seed = test_support::number_from("UNDERSTUDY_SEED", 1);
  const auto rounds = test_support::number_from("UNDERSTUDY_ROUNDS", 12);
  CAPTURE(seed);
  testing::random_stream random{seed};
  town all;
  all.grow(5);
  ledger told;
  {
    std::vector<contact> places;
    for (const auto& n : all.networks)
      places.push_back(tcp_seed(town::place(n->port())).value());
    std::vector<std::unique_ptr<customer>> customers;
    for (std::uint64_t i = 1; i <= 4; ++i) {
      std::ranges::rotate(places, places.begin() + 1);
      auto shop = spawn_client<inventory>(all.system, places, {}, i, over_tcp({}));
      REQUIRE_MESSAGE(shop, shop.error());
      customers.push_back(std::make_unique<customer>(i, std::move(*shop), told));
    }
    for (std::uint64_t round = 0; round < rounds; ++round) {
      CAPTURE(round);
      all.fail_somehow(random);
      told.wait_for_more(300, 1'500ms);
      all.heal();
      REQUIRE_MESSAGE(told.wait_for_done(100), all);
    }
  }
  CHECK(told.done() >= rounds * 100);
  CHECK(told.is_linearizable());
  int all_stock = 0;
  for (std::size_t i = 0; i < all.nodes.size(); ++i) {
    all.wait(i, [](const node_status& s) { return s.ready && s.lag == 0; });
    int stock = 0;
    for (const auto* sku : skus)
      stock += test_support::value(all.nodes[i].query(inventory::in_stock{sku}));
    CHECK((i == 0 || stock == all_stock));
    all_stock = stock;
  }
}

TEST_CASE("N9: a newcomer's snapshot over a line of 1 MB/s changes no leader, and gets there") {
  // The timeouts are shorter than the transfer, but longer than a busy host delays a leader.
  town all;
  all.core = {.suspect_after = 2s, .election_timeout_min = 2s, .election_timeout_max = 4s};
  all.grow(3);
  constexpr int things = 50; // of 50 kB each
  const auto thing = [](int i) { return std::string(50'000, 'x') + std::to_string(i); };
  for (int i = 0; i < things; ++i)
    REQUIRE(test_support::value(all.nodes[0].submit(inventory::restock{thing(i), 1})) == 1);
  for (const auto& n : all.nodes)
    REQUIRE(n.snapshot_now().get());
  const auto before = all.nodes[0].status();

  all.start({.bytes_per_ms = 1'000});
  int sold = 0;
  while (!all.nodes[3].status().ready) {
    REQUIRE(test_support::value(all.nodes[1].submit(inventory::restock{"apple", 1})) == ++sold);
    const auto seen = all.nodes[3].wait_until([](const node_status& s) { return s.ready; }, 20ms);
    REQUIRE_MESSAGE((seen || seen.error().code == errc::timed_out), all);
    REQUIRE_MESSAGE(sold < 3'000, all);
  }
  CHECK(test_support::value(all.nodes[3].query(inventory::in_stock{thing(things - 1)})) == 1);
  CHECK_MESSAGE(all.nodes[3].status().pulls.bytes > 2'500'000, all);
  for (std::size_t i = 0; i < 3; ++i) {
    const auto after = all.nodes[i].status();
    CHECK_MESSAGE(after.term == before.term, all);
    CHECK_MESSAGE(after.leader == before.leader, all);
  }
}

namespace {

constexpr std::size_t mib = std::size_t{1} << 20;

/// A node whose replies have 1 MiB, and its client behind a network that fails. On a busy host a
/// reply can take longer than the client's default timeout.
struct reading_room {
  reading_room(const tcp_options& of_node, const tcp_options& of_client)
      : node{spawn_node<library>(system, {.name = "a", .found = true, .network = over_tcp(of_node)})
                 .value()},
        line{protocol::endpoint_of(static_cast<contact>(node).address)->port},
        reader{spawn_client<library>(system, {tcp_seed(town::place(line.port())).value()},
                                     {.attempt_timeout = 10s}, 0, over_tcp(of_client))
                   .value()} {
    REQUIRE(node.wait_until([](const node_status& s) { return s.ready; }, test_support::patience));
    for (int i = 0; i < 2; ++i)
      REQUIRE(node.submit(library::add{std::string(mib / 2, 'x')}).get());
  }

  [[nodiscard]] auto ask(int times) const {
    std::vector<decltype(reader.query(library::read{}))> all;
    for (int i = 0; i < times; ++i)
      all.push_back(reader.query(library::read{}, {}, 60s));
    return all;
  }

  networked_config config;
  caf::actor_system system{config};
  understudy::node<library> node;
  tcp_proxy line;
  cluster_client<library> reader;
};

} // namespace

TEST_CASE("64 MiB of replies arrive at a client over a connection of 20 MiB a second") {
  const test_support::scratch disk;
  // Node and client share a thread, which a busy host can hold up for more than a second.
  // connection_test.cpp covers the default limits in virtual time.
  tcp_options network;
  network.limits.connection.silence_max = network.limits.connection.stall_max = 30s;
  SUBCASE("without TLS") {}
  SUBCASE("with TLS") {
    const test_support::authority ours;
    const auto files
        = test_support::write_tls_files(disk.path(""), ours.issue({.names = {"a"}}), ours);
    network.certificates = security::credentials::load(files).value();
  }
  reading_room all{network, network};
  all.line.set("", {.bytes_per_ms = 20 * mib / 1'000});
  for (auto& one : all.ask(64)) {
    const auto got = one.get();
    REQUIRE_MESSAGE(got, got.error());
    CHECK(got->size() == mib);
  }
  CHECK(all.node.status().connections.accepted == 1); // the client did not have to reconnect
}

TEST_CASE("a client whose network dies while it reads its replies is disconnected") {
  tcp_options impatient;
  impatient.limits.connection.stall_max = 1s;
  tcp_options patient; // so the node closes the connection, not the client
  patient.limits.connection.silence_max = patient.limits.connection.stall_max = 60s;
  reading_room all{impatient, patient};
  REQUIRE(all.ask(1).front().get());
  all.line.set("", {.from_node = kind::stall});
  const auto unanswered = all.ask(60);
  const auto connects_again = [](const node_status& s) { return s.connections.accepted == 2; };
  CHECK(all.node.wait_until(connects_again, test_support::patience));
  all.line.heal();
}

TEST_CASE("the actor system of a stopped node ends although a peer takes no more data") {
  tcp_options patient;
  patient.limits.connection.silence_max = patient.limits.connection.stall_max = 60s;
  networked_config config;
  std::optional<caf::actor_system> system{config};
  std::optional server{
      spawn_node<library>(*system, {.name = "a", .found = true, .network = over_tcp(patient)})
          .value()};
  tcp_proxy line{protocol::endpoint_of(static_cast<contact>(*server).address)->port};
  networked_config other_config;
  caf::actor_system other{other_config};
  const auto reader = spawn_client<library>(other, {tcp_seed(town::place(line.port())).value()},
                                            {.attempt_timeout = 60s}, 0, over_tcp(patient))
                          .value();
  REQUIRE(reader.submit(library::add{std::string(mib / 2, 'x')}).get());
  line.set("", {.from_node = kind::stall});
  const auto before = server->status().measures.calls.taken;
  for (int i = 0; i < 100; ++i)
    static_cast<void>(reader.query(library::read{}, {}, 60s));
  const auto has_replied = [&](const node_status& s) {
    return s.measures.calls.taken >= before + 30 && s.open_calls == 0;
  };
  REQUIRE(server->wait_until(has_replied, test_support::patience));
  REQUIRE(server->query(library::read{}).get()); // the earlier replies are at the socket by now
  const auto began = std::chrono::steady_clock::now();
  server->stop().wait();
  server.reset();
  system.reset();
  CHECK(std::chrono::steady_clock::now() - began < 10s); // far below `stall_max`
}

} // namespace faulty_network_test
