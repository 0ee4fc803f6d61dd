// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/wire/request.hpp>
#include <understudy/detail/cluster/protocol/introduction.hpp>
#include <understudy/detail/cluster/protocol/message_codec.hpp>
#include <understudy/detail/testing/simulator/random.hpp>

#include <doctest/doctest.h>

#include "support/own_sentences.hpp"
#include "support/same_content.hpp"
#include "support/zoned.hpp"
#include "unit/cluster/protocol/support/samples.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace message_codec_test {

using namespace understudy;
using test_support::same_content;
using namespace understudy::protocol;

namespace {

std::string hex_of(const bytes& data) {
  static constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const auto b : data.view()) {
    text += digits[std::to_integer<unsigned>(b) >> 4];
    text += digits[std::to_integer<unsigned>(b) & 15];
  }
  return text;
}

std::string line_of(const frame& f) {
  return std::to_string(static_cast<unsigned>(f.kind)) + " " + hex_of(f.body);
}

peer_message decoded(const frame& f) {
  auto read = decode(f);
  REQUIRE_MESSAGE(read, read.error().detail);
  return std::move(*read);
}

template <class M> M there_and_back(const M& what) {
  return decoded(encode(what)).template get<M>();
}

frame with_byte(frame f, std::size_t at, unsigned value) {
  std::vector<std::byte> raw{f.body.view().begin(), f.body.view().end()};
  raw.at(at) = static_cast<std::byte>(value);
  return {f.kind, bytes{std::span<const std::byte>{raw}}};
}

/// Compares with the golden file, which has a line per sample in order and is append-only.
void check_golden(const std::string& name, const std::vector<frame>& samples) {
  const auto golden = std::filesystem::path{__FILE__}.parent_path() / "golden" / name;
  std::ifstream file{golden};
  REQUIRE_MESSAGE(file, golden.string());
  for (const auto& f : samples) {
    std::string line;
    std::getline(file, line);
    CHECK(line == line_of(f));
  }
}

void check_golden(const std::string& name, const std::vector<peer_message>& samples,
                  std::uint32_t version = 12) {
  std::vector<frame> frames;
  for (const auto& m : samples)
    frames.push_back(encode(m, version));
  check_golden(name, frames);
}

} // namespace

TEST_CASE("every message has a kind of its own, and survives a round trip") {
  std::set<frame_kind> kinds;
  for (const auto& m : protocol_samples::all()) {
    const auto there = encode(m);
    kinds.insert(there.kind);
    CAPTURE(line_of(there));
    const auto back = decoded(there);
    CHECK(back.index() == m.index());
    CHECK(encode(back) == there);
  }
  CHECK(kinds.size() == peer_message_types::size);
}

TEST_CASE("the fields of a message survive a round trip") {
  const auto m = protocol_samples::all()[2].get<append_entries>();
  const auto back = there_and_back(m);
  CHECK(std::ranges::equal(back.entries, m.entries, same_content));
  CHECK(back.read_round == m.read_round);

  const auto calls = protocol_samples::all()[17].get<requests>();
  const auto calls_back = there_and_back(calls);
  REQUIRE(calls_back.batch.size() == calls.batch.size());
  for (std::size_t i = 0; i < calls.batch.size(); ++i)
    CHECK(calls_back.batch[i].body == calls.batch[i].body);

  const auto told = there_and_back(protocol_samples::all()[18].get<answers>());
  CHECK(told.batch[0].result->body == bytes{"done"});
  CHECK(told.batch[1].result.error().detail == "later");
  CHECK(told.batch[1].retry_after == interval{7});

  const auto roster = there_and_back(protocol_samples::all()[12].get<enter_reply>());
  CHECK(*roster.roster.content == *protocol_samples::some_configuration());
  CHECK(there_and_back(enter_reply{}).roster.content == nullptr);
}

TEST_CASE("version 1 is written as it was from the first release on") {
  check_golden("version_1.txt", protocol_samples::of_version_1());
  for (const auto& m : protocol_samples::of_version_1())
    CHECK(protocol::version_of(kind_of(m)) == 1);
}

TEST_CASE("the additions of version 2 keep their encoding") {
  check_golden("version_2.txt", protocol_samples::of_version_2());
  for (const auto& m : protocol_samples::of_version_2())
    CHECK(protocol::version_of(kind_of(m)) == 2);
}

TEST_CASE("the additions of version 3 keep their encoding") {
  introduction one{{.role = protocol::peer_role::client, .id = {1}},
                   security::side::opener,
                   {.service = "stock"}};
  check_golden("version_3.txt",
               *one.received(protocol::encode(hello{.protocol_max = 12, .id = {2}})));
}

TEST_CASE("the additions of version 4 keep their encoding") {
  const start_list starts{.forgotten = 3,
                          .listed = {{.number = 9, .found = {{{5}, {2}}, {70}}}, {.number = 10}}};
  const start_report shown{starts, "tcp:10.0.0.7:7000/1f3a"};
  const peer_record known{.who = {0x1f3a},
                          .starts = starts,
                          .confirmed = {{{6}, {1}}, {80}},
                          .address = shown.address,
                          .is_void = true};
  std::vector<frame> samples{
      protocol::encode(shown), encode_verdict({errc::directory_copied, "a copy"}),
      protocol::encode(peer_news{.confirmed = {{{6}, {1}}, {81}}, .others = {known}})};
  for (const auto& m : protocol_samples::of_version_4())
    samples.push_back(encode(m, 12));
  check_golden("version_4.txt", samples);
  CHECK(decode_start_report(samples[0]) == shown);
  CHECK(decode_verdict(samples[1]).error() == failure{errc::directory_copied, "a copy"});
  CHECK(decode_peer_news(samples[2])->others.front() == known);
}

TEST_CASE("settings without a lease are what they were before there was one") {
  const auto place = encode(order_request{{1}, set_rules{}}).body.size() - 1;
  const auto old_switch
      = decoded(with_byte(encode(order_request{{1}, set_rules{}}), place, 1)).get<order_request>();
  CHECK(std::get<set_rules>(old_switch.what).rules == settings{});
  for (const unsigned form : {2u, 3u, 255u})
    CHECK_FALSE(decode(with_byte(encode(order_request{{1}, set_rules{}}), place, form)));
}

TEST_CASE("settings with a lease are of no use to a release that knows of none") {
  const auto leased = encode(order_request{{1}, set_rules{{.lease_ms = 100}}});
  const auto place = leased.body.size() - 5;
  CHECK(leased.body.text()[place] == '\x02'); // older releases read a bool here
  const auto back = decoded(leased).get<order_request>();
  CHECK(std::get<set_rules>(back.what).rules == settings{.lease_ms = 100});
  CHECK_FALSE(decode(with_byte(leased, place + 1, 0))); // a lease of 0 is invalid
}

TEST_CASE(
    "a version of the machine goes with the configuration, and with no order about settings") {
  const auto back = there_and_back(
      enter_reply{.roster = {{52}, protocol_samples::configuration_of_version_2()}});
  CHECK(*back.roster.content == *protocol_samples::configuration_of_version_2());

  const auto leased = encode(order_request{{1}, set_rules{{.lease_ms = 100}}});
  std::string raw{leased.body.text().substr(0, leased.body.size() - 5)};
  raw += std::string{"\x03\x64\0\0\0\x02\0\0\0", 9}; // a lease, and version 2
  CHECK_FALSE(decode({leased.kind, bytes{std::string_view{raw}}}));
  raw[raw.size() - 4] = 1; // version 1 is not written at all
  CHECK_FALSE(decode({leased.kind, bytes{std::string_view{raw}}}));
}

TEST_CASE("SEC5: a message that is cut off anywhere is refused") {
  for (const auto& m : protocol_samples::all()) {
    const auto whole = encode(m);
    for (std::size_t size = 0; size < whole.body.size(); ++size) {
      const auto read = decode({whole.kind, whole.body.part(0, size)});
      CAPTURE(line_of(whole));
      CAPTURE(size);
      REQUIRE_FALSE(read);
      CHECK(read.error().code == errc::undecodable);
    }
  }
}

TEST_CASE("SEC5: arbitrary bytes decode to a message or an error") {
  testing::random_stream random{17};
  int refused = 0;
  for (const auto& m : protocol_samples::all())
    for (int i = 0; i < 300; ++i) {
      auto f = encode(m);
      for (auto flips = random.between(1, 4); flips > 0 && !f.body.empty(); --flips)
        f = with_byte(f, static_cast<std::size_t>(random.below(f.body.size())),
                      static_cast<unsigned>(random.below(256)));
      const auto read = decode(f);
      refused += read ? 0 : 1;
      if (read) // a decoded message must be valid
        CHECK(encode(*read).kind == f.kind);
    }
  CHECK(refused > 100);
}

TEST_CASE("T5: a value that is none of its enum is refused, with the kind of message") {
  const auto vote = encode(request_vote{.term = {5}});
  const auto read = decode(with_byte(vote, 8, 2));
  REQUIRE_FALSE(read);
  CHECK(read.error().detail == "message: unknown enum value 2 (kind 16)");
  CHECK_FALSE(
      decode(with_byte(encode(order_request{{1}, mark_member{{2}, standing::present}}), 20, 9)));
}

TEST_CASE("an error that a later release has thought of claims as little as can be") {
  auto reply = encode(order_reply{.id = {1}, .result = fail(errc::busy)});
  const auto back = decoded(with_byte(reply, 9, 200)).get<order_reply>();
  REQUIRE_FALSE(back.result);
  CHECK(is_uncertain(back.result.error().code));
}

TEST_CASE("an invalid message is refused") {
  for (unsigned kind = 0; kind < 256; ++kind) {
    const frame f{static_cast<frame_kind>(kind), {}};
    if (message_index(f.kind))
      continue;
    const auto read = decode(f);
    REQUIRE_FALSE(read);
    CHECK(read.error().detail.find("the frame is not a message") == 0);
  }
}

TEST_CASE("bytes behind a message are refused") {
  const auto good = encode(timeout_now{{5}});
  CHECK_FALSE(decode({good.kind, bytes{std::string{good.body.text()} + "x"}}));
}

TEST_CASE("the messages of version 5 keep their bytes") {
  check_golden("version_5.txt", protocol_samples::of_version_5());
  for (const auto& m : protocol_samples::of_version_5())
    CHECK(protocol::version_of(kind_of(m)) == 5);
}

TEST_CASE("the values that version 6 has added to earlier messages keep their bytes") {
  check_golden("version_6_values.txt", protocol_samples::values_of_version_6());
}

TEST_CASE("the frames about starts that version 6 has added keep their encoding") {
  const failure why{errc::directory_copied, "a copy"};
  const std::vector outlived{outlived_start{{0x1f3a}, 9}};
  const std::vector samples{encode_verdict(why, refusal_force::objection),
                            protocol::encode(outlived)};
  check_golden("version_6_starts.txt", samples);
  CHECK(decode_verdict(samples[0]).error() == why);
  CHECK(decode_outlived(samples[1]) == outlived);
}

TEST_CASE("the messages of version 6 keep their bytes") {
  check_golden("version_6_messages.txt", protocol_samples::messages_of_version_6());
  for (const auto& m : protocol_samples::messages_of_version_6())
    CHECK(protocol::version_of(kind_of(m)) == 6);
}

TEST_CASE("the zones of version 6 keep their bytes") {
  auto in = test_support::zoned("AB");
  in.protocol_version = in.members[0].protocol_version = in.members[1].protocol_version = 6;
  in.leader_zone = "b";
  in.zone_failures = {{"c", 2, {interval{3}}}};
  const enter_reply reply{.roster = {{4}, std::make_shared<const configuration>(in)}};
  check_golden("version_6_zones.txt",
               std::vector<peer_message>{reply, enter_request{.newcomer = in.members[0]},
                                         founding_report{.self = in.members[1]},
                                         order_request{{5}, declare_zone{{6}, "d"}},
                                         order_request{{7}, prefer_leader_zone{"e"}}});
  CHECK(*there_and_back(reply).roster.content == in);
}

TEST_CASE("zones are refused in a configuration of an older version, and if they are empty") {
  auto in = test_support::zoned("AB");
  in.protocol_version = 1;
  CHECK_FALSE(wire::decode<configuration>(wire::encode(in).view()));
  CHECK_FALSE(
      decode({frame_kind_of<enter_request>, wire::encode(enter_request{}, std::string{})}, 12));
}

TEST_CASE("a founder reports the request for a bootstrap after its zone, even an empty one") {
  for (const std::string zone : {"", "east"}) {
    const founding_report report{.self = {.id = {1}, .zone = zone}, .bootstraps = true};
    const auto body = wire::encode(report, zone, true);
    const auto read = decode({frame_kind_of<founding_report>, body}, 12).value();
    CHECK(read.get<founding_report>().bootstraps);
    CHECK(there_and_back(report).bootstraps);
    CHECK(there_and_back(report).self.zone == zone);
  }
  CHECK_FALSE(
      decode({frame_kind_of<founding_report>, wire::encode(founding_report{}, std::string{})}, 12));
}

TEST_CASE("the tails of version 7 keep their bytes") {
  const auto all = protocol_samples::tails_of_version_7();
  check_golden("version_7_tails.txt", all);
  for (const auto& m : all) {
    const auto whole = protocol::encode(m, 12);
    const auto plain = m.visit([](const auto& one) { return wire::encode(one); });
    CHECK(whole.body.size() > plain.size());
  }
}

TEST_CASE("temporary pins and relayed entries of version 7 keep their bytes") {
  const member who{
      .id = {1}, .pinned = true, .protocol_version = 1, .zone = "a", .pin_is_temporary = true};
  const relayed asked{.what = enter_request{.newcomer = who}};
  check_golden("version_7_members.txt",
               std::vector<peer_message>{asked, relayed{.what = enter_reply{}}});
  CHECK(std::get<enter_request>(there_and_back(asked).what).newcomer == who);
}

TEST_CASE("the messages and the mark of version 8 keep their bytes") {
  const auto all = protocol_samples::of_version_8();
  check_golden("version_8.txt", all);
  const auto& marked = *all.back().as<enter_reply>();
  CHECK(*there_and_back(marked).roster.content == *marked.roster.content);
}

TEST_CASE("the layouts and the queries of version 9 keep their bytes") {
  const understudy::detail::recorded_layout layout{1, 2, bytes{"types"}};
  auto admitted = *protocol_samples::of_version_8().back().as<enter_reply>();
  auto roster = *admitted.roster.content;
  roster.protocol_version = 9;
  roster.layout = layout;
  roster.layout_votes = {{{1}, 3}};
  admitted.roster.content = std::make_shared<const configuration>(roster);
  const order_request vote{.what = declare_versions{{1}, declare_versions::of_layout, 1, layout}};
  const requests reads{.batch = {{{4}, query{.kind = query_kind::read_index}},
                                 {{5}, query{.at_least = understudy::detail::only_at_leader}}}};
  check_golden("version_9.txt", std::vector<peer_message>{admitted, vote, reads});
  CHECK(*there_and_back(admitted).roster.content == roster);
  CHECK(std::get<declare_versions>(there_and_back(vote).what).layout == layout);
}

TEST_CASE("the message and the setting of version 10 keep their bytes") {
  check_golden("version_10.txt", protocol_samples::of_version_10());
}

TEST_CASE("the values that version 12 packs into other fields have the bytes of release 0.11.0") {
  check_golden("version_12.txt", protocol_samples::packed_in_version_12());
}

TEST_CASE("the fields of version 13 keep their bytes") {
  check_golden("version_13.txt", protocol_samples::of_version_13(), 13);
  check_golden("version_13_service.txt", std::vector{encode(service_report{"stock", {1, 2}}, 13)});
}

TEST_CASE("only version 13 carries the clock of a voter, and the calendar in the log") {
  const append_reply clock{.term = {5}, .accepted = true, .calendar = interval{9}};
  const entry dated{{6}, {5}, {}, share(no_op{bytes{"c"}})};
  const append_entries sent{.term = {5}, .entries = std::vector{dated}};
  check_golden("version_13_calendar.txt", std::vector<peer_message>{clock, sent}, 13);
  CHECK(decode(encode(clock, 12), 12).value().get<append_reply>().calendar == interval{0});
  CHECK(line_of(encode(decode(encode(sent, 13), 13).value())) == line_of(encode(sent, 13)));
}

TEST_CASE("only version 13 carries the marks of structs, and the request for a restore") {
  const members_reply sent{.marks = {2, {{"ticket", 2}}}};
  const auto marks_in = [&](std::uint32_t version) {
    return decode(encode(sent, version), version).value().get<members_reply>().marks;
  };
  CHECK(marks_in(13).version == 2);
  CHECK(marks_in(13).newest == sent.marks.newest);
  CHECK(marks_in(12).newest.empty());
  CHECK(decode(encode(restore_report{.self = {.id = {1}}, .bootstraps = true}, 13), 13)
            .value()
            .get<restore_report>()
            .bootstraps);
}

TEST_CASE("a report of digests has its sender's verdict from version 13 on") {
  const digest_report sent{.sender = {state_verdict::wrong, true, {9}}};
  const auto sender_in = [&](std::uint32_t version) {
    return decode(encode(sent, version), version).value().get<digest_report>().sender;
  };
  CHECK(sender_in(12).verdict == state_verdict::right);
  CHECK(sender_in(13).verdict == state_verdict::wrong);
  CHECK(sender_in(13).is_trusted);
  CHECK(sender_in(13).copied_at == log_index{9});
}

TEST_CASE("no value is lost on a connection of either version") {
  auto all = protocol_samples::all();
  all.append_range(protocol_samples::of_version_13());
  for (const std::uint32_t version : {12U, 13U})
    for (const auto& m : all)
      CHECK(line_of(encode(decode(encode(m, version), version).value())) == line_of(encode(m)));
}

TEST_CASE("a failure travels with all its fields, and in version 12 as the text of 0.11.0") {
  const auto sent = [](const failure& why, std::uint32_t version) {
    const answers one{{{.id = {1}, .result = std::unexpected{why}}}};
    return decode(encode(one, version), version).value().get<answers>().batch.at(0).result.error();
  };
  for (const auto& text : test_support::own_sentences()) {
    const failure why{errc::rejected, text, {2}, "sold_out", "shown"};
    CHECK(sent(why, 12) == why);
    CHECK(sent(why, 13) == why);
    CHECK(sent(why, 13).public_text == "shown");
    CHECK((sent({errc::rejected, text}, 13).cause == understudy::detail::cause::none));
  }
  const auto full = understudy::detail::caused_by(understudy::detail::cause::mailboxes_full,
                                                  errc::rejected, "the mailboxes are full: bytes");
  for (const std::uint32_t version : {12U, 13U}) {
    CHECK((sent(full, version).cause == full.cause));
    CHECK_FALSE(is_lack_of_space(sent({errc::rejected, full.detail}, version).cause));
    CHECK(sent({errc::rejected, "check threw: secret"}, version).public_text.size() < 12);
  }
}

TEST_CASE("the kinds of a node follow its service after a zero byte in version 12") {
  using namespace std::string_view_literals;
  CHECK(encode(service_report{"s", {1}}, 12).body.text() == "s\0\1\0\0\0"sv);
}

TEST_CASE("a query of the engine has no body, which a part could take for the whole query") {
  CHECK_FALSE(decode(
      encode(requests{.batch = {{{1}, query{.body = bytes{"x"}, .kind = query_kind::watch}}}})));
  CHECK_FALSE(decode(encode(requests{.batch = {{{1}, query{.kind = query_kind{4}}}}})));
}

TEST_CASE("a truncated watch request of version 12 is an invalid query of the application") {
  const query cut{.body = wire::encode(std::uint16_t{0x80}, log_index{1})};
  const auto read = decode(encode(requests{.batch = {{{1}, cut}}}, 12), 12).value();
  const auto& asked = std::get<query>(read.get<requests>().batch.at(0).body);
  CHECK(asked.kind == query_kind::application);
  CHECK_FALSE(wire::split_request(asked.body.view()));
}

} // namespace message_codec_test
