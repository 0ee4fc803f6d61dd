// SPDX-License-Identifier: BSL-1.0

// Tests the names of callers and the deletion of replies, which version 6 of `mailboxes` has added.

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/post_office.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace mailboxes_customers_test {

using namespace structure_support;
using namespace std::chrono_literals;

namespace {

struct office : updated_office {
  explicit office(std::uint32_t version = 6) { use_version(version); }

  mail::send::reply send_as(const std::string& caller, const std::string& key) {
    const mail::send_inner what{
        {{{7}, 0, 1h, {{{"cart/1", text("add")}, {++tickets}, true}}}, {key}},
        {{.caller = caller}}};
    return apply(wire::decode<mail::send_inner>(wire::encode(what).view()).value());
  }

  [[nodiscard]] mail::answer last_answer() const {
    return ask(mail::read_answers{{7}}).answers.back();
  }

  std::uint64_t tickets = 0;
};

} // namespace

TEST_CASE("before version 6, the message of a named caller is refused") {
  office old{5};
  CHECK(old.send_as("ann", "k").refused.size() == 1);
  CHECK(old.usage().waiting == 0);
}

TEST_CASE("a host gets the name of the caller, also after a snapshot and over the wire") {
  office x;
  x.send_as("ann", "k");
  x.send_as("bob", "k");
  x.apply_and_reload(mail::renew{{1}, x.lease});
  for (const char* caller : {"ann", "bob"}) {
    for (const bool knows_fields : {false, true}) {
      const mail::take_guarded asked{{mail::take{x.host}}, 0, knows_fields};
      const auto got = answer_query(x.machine, encode_query<structures::mailboxes>(asked))
                           .and_then(decode_reply<mail::take_guarded>)
                           .value();
      CHECK(got.callers.at(got.first.at(0).of.turn) == caller);
      CHECK(got.replaced_through == 0);
    }
    x.finish_first();
  }
}

TEST_CASE("drop_replies deletes all replies in batches, and a repetition does not run") {
  office x;
  constexpr int count = 10'000;
  for (int i = 0; i < count; ++i) {
    x.pass(1us);
    x.send_as("ann", std::to_string(i));
    x.apply(mail::finish{{{x.work().at(0).of, mail::ending::handled, bytes{"secret"}}}});
  }
  const auto first = x.apply(mail::drop_replies{});
  REQUIRE(first.rest > 0);
  CHECK(x.last_answer().body.text() == "secret"); // its caller may still read it
  CHECK(x.apply_and_reload(mail::drop_replies{first.rest, first.newest_answer}).rest == 0);
  CHECK(wire::encode(x.machine).text().find("secret") == std::string_view::npos);

  x.send_as("ann", "0");
  CHECK(x.last_answer().error == errc::reply_too_large);
  CHECK(x.usage().waiting == 0);
}

} // namespace mailboxes_customers_test
