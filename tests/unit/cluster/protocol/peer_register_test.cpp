// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/messages.hpp>
#include <understudy/detail/cluster/protocol/peer_register.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <initializer_list>
#include <string>

namespace peer_register_test {

using namespace understudy;
using namespace understudy::protocol;
using namespace std::chrono_literals;

namespace {

constexpr member_id self{1};
constexpr member_id other{2};

confirmed_state at(std::uint64_t term, std::uint64_t last) {
  return {.vote = {{term}, {3}}, .last = {last}};
}

/// Starts of a node that found `last` entries of term 5 each time.
start_report report_of(std::initializer_list<std::uint64_t> numbers, std::uint64_t last = 10) {
  start_report made{.address = "tcp:host:" + std::to_string(numbers.size()) + "/2"};
  for (const auto n : numbers)
    made.starts.add({.number = n, .found = at(5, last)});
  return made;
}

errc judge(const peer_register& by, const start_report& shown) {
  const auto good = by.check(other, shown.starts);
  return good ? errc::none : good.error().code;
}

peer_record record_of(const start_report& of, confirmed_state confirmed = {}) {
  return {.who = other, .starts = of.starts, .confirmed = confirmed, .address = of.address};
}

} // namespace

TEST_CASE("a restarted node is accepted, and a copy of its directory is not") {
  peer_register it{self, {}};
  CHECK(judge(it, report_of({1, 2})) == errc::none); // nothing is known of it
  it.accept(other, report_of({1, 2}));
  CHECK(judge(it, report_of({1, 2})) == errc::none);
  CHECK(judge(it, report_of({1, 2, 3})) == errc::none);
  CHECK(judge(it, report_of({1})) == errc::directory_copied);
  CHECK(judge(it, report_of({1, 3})) == errc::directory_copied);
  CHECK(judge(it, {}) == errc::directory_copied);
}

TEST_CASE("a node that lacks what it has confirmed has an old copy of its directory") {
  peer_register it{self, {}};
  it.accept(other, report_of({1}));
  it.confirm(other, at(5, 10));
  it.confirm(other, at(5, 8)); // late
  CHECK(judge(it, report_of({1, 2}, 10)) == errc::none);
  CHECK(judge(it, report_of({1, 2}, 9)) == errc::directory_outdated);
  it.accept(other, report_of({1, 2}, 10));
  CHECK(judge(it, report_of({1, 2, 3}, 9)) == errc::directory_outdated);
}

TEST_CASE("a member learns of starts, addresses and confirmed entries from the others") {
  peer_register it{self, {}};
  it.learn(record_of(report_of({1, 2}), at(5, 10)));
  CHECK(it.address_of(other) == "tcp:host:2/2");
  CHECK(judge(it, report_of({1, 2, 3}, 9)) == errc::directory_outdated);
  it.learn(record_of(report_of({1}), at(5, 10))); // outdated record
  CHECK(it.address_of(other) == "tcp:host:2/2");
  CHECK(judge(it, report_of({1, 2, 3}, 10)) == errc::none);
}

TEST_CASE("the original keeps its identity if its copy has confirmed nothing new") {
  const auto original = record_of(report_of({1, 2}), at(5, 10));
  for (const auto& copy : {record_of(report_of({1, 3})), record_of(report_of({1, 2, 3}, 9))})
    for (const auto& [first, second] : {std::pair{original, copy}, std::pair{copy, original}}) {
      peer_register it{self, {}};
      it.learn(first);
      it.learn(second);
      CHECK(judge(it, report_of({1, 2})) == errc::none);
      CHECK_FALSE(it.check(other, copy.starts));
      CHECK(it.force_against(other, copy.starts) == refusal_force::verdict);
    }
}

TEST_CASE("two members refuse both processes if the original lacks what its copy has confirmed") {
  for (const auto& contradiction :
       {record_of(report_of({1, 3}), at(5, 11)), record_of(report_of({1, 2, 3}, 9), at(6, 10)),
        peer_record{.who = other, .is_void = true}}) {
    peer_register it{self, {}};
    it.accept(other, report_of({1, 2}));
    it.confirm(other, at(5, 10));
    it.learn(contradiction);
    CHECK(judge(it, report_of({1, 2})) == errc::directory_copied);
    CHECK(judge(it, report_of({1, 2, 4}, 10)) == errc::directory_copied);
  }
}

TEST_CASE("a longer log of the original does not cover a copy that has led the same term") {
  peer_register it{self, {}};
  it.learn(record_of(report_of({1}), {.vote = {{6}, other}, .last = {120}}));
  it.learn(record_of(report_of({1, 2}), {.vote = {{6}, other}, .last = {110}}));
  CHECK(it.is_void(other));
}

TEST_CASE("a node finds out from the others that its own directory is a copy") {
  auto own = report_of({1, 2});
  const peer_register it{other, own};
  CHECK(it.check_own(record_of(report_of({1}), at(5, 10))));
  CHECK(it.check_own(record_of(own)));
  CHECK(it.check_own(record_of(report_of({1, 2, 3}))).error().code == errc::directory_copied);
  CHECK(it.check_own(record_of(report_of({1, 3}))).error().code == errc::directory_copied);
  CHECK(it.check_own(record_of(report_of({1}), at(5, 11))).error().code
        == errc::directory_outdated);
}

TEST_CASE("each peer receives every change once, and not too often") {
  peer_register it{self, {}};
  peer_register::reader peer;
  instant now{1h};
  CHECK_FALSE(it.news_for(peer, now));
  it.confirm_own(at(5, 1), {});
  REQUIRE(it.news_for(peer, now));
  it.confirm_own(at(5, 2), {});
  CHECK_FALSE(it.news_for(peer, now));
  now += peer_register::news_interval;
  CHECK(it.news_for(peer, now)->confirmed == at(5, 2));

  constexpr std::size_t many = peer_register::news_max + 5;
  for (std::uint64_t id = 10; id < 10 + many; ++id)
    it.accept({id}, report_of({1}));
  std::size_t count = 0;
  for (int i = 0; i < 3; ++i) {
    now += peer_register::others_interval;
    if (const auto news = it.news_for(peer, now))
      count += news->others.size();
  }
  CHECK(count == many);
}

TEST_CASE(
    "the entries of a listener are passed on once it is no listener, and its starts at once") {
  peer_register it{self, {}};
  peer_register::reader voter;
  peer_register::reader listener;
  instant now{1h};
  const auto records_for = [&](peer_register::reader& to) {
    const auto news = it.news_for(to, now += 1s, &to == &listener);
    return news ? news->others.size() : 0;
  };
  it.accept({10}, report_of({1}));
  it.confirm({10}, at(5, 1));
  it.mark_listeners([](member_id) { return true; });
  CHECK(records_for(voter) == 1);
  CHECK(records_for(listener) == 1);
  it.confirm({10}, at(5, 2));
  CHECK(records_for(voter) == 0);
  it.mark_listeners([](member_id) { return false; });
  CHECK(records_for(voter) == 1);
  CHECK(records_for(listener) == 0);
  it.accept({11}, report_of({1}));
  CHECK(records_for(listener) == 2);
}

TEST_CASE("votes and confirmed entries count as soon as they arrive") {
  for (const peer_message& sent : std::initializer_list<peer_message>{
           request_vote{.term = {6}}, append_entries{.term = {6}},
           vote_reply{.term = {6}, .asked = {6}, .verdict = verdict::granted},
           append_reply{.term = {5}, .accepted = true, .match = {11}}}) {
    CAPTURE(sent.index());
    peer_register it{self, {}};
    it.accept(other, report_of({1}));
    it.confirm(other, at(5, 10));
    it.confirm_own(at(5, 12), {8});
    it.note(other, sent);
    CHECK(judge(it, report_of({1, 2}, 10)) == errc::directory_outdated);
  }
  peer_register it{self, {}};
  it.accept(other, report_of({1}));
  it.confirm(other, at(5, 10));
  it.note(other, request_vote{.term = {6}, .round = round::pre_vote});
  it.note(other, vote_reply{.term = {6}, .asked = {6}});
  it.note(other,
          append_reply{.term = {5}, .accepted = true, .match = {11}}); // this node no longer leads
  CHECK(judge(it, report_of({1, 2}, 10)) == errc::none);
}

TEST_CASE("records survive a restart") {
  peer_register before{self, {}};
  instant now{1h};
  CHECK_FALSE(before.take_unsaved(now));
  before.accept(other, report_of({1}));
  const auto saved = before.take_unsaved(now);
  REQUIRE(saved);
  CHECK_FALSE(before.take_unsaved(now));
  before.confirm(other, at(5, 10));
  CHECK_FALSE(before.take_unsaved(now)); // this can wait
  CHECK(before.take_unsaved(now + peer_register::save_interval));

  const peer_register after{self, {}, *saved};
  peer_register::reader peer;
  CHECK(after.news_for(peer, now).value().others.size() == 1);
  CHECK(judge(after, report_of({2})) == errc::directory_copied);
  CHECK(judge(peer_register{self, {}, bytes{"damaged"}}, report_of({2})) == errc::none);
}

TEST_CASE("an old copy is reported as outdated even if it has made its identity void") {
  const start_list before{.listed = {{.number = 1}}};
  const start_list restored{.listed = {{.number = 1}, {.number = 2}}};
  const peer_record witness{.who = other, .starts = before, .confirmed = {.vote = {{5}, {}}}};
  const peer_record misled{.who = other, .starts = restored, .confirmed = {.vote = {{6}, {}}}};
  for (const auto& [first, second] : {std::pair{witness, misled}, std::pair{misled, witness}}) {
    peer_register all{{99}, {}};
    all.learn(first);
    all.learn(second);
    CHECK(all.is_void(other));
    CHECK(all.check(other, restored).error().code == errc::directory_outdated);
  }
}

TEST_CASE("a void identity stays void when a member reports a newer start") {
  peer_register all{{99}, {}};
  all.declare_void(other);
  all.learn({.who = other, .starts = {.listed = {{.number = 1}}}});
  CHECK(all.is_void(other));
}

} // namespace peer_register_test
