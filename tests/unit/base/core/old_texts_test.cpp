// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/refusal.hpp>
#include <understudy/detail/base/core/errors/old_texts.hpp>

#include <doctest/doctest.h>

#include "support/own_sentences.hpp"

#include <string>
#include <utility>
#include <vector>

namespace old_texts_test {

using namespace understudy;
using understudy::detail::cause;
namespace old_texts = understudy::detail::old_texts;

TEST_CASE("each text that release 0.11.0 has stored or sent keeps its cause") {
  for (const auto& [text, wanted] :
       {std::pair{"the mailbox of k/1 is full: mailbox_max is 3", cause::mailbox_full},
        {"the mailboxes are full: bytes", cause::mailboxes_full},
        {"the idempotency key belongs to another message to k/1", cause::key_reused},
        {"query: tag 3, and this version knows 3", cause::unknown_query},
        {"a bound or a condition is not met in add of member 1", cause::unmet_condition},
        {"it needs a newer version of the state machine than 2", cause::needs_switch},
        {"the request for member 1 needs version 3 of the state machine, but its receiver uses "
         "version 2",
         cause::needs_switch},
        {"the state needs version 2 of the kinds: update all hosts, and submit raise_version",
         cause::needs_kinds},
        {"a host knows only version 1 of the kinds: b", cause::old_host_runs},
        {"no host runs that knows version 2 of the kinds", cause::no_host_knows},
        {"the host knows version 1 of the kinds, but version 2 is in use", cause::host_too_old},
        {"two hosts have died with it", cause::two_deaths},
        {"two hosts have died with it, probably because of message 7 to k/1",
         cause::shared_deaths}})
    CHECK_MESSAGE((old_texts::read(errc::rejected, text).cause == wanted), doctest::String{text});
  CHECK(old_texts::is_only_slow("its disk hangs: a sync has taken 9000 ms"));
  CHECK_FALSE(old_texts::is_only_slow("catching up; its disk is slow: a sync has taken 600 ms"));
  CHECK(old_texts::is_difference("it differs from b in the entries 1 to 9"));
}

TEST_CASE("a refused host learns the version in use from an old text") {
  const auto* text = "the host knows version 1 of the kinds, but version 25 is in use";
  CHECK(old_texts::read(errc::rejected, text).version == 25);
}

TEST_CASE("an old text that only quotes a form has no cause") {
  for (const auto& quoted : test_support::own_sentences()) {
    const auto why = old_texts::read(errc::rejected, "no such article: " + quoted);
    CHECK_MESSAGE((why.cause == cause::none), quoted);
    CHECK(why.public_text == why.detail);
  }
}

TEST_CASE("an old text shows no exception, no other actor and no reason of an operator") {
  const std::vector<failure> all{
      {errc::rejected, "the query threw: secret"},
      {errc::rejected, "check threw: secret"},
      {errc::rejected, "the request cannot be encoded: secret"},
      {errc::undecodable, "state: secret"},
      {errc::overloaded, "the mailbox of cart/secret is full: mailbox_max is 1"},
      {errc::overloaded, "cart/a is paused with the prefix 'secret': secret"},
      {errc::outcome_unknown, "message 7 to cart/secret is set aside, because secret"},
      {errc::outcome_unknown, "before entry 5: apply(pay, submitted by cart/secret) threw: secret"},
      {errc::storage_full, "the state machine cannot write a snapshot: secret"},
      {errc::machine_stopped, "secret"},
      {errc::node_broken, "secret"}};
  for (const auto& one : all)
    CHECK_FALSE_MESSAGE(old_texts::read(one.code, one.detail).public_text.contains("secret"), one);
  CHECK(old_texts::read(errc::rejected, "the dice threw: 6").public_text == "the dice threw: 6");
  CHECK(old_texts::read(errc::outcome_unknown, "message 7 to a/b is set aside, because x")
            .public_text.starts_with("message 7 is set aside"));
}

TEST_CASE("a reason and its code survive their old text, whatever they contain") {
  const auto carried = [](const std::string& reason, const std::string& code) {
    try {
      refuse(reason, code);
    } catch (const refusal& refused) {
      const auto why
          = old_texts::read_result(errc::rejected, old_texts::write_result(refused.why()));
      CHECK_FALSE(is_lack_of_space(why.cause));
      return why.application_code + '|' + why.detail;
    }
  };
  for (const auto& text : test_support::own_sentences()) {
    CHECK(carried(text, "") == '|' + text);
    CHECK(carried(text, "sold_out") == "sold_out|" + text);
  }
  CHECK(carried("", "a] b\n") == "a__b_|");
  CHECK(carried("x", std::string(99, 'c')) == std::string(64, 'c') + "|x");
}

TEST_CASE("the old texts have the bytes that release 0.11.0 writes") {
  const std::string full = "the mailboxes are full: bytes";
  CHECK(old_texts::write({errc::rejected, "none left", {}, "sold_out"})
        == "[code sold_out] none left");
  CHECK(old_texts::write({errc::rejected, "[code paid] x"}) == "[code ] [code paid] x");
  CHECK(old_texts::write_result({errc::rejected, full}) == ' ' + full);
  CHECK(old_texts::write_result(detail::caused_by(cause::mailboxes_full, errc::rejected, full))
        == full);
}

} // namespace old_texts_test
