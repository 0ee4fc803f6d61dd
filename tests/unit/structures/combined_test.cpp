// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/replica/unused_fields.hpp>
#include <understudy/structures/combined.hpp>

#include <doctest/doctest.h>

#include <support/stores.hpp>

#include <array>
#include <chrono>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace combined_test {

using namespace understudy;
using namespace std::chrono_literals;
using namespace test_support::stores;
using doctest::Contains;
using test_support::stores::transfer; // not the leadership transfer of the raft core

namespace {

/// Calls a state machine as a replica does, and keeps the last change.
template <class M> struct driven {
  template <class C> expected<typename C::reply> submit(const C& what) {
    ++at.index;
    const auto body = encode_command<M>(what);
    return port->apply(body, at, nullptr).and_then([&](const bytes& reply) {
      const auto report = port->take_report();
      last = {at.index, at.stamp, at.session, {}, body, report.empty() ? reply : report};
      return decode_reply<C>(reply);
    });
  }

  template <class Q> [[nodiscard]] expected<typename Q::reply> ask(const Q& what) const {
    return port->answer(encode_query<M>(what), {}).and_then(decode_reply<Q>);
  }

  /// Returns true if a deadline was due.
  bool tick(interval later) {
    at.stamp = at.stamp + later;
    const auto results = port->expire(at);
    last = {.reply = results.value_or(bytes{}), .cause = change_cause::deadline};
    return results.has_value();
  }

  /// Returns true if watchers learn of it.
  bool end_session() {
    const std::vector ended{at.session};
    const auto results = port->end_sessions(ended, at);
    last = {.body = wire::encode(ended),
            .reply = results.value_or(bytes{}),
            .cause = change_cause::session_end};
    return results.has_value();
  }

  void use_version(std::uint32_t next) {
    reset_unused_fields(port, *make_port<M>(), std::exchange(version, next), 1);
    port->use_version(next);
  }

  [[nodiscard]] bytes snapshot() const {
    wire::output_archive to;
    port->save(to);
    return to.take();
  }

  [[nodiscard]] expected<void> load(const bytes& image) {
    return wire::read_all(image.view(), "snapshot", [&](auto& from) { port->load(from); });
  }

  template <class Tag> [[nodiscard]] const auto& member() const {
    return machine_in<M>(*port).template member<Tag>();
  }

  [[nodiscard]] change<M> last_change() const { return decode_change<M>(last).value(); }

  std::unique_ptr<machine_port> port = make_port<M>();
  applied_at at{.session = {7}};
  std::uint32_t version = 1;
  applied_command last;
};

template <class Kind, class Change> const Kind& only(const std::vector<Change>& changes) {
  REQUIRE(changes.size() == 1);
  return std::get<Kind>(changes.front().what);
}

using texts = std::vector<std::string>;

/// Has no `freeze`. Version 2 adds `end_session`.
struct tally {
  static constexpr std::uint32_t machine_version = 2;
  static constexpr std::uint32_t sessions_since = 2;
  static constexpr interval time_step = 20ms;
  static constexpr bool accept_offline = true;
  struct bump {
    using reply = int;
  };
  using commands = understudy::commands<bump>;
  int apply(const bump&) { return ++value; }
  void end_session(session_id, applied_at) {}
  int value = 0;
  template <class Archive> void serialize(Archive& archive) { archive(value); }
};
struct visits : as_member<5, tally> {};

/// Its command uses a transaction in ways that fail.
struct careless : combined<careless, shop, visits, depot> {
  enum class slip : std::uint8_t { refuses_late, changes_late, too_new, absent, reads_absent };
  struct act {
    using reply = bool;
    slip how = {};
    template <class Archive> void serialize(Archive& archive) { archive(how); }
  };
  static constexpr std::uint32_t machine_version = 2;
  using versions = version_table<adds_member<2, depot>, raises_member<2, visits, 2>>;
  using commands = understudy::commands<act>;

  static bool apply(const act& what, transaction& all) {
    all.apply<shop>(add{"nut", 1});
    if (what.how == slip::too_new)
      all.apply<shop>(label{"new"});
    if (what.how == slip::absent)
      all.apply<depot>(add{"nut", 1});
    if (what.how == slip::reads_absent)
      return all.query<depot>(count{"nut"}) > 0;
    all.apply_last<visits>(tally::bump{});
    if (what.how == slip::refuses_late)
      refuse("no");
    return all.apply<shop>(add{"nut", 1}) > 0;
  }
};

struct only_visits : combined<only_visits, visits> {};
struct forgot_the_table : combined<forgot_the_table, visits, depot> {};
struct released_late : adopted<store<2>, 2> {};
struct just_adopted : combined<just_adopted, released_late> {};

} // namespace

TEST_CASE("two members of one type have separate data") {
  driven<company> run;
  CHECK(run.submit(to_member<shop>(add{"nut", 2})) == 2);
  CHECK(run.submit(to_member<depot>(add{"nut", 5})) == 5);
  CHECK(run.submit(to_member<shop>(add{"nut", -3})).error().detail == "too few of nut");
  CHECK(run.ask(to_member<shop>(count{"nut"})) == 2);
  CHECK(run.ask(to_member<depot>(count{"nut"})) == 5);
  CHECK(run.ask(company::total{"nut"}) == 7);
}

TEST_CASE("the bytes of a combined machine are those of its members behind their numbers") {
  using namespace std::string_literals;
  const auto own = std::string{encode_command<store<2>>(add{"nut", 2}).text()};
  CHECK(encode_command<company>(to_member<shop>(add{"nut", 2})).text() == "\xfe\x7f\x01" + own);
  CHECK(encode_command<grown>(to_member<shop>(add{"nut", 2})).text() == "\xfe\x7f\x01" + own);
  CHECK(encode_command<company>(to_member<depot>(add{"nut", 2})).text()
        == "\xfe\x7f\xc8\x01" + own);
  CHECK(encode_command<company>(transfer{"", 1}).text() == "\xfe\x7f\xff\x7f\0\0\1\0\0\0\0"s);
  CHECK(driven<company>{}.snapshot().text() == "\1\0\0\0\0\xc8\0\0\0\0"s);
}

TEST_CASE("a command of a combined machine decodes to its own type, or to an addressed one") {
  const auto decoded = [](const auto& what) {
    return decode_command<company>(encode_command<company>(what)).value();
  };
  using add_at_depot = addressed<depot, add>;
  const auto at_depot = decoded(to_member<depot>(add{"nut", 2}));
  CHECK(wire::encode(std::get<add_at_depot>(at_depot)) == wire::encode(add{"nut", 2}));
  CHECK(std::holds_alternative<transfer>(decoded(transfer{"nut", 1})));
  CHECK_FALSE(decode_command<only_visits>(encode_command<company>(to_member<shop>(add{}))));
}

TEST_CASE("a node checks a command with the check of its member") {
  const auto& kind = kind_of<company>();
  CHECK(kind.calls_check);
  CHECK(kind.check(encode_command<company>(to_member<depot>(add{"nut", 1}))));
  const auto nameless = encode_command<company>(to_member<depot>(add{"", 1}));
  CHECK(kind.check(nameless).error().detail == "an item needs a name");
  CHECK(kind.name_of(nameless)
        == "test_support::stores::add of member test_support::stores::depot");
}

TEST_CASE("a request with a wrong address is refused, and changes nothing") {
  const auto own = encode_command<store<2>>(add{"nut", 1});
  const auto unknown = wire::address_request(3, own);
  CHECK(check_command<company>(unknown).error().code == errc::version_not_in_use);
  CHECK(check_command<company>(unknown).error().detail
        == "this build has no member with the number 3");
  CHECK(check_command<company>(own).error().code == errc::undecodable);
  CHECK(check_command<store<1>>(unknown).error().code == errc::version_not_in_use);

  driven<grown> run;
  run.use_version(2);
  const auto before = run.snapshot();
  const auto good = encode_command<grown>(to_member<shop>(add{"nut", 1}));
  std::vector wrong{unknown, bytes{std::string{"\xfe\x7f\0", 3} + std::string{own.text()}}};
  for (std::size_t size = 0; size < good.size(); ++size)
    wrong.push_back(good.part(0, size));
  for (const auto& one : wrong) {
    CHECK_FALSE(check_command<grown>(one));
    CHECK(run.port->apply(one, {}, nullptr).error().code == errc::undecodable);
  }
  CHECK(run.port->answer(unknown, {}).error().code == errc::undecodable);
  CHECK(run.snapshot() == before);
}

TEST_CASE("a combined machine has the time step and abilities that suit all members") {
  CHECK(kind_of<company>().service == "test_support::stores::company");
  CHECK(kind_of<company>().time_step == 1s);
  CHECK(kind_of<company>().follows_sessions);
  CHECK(kind_of<careless>().time_step == 20ms);
  CHECK(kind_of<only_visits>().accepts_offline);
  CHECK_FALSE(kind_of<forgot_the_table>().accepts_offline);
  CHECK_FALSE(kind_of<careless>().can_freeze);
  CHECK_FALSE(make_port<careless>()->freeze());
}

TEST_CASE("a frozen combined machine writes the snapshot of its moment") {
  driven<grown> run;
  run.use_version(3);
  REQUIRE(run.submit(to_member<shop>(label{"first"})));
  REQUIRE(run.submit(to_member<old_store>(add{"nut", 1})));
  const auto expected_image = run.snapshot();
  const auto frozen = run.port->freeze();
  const grown copy = machine_in<grown>(*run.port).freeze();
  REQUIRE(run.submit(to_member<shop>(label{"second"})));
  wire::output_archive to;
  frozen(to);
  CHECK(to.take() == expected_image);
  CHECK(copy.member<shop>().text == "first");

  driven<grown> other;
  other.use_version(3);
  CHECK(other.load(expected_image));
  CHECK(other.snapshot() == expected_image);
}

TEST_CASE("many deadlines of one member do not delay those of another") {
  driven<company> run;
  for (std::size_t i = 0; i <= expiries_per_entry; ++i)
    REQUIRE(run.submit(to_member<shop>(spoil{"pear", 2s})));
  REQUIRE(run.submit(to_member<depot>(spoil{"plum", 3s})));
  REQUIRE(run.submit(to_member<depot>(spoil{"fig", 1s})));
  CHECK(run.port->due() == log_time{} + 1s);
  CHECK_FALSE(run.tick(999ms));

  REQUIRE(run.tick(5s));
  const auto first = run.last_change();
  CHECK(only<expired<store<2>>>(first.of<shop>()).results.size() == expiries_per_entry);
  CHECK(only<expired<store<2>>>(first.of<depot>()).results == texts{"fig", "plum"});
  REQUIRE(run.tick(0s));
  const auto second = run.last_change();
  CHECK(only<expired<store<2>>>(second.of<shop>()).results == texts{"pear"});
  CHECK(second.of<depot>().empty());
  CHECK_FALSE(run.port->due());
}

TEST_CASE("the end of a session reaches every member") {
  driven<company> run;
  REQUIRE(run.submit(to_member<shop>(borrow{"nut"})));
  REQUIRE(run.submit(to_member<depot>(borrow{"nut"})));
  REQUIRE(run.submit(to_member<depot>(borrow{"bolt"})));
  REQUIRE(run.end_session());
  const auto seen = run.last_change();
  const auto& at_depot = only<sessions_ended<store<2>>>(seen.of<depot>());
  CHECK(at_depot.sessions == std::vector{run.at.session});
  CHECK(at_depot.results == std::vector<std::uint64_t>{2});
  CHECK(only<sessions_ended<store<2>>>(seen.of<shop>()).results == std::vector<std::uint64_t>{1});
}

TEST_CASE("watchers receive a member's ended sessions from its sessions_since on") {
  driven<careless> run;
  REQUIRE(run.end_session());
  CHECK(run.last_change().of<visits>().empty());
  CHECK(run.last_change().of<depot>().empty());
  run.use_version(2);
  REQUIRE(run.end_session());
  CHECK(run.last_change().of<visits>().size() == 1);
  CHECK(run.last_change().of<depot>().size() == 1);
}

TEST_CASE("an adopted machine keeps its name and all its bytes until a version adds a member") {
  driven<store<1>> before;
  driven<grown> after;
  const auto agree = [&] {
    CHECK(after.last.body == before.last.body);
    CHECK(after.last.reply == before.last.reply);
    CHECK(after.snapshot() == before.snapshot());
  };
  const auto submit = [&](const auto& what) {
    CHECK(after.submit(to_member<old_store>(what)) == before.submit(what));
    agree();
  };
  CHECK(kind_of<grown>().service == kind_of<store<1>>().service);
  CHECK(encode_query<grown>(to_member<old_store>(count{"nut"}))
        == encode_query<store<1>>(count{"nut"}));
  submit(add{"nut", 3});
  submit(add{"nut", -4});
  submit(borrow{"nut"});
  submit(spoil{"nut", 1s});
  CHECK((before.tick(1s) && after.tick(1s)));
  agree();
  CHECK((before.end_session() && after.end_session()));
  agree();
  CHECK(only<sessions_ended<store<2>>>(after.last_change().of<old_store>()).results.at(0) == 1);

  after.use_version(2);
  CHECK(after.snapshot().text().starts_with(before.snapshot().text()));
  CHECK(after.snapshot() != before.snapshot());
}

TEST_CASE("an adopted machine keeps the versions that it was released with") {
  static_assert(version_of<just_adopted> == 2);
  driven<store<2>> before;
  driven<just_adopted> after;
  CHECK(since_in<just_adopted>(encode_command<store<2>>(label{})) == 2);
  CHECK(after.snapshot() == before.snapshot());
  before.use_version(2);
  after.use_version(2);
  CHECK(after.submit(to_member<released_late>(label{"a"})) == before.submit(label{"a"}));
  CHECK(after.snapshot() == before.snapshot());
}

TEST_CASE("a command needs the first version of the cluster that has its member's version") {
  const auto since = [](const auto& what) { return since_in<grown>(encode_command<grown>(what)); };
  CHECK(since(to_member<old_store>(add{})) == 1);
  CHECK(since(to_member<shop>(add{})) == 2);
  CHECK(since(late_transfer{}) == 2);
  CHECK(since(to_member<shop>(label{})) == 3);
  CHECK(since(to_member<old_store>(label{})) == 4);

  const auto unlisted = check_command<company>(encode_command<company>(to_member<shop>(label{})));
  CHECK(unlisted.error().code == errc::version_not_in_use);
  CHECK(unlisted.error().detail.c_str()
        == Contains{"version 2 of member test_support::stores::shop"});
}

TEST_CASE("a member does nothing before the version that adds it") {
  grown prepared;
  prepared.member<shop>().deadlines.emplace(log_time{}, "nut");
  prepared.member<shop>().owners.emplace("nut", 7);
  driven<grown> run{.port = make_port(prepared), .last = {}};
  CHECK(run.submit(to_member<shop>(add{"nut", 1})).error().code == errc::version_not_in_use);
  CHECK(run.ask(to_member<shop>(count{"nut"})).error().detail.c_str()
        == Contains{"needs version 2 of the state machine, but its receiver uses version 1"});
  CHECK_FALSE(run.port->due());
  CHECK_FALSE(run.tick(1s));
  run.end_session();
  CHECK(run.member<shop>().owners.size() == 1);

  run.port->use_version(2);
  CHECK(run.tick(0s));
}

TEST_CASE("a member receives use_version only when its own version changes") {
  driven<grown> run;
  const auto switches
      = [&] { return std::array{run.member<old_store>().switches, run.member<shop>().switches}; };
  run.use_version(2);
  CHECK(switches() == std::array{0, 0});
  run.use_version(3);
  CHECK(switches() == std::array{0, 1});
  CHECK(run.submit(to_member<shop>(label{"kept"})) == "");
  run.use_version(4);
  CHECK(switches() == std::array{1, 1});
  CHECK(run.member<shop>().text == "kept");

  run = {};
  run.use_version(4);
  CHECK(switches() == std::array{1, 1});
}

TEST_CASE("a snapshot without a member names that member") {
  const auto read = driven<forgot_the_table>{}.load(driven<only_visits>{}.snapshot());
  CHECK(read.error().detail.c_str() == Contains{"stores::depot is missing"});
}

TEST_CASE("the change of a transaction has each command of each member") {
  driven<company> run;
  REQUIRE(run.submit(to_member<depot>(add{"nut", 5})));
  CHECK(run.last_change().as<transfer>() == nullptr);
  CHECK(run.last_change().of<depot>().at(0).as<add>()->reply == 5);

  CHECK(run.submit(transfer{"nut", 2}) == 2);
  const auto seen = run.last_change();
  CHECK(seen.as<transfer>()->command.amount == 2);
  CHECK(seen.as<transfer>()->reply == 2);
  REQUIRE(seen.of<depot>().size() == 2);
  CHECK(seen.of<depot>()[0].as<add>()->reply == 4);
  CHECK(seen.of<depot>()[1].as<add>()->reply == 3);
  CHECK(seen.of<shop>().at(1).as<add>()->command.by == 1);
  CHECK(seen.of<shop>().at(1).index == run.at.index);
  CHECK(seen.of<shop>().at(1).session == run.at.session);

  auto cut = run.last;
  for (std::size_t size = 0; size < run.last.reply.size(); ++size) {
    cut.reply = run.last.reply.part(0, size);
    CHECK(decode_change<company>(cut).error().code == errc::undecodable);
  }
}

TEST_CASE("a refusal undoes all changes of a transaction") {
  driven<company> run;
  REQUIRE(run.submit(to_member<depot>(add{"nut", 3})));
  REQUIRE(run.submit(to_member<depot>(add{"bolt", 600})));
  const auto before = run.snapshot();
  const auto reason_for = [&](const transfer& what) {
    const auto why = run.submit(what).error();
    CHECK(why.code == errc::rejected);
    CHECK(run.snapshot() == before);
    CHECK(run.port->take_report().empty());
    return why.detail;
  };
  CHECK(reason_for({"nut", 4}) == "too few of nut");
  CHECK(reason_for({"nut", 1, ""}) == "an item needs a name");
  CHECK(reason_for({"bolt", 501}) == "the command applies more than 1000 commands to members");
  CHECK(run.submit(transfer{"bolt", 500}) == 500);
}

TEST_CASE("a refusal of the last command undoes the earlier ones") {
  driven<grown> run;
  run.use_version(2);
  REQUIRE(run.submit(to_member<old_store>(add{"nut", 3})));
  const auto before = run.snapshot();
  CHECK(run.submit(late_transfer{"nut", -1}).error().detail == "too few of nut");
  CHECK(run.snapshot() == before);
}

TEST_CASE("a transaction refuses members and commands that the cluster does not use") {
  using enum careless::slip;
  driven<careless> run;
  const auto before = run.snapshot();
  for (const auto how : {too_new, absent, reads_absent}) {
    const auto why = run.submit(careless::act{how}).error();
    CHECK(why.code == errc::rejected);
    CHECK(why.detail.c_str() == Contains{"needs version 2"});
    CHECK(run.snapshot() == before);
  }
}

TEST_CASE("a refusal or change after apply_last stops the state machine") {
  using enum careless::slip;
  driven<careless> run;
  CHECK_THROWS_WITH_AS(static_cast<void>(run.submit(careless::act{refuses_late})),
                       "the command refuses after apply_last: no", std::logic_error);
  CHECK_THROWS_WITH_AS(static_cast<void>(run.submit(careless::act{changes_late})),
                       Contains{"shop after apply_last"}, std::logic_error);
}

namespace {

/// Each link takes two levels.
struct chain {
  std::vector<chain> next;
  template <class Archive> void serialize(Archive& archive) { archive(next); }

  static chain of_links(int links) {
    chain first;
    for (auto* last = &first; --links > 0;)
      last = &last->next.emplace_back();
    return first;
  }
};

struct chain_store {
  struct keep {
    using reply = chain; ///< has 40 links, which is too deep
    chain what;
    template <class Archive> void serialize(Archive& archive) { archive(what); }
  };
  using commands = understudy::commands<keep>;
  chain apply(const keep&) {
    ++kept;
    return chain::of_links(40);
  }

  int kept = 0;
  template <class Archive> void serialize(Archive& archive) { archive(kept); }
};

struct chains : as_member<1, chain_store, 1> {};

struct forge : combined<forge, chains> {
  struct make {
    using reply = chain;
    int links = 1;
    template <class Archive> void serialize(Archive& archive) { archive(links); }
  };
  using commands = understudy::commands<make>;
  static chain apply(const make& what, transaction& all) {
    return all.apply_last<chains>(chain_store::keep{chain::of_links(what.links)});
  }
};

} // namespace

TEST_CASE("a transaction refuses a command of a member that is nested too deep") {
  driven<forge> run;
  const auto before = run.snapshot();
  const auto why = run.submit(forge::make{40}).error();
  CHECK(why.code == errc::rejected);
  CHECK(why.detail.c_str() == Contains{"nested more than 64 levels"});
  CHECK(run.snapshot() == before);
}

TEST_CASE("a watcher receives a change whose replies are nested too deep, without these replies") {
  driven<forge> run;
  CHECK_FALSE(run.submit(forge::make{2}));
  const auto seen = run.last_change();
  const auto& own = std::get<applied<forge::make>>(seen.what);
  CHECK(own.command.links == 2);
  CHECK(own.reply.next.empty());
  const auto* step = seen.of<chains>().at(0).as<chain_store::keep>();
  CHECK(step->command.what.next.size() == 1);
  CHECK(step->reply.next.empty());
}

} // namespace combined_test
