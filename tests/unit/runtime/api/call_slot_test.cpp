// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/api/call_slot.hpp>

#include <doctest/doctest.h>

#include <array>
#include <memory>
#include <utility>
#include <vector>

namespace call_slot_test {

using namespace understudy;

TEST_CASE_TEMPLATE("a slot calls and destroys a function of any size once", Ballast, char,
                   std::array<char, 500>) {
  const auto calls = std::make_shared<int>(0);
  std::vector<call_slot> slots;
  for (int i = 0; i < 20; ++i) // moves them as it grows
    slots.emplace_back(true, [to = calls, ballast = Ballast{}](const expected<reply>&) {
      *to += ballast == Ballast{} ? 1 : 100;
    });
  CHECK(*calls == 0);
  slots[0].answer(reply{});
  slots[0].answer(reply{});
  CHECK(*calls == 1);
  slots[1] = std::move(slots[2]);
  CHECK(*calls == 2);
  slots.clear();
  CHECK(*calls == 20);
  CHECK(calls.use_count() == 1);
}

} // namespace call_slot_test
