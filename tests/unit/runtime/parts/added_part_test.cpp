// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/parts/added_part.hpp>
#include <understudy/parts/make_part.hpp>

#include <doctest/doctest.h>

#include <support/parts.hpp>

#include <vector>

namespace added_part_test {

using namespace understudy;
using test_support::on_notice;

struct asker : on_notice<local_answer> {
  using on_notice::on_notice;
  void wake(instant, outbox& out) { out.tell(local_call{{7}}); }
};

TEST_CASE("an added part receives only the reply to its own call, once and with its own ticket") {
  std::vector<ticket> seen;
  const auto own = added("asker", asker{[&](auto& what, auto&) { seen.push_back(what.id); }});
  added_part first{{own, {}}, 0};
  added_part second{{own, {}}, 1};
  outbox out;
  first.wake({}, out);
  second.wake({}, out);
  const auto of_first = out.notices.at(0).get<local_call>().id;
  CHECK(is_part_ticket(of_first));

  first.overhear(local_answer{{7}}, {}, out);
  second.overhear(local_answer{of_first}, {}, out);
  CHECK(seen.empty());
  first.overhear(local_answer{of_first}, {}, out);
  first.overhear(local_answer{of_first}, {}, out);
  CHECK(seen == std::vector<ticket>{{7}});
}

TEST_CASE("an added part that requests a snapshot fails") {
  const on_notice<core_view> eager{[](auto&, auto& out) { out.tell(order_snapshot{}); }};
  added_part own{{added("eager", eager), {}}, 0};
  outbox out;
  CHECK_THROWS_AS(own.overhear(core_view{}, {}, out), part_failed);
}

} // namespace added_part_test
