// SPDX-License-Identifier: BSL-1.0
//
// Named actors on real nodes, in the entries around the switch.

#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include "support/scratch.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <future>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace switch_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;

struct buy {
  using reply = bool;
};
struct actors : as_member<1, mailboxes, 4> {};
struct guests : as_member<2, mailboxes, 4> {};

template <std::uint32_t Version> struct shop : combined<shop<Version>, actors, guests> {
  static constexpr std::string_view service_name = "shop";
  using versions = service_version<Version>;
};

struct kiosk : combined<kiosk, actors> {
  static constexpr std::string_view service_name = "kiosk";
};

struct first {
  struct ticket {
    int row = 0;
  };
};
struct second {
  struct ticket {
    int row = 0;
    int note = 0;
    using added = added_fields<2, may_drop, &ticket::note>;
  };
};
struct other_draft {
  struct ticket {
    int row = 0;
    int gate = 0;
    using added = added_fields<2, may_drop, &ticket::gate>;
    friend auto operator<=>(const ticket&, const ticket&) = default;
  };
};
struct keyed {
  using ticket = std::set<other_draft::ticket>;
};

struct lounge {
  static constexpr std::string_view kind_name = "lounge";
  static constexpr std::uint32_t since = 2;
  using messages = commands<buy>;
};

template <class Build> struct seat {
  static constexpr std::string_view kind_name = "seat";
  using messages = commands<buy>;

  bool handle(buy) {
    if constexpr (requires { held.note; })
      held.note = 7;
    return is_sold = true;
  }

  bool is_sold = false;
  typename Build::ticket held;
};

} // namespace switch_test

UNDERSTUDY_MESSAGES_OF(switch_messages, switch_test::shop<2>,
                       switch_test::seat<switch_test::second>)

namespace switch_test {

namespace {

/// A node of version 2, in a cluster that has run the kinds of version 1.
struct updated {
  updated() {
    const auto old = spawn_node<shop<1>>(system, options).value();
    const auto host = spawn_host(system, old.member<actors>(), {with_types<first>()}).value();
    REQUIRE(named_client{system, old.member<actors>(), 60s}.request<seat<first>>("a", buy{}).get());
    host.stop().wait();
    old.stop().wait();
    own = std::make_unique<node<shop<2>>>(spawn_node<shop<2>>(system, options).value());
    REQUIRE(
        own->wait_until([](const auto& is) { return is.ready && !is.update_steps.empty(); }, 60s));
  }

  updated(const updated&) = delete;
  updated& operator=(const updated&) = delete;
  ~updated() { own->stop().wait(); }

  /// The handlers of the first build spare compiling a host for each.
  template <class Build> static hosted_kind with_types() {
    auto made = kind<seat<first>>();
    made.types = &understudy::detail::outline_of_kind<seat<Build>>;
    return made;
  }

  int stored_note(const std::string& name) {
    const named_client names{system, own->member<actors>(), 60s};
    REQUIRE(names.request<seat<second>>(name, buy{}).get());
    return names.state<seat<second>>(name).get().value().held.note;
  }

  void await_drafts(std::size_t count) const {
    while (own->backup().get().value().members().content->layout_votes.size() != count)
      REQUIRE(own->member<actors>().submit(mail::renew{{1}, 1s}).get());
  }

  test_support::scratch files;
  node_options options{.name = "a", .found = true, .directory = files.make("a")};
  understudy::config prepared;
  caf::actor_system system{prepared};
  std::unique_ptr<node<shop<2>>> own;
};

} // namespace

TEST_CASE_FIXTURE(updated, "a handler keeps an added field from the entry after the switch on") {
  const auto client = spawn_client<shop<2>>(system, {*own}).value();
  auto from = own->member<actors>();
  SUBCASE("with a host on a node") {}
  SUBCASE("with a host on a client") {
    from = client.member<actors>();
  }
  const auto host = spawn_host(system, from, {kind<seat<second>>()}, {.log = {}}).value();
  CHECK(stored_note("before") == 0);
  REQUIRE(own->use_machine_version(2).get());
  CHECK(stored_note("after") == 7);
  host.stop().wait();
}

TEST_CASE_FIXTURE(updated, "a host that starts after the switch keeps an added field") {
  REQUIRE(own->use_machine_version(2).get());
  const auto host = spawn_host(system, own->member<actors>(), {kind<seat<second>>()}).value();
  CHECK(stored_note("after") == 7);
  host.stop().wait();
}

TEST_CASE_FIXTURE(updated, "the refusal of a new message names the version of the service") {
  const auto client = spawn_client<shop<2>>(system, {*own}).value();
  for (const auto& at : {own->member<actors>(), client.member<actors>()})
    CHECK(at.submit(mail::letter{"seat/a", {bytes{"new"}, 2}}).get().error().detail
          == "a message needs version 2 of the service: update all nodes and hosts, and run "
             "nodectl finish-update");
}

TEST_CASE_FIXTURE(updated, "a named_client names the version of the service too") {
  const named_client names{system, own->member<actors>(), 60s};
  CHECK(names.send<lounge>("a", buy{})
            .get()
            .error()
            .detail.starts_with("a message needs version 2 of the service: "));
}

TEST_CASE_FIXTURE(updated, "the switch is refused while two nodes have other drafts of a kind") {
  const auto other = spawn_node<shop<2>>(system, {.name = "b", .seeds = {*own}}).value();
  const auto a = spawn_host(system, own->member<actors>(), {with_types<second>()}).value();
  const auto b = spawn_host(system, other.member<actors>(), {with_types<other_draft>()}).value();
  await_drafts(4);
  const auto refused = own->use_machine_version(2).get();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().detail.starts_with("the types of version 2 on "));
  b.stop().wait();
  REQUIRE(other.leave().get());
  CHECK(own->use_machine_version(2).get());
  a.stop().wait();
}

TEST_CASE_FIXTURE(updated, "kinds of one name in two members conflict only within each member") {
  const auto other = spawn_node<shop<2>>(system, {.name = "b", .seeds = {*own}}).value();
  std::vector hosts{
      spawn_host(system, own->member<actors>(), {with_types<second>()}).value(),
      spawn_host(system, other.member<guests>(), {with_types<other_draft>()}).value()};
  await_drafts(4);
  SUBCASE("so the cluster switches") {
    CHECK(own->use_machine_version(2).get());
  }
  SUBCASE("so an equal kind of the other member hides no conflict") {
    hosts.push_back(spawn_host(system, other.member<actors>(), {with_types<first>()}).value());
    hosts.push_back(spawn_host(system, own->member<guests>(), {with_types<other_draft>()}).value());
    await_drafts(6);
    CHECK_FALSE(own->use_machine_version(2).get());
  }
  for (const auto& one : hosts)
    one.stop().wait();
  other.stop().wait();
}

TEST_CASE("a kind in the only mailboxes has the subject that release 0.9.0 declares") {
  const structures::detail::kind_types types{"seat",
                                             understudy::detail::outline_of_kind<seat<second>>};
  const auto subject_in = [&](const machine_kind& machine) {
    return types.draft_in(2, machine, actors::number) >> 24 & UINT16_MAX;
  };
  CHECK(subject_in(kind_of<kiosk>()) == digest_of(bytes{"seat"}.view()) % UINT16_MAX + 1);
  CHECK(subject_in(kind_of<shop<2>>()) != subject_in(kind_of<kiosk>()));
}

TEST_CASE_FIXTURE(updated, "a host warns of an added field in a key before the switch") {
  std::promise<std::string> line;
  auto logged = line.get_future();
  const auto log = [&line, is_set = false](std::string_view text) mutable {
    if (text.find("in the key") != std::string_view::npos && !std::exchange(is_set, true))
      line.set_value(std::string{text});
  };
  auto added = with_types<keyed>();
  added.name = "bench";
  const auto host = spawn_host(system, own->member<actors>(), {added}, {.log = log}).value();
  CHECK(logged.get().find("`ticket::gate`") != std::string::npos);
  host.stop().wait();
}

} // namespace switch_test
