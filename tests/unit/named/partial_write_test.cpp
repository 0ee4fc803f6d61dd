// SPDX-License-Identifier: BSL-1.0
#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/map.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <cstdint>
#include <string_view>

namespace partial_write_test {

using namespace coordination_support;
using namespace understudy::structures;

struct old_note {
  int text = 0;
};
struct new_note {
  int text = 0;
  int color = 7;
  using added = added_fields<2, &new_note::color>;
};

struct board {
  static constexpr std::string_view kind_name = "board";
  struct pin {
    old_note note = {};
  };
  using messages = commands<pin>;
};

struct ticket_id {
  int number = 0;
};

/// The builds differ in their ticket, which has the same name in both.
struct old_build {
  struct ticket {
    ticket_id id;
  };
  static constexpr std::uint32_t version = 1;
};
struct new_build {
  struct ticket {
    ticket_id id;
    int note = 3;
    using added = added_fields<2, &ticket::note>;
  };
  static constexpr std::uint32_t version = 2;
};

template <class Build> struct desk {
  static constexpr std::string_view service_name = "desk";
  using versions = service_version<Build::version>;
  struct cancel {
    using reply = int;
    ticket_id id;
  };
  struct replace {
    using reply = int;
    Build::ticket with;
  };
  using commands = understudy::commands<cancel, replace>;
  static int apply(const cancel& what) { return what.id.number; }
  int apply(const replace& what) { return (held = what.with).id.number; }
  Build::ticket held;
};
using old_desk = desk<old_build>;
using new_desk = desk<new_build>;

using note_map = understudy::structures::map<int, old_note>;
struct notes : as_member<1, note_map> {};
struct boards : as_member<2, mailboxes> {};
struct office : combined<office, notes, boards> {};

} // namespace partial_write_test

UNDERSTUDY_MESSAGES_OF(partial_write_test_messages, partial_write_test::office,
                       partial_write_test::board, partial_write_test::new_desk)

namespace partial_write_test {

TEST_CASE_FIXTURE(small_cluster<office>,
                  "a client that has skipped a newer field cannot erase it") {
  const auto client = add_client();
  const named_client names{system, client.member<boards>()};
  REQUIRE(got(client.member<notes>().submit(note_map::put{1, {5}})));
  REQUIRE(got(names.send<board>("a", board::pin{})));

  const auto newer = wire::encode_layered(new_note{6});
  const auto read = wire::decode_layered<old_note>(newer.view(), "reply").value();
  CHECK_FALSE(got(client.member<notes>().submit(note_map::put{1, read})));
  CHECK_FALSE(got(names.send<board>("a", board::pin{read})));

  CHECK(got(client.member<notes>().query(note_map::get{1})).value().value().value.text == 5);
  CHECK(got(client.member<boards>().query(mailboxes::get_usage{})).value().waiting == 1);
}

TEST_CASE_FIXTURE(small_cluster<new_desk>,
                  "a client can send a struct that has lost no field, even from a partial reply") {
  const auto client = add_client();
  const auto newer = wire::encode_layered(new_build::ticket{{7}});
  const auto read = wire::decode_layered<old_build::ticket>(newer.view(), "reply").value();
  CHECK(
      test_support::eventually([&] { return got(client.submit(new_desk::cancel{read.id})) == 7; }));
  CHECK_THROWS_AS(wire::detail::check_whole(old_desk::replace{read}), wire::malformed);
}

} // namespace partial_write_test
