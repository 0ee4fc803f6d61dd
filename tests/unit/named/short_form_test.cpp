// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include "support/scratch.hpp"

#include <future>
#include <memory>
#include <mutex>
#include <string>

namespace short_form_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;

struct deposit {
  using reply = int;
  int amount = 0;
};
struct withdraw {
  using reply = int;
  int amount = 0;
};

template <class... Messages> struct wallet_with {
  static constexpr std::string_view kind_name = "wallet";
  using messages = commands<Messages...>;
  using blocking = commands<withdraw>;

  int handle(deposit what) { return balance += what.amount; }
  int handle(withdraw what, const named<wallet_with>& me, const int& fee) {
    if (!me.stop_token().stop_possible())
      refuse("the handler has no thread of its own");
    return balance -= what.amount + fee;
  }

  int balance = 0;
};
using wallet = wallet_with<deposit, withdraw>;
using swapped = wallet_with<withdraw, deposit>;

struct forgetful {
  static constexpr std::string_view kind_name = "forgetful";
  using messages = commands<deposit>;
  [[nodiscard]] int handle(deposit) const { return bonus; }
  int balance = 0;
  int bonus = 0;
  template <class Archive> void serialize(Archive& archive) { archive(balance); }
};

struct newer {
  static constexpr std::string_view kind_name = "newer";
  static constexpr std::uint32_t machine_version = 2;
  using messages = commands<deposit>;
  static int handle(deposit, const named<newer>& me) { return static_cast<int>(me.version()); }
};

struct wallets : adopted<mailboxes> {};
struct visits : as_member<1, counters<>> {};
struct grown : combined<grown, wallets, visits> {
  using versions = service_version<2, adds_member<2, visits>>;
};

// CAF must treat these structs as if understudy could not encode them.
struct with_pointer {
  std::shared_ptr<int> value;
  caf::actor who;
};
struct with_inspect {
  caf::actor who;
  template <class Inspector> friend auto inspect(Inspector& by, with_inspect& one) {
#if UNDERSTUDY_CAF_1
    return by.apply(one.who);
#else
    return by(one.who);
#endif
  }
};

} // namespace short_form_test

UNDERSTUDY_MESSAGES_OF(short_form_messages, short_form_test::grown, short_form_test::wallet,
                       short_form_test::with_pointer, short_form_test::with_inspect,
                       std::vector<short_form_test::with_pointer>)

namespace short_form_test {

namespace {

/// A directory whose cluster has recorded `wallet`, and has 30 in one of them.
struct scene {
  scene() {
    const auto first = start<mailboxes>();
    const auto host = spawn_host(system, first, {kind<wallet>(1)}).value();
    CHECK(pay_in<wallet>(first) == 30);
    while (first.query(mail::read_layouts{}, {}, 60s).get().value().recorded["wallet"].digest
           == 0) {
    }
    first.shut_down().wait();
    first.ended().wait();
  }

  template <class M> node<M> start(bool accept_types = false) {
    return spawn_node<M>(system,
                         {.name = "a",
                          .found = true,
                          .directory = files.make("a"),
                          .accept_types = accept_types ? understudy::detail::build_digest() : ""})
        .value();
  }

  template <class K> expected<int> pay_in(const caller<mailboxes>& at) {
    return named_client{system, at}.request<K>("ann", deposit{30}).get();
  }

  void expect_swapped_host_is_refused(const node<mailboxes>& at) {
    std::promise<std::string> complaint;
    std::once_flag once;
    const auto log = [&](std::string_view text) {
      std::call_once(once, [&] { complaint.set_value(std::string{text}); });
    };
    const auto host = spawn_host(system, at, {kind<swapped>(1)}, {.log = log}).value();
    CHECK(complaint.get_future().get().find("`deposit` has moved") != std::string::npos);
    CHECK(at.query(mail::get_usage{}).get()->hosts == 0);
    host.stop().wait();
  }

  test_support::scratch files;
  understudy::config prepared;
  caf::actor_system system{prepared};
};

} // namespace

TEST_CASE("a member function can block, and gets the shared objects") {
  testing::actor_bench bench;
  REQUIRE(bench.host({kind<wallet>(1)}));
  CHECK(bench.request<wallet>("ann", deposit{30}) == 30);
  CHECK(bench.request<wallet>("ann", withdraw{9}) == 20);
  CHECK(bench.warnings().empty());
}

TEST_CASE("one kind gives the version for all") {
  testing::actor_bench bench;
  REQUIRE(bench.host({kind<wallet>(1), kind<newer>()}));
  CHECK(bench.request<newer>("ann", deposit{}) == 2);
}

TEST_CASE("the bench refuses a kind with a forgotten field, and names the field") {
  testing::actor_bench bench;
  const auto hosted = bench.host({kind<wallet>(1), kind<forgetful>()});
  CHECK(hosted.error().detail.find("`bonus`") != std::string::npos);
}

TEST_CASE("a change of the state outside a message is reported, and a read is not") {
  const auto serve = [](caf::event_based_actor* self, const named<wallet>& me) {
    const auto later = [=](deposit what) {
      post_to_self_at(*self, self->clock().now() + 1s,
                      actor_task{[=] { me.state().balance += what.amount; }});
      return 0;
    };
    return me.behavior(later, [](withdraw) { return 0; });
  };
  testing::actor_bench bench{{.restarts = false}};
  REQUIRE(bench.host({kind<wallet>(serve)}));
  for (const int amount : {0, 1}) {
    REQUIRE(bench.request<wallet>("ann", deposit{amount}));
    REQUIRE(bench.advance(2s));
    CHECK(std::ssize(bench.warnings()) == amount);
  }
}

TEST_CASE_FIXTURE(scene, "a host and a client with swapped messages are refused") {
  const auto node = start<mailboxes>();
  expect_swapped_host_is_refused(node);
  CHECK(pay_in<swapped>(node).error().code == errc::version_unsupported);
  CHECK(node.query(mail::get_usage{}).get()->waiting == 0);
}

TEST_CASE_FIXTURE(scene, "a message that was stored before any host keeps a swapped host out") {
  const auto node = spawn_node<mailboxes>(system, {.name = "new", .found = true}).value();
  REQUIRE(named_client{system, node}.send<wallet>("ann", deposit{30}).get());
  expect_swapped_host_is_refused(node);
  const auto host = spawn_host(system, node, {kind<wallet>(1)}).value();
  CHECK(pay_in<wallet>(node) == 60);
}

TEST_CASE_FIXTURE(scene, "an operator can accept the swapped messages") {
  const auto node = start<mailboxes>(true);
  const auto host = spawn_host(system, node, {kind<swapped>(1)}, {.log = {}}).value();
  CHECK(pay_in<swapped>(node) == 60);
}

TEST_CASE_FIXTURE(scene,
                  "actors keep their data when their service grows into a combined machine") {
  const auto node = start<grown>();
  const auto host = spawn_host(system, node.member<wallets>(), {kind<wallet>(1)}).value();
  CHECK(pay_in<wallet>(node.member<wallets>()) == 60);
  REQUIRE(node.wait_until([](const node_status& is) { return is.update_steps.size() == 1; }, 60s));
  REQUIRE(node.use_machine_version(2).get());
  CHECK(node.member<visits>().submit(counters<>::add{"ann", 1}).get());
}

TEST_CASE("listed structs with pointers and actors stay messages of CAF") {
  const auto value = std::make_shared<int>(7);
  const auto sent
      = caf::make_message(with_pointer{value, {}}, with_inspect{}, std::vector<with_pointer>(2));
  CHECK(sent.get_as<with_pointer>(0).value == value);
}

} // namespace short_form_test
