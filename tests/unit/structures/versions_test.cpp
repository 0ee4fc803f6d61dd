// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/structures/queue.hpp>
#include <understudy/testing/compatibility.hpp>

#include <doctest/doctest.h>

#include "support/scratch.hpp"
#include "unit/structures/support/stepped.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace versions_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using rates = limiter<>;

const rates::take one{"a", {.permits = 5}};

bytes saved(const machine_port& machine) {
  wire::output_archive to;
  machine.save(to);
  return to.take();
}

template <class M> bytes after_take(std::uint32_t version) {
  const auto machine = make_port<M>();
  machine->use_version(version);
  REQUIRE(machine->apply(encode_command<M>(one), {}, nullptr));
  return saved(*machine);
}

struct derived : rates {
  static constexpr std::uint32_t machine_version = 3;
};

struct containing {
  static constexpr std::uint32_t machine_version = 3;
  using commands = understudy::commands<rates::take>;
  allowance apply(const rates::take& what, applied_at at) { return inner.apply(what, at); }
  rates inner;
  template <class Archive> void serialize(Archive& archive) { archive(inner); }
};

struct derived_queue : queue<> {
  static constexpr std::uint32_t machine_version = 1;
};
static_assert(state_machine<derived_queue>);

TEST_CASE("a structure or a request in an application's type keeps its bytes in all versions") {
  const auto released = after_take<rates>(1);
  CHECK(after_take<rates>(2) != released);
  CHECK(after_take<derived>(3) == released);
  CHECK(after_take<containing>(3) == released);
  const auto check_bytes = []<class... Cs>(commands<Cs...>) {
    CHECK(wire::encode_in({3, 3}, Cs{}..., typename Cs::reply{}...)
          == wire::encode(Cs{}..., typename Cs::reply{}...));
  };
  check_bytes(queue<>::commands{});
  CHECK(structure_support::stepped<queue<>>{}.is_refused_for("version 2", queue<>::enqueue{}));
}

struct old_jobs : as_member<1, queue<>> {};
struct new_jobs : as_member<1, queue<>, 3> {};
struct late_jobs : as_member<2, queue<>, 3> {};

struct released : combined<released, old_jobs> {
  static constexpr const char* service_name = "shop";
};
struct fresh : combined<fresh, new_jobs, late_jobs> {
  static constexpr const char* service_name = "shop";
  static constexpr std::uint32_t machine_version = 2;
  using versions = version_table<adds_member<2, late_jobs>>;
};

TEST_CASE("a member begins with the first version that its tag names") {
  const auto machine = make_port<fresh>()->copy();
  const auto early = encode_command<fresh>(to_member<new_jobs>(queue<>::enqueue{}));
  const auto late = encode_command<fresh>(to_member<late_jobs>(queue<>::enqueue{}));
  CHECK(since_in<fresh>(early, 11) == 1);
  CHECK(since_in<fresh>(late, 11) == 2);
  CHECK(machine->apply(early, {}, nullptr));
  machine->use_version(2);
  CHECK(machine->apply(late, {}, nullptr));
}

struct with_own_version : rates {
  void use_version(std::uint32_t) {}
};
struct only_named : rates {
  static constexpr const char* service_name = "rates";
};

TEST_CASE("the protocol raises a structure, unless its owner passes the version") {
  const auto in_protocol = []<class M>(M) {
    const auto machine = make_port<M>()->copy_in(1, protocol_newest);
    REQUIRE(machine->apply(encode_command<M>(one), {}, nullptr));
    return saved(*machine);
  };
  CHECK(in_protocol(rates{}) == after_take<rates>(2));
  CHECK(in_protocol(only_named{}) == after_take<rates>(2));
  CHECK(in_protocol(derived{}) == after_take<rates>(1));
  CHECK(in_protocol(containing{}) == after_take<rates>(1));
  CHECK(in_protocol(with_own_version{}) == after_take<rates>(1));
}

TEST_CASE("a member without a number has the newest commands from protocol 12 on") {
  const auto command = encode_command<released>(to_member<old_jobs>(queue<>::set_paused{"a"}));
  CHECK(check_command<released>(command));
  CHECK(since_in<released>(command, 11) > version_of<released>);
  CHECK(since_in<released>(command, 12) == 1);
  CHECK(make_port<released>()->copy_in(1, 11)->apply(command, {}, nullptr).error().code
        == errc::rejected);
  CHECK(make_port<released>()->copy_in(1, 12)->copy()->apply(command, {}, nullptr));
  const auto& table = kind_of<released>().commands;
  CHECK(table.is_within(command, 1, table.counts_in(1)));
}

TEST_CASE("check_compatibility runs the samples of a new file in the newest structures") {
  const test_support::scratch releases;
  const auto pause = to_member<old_jobs>(queue<>::set_paused{"a"});
  REQUIRE(testing::check_compatibility<released>(releases.path(), pause));
  const auto text = read_text_file(releases.path("version-1.txt")).value();
  CHECK(text.find("protocol = " + std::to_string(protocol_newest)) != std::string::npos);
  CHECK(text.find("rejected") == std::string::npos);
  CHECK_FALSE(testing::check_compatibility<released>(releases.path(), pause).value().wrote);
}

struct adopted_jobs : adopted<queue<>> {};
struct more_jobs : as_member<2, queue<>> {};
struct adopting : combined<adopting, adopted_jobs, more_jobs> {
  using versions = service_version<2, adds_member<2, more_jobs>>;
};

TEST_CASE("check_compatibility counts a sole structure from 1, so version 2 can adopt it") {
  const test_support::scratch releases;
  const queue<>::set_paused pause{"a"};
  REQUIRE(testing::check_compatibility<queue<>>(releases.path(), pause));
  CHECK(testing::check_compatibility<adopting>(releases.path(), to_member<adopted_jobs>(pause))
            .value()
            .versions
        == std::vector{1U});
}

TEST_CASE("check_compatibility reports a changed first version") {
  const test_support::scratch releases;
  REQUIRE(testing::check_compatibility<released>(releases.path()));
  CHECK(testing::check_compatibility<fresh>(releases.path())
            .error()
            .detail.find("version of member 1")
        != std::string::npos);
}

TEST_CASE("a bucket of version 1 continues in version 2, which keeps its used permits") {
  structure_support::stepped<rates> limits;
  const rate daily{100, 24h};
  limits.apply(rates::take{"a", daily, 59});
  limits.use_version(2);
  CHECK(limits.apply(rates::take{"a", daily}).remaining == 40);
  limits.reload();
  CHECK(limits.apply(rates::take{"a", {100, 100s}}).remaining == 39);
  limits.pass(11s);
  CHECK(limits.apply(rates::take{"a", {10, 10s}}) == allowance{false, 0, 41s, 50s});
  CHECK(limits.apply(rates::take{"a", {1, duration_max}}).full_after == duration_max);
  CHECK(limits.apply(rates::take{"a", daily}).remaining == 49);
}

TEST_CASE("a copy of a structure shares the values that were changed or loaded last") {
  using texts = map<std::string, std::string>;
  structure_support::stepped<texts> files;
  files.apply(texts::put{"a", "text"});
  files.reload();
  CHECK(files.machine.freeze().find("a") == files.machine.find("a"));
  files.apply(texts::touch{"a", 1s});
  CHECK(files.machine.freeze().find("a") == files.machine.find("a"));
  queue<> jobs;
  const auto id = jobs.apply(queue<>::push{"a", "text"}, {}).id;
  CHECK(jobs.freeze().find("a", id) == jobs.find("a", id));
}

template <std::uint32_t Mark> struct parcel {
  int grams = 0;
  std::int64_t cents = 0;
  template <class Archive> void serialize(Archive& archive) {
    archive(grams);
    if constexpr (Mark > 1)
      archive(added_in<Mark>(cents));
  }
};

template <std::uint32_t Mark> using parcels = map<int, parcel<Mark>>;
template <std::uint32_t Mark> struct sent : as_member<1, parcels<Mark>, 2> {};

template <class Tag, class... Rows> struct post : combined<post<Tag, Rows...>, Tag> {
  static constexpr const char* service_name = "post";
  static constexpr std::uint32_t machine_version = 1 + sizeof...(Rows);
  using versions = version_table<Rows...>;
};

using priced_post = post<sent<3>, raises_fields<2, sent<3>, 3>>;
const parcels<3>::put priced{1, {5, 70}};

TEST_CASE("the value of a map gets a field from the version that raises_fields names") {
  const auto command = encode_command<priced_post>(to_member<sent<3>>(priced));
  CHECK(check_command<priced_post>(command));
  CHECK(since_in<priced_post>(command) == 2);
  CHECK(since_in<priced_post>(encode_command<priced_post>(to_member<sent<3>>(parcels<3>::put{})))
        == 1);
  const auto machine = make_port<priced_post>();
  CHECK(machine->apply(command, {}, nullptr).error().code == errc::version_not_in_use);
  machine->use_version(2);
  const auto restored = machine->copy();
  REQUIRE(machine->apply(command, {}, nullptr));
  REQUIRE(wire::read_all(saved(*machine).view(), "", [&](auto& from) { restored->load(from); }));
  const auto reply
      = restored->answer(encode_query<priced_post>(to_member<sent<3>>(parcels<3>::get{1})), {})
            .value();
  CHECK(decode_reply<parcels<3>::get>(reply).value()->value.cents == 70);
  CHECK(decode_reply<parcels<1>::get>(reply).value()->value.grams == 5);
}

TEST_CASE("the protocol switches on no field of the application") {
  struct unnumbered : as_member<1, parcels<2>> {};
  using service = post<unnumbered>;
  const auto command = encode_command<service>(to_member<unnumbered>(parcels<2>::put{1, {5, 70}}));
  CHECK(since_in<service>(command) > version_of<service>);
  const auto machine = make_port<service>()->copy_in(1, protocol_newest);
  CHECK(machine->apply(command, {}, nullptr).error().code == errc::version_not_in_use);
}

TEST_CASE("a build without the field or without its row refuses a command that sets the field") {
  const auto body = encode_command<parcels<3>>(priced);
  CHECK(decode_command<parcels<3>>(body));
  CHECK(decode_command<parcels<1>>(body).error().code == errc::version_not_in_use);
  const auto command = wire::address_request(1, body);
  CHECK(check_command<post<sent<1>>>(command).error().code == errc::version_not_in_use);
  CHECK(check_command<post<sent<3>>>(command).error().detail.find(
            "add raises_fields<2, versions_test::sent<3u>, 3>")
        != std::string::npos);
}

TEST_CASE("check_compatibility names the tag and the row for a new field of a value") {
  const test_support::scratch releases;
  REQUIRE(testing::check_compatibility<post<sent<1>>>(releases.path(),
                                                      to_member<sent<1>>(parcels<1>::put{1, {5}})));
  CHECK(testing::check_compatibility<post<sent<2>>>(releases.path())
            .error()
            .detail.find("write added_in<3>, add raises_fields<2, versions_test::sent<2u>, 3>")
        != std::string::npos);
  CHECK(testing::check_compatibility<post<sent<3>>>(releases.path())
            .error()
            .detail.find("add raises_fields<N, versions_test::sent<3u>, 3>")
        != std::string::npos);
  CHECK(testing::check_compatibility<priced_post>(releases.path()));
}

TEST_CASE("the fields of jobs and the commands of their queue have separate versions") {
  using table = understudy::detail::member_versions<
      post<old_jobs, raises_fields<2, old_jobs, 2>, raises_member<3, old_jobs, 3>,
           raises_fields<4, old_jobs, 3>>,
      old_jobs>;
  CHECK((table::rise() && table::fields_rise()));
  CHECK(table::first_for({.type = 1, .fields = 2}) == 2);
  CHECK(table::first_for({.type = 2, .fields = 2}) == 3);
  CHECK(table::first_for({.type = 1, .fields = 3}) == 4);
  CHECK(table::in(2) == 1);
  CHECK(table::fields_in(3).used == 2);
}

} // namespace versions_test
