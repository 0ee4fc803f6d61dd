// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/errors/coded_reason.hpp>
#include <understudy/detail/base/core/errors/public_text.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace public_text_test {

using namespace understudy;

TEST_CASE("a caller reads no exception, no other actor and no reason of an operator") {
  const std::vector<failure> all{
      {errc::rejected, "the query threw: secret"},
      {errc::rejected, "check threw: secret"},
      {errc::rejected, "the request cannot be encoded: secret"},
      {errc::undecodable, "cannot convert the value: secret"},
      {errc::undecodable, "state: secret"},
      {errc::overloaded, "the mailboxes are full: 9 bytes. The largest name is cart/secret"},
      {errc::overloaded, "the mailbox of cart/secret is full: mailbox_max is 1"},
      {errc::overloaded, "cart/a is paused with the prefix 'secret': secret"},
      {errc::outcome_unknown, "message 7 to cart/secret is set aside, because secret"},
      {errc::outcome_unknown, "before entry 5: apply(pay, submitted by cart/secret) threw: secret"},
      {errc::outcome_unknown, "the answer cannot be read: secret"},
      {errc::timed_out, "the deadline passed at a stopped state machine: before entry 5: secret"},
      {errc::storage_full, "the state machine cannot write a snapshot: secret"},
      {errc::machine_stopped, "secret"},
      {errc::node_broken, "secret"}};
  for (const auto& one : all)
    CHECK_MESSAGE(detail::public_detail(one).find("secret") == std::string::npos, one);
}

TEST_CASE("a caller keeps the reason of a refusal and the id of a message") {
  CHECK(detail::public_detail({errc::rejected, "the dice threw: 6"}) == "the dice threw: 6");
  CHECK(detail::public_detail({errc::outcome_unknown, "message 7 to a/b is set aside, because x"})
            .starts_with("message 7 is set aside"));
}

TEST_CASE("a reason and its code survive their text, whatever they contain") {
  const auto carried = [](const std::string& reason, const std::string& code) {
    failure why{errc::rejected, detail::with_code(reason, code)};
    detail::take_code(why);
    return why.application_code + '|' + why.detail;
  };
  CHECK(detail::with_code("plain", "") == "plain");
  CHECK(carried("none left", "sold_out") == "sold_out|none left");
  CHECK(carried("[code paid] x", "") == "|[code paid] x");
  CHECK(carried("", "a] b\n") == "a__b_|");
  CHECK(carried("x", std::string(99, 'c')) == std::string(64, 'c') + "|x");
}

TEST_CASE("a cut text ends with a whole character") {
  CHECK(detail::cut_text("a€b", 3) == "a");
  CHECK(detail::cut_text("a€b", 4) == "a€");
  CHECK(detail::cut_text("a€b", 9) == "a€b");
  CHECK(detail::cut_text("€", 1).empty());
}

} // namespace public_text_test
