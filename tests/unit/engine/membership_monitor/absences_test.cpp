// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/seats/absences.hpp>

#include <doctest/doctest.h>

#include "group.hpp"

#include <chrono>
#include <memory>

namespace absences_test {

using namespace understudy;
using namespace std::chrono_literals;

TEST_CASE("a leader that has paused waits anew, even if the other voters reply first") {
  auto in = membership_test::group(4, {1, 2, 3}, 3);
  const placed_configuration roster{{4}, std::make_shared<const configuration>(in)};
  const core_view view{.leads = true,
                       .committed = roster,
                       .newest = roster,
                       .peers = {{.id = {2}, .caught_up = true, .in_contact = true},
                                 {.id = {3}},
                                 {.id = {4}, .caught_up = true, .in_contact = true}}};
  signs_of_life signs;
  ticket_sequence tickets;
  journal notes;
  outbox out;
  monitor_context s{{1}, view, signs, instant{1h}, tickets, notes, out};
  understudy::detail::absences watch{std::make_shared<const monitor_inputs>()};
  const auto is_due_after = [&](interval time) {
    s.now += time;
    signs.refresh(view, s.now);
    watch.pump(s, {});
    return watch.due().has_value();
  };
  CHECK_FALSE(is_due_after(0s));
  CHECK_FALSE(is_due_after(2s));
  CHECK_FALSE(is_due_after(300ms));
  CHECK_FALSE(is_due_after(300ms));
  CHECK(is_due_after(300ms));
}

} // namespace absences_test
