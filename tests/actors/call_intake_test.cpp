// SPDX-License-Identifier: BSL-1.0
#include <understudy/actors/shell/call_intake.hpp>

#include <doctest/doctest.h>

#include <vector>

namespace call_intake_test {

using namespace understudy;
using enum call_intake::result;

namespace {

struct fixture {
  call_intake::result add() {
    outside_call one{
        .slot = {true, [this](const expected<reply>& is) { errors.push_back(is.error().code); }}};
    return intake.add({&one, 1});
  }

  std::vector<errc> errors;
  call_intake intake;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "only the first waiting call needs a message") {
  CHECK(add() == first);
  CHECK(add() == added);
  std::vector<outside_call> taken;
  intake.take(taken);
  CHECK(taken.size() == 2);
  CHECK(add() == first);
  CHECK(errors.empty());
}

TEST_CASE_FIXTURE(fixture, "a full intake refuses calls") {
  intake.allow(20'000);
  for (int i = 0; i < 20'000; ++i)
    add();
  CHECK(errors.empty());
  CHECK(add() == full);
}

TEST_CASE_FIXTURE(fixture, "a closed intake ends all calls, even those that a callback begins") {
  outside_call again{.slot = {true, [this](const expected<reply>&) { add(); }}};
  CHECK(intake.add({&again, 1}) == first);
  add();
  intake.close();
  CHECK(errors == std::vector{errc::stopped, errc::stopped});
}

} // namespace call_intake_test
