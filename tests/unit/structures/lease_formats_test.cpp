// SPDX-License-Identifier: BSL-1.0
//
// Compares locks and queues with the recorded bytes of their commands, replies and snapshots.
// Stored logs depend on those bytes: add samples, and never change a recorded line.

#include <understudy/detail/testing/releases/hex.hpp>
#include <understudy/structures/locks.hpp>
#include <understudy/structures/queue.hpp>
#include <understudy/testing/compatibility.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/stepped.hpp"

#include <chrono>
#include <filesystem>
#include <string>

namespace lease_formats_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using l = locks<>;
using q = queue<>;

/// Each sample takes one index and one second. No tick runs between them.
template <class Structure, class... Samples>
void check_recorded(const std::string& name, const Samples&... samples) {
  const auto directory = std::filesystem::path{__FILE__}.parent_path() / "golden" / name;
  const auto checked = testing::check_compatibility<Structure>(directory, samples...);
  REQUIRE_MESSAGE(checked, checked.error());
  CHECK_MESSAGE(!checked->wrote, "commit the new lines in ", directory.string());
}

// These constants decide whether a stored command is refused.
static_assert(l::permits_max == 10'000 && l::label_bytes_max == 256);
static_assert(l::lease_min == 1ms && q::timeout_min == 1ms);
static_assert(q::batch_jobs_max == 1'000 && q::claim_queues_max == 64);
static_assert(q::unique_id_bytes_max == 256 && q::reason_bytes_max == 4'096);
static_assert(q::paused_queues_max == 100'000);

TEST_CASE("the commands of locks have their recorded bytes, replies and effects") {
  check_recorded<l>("locks", l::acquire{"a", {1}, 1min, false, 1, "one"},
                    l::acquire{"a", {2}, 1min}, l::acquire{"a", {2}, 1s, true},
                    l::acquire{"a", {3}, 5s, true}, l::acquire{"a", {4}, 1min, true},
                    l::renew{"a", {1}, 1s}, l::release{"a", {1}}, l::describe{"a"},
                    l::renew{"a", {3}, 1min}, l::acquire{"a", {3}, 1min, true},
                    l::acquire{"a", {5}, 1min, true, 2}, l::acquire{"b", {1}, 1min, false, 2},
                    l::acquire{"b", {1}, 2min, false, 2}, l::set_limits{{4, 1, 2}},
                    l::acquire{"a", {5}, 1min, true}, l::acquire{"ab", {5}, 1min},
                    l::acquire{"b", {2}, 1min, false, 2}, l::acquire{"c", {5}, 1min},
                    l::release{"a", {3}}, l::get_usage{});
}

TEST_CASE("the commands of a queue have their recorded bytes, replies and effects") {
  check_recorded<q>(
      "queue", q::push{"a", "one", 0s, 1}, q::claim{"a", {1}, 1min}, q::claim{"a", {1}, 2min},
      q::claim{"a", {2}, 1min, 1s}, q::claim{"a", {3}, 1min, 1min}, q::push{"a", "two"},
      q::claim{"a", {3}, 1min, 1min}, q::extend{"a", {6}, 3min}, q::retry{"a", {2}},
      q::list{"a", job_state::failed}, q::revive{"a", {1}}, q::retry{"a", {6}, 1min},
      q::claim{"a", {4}, 1min}, q::withdraw{"a", {4}}, q::claim{"a", {5}, 1min},
      q::acknowledge{"a", {13}}, q::acknowledge{"a", {15}}, q::push{"b", "three", 5s},
      q::count{"a"}, q::set_limits{{2, 99, 9, 9, 1}}, q::push{"a", "four"}, q::erase{"a", {6}},
      q::claim{"a", {6}, 1s, 1s}, q::claim{"b", {6}, 1s, 1s}, q::get_usage{},
      // version 2
      q::set_limits{}, q::enqueue{"c", "five", 0s, 3, {2s, 3s}, "id", 1h},
      q::enqueue{.key = "c", .unique_id = "id"}, q::push{"d", "six"},
      q::claim_many{{"d", "c"}, {7}, 1min, 0s, 5}, q::claimed_by{{"c"}, {7}},
      q::fail{"d", {30}, "why"}, q::list_details{"d"}, q::claim_many{{"c", "d"}, {8}, 1min, 1min},
      q::put_back{"c", {31}}, q::revive_all{"d"}, q::withdraw_many{{"d"}, {8}},
      q::claim_many{{"c"}, {8}, 1min}, q::acknowledge_many{"c", {{38}, {1}}}, q::list_queues{"a"},
      q::purge{"d"},
      // version 3
      q::enqueue_unique{{"e", "seven", 0s, 3, {1min}, "x"}, unique_until::claimed},
      q::enqueue_unique{{"e", "eight", 0s, 1, {}, "y"}, unique_until::failed},
      q::enqueue_unique{{.key = "e", .unique_id = "y"}}, q::set_paused{"e"},
      q::claim{"e", {9}, 1s, 1min}, q::describe_queue{"e"}, q::describe_queues{"c"},
      q::set_paused{"e", false}, q::claim_many{{"e"}, {9}, 1s, 0s, 2},
      q::claim_many{{"e"}, {9}, 1s}, q::describe_job{"e", {43}});
}

/// Returns the results of one tick after three seconds, and the snapshot after it.
template <class Structure> std::string after_tick(structure_support::stepped<Structure>& of) {
  of.pass(3s);
  const auto results = of.tick();
  return testing::to_hex(wire::encode(results)) + " " + testing::to_hex(wire::encode(of.machine));
}

TEST_CASE("the deadlines of locks have their recorded order and effects") {
  structure_support::stepped<l> doors;
  doors.apply(l::acquire{"b", {1}, 2s});
  doors.apply(l::acquire{"a", {2}, 2s});
  doors.apply(l::acquire{"a", {3}, 1s, true});
  doors.apply(l::acquire{"a", {4}, 3s, true});
  doors.apply(l::acquire{"a", {5}, 4s, true});
  CHECK(after_tick(doors)
        == "0x0301610300000000000000000000000000000000016102000000000000000200000000000000010500"
           "00000000000001620100000000000000010000000000000000 "
           "0x40420f0000000000a08601000000000000040000000000000600000000000000010161050000000000"
           "0000050000000000000000060000000000000000286bee000000000100000000");
}

TEST_CASE("the deadlines of a queue have their recorded order and effects") {
  structure_support::stepped<q> jobs;
  jobs.apply(q::push{"a", "x", 2s});
  jobs.apply(q::push{"a", "y"});
  jobs.apply(q::claim{"a", {1}, 2s});
  jobs.apply(q::claim{"a", {2}, 1s, 1s});
  jobs.apply(q::claim{"a", {3}, 1s, 4s});
  CHECK(after_tick(jobs)
        == "0x0301610000000000000000010001610200000000000000020103000000000000000161010000000000"
           "00000100 "
           "0x809698000000000000000040000000000000040000000000000400000000000040420f000000000002"
           "00000000000000020100000000000000016101780400000000000000050000000000000001005ed0b200"
           "000000000000000000000002000000000000000161017904000000000000000500000001000000020000"
           "000000000000030000000000000006000000000000000101610300000000000000030000000000000000"
           "060000000000000000286bee00000000020000000000000000");
}

} // namespace lease_formats_test
