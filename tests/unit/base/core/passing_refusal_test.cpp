// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/errors/passing_refusal.hpp>

#include <doctest/doctest.h>

#include <string>

namespace passing_refusal_test {

using namespace understudy;

failure at_caller(const refusal& cause) {
  auto why = detail::error_of(cause).value();
  detail::mark_if_passing(why);
  return why;
}

TEST_CASE("a refusal of the application keeps its code and its text, whatever it says") {
  for (const std::string text : {"the mailboxes are full: bob", "  the mailboxes are full: bob",
                                 "the mailbox of a is full: mailbox_max is 1", " bob", " ", ""})
    CHECK(at_caller(refusal{text}) == failure{errc::rejected, text});
}

TEST_CASE("a full mailbox travels with the text that released clients know") {
  const detail::passing_refusal full{"the mailboxes are full: bytes"};
  CHECK(detail::error_of(full).value() == failure{errc::rejected, full.what()});
  CHECK(at_caller(full).code == errc::overloaded);
}

TEST_CASE("had_no_effect is false for each error after which a command may have been applied") {
  std::string others;
  for (const auto& [code, name] : detail::errc_names)
    if (!had_no_effect(code))
      others.append(name).append(" ");
  CHECK(
      others
      == "none session_unknown sequence_reused already_answered reply_too_large outcome_unknown ");
}

} // namespace passing_refusal_test
