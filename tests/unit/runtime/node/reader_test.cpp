// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/actors/member_handles.hpp>
#include <understudy/node.hpp>

#include <doctest/doctest.h>

#include <support/accounts.hpp>
#include <support/nodes.hpp>

#include <chrono>
#include <future>
#include <optional>

UNDERSTUDY_MESSAGES_OF(test_accounts, test_support::accounts::transfer,
                       test_support::accounts::balance)

namespace reader_test {

using namespace understudy;
using test_support::accounts;
using test_support::is_over;
using test_support::patience;

namespace {

/// The only voter, and a listener that enters again.
struct fixture {
  config prepared;
  caf::actor_system system{prepared};
  node<accounts> a = start({.name = "a", .found = true});
  node<accounts> b = start({.name = "b", .seeds = {a}, .rejoin = true});

  node<accounts> start(node_options options) {
    options.log = {};
    auto started = spawn_node<accounts>(system, options).value();
    REQUIRE(started.wait_until([](const node_status& s) { return s.ready; }, patience));
    return started;
  }

  [[nodiscard]] log_index transfer() const {
    return a.submit_with_receipt(accounts::transfer{}, patience).get().value().receipt.index;
  }
};

template <class M>
concept has_reader = requires(const node<M>& n) { n.reader(); };
static_assert(has_reader<accounts> && !has_reader<test_support::inventory>);

} // namespace

TEST_CASE_FIXTURE(fixture, "a reader begins with the applied data, and follows the writes") {
  static_cast<void>(transfer());
  const auto at_leader = a.reader().value();
  CHECK(at_leader.view()->transfers == 1);
  const auto at_listener = b.reader().value();
  for (int count = 2; count < 20; ++count) {
    const auto index = transfer();
    CHECK(at_leader.wait_for(index, patience).value()->transfers == count);
    CHECK(at_listener.wait_for(index, patience).value()->transfers == count);
  }
  for (const auto& reader : {at_leader, at_listener})
    while (reader.view().age() == interval::max())
      REQUIRE(reader.wait_for(transfer(), patience));
}

TEST_CASE_FIXTURE(fixture, "a reader outlasts an eviction of its node") {
  const auto reader = b.reader().value();
  REQUIRE(reader.wait_for(transfer(), patience));
  const auto before = b.id();
  post_from_outside(a.body().engine->monitor, from_sibling{peer_lost{before, true}});
  REQUIRE(b.wait_until([&](const node_status& s) { return s.id != before; }, patience));
  CHECK(reader.view()->transfers == 1);
  CHECK(reader.wait_for(transfer(), patience).value()->transfers == 2);
}

TEST_CASE("a reader keeps its last view after the node and the actor system have ended") {
  std::optional<data_reader<accounts>> reader;
  {
    const fixture nodes;
    reader = nodes.a.reader().value();
    REQUIRE(reader->wait_for(nodes.transfer(), patience));
    REQUIRE(is_over(nodes.b.stop()));
    CHECK(nodes.b.reader().error().code == errc::stopped);
  }
  CHECK(reader->view()->transfers == 1);
  CHECK(reader->wait_for({1'000'000}, patience).error().code == errc::stopped);
}

TEST_CASE("a node refuses a view_lag of 0") {
  config prepared;
  caf::actor_system system{prepared};
  CHECK(spawn_node<accounts>(system, {.found = true, .view_lag = {}}).error()
        == failure{errc::invalid_option, "view_lag must be from 1 ms to 1 minute"});
}

} // namespace reader_test
