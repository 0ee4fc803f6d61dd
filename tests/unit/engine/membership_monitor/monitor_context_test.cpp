// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>

#include <doctest/doctest.h>

#include "group.hpp"

#include <memory>

namespace monitor_context_test {

using namespace understudy;
using membership_test::group;

TEST_CASE("the ground is firm when the log's entries cannot be reverted") {
  core_view view{.leads = true, .term_committed = true};
  view.newest = view.committed = {{5}, std::make_shared<const configuration>(group(2, {1}))};
  const signs_of_life signs;
  ticket_sequence tickets;
  journal notes;
  outbox out;
  const auto firm
      = [&] { return monitor_context{{1}, view, signs, {}, tickets, notes, out}.is_firm(); };
  CHECK(firm());
  view.leads = false;
  CHECK_FALSE(firm());
  view.leads = true;
  view.term_committed = false;
  CHECK_FALSE(firm());
  view.term_committed = true;
  view.newest.index = {6};
  CHECK_FALSE(firm());
  auto joint = group(2, {2});
  joint.outgoing = {{1}};
  view.committed = view.newest = {{6}, std::make_shared<const configuration>(joint)};
  CHECK_FALSE(firm());
}

TEST_CASE("no ticket is drawn twice, and none of them means none") {
  ticket_sequence line;
  const auto first = line.next();
  CHECK(first);
  CHECK(line.next() != first);
}

TEST_CASE("of whom the core says nothing, nothing good is known") {
  core_view view;
  view.peers = {{.id = {2}, .caught_up = true}, {.id = {3}, .in_contact = true}};
  CHECK(detail::peer_of(view, {2}) == view.peers.data());
  CHECK(detail::peer_of(view, {4}) == nullptr);
  CHECK(detail::is_caught_up(view, {2}));
  CHECK_FALSE(detail::is_in_contact(view, {2}));
  CHECK(detail::is_in_contact(view, {3}));
  CHECK_FALSE(detail::is_caught_up(view, {4}));
  CHECK_FALSE(detail::is_in_contact(view, {4}));
}

} // namespace monitor_context_test
