// SPDX-License-Identifier: BSL-1.0

#include <understudy/json/logged_mail.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include <vector>

namespace logged_mail_test {

namespace mail = understudy::structures::mail;
namespace logged = understudy::web::detail::logged_mail;
using understudy::bytes;

template <class Logged> Logged read_as(const auto& stored) {
  return understudy::wire::decode<Logged>(understudy::wire::encode(stored).view()).value();
}

TEST_CASE("the history reads the stored messages and erasures of mailboxes") {
  mail::send_keyed sent{.keys = {"key"}};
  sent.batch.items.push_back({.what = {"order/1", {bytes{"pay"}}}, .wants_answer = true});
  const auto first = read_as<logged::send_keyed>(sent).batch.items.at(0).what;
  CHECK(first.to == "order/1");
  CHECK(first.body.data.text() == "pay");

  const auto erased = read_as<logged::erase_names>(mail::erase_names{"order", "acme/", true});
  CHECK(erased.kind == "order");
  CHECK(erased.name == "acme/");
  CHECK(erased.is_prefix);
}

TEST_CASE("the history reads the stored results of each version of mailboxes") {
  mail::submitting_result made;
  made.of.name = "order/1";
  made.how = mail::ending::refused;
  made.timers.push_back({"remind", mail::payload{bytes{"due"}}});
  made.command = bytes{"charge"};

  const auto plain = read_as<std::vector<logged::result>>(mail::finish{{made}}).at(0);
  CHECK(plain.actor == "order/1");
  CHECK(plain.how == logged::ending::refused);
  const auto timed = read_as<std::vector<logged::timed_result>>(mail::finish_timed{{made}});
  CHECK(timed.at(0).timers.at(0).body.value().data.text() == "due");
  const auto full
      = read_as<std::vector<logged::submitting_result>>(mail::finish_submitting{{made}});
  CHECK(full.at(0).command.text() == "charge");
  const std::vector group{bytes{"charge"}, bytes{"publish"}};
  CHECK(logged::submitting_result{{}, understudy::detail::command_group::join(group)}.carried()
        == group);
}

} // namespace logged_mail_test
