// SPDX-License-Identifier: BSL-1.0
#include <understudy/coordination/lock_client.hpp>
#include <understudy/structures/combined.hpp>

#include <doctest/doctest.h>

#include "unit/structures/leases/support/lease_messages.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <chrono>

namespace combined_waiters_test {

using doors = understudy::structures::locks<>;

struct house : understudy::as_member<1, doors> {};
struct garage : understudy::as_member<2, doors> {};

/// Releases the door of the house, if the door of the garage has no holder.
struct walk_out {
  using reply = bool;
  understudy::structures::holder_id holder = {};
  template <class Archive> void serialize(Archive& archive) { archive(holder); }
};

struct estate : understudy::combined<estate, house, garage> {
  using commands = understudy::commands<walk_out>;

  static bool apply(const walk_out& what, transaction& all) {
    all.apply<house>(doors::release{"door", what.holder});
    if (!all.query<garage>(doors::describe{"door"}).holders.empty())
      understudy::refuse("the garage is in use");
    return true;
  }
};

} // namespace combined_waiters_test

UNDERSTUDY_MESSAGES_OF(test_estate, combined_waiters_test::walk_out)

namespace combined_waiters_test {

using namespace understudy;
using namespace understudy::structures;
using namespace coordination_support;
using namespace std::chrono_literals;

TEST_CASE_FIXTURE(small_cluster<estate>, "a waiter gets the lock that a transaction releases") {
  const lock_request<> door{.key = "door", .lease = 10h}; // only a watcher can end the wait
  const lock_client at_house{system, first.member<house>()};
  const lock_client at_garage{system, first.member<garage>()};
  const auto inside = got(at_house.acquire(door)).value();
  auto parked = got(at_garage.acquire(door)).value();
  auto waiter = at_house.acquire(door);
  const auto describe = to_member<house>(doors::describe{"door"});
  await(describe, [](const lock_state& is) { return is.waiters == 1; });

  const walk_out leave{inside.holder()};
  CHECK(got(first.submit(leave, patience)).error().detail == "the garage is in use");
  const auto reader = first.reader(patience).value();
  const auto undone = reader.view().query(describe).value();
  CHECK(undone.holders.at(0).token == inside.token());
  CHECK(undone.waiters == 1);

  CHECK(got(parked.release()));
  CHECK(got(first.submit(leave, patience)));
  CHECK(got(std::move(waiter)).value().token() > inside.token());
}

} // namespace combined_waiters_test
