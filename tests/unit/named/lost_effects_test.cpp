// SPDX-License-Identifier: BSL-1.0
//
// Tests that no effect of a message gets lost: through a refusal, a switch or a purge.
#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>
#include <understudy/parts.hpp>
#include <understudy/parts/call_gate.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

namespace lost_effects_test {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;
using test_support::eventually;

struct boxes : as_member<1, mailboxes> {};
struct cash : as_member<2, counters<>> {};
struct shop : combined<shop, boxes, cash> {};

struct wallet {
  static constexpr std::string_view kind_name = "wallet";
  struct debit {
    using reply = int;
    int cents = 0;
    int fee = 0;
    using added = added_fields<2, may_drop, &debit::fee>;
  };
  using messages = commands<debit>;
  int handle(debit what, const named<wallet>& me) {
    if (me.name() == "closed")
      refuse("the wallet is closed", "closed");
    return spent += what.cents + what.fee;
  }
  int spent = 0;
};

struct purchase {
  static constexpr std::string_view kind_name = "purchase";
  struct decline {};
  struct overdraw {};
  struct decline_later {};
  struct buy {
    std::string from;
  };
  using messages = commands<decline, overdraw, decline_later, buy>;
  using blocking = commands<buy>;

  static void handle(decline) { refuse("no"); }
  static void handle(overdraw, const named<purchase>& me) {
    me.submit<cash>(counters<>::add{.key = "till", .by = -1, .least = 0});
  }
  static void handle(decline_later, const named<purchase>& me) {
    me.set_timer("later", decline{}, 1s);
  }
  caf::result<void> handle(const buy& what, const named<purchase>& me) {
    const auto paid = me.request<wallet>(what.from, wallet::debit{me.version() >= 2 ? 20 : 10, 1});
    if (is_provider_down)
      return me.retry_later(1s);
    result = paid ? std::to_string(*paid) : paid.error().application_code;
    return caf::unit;
  }

  static inline std::atomic<bool> is_provider_down = false;
  std::string result;
};

/// Version 2 moves a part of each large deposit into a new field.
template <early_value Rule> struct account {
  static constexpr std::string_view kind_name = "account";
  struct deposit {
    int cents = 0;
    int bonus = 0;
    using added = added_fields<2, must_wait, &deposit::bonus>;
  };
  struct reward {};
  using messages = commands<deposit, reward>;

  void handle(deposit what) {
    const int part = what.cents > 100 ? 100 : 0;
    cents += what.cents + what.bonus - part;
    saved += part;
    ++deposits;
  }
  static void handle(reward, const named<account>& me) { me.send("bob", deposit{0, 7}); }

  int cents = 0;
  int saved = 0;
  int deposits = 0;
  template <class Archive> void serialize(Archive& archive) {
    archive(cents, added_in<2, Rule>(saved), added_in<2, may_drop>(deposits));
  }
};
using patient_account = account<must_wait>;
using vague_account = account<early_value::unstated>;

} // namespace lost_effects_test

UNDERSTUDY_MESSAGES_OF(lost_effects_test_messages, lost_effects_test::shop,
                       understudy::structures::mailboxes, lost_effects_test::wallet,
                       lost_effects_test::purchase, lost_effects_test::patient_account,
                       lost_effects_test::vague_account)

namespace lost_effects_test {

struct on_bench {
  on_bench() { REQUIRE(bench.host({kind<wallet>(), kind<purchase>()})); }

  [[nodiscard]] std::size_t count_aside() {
    REQUIRE(bench.advance(10s));
    return bench.aside().value().size();
  }

  testing::actor_bench<shop> bench;
};

TEST_CASE_FIXTURE(on_bench, "a refused letter is set aside") {
  REQUIRE(bench.submit(to_member<boxes>(letter_to<wallet>("closed", wallet::debit{5}))));
  REQUIRE(count_aside() == 1);
  CHECK(bench.aside().value()[0].reason.contains("the wallet is closed"));
}

TEST_CASE_FIXTURE(on_bench, "a refused timer is set aside") {
  REQUIRE(bench.request<purchase>("1", purchase::decline_later{}));
  CHECK(count_aside() == 1);
}

TEST_CASE_FIXTURE(on_bench, "an accepted message with an unmet command is set aside") {
  REQUIRE(bench.send<purchase>("1", purchase::overdraw{}));
  CHECK(count_aside() == 1);
}

TEST_CASE_FIXTURE(on_bench, "a refusal stays a result for a caller, and for a send from outside") {
  CHECK(bench.request<purchase>("1", purchase::overdraw{}).error().code == errc::rejected);
  REQUIRE(bench.send<purchase>("1", purchase::decline{}));
  CHECK(count_aside() == 0);
}

TEST_CASE("a purchase that has paid keeps its version through the switch, and the next one not") {
  testing::actor_bench bench;
  REQUIRE(bench.begin_update());
  REQUIRE(bench.host({kind<wallet>(), kind<purchase>()}, {.service_version = 2}));
  purchase::is_provider_down = true;
  REQUIRE(bench.send<purchase>("paid", purchase::buy{"ann"}));
  REQUIRE(bench.advance(5s));
  REQUIRE(bench.finish_update());
  REQUIRE(bench.advance(5s));
  purchase::is_provider_down = false;
  REQUIRE(bench.send<purchase>("next", purchase::buy{"bob"}));
  REQUIRE(bench.advance(5s));
  CHECK(bench.aside().value().empty());
  CHECK(bench.state<purchase>("paid").value().result == "10");
  CHECK(bench.state<purchase>("next").value().result == "21");
}

TEST_CASE("a message that sets a field with must_wait waits for the switch, and others do not") {
  testing::actor_bench bench;
  REQUIRE(bench.begin_update());
  REQUIRE(bench.host({kind<patient_account>()}, {.service_version = 2}));
  REQUIRE(bench.send<patient_account>("ann", patient_account::deposit{30}));
  REQUIRE(bench.send<patient_account>("ann", patient_account::deposit{500}));
  REQUIRE(bench.send<patient_account>("cy", patient_account::reward{}));
  REQUIRE(bench.advance(1min));
  CHECK(bench.state<patient_account>("ann").value().cents == 30);
  CHECK(bench.state<patient_account>("bob").value().cents == 0);
  CHECK(std::ranges::any_of(bench.warnings(), [](const std::string& line) {
    return line.contains("so its message waits");
  }));

  REQUIRE(bench.finish_update());
  REQUIRE(bench.advance(10s));
  const auto ann = bench.state<patient_account>("ann").value();
  CHECK(ann.cents == 430);
  CHECK(ann.saved == 100);
  CHECK(ann.deposits == 1);
  CHECK(bench.state<patient_account>("bob").value().cents == 7);
  CHECK(bench.aside().value().empty());
}

struct extras {
  int note = 0;
  int cents = 0;
  using added = added_fields<3, may_drop, &extras::note, must_wait, &extras::cents>;
};
struct basket {
  int count = 0;
  extras more = {};
  using added = added_fields<2, may_drop, &basket::more>;
};

TEST_CASE("a field with must_wait waits even within an older field with may_drop") {
  CHECK(wire::detail::version_to_await(wire::detail::view_of(basket{1, {5, 0}}), 2) <= 2);
  CHECK(wire::detail::version_to_await(wire::detail::view_of(basket{1, {0, 5}}), 2) == 3);
}

TEST_CASE("the bench refuses a mark without a rule, but only before the switch") {
  testing::actor_bench updating;
  REQUIRE(updating.begin_update());
  const auto refused = updating.host({kind<vague_account>()}, {.service_version = 2});
  REQUIRE_FALSE(refused);
  CHECK(refused.error().detail.contains("saved"));
  CHECK(testing::actor_bench{}.host({kind<vague_account>()}, {.service_version = 2}));
}

TEST_CASE_FIXTURE(small_cluster<mailboxes>, "a host whose mark has no rule stops the rollout") {
  REQUIRE(got(first.submit(mail::join{{1}, 1h, 1}))); // an old host
  const auto host
      = spawn_host(system, first, {kind<vague_account>()}, {.service_version = 2}).value();
  CHECK(eventually([&] { return first.body().guests->obstacle().contains("must_wait"); }));
  CHECK(got(first.query(mail::get_usage{})).value().hosts == 1);
}

/// Keeps the senders of its node from reading their answers.
struct answer_blocker {
  template <class Request> expected<void> operator()(const Request&, instant) const {
    if (std::same_as<Request, mail::read_answers> && is_on)
      return fail(errc::overloaded, "not yet");
    return {};
  }
  static inline std::atomic<bool> is_on = false;
};

TEST_CASE_FIXTURE(small_cluster<mailboxes>, "a handler gets its reply or refusal after a purge") {
  const auto gated = add_node(
      {.name = "gated",
       .parts = {in_front_of<forwarder>("blocker", call_gate<mailboxes, answer_blocker>{})}});
  const auto host = spawn_host(system, gated, {kind<wallet>(), kind<purchase>()}).value();
  const auto result_of = [&](const char* name) {
    const auto stored
        = got(first.query(mail::read_states{{mail::address_of<purchase>(name)}})).value();
    return mail::decode_state<purchase>(stored.states.at(0)).value().result;
  };
  const auto drop_through
      = [&](std::uint64_t last) { REQUIRE(got(first.submit(mail::drop_replies{0, last}))); };

  answer_blocker::is_on = true;
  for (const char* name : {"ann", "closed"})
    REQUIRE(got(first.submit(letter_to<purchase>(name, purchase::buy{name}))));
  REQUIRE(eventually([&] {
    const auto open = got(first.query(mail::list_requests{})).value().items;
    return open.size() == 1 && !open[0].is_open
           && got(first.query(mail::get_usage{})).value().waiting == 2;
  }));
  drop_through(UINT64_MAX);
  answer_blocker::is_on = false;
  REQUIRE(eventually([&] { return !result_of("ann").empty() && !result_of("closed").empty(); }));
  CHECK(result_of("ann") == "21");
  CHECK(result_of("closed") == "closed");
}

} // namespace lost_effects_test
