// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/actors/shell/call_intake.hpp>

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
    return intake.add({&one, 1}, [this] { ++messages; });
  }

  std::vector<errc> errors;
  int messages = 0;
  call_intake intake;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "only the first waiting call needs a message") {
  CHECK(add() == added);
  CHECK(add() == added);
  std::vector<outside_call> taken;
  intake.take(taken);
  CHECK(taken.size() == 2);
  CHECK(add() == added);
  CHECK(messages == 2);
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
  CHECK(intake.add({&again, 1}, [] {}) == added);
  add();
  intake.close();
  CHECK(errors == std::vector{errc::stopped, errc::stopped});
}

TEST_CASE_FIXTURE(fixture, "the calls after a seal wait for their own message") {
  add();
  intake.seal();
  intake.seal();
  add();
  add();
  CHECK(messages == 2);
  for (const auto count : {1U, 2U, 0U}) {
    std::vector<outside_call> taken;
    intake.take(taken);
    CHECK(taken.size() == count);
  }
}

} // namespace call_intake_test
