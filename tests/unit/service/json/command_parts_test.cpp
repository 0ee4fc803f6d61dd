// SPDX-License-Identifier: BSL-1.0

#include <understudy/json/service_description.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>

namespace command_parts_test {

namespace mail = understudy::structures::mail;
using understudy::bytes;

template <class C> std::string parts_of(const C& what) {
  constexpr std::array sorts{"message", "command", "name",    "prefix", "unchanged",
                             "stored",  "erased",  "refused", "failed", "replaced"};
  std::string text;
  for (const auto& one : understudy::detail::open_command<C>(
           understudy::encode_command<understudy::structures::mailboxes>(what)))
    text += std::string{sorts.at(static_cast<std::size_t>(one.is))} + '(' + one.sender + '>'
            + one.actor + ' ' + std::string{one.body.text()} + ')';
  return text;
}

TEST_CASE("the history reads the stored messages and erasures of mailboxes") {
  mail::send_keyed sent{.keys = {"key"}};
  sent.batch.items.push_back({.what = {"order/1", {bytes{"pay"}}}, .wants_answer = true});
  CHECK(parts_of(sent) == "message(>order/1 pay)");
  CHECK(parts_of(mail::erase_names{"order", "acme/", true}) == "prefix(>order/acme/ )");
  CHECK(understudy::detail::open_command<mail::send>(bytes{"x"}).empty());
}

TEST_CASE("the history finds the actors of pauses and of replaced states") {
  CHECK(parts_of(mail::pause_names{"order", "", true}) == "prefix(>order/ )");
  CHECK(parts_of(mail::resume_names{"", "order/1"}) == "name(>order/1 )");
  CHECK(parts_of(mail::set_state{"order", "1", {bytes{"paid"}}}) == "replaced(>order/1 paid)");
}

TEST_CASE("the history reads the stored results of each version of mailboxes") {
  mail::submitting_result made;
  made.of.name = "k/1";
  made.state = mail::payload{bytes{"paid"}};
  made.timers.push_back({"remind", mail::payload{bytes{"due"}}});
  made.command = understudy::detail::command_group::join({bytes{"charge"}, bytes{"publish"}});
  CHECK(parts_of(mail::finish_timed{{made}}) == "stored(>k/1 paid)message(k/1>k/1 due)");
  CHECK(parts_of(mail::finish_submitting{{made}})
        == "command(k/1> charge)command(k/1> publish)stored(>k/1 paid)message(k/1>k/1 due)");
  made.of.turn = {7};
  understudy::detail::command_parts all;
  understudy::detail::add_parts(all, mail::finish_submitting{{made}});
  CHECK(std::ranges::count(all, 7U, &understudy::detail::command_part::turn) == 4);
  made.how = mail::ending::refused;
  made.reply = bytes{"no"};
  CHECK(parts_of(mail::finish{{made}}) == "refused(>k/1 no)");
}

} // namespace command_parts_test
