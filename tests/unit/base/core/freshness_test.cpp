// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/calls/data_age.hpp>
#include <understudy/detail/base/core/calls/freshness.hpp>

#include <doctest/doctest.h>

namespace freshness_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {
const auto start = instant{} + 1h;
} // namespace

TEST_CASE("data is as fresh as the last word of a leader that is applied in full") {
  freshness f;
  CHECK(f.at() == instant{});
  f.told({7}, start, {7});
  CHECK(f.at() == start);
  f.told({9}, start + 1s, {7});
  CHECK(f.at() == start);
  f.applied({8});
  CHECK(f.at() == start);
  f.applied({9});
  CHECK(f.at() == start + 1s);
}

TEST_CASE("contact with a leader makes no data fresh that is not applied") {
  freshness f;
  f.told({7}, start, {7});
  for (int i = 1; i <= 100; ++i)
    f.told({1'000u + static_cast<unsigned>(i)}, start + 50ms * i, {8});
  CHECK(f.at() == start);
  f.applied({1'001});
  CHECK(f.at() == start + 50ms); // the pending report counts, later reports were ignored
  f.told({1'200}, start + 9s, {1'300});
  CHECK(f.at() == start + 9s);
}

TEST_CASE("old news change nothing") {
  freshness f;
  f.told({7}, start, {7});
  f.told({6}, start - 1s, {7});
  CHECK(f.at() == start);
}

TEST_CASE("data is as old as the last moment at which it was the newest") {
  CHECK(data_age({}, instant{5s}) == interval::max()); // the data was never up to date
  CHECK(data_age({.fresh_at = instant{3s}}, instant{5s}) == 2s);
  CHECK(data_age({.fresh_at = instant{3s}}, instant{1s}) == 0s);
  CHECK(data_age({.fresh_at = instant{3s}, .leads = true}, instant{5s}) == 0s);
}

TEST_CASE("only a local query may ask for data that is no older than it says") {
  const query local{.consistency = consistency::local, .age_max = 1s};
  CHECK(!is_too_old(local, 1s));
  CHECK(is_too_old(local, 1s + 1ns));
  CHECK(!is_too_old({.consistency = consistency::local}, interval::max()));
  CHECK(!is_too_old({.consistency = consistency::session, .age_max = 1s}, 2s));
}

TEST_CASE("a new leader's data is old until it has applied the first entry of its term") {
  const core_view view{.leads = true, .led_from = {9}, .fresh_before = instant{3s}};
  CHECK(data_age(view, instant{5s}, {8}) == 2s);
  CHECK(data_age(view, instant{5s}, {9}) == 0s);
}

} // namespace freshness_test
