// SPDX-License-Identifier: BSL-1.0
//
// Tests the reasons that version 7 of `mailboxes` stores, beside the hosts and callers of 0.11.0.
#include <understudy/detail/named/mailboxes/history.hpp>
#include <understudy/json/service_description.hpp>

#include <doctest/doctest.h>

#include "support/own_sentences.hpp"
#include "unit/named/mailboxes/support/guarded_office.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace mailboxes_reasons_test {

using namespace structure_support;
using namespace std::chrono_literals;
using structures::mailboxes;

namespace {

struct office : guarded_office {
  office() { use_version(7); }

  void request(const std::string& key) {
    apply(mail::send_keyed{{{7}, 0, 1h, {{{"cart/1", text("add")}, {++tickets}, true}}}, {key}});
  }

  /// Applies the bytes that a host sends.
  void finish_with(const mail::result& what) {
    pass(1ms);
    REQUIRE(apply_command(machine, encode_command<mailboxes>(mail::finish_submitting{{{{what}}}}),
                          now));
    reload();
  }

  [[nodiscard]] mail::answer last_answer() const {
    return answer_query(machine, encode_query<mailboxes>(mail::read_answers{{7}}))
        .and_then(decode_reply<mail::read_answers>)
        .value()
        .answers.back();
  }

  std::uint64_t tickets = 0;
};

const failure sold_out{errc::rejected, "none left for bob", {}, "sold_out", "none left"};

} // namespace

TEST_CASE_FIXTURE(office, "a refusal keeps its fields in a snapshot, and for a repetition") {
  request("k");
  finish_with(mail::refusal_of(attempt_of("cart/1"), sold_out));
  for (int i = 0; i < 2; ++i) {
    CHECK(last_answer().request.value == tickets);
    CHECK(last_answer().end().why() == sold_out);
    CHECK(last_answer().end().why().public_text == "none left");
    request("k");
  }
}

TEST_CASE_FIXTURE(office, "a stored refusal has no cause, whatever its text is") {
  for (const auto& sentence : test_support::own_sentences()) {
    request(sentence);
    finish_with(mail::refusal_of(attempt_of("cart/1"), public_failure(errc::rejected, sentence)));
    const auto why = last_answer().end().why();
    CHECK(why == failure{errc::rejected, sentence});
    CHECK(why.public_text == sentence);
    CHECK((why.cause == detail::cause::none));
  }
}

TEST_CASE_FIXTURE(office, "a caller of release 0.11.0 finds the old text in its place") {
  request("k");
  finish_with(mail::refusal_of(attempt_of("cart/1"), sold_out));
  CHECK(last_answer().body.text() == "[code sold_out] none left for bob");
}

TEST_CASE_FIXTURE(office, "the old text of a host of release 0.11.0 becomes a reason") {
  request("k");
  finish_with({attempt_of("cart/1"), mail::ending::refused, bytes{"[code sold_out] none left"}});
  CHECK(wire::decode_reason(errc::rejected, last_answer().reason)
        == failure{errc::rejected, "none left", {}, "sold_out"});
}

TEST_CASE_FIXTURE(office, "a purge deletes the reason, and frees its space") {
  request("k");
  finish_with(mail::refusal_of(attempt_of("cart/1"), sold_out));
  apply_and_reload(mail::drop_replies{0, UINT64_MAX});
  CHECK_FALSE(wire::encode(machine).text().contains("none left"));
  CHECK(last_answer().end().why() == failure{errc::rejected});
}

TEST_CASE("a result with a reason waits for protocol version 13") {
  const auto command
      = encode_command<mailboxes>(mail::finish_submitting{{{{mail::refusal_of({}, sold_out)}}}});
  CHECK(since_in<mailboxes>(command, 12) > version_of<mailboxes>);
  CHECK(since_in<mailboxes>(command, 13) == 1);
}

TEST_CASE("the history shows a refusal with its code") {
  const auto parts = understudy::detail::open_command<mail::finish_submitting>(
      encode_command<mailboxes>(mail::finish_submitting{{{{mail::refusal_of({}, sold_out)}}}}));
  REQUIRE(parts.size() == 1);
  CHECK(parts[0].body.text() == "[code sold_out] none left for bob");
}

TEST_CASE_FIXTURE(office, "the census of the kinds arrives in its field, or in its old row") {
  request("k");
  finish_with({.of = attempt_of("cart/1"), .state = text("full")});
  const auto sent = ask(mail::read_layouts{});
  for (const auto& encoded : {wire::encode_layered(sent), wire::encode(sent)}) {
    const auto got = decode_reply<mail::read_layouts>(encoded).value();
    CHECK(got.census.of("cart").is_stored);
    CHECK(got.recorded.empty());
  }
}

/// Stored logs depend on these bytes: add steps at the end, and never change a recorded digest.
TEST_CASE_FIXTURE(office, "the commands of version 7 have their recorded bytes and effects") {
  request("k");
  const auto refusal = mail::refusal_of(attempt_of("cart/1"), sold_out);
  CHECK(digest_of(encode_command<mailboxes>(mail::finish_submitting{{{{refusal}}}}).view())
        == 1364156936222279718U);
  finish_with(refusal);
  CHECK(digest_of(wire::encode(machine).view()) == 855062369828342996U);
}

} // namespace mailboxes_reasons_test
