// SPDX-License-Identifier: BSL-1.0
//
// Tests how version 7 of `mailboxes` stores entries, and how it treats a full actor.

#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "support/environment.hpp"
#include "unit/named/mailboxes/support/guarded_office.hpp"
#include "unit/named/mailboxes/support/twin_seats.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace mailboxes_entries_test {

using namespace structure_support;
using namespace std::chrono_literals;
using mail::verdict;
using structures::detail::entry_changes;
using structures::detail::entry_store;

TEST_CASE("a store has the entries and the digest of its changes, in any history") {
  const auto seed = test_support::number_from("UNDERSTUDY_SEED", 1);
  CAPTURE(seed);
  testing::random_stream random{seed};
  entry_store store;
  std::map<std::string, std::string> twin;
  for (int round = 0; round < 150; ++round) {
    std::map<std::string, std::optional<std::string>> next;
    for (auto left = random.below(random.chance(0.1) ? 300 : 5); left > 0; --left)
      next[static_cast<char>(random.below(3)) + std::to_string(random.below(400))]
          = random.chance(0.3) ? std::nullopt : std::optional{std::string(random.below(90), 'v')};
    entry_changes what;
    if (random.chance(0.03)) {
      what.cleared = {1};
      std::erase_if(twin, [](const auto& one) { return one.first[0] == 1; });
    }
    for (const auto& [key, value] : next) {
      what.items.push_back({key, value});
      twin.erase(key);
      if (value)
        twin[key] = *value;
    }
    store.apply(what);
    REQUIRE(store.size() == twin.size());
  }
  entry_changes all;
  for (const auto& [key, value] : twin) {
    REQUIRE(store.find(key) == value);
    all.items.push_back({key, value});
  }
  entry_store fresh;
  fresh.apply(all);
  CHECK(fresh.digest() == store.digest());
  const auto loaded = wire::decode<entry_store>(wire::encode(store).view()).value();
  CHECK(loaded.digest() == store.digest());
  CHECK(loaded.total_bytes() == fresh.total_bytes());
  CHECK(wire::encode(loaded) == wire::encode(store));
}

TEST_CASE("a snapshot with entries out of their order is refused") {
  using blocks = std::vector<std::map<std::string, std::string>>;
  const auto loads = [](const blocks& all) {
    return wire::decode<entry_store>(wire::encode(all).view()).has_value();
  };
  const auto block = [](const std::string& key) { return '\2' + key + "\1v"; };
  CHECK(loads({{}, {{"\1b", block("\1a") + block("\1b")}}}));
  CHECK_FALSE(loads({{}, {{"\1a", block("\1b") + block("\1a")}}}));
  CHECK_FALSE(loads({{}, {{"\1c", block("\1b")}}}));
  CHECK_FALSE(loads({{{"\1b", block("\1b")}}}));
  CHECK_FALSE(loads({{}, {{"\1b", block("\1b") + "\7"}}}));
}

TEST_CASE("containers act as their standard twins, through refusals, restarts and a switch") {
  const auto first = test_support::number_from("UNDERSTUDY_SEED", 1);
  for (auto seed = first; seed < first + 5; ++seed) {
    testing::random_stream random{seed};
    std::optional<mail::payload> state;
    entry_store entries;
    std::unique_ptr<twin_seats> actor;
    for (std::uint32_t message = 0; message < 400; ++message) {
      if (!actor || random.chance(0.1))
        actor = std::make_unique<twin_seats>(state, entries);
      const auto done = actor->handle(random.next(), 100, message / 40);
      REQUIRE_MESSAGE(actor->agrees, "seed ", seed, ", message ", message);
      state = done.state ? done.state : state;
      entries.apply(done.entries);
    }
    CHECK(actor->handle(0, 0, 10).entries.empty());
  }
}

struct box_office : guarded_office {
  box_office() {
    use_version(7);
    apply(mail::renew{{1}, 1'000h});
  }

  void request(const std::string& key = {}, bool waits = true) {
    const mail::send batch{{7}, 0, 1'000h, {{{"k/a", text("hold")}, {++tickets}, waits}}};
    REQUIRE(apply(mail::send_keyed{batch, {key}}).refused.empty());
  }

  [[nodiscard]] mail::finish_submitting::reply submit(mail::timed_result what) {
    what.of = attempt_of("k/a");
    if (what.how != mail::ending::crashed && !what.again.run)
      what.again = mail::retry_terms::of_run(1);
    return apply_and_reload(mail::finish_submitting{{{what}}});
  }

  /// Sends a message without a caller, and ends it with these entries.
  verdict write(const entry_changes& what, std::optional<mail::payload> state = {},
                std::optional<mail::name_limits> limits = {}) {
    apply(mail::letter{"k/a"});
    return submit({{.state = std::move(state)}, {}, {}, {}, what, limits}).verdicts.at(0);
  }

  /// Returns the verdict on the host's offer of a certain error.
  verdict offer_error(const failure& why) {
    return submit({{.how = mail::ending::too_large, .reason = wire::encode_reason(why)}})
        .verdicts.at(0);
  }

  [[nodiscard]] std::vector<std::string> keys() const {
    std::vector<std::string> all;
    for (const auto page = ask(mail::read_entries{"k/a", {{"", 1 << 20}}});
         const auto& one : page.pages.at(0).items)
      all.push_back(one.key);
    return all;
  }

  [[nodiscard]] failure last_answer() const {
    return ask(mail::read_answers{{7}}).answers.back().end().why();
  }

  std::uint64_t tickets = 0;
  const entry_changes two{.items = {{"\1a", "1"}, {"\1b", "2"}}};
  const mail::timed_result too_much{{.state = text(std::string(70'000, 'x'))}};
};

TEST_CASE_FIXTURE(box_office, "entries count as data, wake waiters, and end with their state") {
  const auto empty = usage().bytes;
  CHECK(write(two) == verdict::set_aside); // it has no state
  apply(mail::erase{ask(mail::list_aside{}).items.at(0).id});
  CHECK(write({}, text("s")) == verdict::done);
  const auto plain = usage().bytes;
  const auto digest = ask(mail::inspect_name{.name = "k/a"}).digest;
  const auto before = now.index;
  CHECK(write(two) == verdict::done);
  CHECK(usage().bytes > plain);
  CHECK(ask(mail::list_largest{}).items.at(0).state_bytes == usage().bytes - empty);
  CHECK(ask(mail::inspect_name{.name = "k/a"}).digest != digest);
  CHECK(ask(mail::read_changes{before}).names.size() == 1);
  CHECK(ask(mail::read_states{{"k/b", "k/a"}}).entries.at(1).counts
        == std::vector<std::uint64_t>{0, 2});
  SUBCASE("by its handler") {
    apply(mail::letter{"k/a"});
    CHECK(submit({{.erases = true}}).verdicts.at(0) == verdict::done);
  }
  SUBCASE("by an operator") {
    apply_and_reload(mail::erase_actors{{.name = "k/a"}});
  }
  CHECK(keys().empty());
  CHECK(usage().bytes == empty);
}

TEST_CASE_FIXTURE(box_office, "a result with a bad entry changes none") {
  REQUIRE(write(two, text("s")) == verdict::done);
  CHECK(write({.items = {{"\1d", ""}, {"\1c", ""}}}) == verdict::set_aside);
  CHECK(write({.items = {{"", ""}}}) == verdict::set_aside);
  CHECK(write({.items = {{"\1c", ""}}, .version = 2}) == verdict::set_aside);
  CHECK(write({.items = {{"\1c", std::string(66'000, 'x')}}}) == verdict::set_aside);
  CHECK(write({.items = {{"\1c", ""}}}, {}, {{.entries_max = 2}}) == verdict::set_aside);
  CHECK(keys() == std::vector<std::string>{"\1a", "\1b"});
  CHECK(write({.items = {{"\1a"}, {"\1c", ""}}}, {}, {{.entries_max = 1}}) == verdict::done);
}

TEST_CASE_FIXTURE(box_office, "a map that fills its state can move to entries in one message") {
  REQUIRE(write({}, text(std::string(65'000, 'x'))) == verdict::done);
  const entry_changes moved{.items = {{"\1a", std::string(150'000, 'x')}}};
  CHECK(write(moved, text("")) == verdict::done);
  CHECK(write(moved, text("")) == verdict::set_aside);
}

TEST_CASE_FIXTURE(box_office, "an operator sets entries, unless a handler has changed one") {
  REQUIRE(write(two, text("s")) == verdict::done);
  mail::set_entries what{{"k", "a", text("s"), ask(mail::inspect_name{.name = "k/a"}).digest},
                         {.items = {{"\1a"}}}};
  REQUIRE(write({.items = {{"\1b", "3"}}}) == verdict::done);
  CHECK_FALSE(apply(what).is_set);
  what.if_digest = ask(mail::list_states{}).items.at(0).digest;
  CHECK(apply_and_reload(what).is_set);
  CHECK(keys() == std::vector<std::string>{"\1b"});
}

TEST_CASE_FIXTURE(box_office, "a request that has changed only entries counts") {
  REQUIRE(write({}, text("s")) == verdict::done);
  apply(mail::letter{"k/asker"});
  const mail::send batch{{8}, 0, 1h, {{{"k/a", text("hold")}, {1}, true}}};
  apply(mail::send_journaled{{{batch}, {{attempt_of("k/asker")}}}, {mail::request_terms{}}});
  REQUIRE(submit({{}, {}, {}, {}, two}).verdicts.at(0) == verdict::done);
  CHECK(ask(mail::list_requests{}).items.size() == 1);
}

TEST_CASE_FIXTURE(box_office, "a page has at least one entry, and names the start of the next") {
  REQUIRE(write(two, text("s")) == verdict::done);
  const auto first = ask(mail::read_entries{"k/a", {{}}}).pages.at(0);
  CHECK(first.items.size() == 1);
  const auto second = ask(mail::read_entries{"k/a", {{first.rest.value()}}}).pages.at(0);
  CHECK(second.items.at(0).key == "\1b");
  CHECK_FALSE(second.rest);
  CHECK_THROWS_AS(static_cast<void>(ask(mail::read_entries{"k/a", {{"", 5 << 20}}})), refusal);
}

TEST_CASE_FIXTURE(box_office, "a kind chooses the number of its timers") {
  const auto set = [&](const std::vector<mail::timer_change>& all) {
    apply(mail::letter{"k/a"});
    return submit({{}, all, {}, {}, {}, {{.timers_max = 2}}}).verdicts.at(0);
  };
  CHECK(set({{"1", text(""), 1h}, {"2", text(""), 1h}}) == verdict::done);
  CHECK(set({{"2", text(""), 2h}}) == verdict::done);
  CHECK(set({{"3", text(""), 1h}, {"4"}}) == verdict::set_aside);
  CHECK(set({{"3", text(""), 1h}, {"1"}}) == verdict::done);
  CHECK(usage().delayed == 2);
}

TEST_CASE_FIXTURE(box_office,
                  "the caller of a full actor gets a certain error, and keeps its key") {
  request("click");
  const auto why = submit(too_much).refusal_at(0).value();
  CHECK(offer_error(why) == verdict::done);
  CHECK(last_answer().code == errc::too_large);
  CHECK(last_answer().public_text.contains("state_bytes_max"));
  CHECK(usage().set_aside + usage().states + ask(mail::get_key_usage{}).keys == 0);
  request("click");
  CHECK(submit({}).verdicts.at(0) == verdict::done);
}

TEST_CASE_FIXTURE(box_office,
                  "a message to a full actor is set aside if it may have had an effect") {
  auto result = too_much;
  bool waits = true;
  SUBCASE("nobody waits for it") {
    waits = false;
  }
  request({}, waits);
  SUBCASE("its handler has taken its key") {
    result.again.run = {{.acts_outside = true}};
  }
  SUBCASE("an attempt has failed") {
    CHECK(submit({{.how = mail::ending::crashed}}).verdicts.at(0) == verdict::repeated);
  }
  SUBCASE("a host may have begun it") {
    apply(mail::begin{attempt_of("k/a")});
  }
  SUBCASE("a request counts") {
    const mail::send batch{{8}, 0, 1h, {{{"k/b", text("pay")}, {1}, true}}};
    apply(mail::send_journaled{{{batch}, {{attempt_of("k/a")}}},
                               {mail::request_terms{.may_stay = true}}});
    CHECK(end("k/b", {{.state = text("paid")}}) == verdict::done);
  }
  CHECK(submit(result).verdicts.at(0) == verdict::set_aside);
}

} // namespace mailboxes_entries_test
