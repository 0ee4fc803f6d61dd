// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// One message of each kind, with something in every field.

#include <understudy/core/messages.hpp>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace protocol_samples {

using namespace understudy;

inline member some_member(std::uint64_t id) {
  return {.id = {id},
          .name = "n" + std::to_string(id),
          .address = "10.0.0.1:7000",
          .start = id * 1'000,
          .entered = {id},
          .status = standing::leaving,
          .pinned = true,
          .durable = true,
          .protocol_version = 1,
          .machine_version = 7};
}

inline configuration_ptr some_configuration() {
  auto made = std::make_shared<configuration>();
  made->cluster = {0x1122334455667788};
  made->rules.max_voters = 3;
  made->members = {some_member(1), some_member(2), some_member(3)};
  made->voters = {{1}, {2}};
  made->outgoing = {{1}, {2}, {3}};
  made->departed = {{{9}, {40}}};
  made->forgotten = {30};
  made->protocol_version = 1;
  return made;
}

/// Returns one entry of each kind.
inline std::vector<entry> some_entries() {
  const auto e = [](std::uint64_t index, auto what) {
    return entry{{index}, {4}, {interval{static_cast<std::int64_t>(index) * 100}}, share(what)};
  };
  return {e(50, no_op{}),
          e(51, command{.session = {3}, .number = {8}, .answered_below = {6}, .body = bytes{"do"}}),
          e(52, some_configuration()),
          e(53, open_session{}),
          e(54, close_session{{3}}),
          e(55, settle{{3}, {9}}),
          e(56, expire_sessions{})};
}

inline snapshot_chunk some_chunk() {
  return {.key = {{{70}, {4}}, 0xabcdef},
          .stamp = {interval{123}},
          .members = {{52}, some_configuration()},
          .size = 1'000,
          .offset = 400,
          .data = bytes{"a piece of it"}};
}

inline std::vector<peer_message> of_the_core() {
  return {
      request_vote{.term = {5},
                   .round = round::pre_vote,
                   .last = {{7}, {4}},
                   .entered = {2},
                   .by_transfer = true},
      vote_reply{.term = {5}, .round = round::vote, .asked = {6}, .verdict = verdict::hears_leader},
      append_entries{.term = {5},
                     .previous = {{49}, {3}},
                     .entries = some_entries(),
                     .commit = {48},
                     .stream = {11},
                     .attempt = {12},
                     .read_round = {13}},
      append_reply{.term = {5},
                   .accepted = true,
                   .match = {56},
                   .hint = {{40}, {2}},
                   .stream = {11},
                   .attempt = {12},
                   .read_round = {13},
                   .unfit = true},
      install_snapshot{.term = {5}, .chunk = some_chunk(), .stream = {11}},
      snapshot_reply{.term = {5},
                     .key = {{{70}, {4}}, 0xabcdef},
                     .received = 413,
                     .done = true,
                     .stream = {11}},
      timeout_now{.term = {5}},
      pull_request{.cluster = {77},
                   .ask = {14},
                   .from = {{49}, {3}},
                   .wait = interval{500},
                   .bytes_max = 1'000,
                   .resume = {{{70}, {4}}, 0xabcdef},
                   .received = 413},
      pull_reply{.ask = {14},
                 .verdict = pull_verdict::snapshot,
                 .previous = {{49}, {3}},
                 .entries = some_entries(),
                 .commit = {48},
                 .chunk = some_chunk(),
                 .term = {5},
                 .leader = {2},
                 .leader_silent = interval{9}},
  };
}

inline std::vector<peer_message> of_the_others() {
  return {
      census_request{.founding = true},
      census_reply{.cluster = {77},
                   .members = 3,
                   .leader = {2},
                   .leader_address = "10.0.0.2:7000",
                   .founding = true,
                   .committed = {52}},
      enter_request{.cluster = {77}, .newcomer = some_member(4), .since = {52}},
      enter_reply{.code = errc::not_leader,
                  .detail = "ask another",
                  .roster = {{52}, some_configuration()},
                  .leader = {2},
                  .leader_address = "10.0.0.2:7000"},
      seat_request{.last = {{56}, {4}}},
      presence{},
      order_request{.id = {15}, .what = mark_member{{3}, standing::evicted}},
      order_reply{.id = {15}, .result = fail(errc::busy, "a change is under way", {2})},
      requests{.forwarded = true,
               .batch = {{{16}, command{{3}, {8}, {6}, bytes{"do"}}, interval{1'000}},
                         {{17}, query{bytes{"ask"}, consistency::session, {52}, interval{5}}, {}},
                         {{18}, open_session{}, {}},
                         {{19}, close_session{{3}}, {}},
                         {{20}, settle{{3}, {9}}, {}}}},
      answers{.batch = {{.id = {16}, .result = reply{bytes{"done"}, {51}, 2, interval{4}}},
                        {.id = {17},
                         .result = fail_publicly(errc::overloaded, "later"),
                         .retry_after = interval{7}}}},
  };
}

/// Returns a configuration that uses version 2 of the state machine.
inline configuration_ptr configuration_of_version_2() {
  auto made = *some_configuration();
  made.machine_version = 2;
  return std::make_shared<const configuration>(std::move(made));
}

/// Returns samples with values that were added later.
inline std::vector<peer_message> of_later() {
  return {
      order_request{.id = {21}, .what = set_rules{{.lease_ms = 100}}},
      order_request{.id = {22}, .what = declare_versions{{3}, 1, 2}},
      order_request{.id = {23}, .what = use_machine_version{2}},
      enter_reply{.roster = {{52}, configuration_of_version_2()}},
  };
}

inline std::vector<peer_message> of_version_1() {
  auto some = of_the_core();
  for (auto& more : of_the_others())
    some.push_back(std::move(more));
  for (auto& more : of_later())
    some.push_back(std::move(more));
  return some;
}

/// Returns samples of the messages that version 2 has added.
inline std::vector<peer_message> of_version_2() {
  return {
      members_request{.cluster = {77}, .known = {52}},
      members_reply{.cluster = {77}, .index = {53}, .members = {{{2}, "10.0.0.2:7000"}, {{3}, ""}}},
  };
}

/// Returns samples of the messages that version 4 has added.
inline std::vector<peer_message> of_version_4() {
  return {
      founding_report{.expect = 3,
                      .seen = 2,
                      .self = some_member(2),
                      .claims = true,
                      .vote = {{5}, {2}},
                      .stored = {4},
                      .first = {{1}, some_configuration()}},
  };
}

/// Returns samples of the messages that version 5 has added.
inline std::vector<peer_message> of_version_5() {
  const member_report report{.role = role::leader,
                             .term = {2},
                             .commit = {9},
                             .applied = {8},
                             .problem = "p",
                             .why_not_voter = "w",
                             .pages = {"o", "a"},
                             .requests = 7,
                             .commits = 6,
                             .commit_seconds = 0.5,
                             .decisions = {{interval{4}, "d"}},
                             .forecast = reported_forecast{{member_id{3}}, true},
                             .public_problem = "has a problem: see nodectl status"};
  return {survey_request{{1}, {2}},
          survey_reply{{1}, std::make_shared<const member_report>(report)}};
}

/// Returns samples of the values that version 6 has added to earlier messages.
inline std::vector<peer_message> values_of_version_6() {
  auto updated = *some_configuration();
  updated.protocol_version = 6;
  const resume_session resuming{{3}, {57}};
  const keep_session keeping{{3}, interval{57}};
  return {
      order_request{.id = {24}, .what = use_protocol_version{6}},
      order_request{.id = {25}, .what = amend_rules{{{"max_voters", 7}}}},
      enter_reply{.roster = {{52}, std::make_shared<const configuration>(std::move(updated))}},
      requests{.forwarded = true, .batch = {{{26}, resuming, {}}}},
      pull_reply{.entries = std::vector<entry>{{{58}, {4}, {}, share(resuming)}}},
      requests{.forwarded = true, .batch = {{{26}, keeping, {}}}},
      pull_reply{.entries = std::vector<entry>{{{58}, {4}, {}, share(keeping)}}},
  };
}

/// Returns samples of the messages that version 6 has added.
inline std::vector<peer_message> messages_of_version_6() {
  return {digest_report{.is_reply = true, .sums = {{{7}, 8}, {{9}, 10}}},
          pull_more{.ask = {1}, .replies = 2, .bytes_max = 3, .stored = {{4}, {5}}},
          turn_request{{6}},
          turn_reply{{7}, true},
          restore_report{.expect = 3,
                         .self = {.id = {1}, .name = "a", .start = 2, .protocol_version = 1},
                         .restores = true,
                         .offer = {{{4}, {{5}, {6}}}, "torn"},
                         .number = 7,
                         .choice = {8},
                         .echo = 9},
          relayed{.peer = {8}, .is_last_hop = true, .what = order_reply{{9}, log_index{10}}},
          relayed_requests{.forwarded = true, .batch = {{{11}, open_session{}, interval{12}}}}};
}

/// Returns samples of the messages that version 8 has added, and of the mark of a stop.
inline std::vector<peer_message> of_version_8() {
  const configuration marked{
      .cluster = {1},
      .members = {{.id = {2}, .pinned = true, .protocol_version = 1, .stopping = true}},
      .voters = {{2}},
      .protocol_version = 8};
  return {stop_report{stop_kind::step_aside, stop_step::announced, {3}}, stop_decided{{4}},
          silence_report{{{{5}, interval{6}}}},
          enter_reply{.roster = {{7}, std::make_shared<const configuration>(marked)}}};
}

/// Returns samples of the message and the setting that version 10 has added.
inline std::vector<peer_message> of_version_10() {
  return {understudy::detail::shutdown_report{},
          order_request{.id = {1}, .what = set_rules{{.keep_seats = 1}}}};
}

inline std::vector<peer_message> all() {
  auto some = of_version_1();
  for (auto& more : of_version_2())
    some.push_back(std::move(more));
  for (auto& more : of_version_4())
    some.push_back(std::move(more));
  for (auto& more : values_of_version_6())
    some.push_back(std::move(more));
  for (auto& more : messages_of_version_6())
    some.push_back(std::move(more));
  for (auto& more : of_version_5())
    some.push_back(std::move(more));
  for (auto& more : of_version_8())
    some.push_back(std::move(more));
  for (auto& more : of_version_10())
    some.push_back(std::move(more));
  return some;
}

/// Returns a sample of each value that version 12 packs into another field.
inline std::vector<peer_message> packed_in_version_12() {
  const member_report report{.decisions = {{interval{4}, "d"}},
                             .remarks = {"r"},
                             .named_slots = 5,
                             .keeps_after = {6},
                             .state = {{7}, 8}};
  const std::vector<request> upkeep{{{1}, understudy::detail::purge_history{{7}}},
                                    {{2}, understudy::detail::compare_states{}},
                                    {{3}, understudy::detail::restart_sums{}}};
  const query watch{.consistency = consistency::local,
                    .kind = query_kind::watch,
                    .watch = {{1}, interval{2}, 3, 4}};
  return {append_reply{.term = {5}, .accepted = true, .loading = true},
          append_reply{.term = {5}, .accepted = true, .loading = true, .busy = true},
          append_reply{.term = {5}, .accepted = true, .sync_time = interval{1'000'000}},
          append_reply{.term = {5}, .accepted = true, .space = log_space::reserve},
          append_reply{.term = {5}, .accepted = true, .space = log_space::scarce},
          survey_reply{{1}, std::make_shared<const member_report>(report)},
          requests{.batch = {{{1}, watch},
                             {{2}, query{.kind = query_kind::barrier}},
                             {{3}, query{.kind = query_kind::read_index}}}},
          requests{.forwarded = true, .batch = upkeep},
          relayed_requests{.batch = upkeep},
          append_entries{.term = {5},
                         .entries = std::vector<entry>{
                             {{6}, {5}, {}, share(understudy::detail::purge_history{{7}})}}}};
}

/// Returns a sample of each tail of version 12 that version 7 already had.
inline std::vector<peer_message> tails_of_version_7() {
  const request ordered{.id = {1}, .body = command{}, .follows = {2}};
  return {pull_reply{.trails = interval{3}},
          census_reply{.applied = {4}},
          presence{{{5}}},
          order_request{{6}, pin_member{.who = {7}, .is_temporary = true}},
          relayed{.what = census_reply{.applied = {8}}},
          requests{.batch = {ordered, {}}},
          relayed_requests{.batch = {ordered}}};
}

/// Returns a sample of each field that version 13 has added.
inline std::vector<peer_message> of_version_13() {
  auto some = packed_in_version_12();
  some.append_range(tails_of_version_7());
  const member zoned{.id = {1}, .protocol_version = 12, .zone = "east"};
  some.emplace_back(enter_request{.newcomer = zoned});
  some.emplace_back(founding_report{.self = zoned, .bootstraps = true});
  some.emplace_back(digest_report{.state = {{7}, 8}});
  return some;
}

} // namespace protocol_samples
