// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/protocol/first_contacts.hpp>

#include <doctest/doctest.h>

namespace first_contacts_test {

using namespace understudy;
using namespace understudy::protocol;
using namespace std::chrono_literals;

TEST_CASE("a restarted node votes when all other voters have checked it, or cannot be reached") {
  dial_plan plan{{1}, {}};
  first_contacts it;
  const instant start{1h};
  CHECK_FALSE(it.withholds(frame_kind_of<vote_reply>, start));
  it.begin({{{2}, "tcp:a:1/2"}, {{3}, "tcp:a:2/3"}, {{4}, "in this process"}}, plan, 300ms, start);
  std::optional<instant> wake;
  CHECK(plan.due(start, wake, [](member_id) { return std::nullopt; }).size() == 2);
  CHECK(it.withholds(frame_kind_of<vote_reply>, start));
  CHECK(it.withholds(frame_kind_of<request_vote>, start));
  CHECK(it.withholds(frame_kind_of<append_reply>, start));
  CHECK_FALSE(it.withholds(frame_kind_of<pull_request>, start));
  CHECK_FALSE(it.withholds(frame_kind_of<vote_reply>, start + 300ms));
  it.unreachable({2});
  CHECK(it.withholds(frame_kind_of<vote_reply>, start));
  it.reached({3}, 1);
  it.closed(1); // without a verdict
  CHECK(it.withholds(frame_kind_of<vote_reply>, start));
  it.reached({3}, 2); // it still asks an older process of the node
  CHECK(it.withholds(frame_kind_of<vote_reply>, start + 600ms));
  it.accepted({3});
  CHECK_FALSE(it.withholds(frame_kind_of<vote_reply>, start));
}

} // namespace first_contacts_test
