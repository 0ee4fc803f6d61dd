// SPDX-License-Identifier: BSL-1.0
//
// Puts each sentence of the library into the texts of an application. None may change an outcome.
#include <understudy/named/bench.hpp>
#include <understudy/structures/combined.hpp>

#include <doctest/doctest.h>

#include "support/own_sentences.hpp"

#include <chrono>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace own_sentences_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;

struct stock {
  struct take {
    using reply = bool;
    std::string text;
  };
  struct look {
    using reply = bool;
    std::string text;
  };
  using commands = understudy::commands<take>;
  using queries = understudy::queries<look>;

  static bool apply(const take& what) { refuse(what.text); }
  [[nodiscard]] static bool query(const look& what) { refuse(what.text, "hidden"); }

  int unused = 0;
};

struct shelves : as_member<1, stock> {};
struct actors : as_member<2, mailboxes> {};
struct shop : combined<shop, shelves, actors> {
  using versions = service_version<1>;
};

enum class act : std::uint8_t { counts, refuses, throws, submits };

struct till {
  static constexpr std::string_view kind_name = "till";
  struct order {
    using reply = int;
    act how = act::counts;
    std::string text = {};
  };
  struct relay { ///< passes an order on, and then its error
    using reply = int;
    order what;
  };
  struct peek {
    using reply = int;
    order what;
  };
  using messages = commands<order, relay>;
  using blocking = commands<relay>;
  using queries = understudy::queries<peek>;

  static void misbehave(const order& what) {
    if (what.how == act::refuses)
      refuse(what.text);
    if (what.how == act::throws)
      throw std::runtime_error{what.text};
  }

  int handle(const order& what, const named<till>& me) {
    misbehave(what);
    if (what.how == act::submits)
      me.submit<shelves>(stock::take{what.text});
    return ++count;
  }
  static caf::result<int> handle(const relay& what, const named<till>& me) {
    const auto got = me.request<till>("other", what.what);
    if (!got)
      return as_caf_error(got.error());
    return *got;
  }
  [[nodiscard]] int query(const peek& what) const {
    misbehave(what.what);
    return count;
  }

  int count = 0;
};

} // namespace own_sentences_test

UNDERSTUDY_MESSAGES_OF(own_sentences_test_messages, own_sentences_test::shop,
                       own_sentences_test::till)

namespace own_sentences_test {

namespace {

/// Returns all outcomes of one day in the shop, with a mark in place of `text`.
std::vector<std::string> outcomes_with(const std::string& text) {
  testing::actor_bench<shop> bench;
  REQUIRE(bench.host({kind<till>()}));
  std::vector<std::string> all;
  const auto note = [&](std::string line) {
    for (std::size_t at = 0; (at = line.find('<' + text, at)) != std::string::npos;)
      line.replace(at, text.size() + 1, "TEXT");
    all.push_back(std::move(line));
  };
  const auto shown = [&](std::string whole) {
    if (const auto at = whole.rfind(text); at != std::string::npos)
      whole.insert(at, "<");
    return whole;
  };
  const auto record = [&](const auto& got) {
    if (got)
      return note(std::to_string(*got));
    const auto& why = got.error();
    note(std::string{to_string(why.code)} + ' ' + why.application_code + ' '
         + std::to_string(static_cast<int>(why.cause)));
    note(shown(why.detail));
    note(why.public_text == text ? "TEXT" : std::to_string(why.public_text == why.detail));
  };
  record(bench.submit(to_member<shelves>(stock::take{text})));
  record(bench.query(to_member<shelves>(stock::look{text})));
  for (const auto how : {act::refuses, act::throws, act::submits}) {
    const till::order what{how, text};
    for (int repetition = 0; repetition < 2; ++repetition)
      record(bench.request<till>("a", what, "key " + std::to_string(static_cast<int>(how))));
    record(bench.query<till>("a", till::peek{what}));
    record(bench.request<till>("a", till::order{}));
  }
  record(bench.request<till>("a", till::relay{{act::refuses, text}}));
  for (int repetition = 0; repetition < 2; ++repetition)
    record(bench.request<till>(text, till::order{}, text));
  record(bench.request<till>(text, till::order{act::refuses, "no"}, text));
  REQUIRE(bench.advance(10min));
  for (const auto& one : bench.aside().value())
    note(shown(one.reason));
  return all;
}

} // namespace

TEST_CASE("no sentence of the library changes an outcome as a refusal, name, key or exception") {
  const auto usual = outcomes_with("an ordinary text");
  for (const auto& text : test_support::own_sentences()) {
    CAPTURE(text);
    const auto found = outcomes_with(text);
    REQUIRE(found.size() == usual.size());
    for (std::size_t i = 0; i < usual.size(); ++i)
      CHECK(found[i] == usual[i]);
  }
}

TEST_CASE("a caller reads the reason of a refusal, and no text of an exception") {
  testing::actor_bench<shop> bench;
  REQUIRE(bench.host({kind<till>()}));
  const till::order throwing{act::throws, "secret"};
  for (const auto& why : {bench.request<till>("a", throwing).error(),
                          bench.request<till>("a", till::order{act::submits, "secret"}).error(),
                          bench.query<till>("a", till::peek{throwing}).error()}) {
    CHECK(why.detail.contains("secret"));
    CHECK_FALSE(why.public_text.contains("secret"));
    CHECK_FALSE(why.public_text.empty());
  }
  const till::order refusing{act::refuses, "sold out"};
  CHECK(bench.request<till>("a", refusing).error().public_text == "sold out");
  CHECK(bench.request<till>("a", till::relay{refusing}).error().public_text == "sold out");
}

} // namespace own_sentences_test
