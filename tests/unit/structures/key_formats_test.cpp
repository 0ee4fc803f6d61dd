// SPDX-License-Identifier: BSL-1.0
//
// Compares the map, the counters and the limiter with the recorded bytes of their commands, replies
// and snapshots. Stored logs depend on those bytes: add samples, and never change a recorded line.
// Each sample takes one index and one second.

#include <understudy/structures/counters.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/testing/compatibility.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>

namespace key_formats_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;

namespace {

template <class Structure, class... Samples>
void check_recorded(const std::string& name, const Samples&... samples) {
  const auto directory = std::filesystem::path{__FILE__}.parent_path() / "golden" / name;
  const auto checked = testing::check_compatibility<Structure>(directory, samples...);
  REQUIRE_MESSAGE(checked, checked.error());
  CHECK_MESSAGE(!checked->wrote, "commit the new lines in ", directory.string());
}

// These constants decide whether a stored command is refused.
static_assert(duration_max == 3'650 * 24h);
static_assert(transaction_steps_max == 10'000 && transaction_read_bytes_max == 16'777'216);

} // namespace

TEST_CASE("the commands of a map have their recorded bytes, replies and effects") {
  using m = map<std::string, std::string>;
  check_recorded<m>(
      "map", m::put{"a", "one"}, m::put{"b", "two", 3s, false, is_absent},
      m::put{"b", "three", 9s, true, has_revision({2})}, m::get{"b"},
      m::put{"b", "expired", 0s, false, is_present}, m::touch{"a", 60s}, m::touch{"b", 60s},
      m::erase{"a", has_revision({2})}, m::erase{"b"},
      m::transact{{m::require{"a", has_revision({1})}, m::get{"a"}, m::put{"c", "four", 30s},
                   m::touch{"a", 0s}, m::erase{"d"}, m::get{"c"}}},
      m::transact{{m::erase{"a"}, m::get{"c"}, m::require{"c", is_absent}}},
      m::transact{{m::erase{"a"}, m::put{"a"}}}, m::list{{"a", "z"}, 1}, m::list{{}, 9, true},
      m::set_limits{{2, 14}}, m::put{"e"}, m::put{"a", "longer"}, m::put{"a", "", -1s},
      m::get_usage{}, m::list_all{{"a", "z"}}, m::list_all{{}, true});
}

TEST_CASE("the commands of counters have their recorded bytes, replies and effects") {
  using c = counters<>;
  check_recorded<c>("counters", c::add{"a", 5}, c::add{"a", -6, 0, 9}, c::add{"a", INT64_MAX},
                    c::add{"a", -5}, c::add{"b", 2, 0, 9, 3s, true}, c::add{"b", 2, 0, 9, 3s, true},
                    c::add{"b"}, c::add{"b", 3, 0, 9, 4s}, c::set{"b", -7, 60s}, c::get{"b"},
                    c::take_ids{"c", 10}, c::take_ids{"c", 2, 100}, c::take_ids{"c", INT64_MAX},
                    c::add{"c"}, c::take_ids{"b"}, c::list{{"b", "d"}, 1}, c::set_limits{{2, 99}},
                    c::add{"d"}, c::erase_sequence{"c"}, c::get_usage{}, c::list_all{{"b", "z"}});
}

TEST_CASE("the commands of a limiter have their recorded bytes, replies and effects") {
  using l = limiter<>;
  const rate slow{3, 10s, 4};
  check_recorded<l>("limiter", l::take{"a", slow, 2}, l::take{"a", slow, 2}, l::take{"a", slow},
                    l::peek{"a", slow, 3}, l::take{"a", slow}, l::take{"a", {2, 1s}},
                    l::take{"a", {2, 1s}}, l::take{"b", {7, 1min}}, l::take{"b", slow, 5},
                    l::set_limits{{2, 99}}, l::take{"c", slow}, l::refill{"b"}, l::refill{"a"},
                    l::get_usage{});
}

} // namespace key_formats_test
