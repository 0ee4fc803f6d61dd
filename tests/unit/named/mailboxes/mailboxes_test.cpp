// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/mailboxes.hpp>
#include <understudy/testing/compatibility.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/post_office.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace mailboxes_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using mail::verdict;
using structure_support::post_office;
using structure_support::text;

TEST_CASE_FIXTURE(post_office,
                  "a finish counts only with the slot's token, for the first message") {
  apply(mail::letter{"a", text("1")});
  apply(mail::letter{"a", text("2")});
  const auto first = work().at(0).of;
  apply(mail::hand_over{host, {first.token}});
  CHECK(finish({first}) == verdict::outdated);
  const auto again = work().at(0).of;
  CHECK(finish({again}) == verdict::done);
  CHECK(finish({again}) == verdict::outdated);
  CHECK(work().at(0).body.text() == "2");
}

TEST_CASE_FIXTURE(post_office, "a message is set aside when a second host dies with it") {
  const auto deadly = apply(mail::letter{"a", text("deadly")});
  apply(mail::letter{"b", text("harmless")});
  apply(mail::letter{"a", text("later")});
  CHECK_FALSE(work().at(0).is_suspect);
  replace_dead_host();
  CHECK(work().at(0).is_suspect);
  CHECK(apply(mail::begin{work().at(0).of}));
  replace_dead_host();
  CHECK(work().at(0).is_suspect);
  CHECK_FALSE(work().at(1).is_suspect);
  CHECK(machine.query(mailboxes::list_aside{}).items.at(0).id == deadly);
  CHECK(machine.query(mailboxes::list_aside{deadly}).items.empty());
  CHECK(apply(mailboxes::erase{deadly}));
  CHECK_FALSE(apply(mailboxes::revive{deadly}));
}

TEST_CASE_FIXTURE(post_office, "a full mailbox refuses only senders from outside") {
  apply(mailboxes::set_limits{{.letters_max = 2, .mailbox_max = 1}});
  const mail::letter one{"a", text("")};
  const auto sent
      = apply(mail::send{.caller = {1}, .items = {{one, {1}}, {one, {2}}, {{"b"}, {3}}}});
  REQUIRE(sent.refused.size() == 1);
  CHECK(sent.refused[0].request.value == 2);
  CHECK(sent.refused[0].error == errc::overloaded);
  CHECK(is_refused_for("the mailbox of a is full", one));
  CHECK(finish({.of = work().at(1).of, .letters = {one, one}}) == verdict::done);
  CHECK(usage().waiting == 3);
  CHECK(finish({.of = work().at(0).of, .letters = {one, one, one}}) == verdict::set_aside);
  CHECK(usage().waiting == 2);
}

TEST_CASE_FIXTURE(post_office, "a message that finds no space returns when there is space") {
  apply(mailboxes::set_limits{{.bytes_max = 1'000}});
  for (const auto* name : {"a", "b", "a"})
    apply(mail::letter{name});
  const auto large = text(std::string(1'000, 'x'));
  CHECK(finish({.of = work().at(0).of, .state = large}) == verdict::done);
  CHECK(is_refused_for("bytes_max", mail::letter{"c"}));
  CHECK(finish({.of = work().at(0).of, .state = large}) == verdict::set_aside);
  CHECK(usage().states == 1);
  CHECK(finish({.of = work().at(0).of, .erases = true}) == verdict::done);
  CHECK(finish({.of = work().at(0).of, .state = large}) == verdict::done);
  CHECK(usage().bytes == 1'001 + mail::item_bytes);
}

TEST_CASE_FIXTURE(post_office, "answers stay until they are seen, or their caller's time ends") {
  apply(mail::send{{7}, 0, 5s, {{{"a"}, {1}, true}, {{"a"}, {2}, true}, {{"a"}, {3}, true}}});
  finish({work().at(0).of});
  const auto seen = machine.query(mail::read_answers{{7}}).seen;
  finish({work().at(0).of});
  apply(mail::send{{7}, seen});
  CHECK(machine.query(mail::read_answers{{7}}).answers.at(0).request.value == 2);
  pass(5s);
  tick();
  finish({work().at(0).of});
  CHECK(usage().bytes == 0);
}

TEST_CASE_FIXTURE(post_office, "a host takes each first message once, in bounded pages") {
  for (int i = 0; i < 1'500; ++i)
    apply(mail::letter{std::to_string(i)});
  const auto first = structure_support::work_in(machine, {host});
  CHECK(first.has_more);
  const auto second = structure_support::work_in(machine, {host, first.seen});
  CHECK(first.first.size() + second.first.size() == 1'500);
  CHECK(second.slots.empty());
  CHECK(structure_support::work_in(machine, {host, second.seen}).first.empty());
}

TEST_CASE_FIXTURE(post_office, "hosts that hand over their surplus get equal shares") {
  std::vector hosts{host};
  while (hosts.size() < 20) {
    hosts.push_back(apply(mail::join{{hosts.size() + 1}, 10s}));
    for (std::size_t i = 0; i < 3 * hosts.size(); ++i) { // the remainder can move in each round
      const auto one = hosts[i % hosts.size()];
      mail::hand_over surplus{one};
      for (const auto slot : structure_support::work_in(machine, {one}).slots)
        if (slot.is_surplus)
          surplus.slots.push_back(slot.token);
      apply(surplus);
    }
    for (const auto one : hosts) {
      const auto slots = structure_support::work_in(machine, {one}).slots;
      const auto foreign = std::ranges::count(slots, fencing_token{}, &mail::share::token);
      CHECK(256 - static_cast<std::size_t>(foreign) - 256 / hosts.size() <= 1);
    }
  }
}

TEST_CASE("the first host sets the version, and older hosts are refused") {
  structure_support::stepped<mailboxes> boxes;
  boxes.apply(mail::letter{"a", {{}, 7}});
  boxes.apply(mail::join{{1}, 1s, 2});
  boxes.apply(mail::join{{2}, 1s, 3});
  CHECK(boxes.is_refused_for("version 2 is in use", mail::join{{3}, 1s, 1}));
  CHECK(boxes.is_refused_for("needs version 3", mail::letter{"a", {{}, 3}}));
}

TEST_CASE_FIXTURE(post_office, "the queries of older hosts keep their places, and are refused") {
  for (const auto& asked : {encode_query<mailboxes>(mail::take{host}),
                            encode_query<mailboxes>(mail::take_timed{{host}}),
                            encode_query<mailboxes>(mail::take_full{{host}})})
    CHECK(answer_query(machine, asked).error().detail.ends_with("update that host"));
}

struct derived : mailboxes {
  static constexpr std::uint32_t machine_version = 3;
};

TEST_CASE("mailboxes in an application's type keeps version 1 and its bytes") {
  typed_machine<derived> own{{}};
  own.use_version(3);
  CHECK(wire::encode(own.get()) == wire::encode(mailboxes{}));
  CHECK_FALSE(own.apply(encode_command<derived>(mail::erase_names{"k", "a"}), {}, nullptr));
}

/// Stored logs depend on these bytes: add samples, and never change a recorded line.
TEST_CASE("the commands of mailboxes have their recorded bytes, replies and effects") {
  const fencing_token slot{3 + mail::slot_of("cart/42")};
  const auto turn = [&](std::uint64_t number) { return mail::attempt{"cart/42", slot, {number}}; };
  const auto moved = [](std::uint64_t number) { return mail::attempt{"cart/42", {262}, {number}}; };
  const mail::letter one{"cart/42", text("one")};
  const mail::result last{
      {"cart/42", {523 + mail::slot_of("cart/42")}, {31}}, {}, bytes{"yes"}, text("new")};
  const mail::attempt asking{"cart/42", last.of.token, {40}};
  const auto checked = testing::check_compatibility<mailboxes>(
      std::filesystem::path{__FILE__}.parent_path() / "golden" / "mailboxes", mail::join{{1}, 1h},
      mail::send{{7}, 0, 1h, {{one, {1}, true}, {one, {2}, true}, {{}, {3}}}},
      mail::take{{1}, {258}}, mail::begin{turn(3)},
      mail::finish{{{turn(3),
                     mail::ending::handled,
                     bytes{"yes"},
                     text("state"),
                     false,
                     {{"b", text("two"), 1h}}}}},
      mail::finish{{{turn(6), mail::ending::crashed},
                    {turn(8), mail::ending::too_large, bytes{"why"}},
                    {turn(3)}}},
      mail::read_answers{{7}}, mail::read_states{{"cart/42", "b"}}, mail::list_aside{},
      mail::revive{{4}}, mail::erase{{4}}, one, mail::join{{2}, 1h, 2}, mail::renew{{1}, 2h},
      mail::hand_over{{1}, {slot}}, mail::leave{{1}}, mail::raise_version{2},
      mail::set_limits{{1, 2, 3, 4, 5}}, mail::get_usage{}, mail::set_limits{},
      mail::introduce{{259}, {{5}, 6, "e"}}, mail::take_timed{{{259}, {519}}},
      mail::finish_timed{{{{moved(10)}, {{"t", text("ring"), 1h}, {"u"}}},
                          {{moved(23), mail::ending::crashed}, {}, {2h, 4, true}}}},
      mail::list_names{"cart", "4", "b", 7}, mail::list_oldest{3},
      mail::describe_name{"cart", "42"}, mail::report_end{{5}, {99}, {8}, true},
      mail::erase_names{"cart", "4", true, false, "c"}, mail::set_key_limits{{2h, 9'000}},
      mail::send_keyed{{{7}, 0, 1h, {{one, {4}, true}, {one, {5}, true}}}, {"k", "k"}},
      mail::join{{3}, 1h, 2}, mail::take_timed{{{521}, {778}}},
      mail::claim{{521}, 1, true, {last.of.turn}},
      mail::finish_submitting{{{{last, {}, {}, bytes{"command"}}}, {{last}}}},
      mail::get_key_usage{}, mail::read_changes{{20}}, mail::take_full{{{521}, {778}}},
      mail::enlist{{521}}, mail::letter{"cart/42", text("again")},
      mail::send_inner{{{{7}, 0, 1h, {{{"b", text("inner")}, {6}, true}}}}, {{asking, 1}}},
      mail::finish_timed{{{{asking}, {{"t", text("tick"), 1h, 2h}}}}}, one,
      mail::set_state{"cart", "42", text("set"), 1}, mail::set_state{"cart", "42", text("set")},
      mail::pause_names{"cart", "4", true, "why"},
      mail::send{{7}, 0, 1h, {{one, {7}, true}, {one, {8 | mail::send::item::patient}, true}}},
      mail::list_pauses{}, mail::inspect_name{"cart", "42"}, mail::resume_names{"cart", "4", true},
      mail::take_guarded{{mail::take{{521}, {782}}}, 0}, mail::set_aside{{44}, "why"},
      mail::list_states{"cart", "4", "b", 7}, mail::list_largest{"cart", "4", 7},
      mail::report_silence{{5}, {99}, true});
  REQUIRE_MESSAGE(checked, checked.error());
  CHECK_MESSAGE(!checked->wrote, "commit the new lines");
}

} // namespace mailboxes_test
