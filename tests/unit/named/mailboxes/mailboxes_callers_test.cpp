// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/named/mailboxes/submission.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/post_office.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace mailboxes_callers_test {

using namespace understudy;
using namespace std::chrono_literals;
namespace mail = structures::mail;
using mail::verdict;
using structure_support::text;
using structures::mailboxes;
using structures::detail::submission_of;

struct keyed_office : structure_support::updated_office {
  keyed_office() {
    use_version(3);
    apply(mail::renew{{1}, 100h});
  }

  /// Sends a message as a new caller. Returns the error of its refusal.
  errc send(const std::string& key, const mail::letter& what = {"k/a", text("one")}) {
    const auto got = apply(mail::send_keyed{{{++callers}, 0, 10h, {{what, {1}, true}}}, {key}});
    return got.refused.empty() ? errc::none : got.refused[0].error;
  }

  [[nodiscard]] std::string answer_of(std::uint64_t caller) const {
    const auto all = ask(mail::read_answers{{caller}}).answers;
    REQUIRE(all.size() <= 1);
    return all.empty()
               ? ""
               : std::string{to_string(all[0].error)}.append(": ").append(all[0].body.text());
  }

  [[nodiscard]] mail::key_usage keys() const { return ask(mail::get_key_usage{}); }

  std::uint64_t callers = 0;
};

TEST_CASE_FIXTURE(keyed_office, "a repetition waits for the first message, or gets its outcome") {
  mail::result ended{.reply = bytes{"yes"}, .erases = true};
  SUBCASE("a reply") {}
  SUBCASE("a refusal") {
    ended.how = mail::ending::refused;
  }
  send("key");
  send("key");
  reload();
  CHECK(answer_of(2).empty());
  CHECK(finish_first({ended}) == verdict::done);
  send("key");
  CHECK(usage().waiting == 0);
  CHECK(answer_of(1).ends_with(": yes"));
  CHECK(answer_of(2) == answer_of(1));
  CHECK(answer_of(3) == answer_of(1));
  CHECK(send("key", {"k/a", text("two")}) == errc::rejected);
  CHECK(send("key", {"k/b", text("two")}) == errc::none);
}

TEST_CASE_FIXTURE(keyed_office, "a key lasts while its message does, and for an hour afterwards") {
  send("key", {"k/a", text("one"), 2h});
  wait(2h);
  send("key");
  const auto id = work().at(0).id;
  CHECK(finish_first({{.how = mail::ending::too_large}}) == verdict::set_aside);
  wait(2h);
  send("key");
  CHECK(answer_of(2).starts_with("outcome_unknown"));
  CHECK(answer_of(3) == answer_of(2));
  apply(mailboxes::revive{id});
  finish_first({{.reply = bytes{"late"}}});
  wait(1h - 1ms);
  send("key");
  CHECK(answer_of(4) == "none: late");
  wait(1s);
  CHECK(keys().bytes == 0);
  send("key");
  finish_first();
  apply(mailboxes::set_key_limits{{.keep = 1min}});
  wait(61s);
  CHECK(keys().keys == 0);
  CHECK(is_refused_for("keep", mailboxes::set_key_limits{{.keep = 0s}}));
}

TEST_CASE_FIXTURE(keyed_office,
                  "limits refuse only new keys, and a refused message stores no key") {
  apply(mailboxes::set_limits{{.mailbox_max = 1}});
  send("first");
  CHECK(send("second") == errc::overloaded);
  CHECK(send(std::string(257, 'x'), {"k/b"}) == errc::rejected);
  CHECK(keys().keys == 1);
  apply(mailboxes::set_key_limits{{.bytes_max = keys().bytes}});
  CHECK(send("first") == errc::none);
  CHECK(send("third", {"k/b"}) == errc::overloaded);
  CHECK(send("", {"k/b"}) == errc::none);
  CHECK(finish_first({{.reply = bytes{"beyond the limit"}}}) == verdict::done);
}

TEST_CASE_FIXTURE(keyed_office,
                  "keys beyond their limit take no space from a message without a key") {
  send("key");
  finish_first({{.reply = bytes{std::string(10'000, 'x')}}});
  apply(mailboxes::set_key_limits{{.bytes_max = 100}});
  send("", {"k/b"});
  apply(mailboxes::set_limits{{.bytes_max = usage().bytes / 2 + 500}}); // leaves 1,000 bytes
  CHECK(finish_first({{.state = text(std::string(200, 'x'))}}) == verdict::done);
}

TEST_CASE_FIXTURE(keyed_office, "the oldest of too many waiting repetitions ends") {
  while (callers < mail::repetitions_max + 2)
    send("key");
  const auto before = keys().bytes;
  reload();
  CHECK(keys().bytes == before);
  finish_first();
  CHECK(answer_of(2).starts_with("outcome_unknown"));
  CHECK(answer_of(callers) == answer_of(1));
}

TEST_CASE_FIXTURE(keyed_office, "an operator's erasure removes keys") {
  send("aside");
  const auto id = work().at(0).id;
  finish_first({{.how = mail::ending::too_large}});
  apply(mailboxes::erase{id});
  CHECK(keys().bytes == 0);
  send("ended");
  finish_first();
  CHECK(ask(mailboxes::list_names{}).items.size() == 1);
  send("open");
  send("open");
  send("stays", {"k/ab"});
  CHECK(apply(mailboxes::erase_names{"k", "a"}).messages == 1);
  CHECK(answer_of(4).starts_with("outcome_unknown"));
  CHECK(keys().keys == 1);
}

TEST_CASE("the table of changes admits that it has forgotten some") {
  structures::detail::change_table table;
  CHECK_FALSE(table.read({1}).is_complete);
  table.begin({1});
  const std::uint64_t last = structures::detail::change_table::changes_max + 2;
  for (std::uint64_t index = 2; index <= last; ++index)
    table.add("a", {index});
  CHECK_FALSE(table.read({1}).is_complete);
  CHECK(table.read({2}).is_complete);
  CHECK(table.read({last - 1}).names == std::vector{mail::hash_of("a")});
}

// -- the keys of messages -------------------------------------------------------------------------

struct salted_office : keyed_office {
  [[nodiscard]] std::vector<std::string> message_keys() const {
    std::vector<std::string> all;
    for (const auto& one : structure_support::work_in(machine, {host}).first)
      all.push_back(mail::key_of(one.salt, one.id));
    return all;
  }

  void post(const std::string& name, std::uint64_t sender) {
    apply_and_reload(mail::send{{sender}, 0, 1h, {{{name}, {1}}}});
  }
};

TEST_CASE_FIXTURE(salted_office, "a message from before version 4 keeps its id as its key") {
  const auto id = std::to_string(apply(mail::letter{"k/a"}).value);
  CHECK(message_keys() == std::vector{id});
  use_version(4);
  const auto next = std::to_string(apply_and_reload(mail::letter{"k/b"}).value);
  CHECK(message_keys() == std::vector{id}); // no command has brought a random number yet
  apply_and_reload(mail::renew{{1}, 100h});
  const auto all = message_keys();
  REQUIRE(all.size() == 2);
  CHECK(all[0] == id);
  CHECK(all[1].substr(16) == "-" + next);
}

TEST_CASE("clusters with equal ids have other keys, also after two restores of one backup") {
  salted_office east, west;
  for (auto* one : {&east, &west}) {
    one->use_version(4);
    one->post("k/a", one == &east ? 11 : 12);
  }
  const auto before = east.message_keys();
  CHECK(before.at(0) != west.message_keys().at(0));
  CHECK(before[0].substr(16) == west.message_keys()[0].substr(16));

  east.post("k/b", 13);
  CHECK(east.message_keys().at(1).starts_with(before[0].substr(0, 17)));
  west.machine = east.machine;
  for (auto* one : {&east, &west}) {
    one->now.index = {2 * mail::restore_gap};
    one->post("k/c", one == &east ? 14 : 15);
    CHECK(one->message_keys().at(0) == before[0]);
  }
  CHECK(east.message_keys().at(2) != west.message_keys().at(2));
}

// -- submitted commands ---------------------------------------------------------------------------

struct till {
  struct add {
    using reply = int;
    int by = 0;
    template <class Archive> void serialize(Archive& archive) { archive(by); }
  };
  using commands = understudy::commands<add>;
  static std::optional<std::string> check(const add& what) {
    return what.by == 0 ? std::optional<std::string>{"adds nothing"} : std::nullopt;
  }
  int apply(const add& what) {
    if (sum + what.by < 0)
      refuse(reason);
    return sum += what.by;
  }
  static inline std::string reason = "the till holds less";
  int sum = 0;
  template <class Archive> void serialize(Archive& archive) { archive(sum); }
};

struct cash : as_member<1, till> {};
struct boxes : as_member<2, mailboxes, 3> {};

struct store : combined<store, cash, boxes> {
  struct sell : till::add {};
  using commands = understudy::commands<sell>;
  static int apply(const sell& what, transaction& all) {
    all.apply<boxes>(mail::letter{"k/a"});
    return all.apply_last<cash>(till::add{what.by});
  }
};

/// Has one result for each of three names.
struct open_store {
  open_store() {
    const auto host = apply(mail::join{{1}, 1h});
    for (const auto* name : {"k/a", "k/b", "k/c"})
      apply(mail::letter{name});
    for (const auto& one : structure_support::work_in(port.get().member<boxes>(), {host}).first)
      batch.results.push_back({{{.of = one.of, .state = text("new")}}});
  }

  template <class C> typename C::reply apply(const C& what) {
    last = encode_command<store>(to_member<boxes>(what));
    log.push_back({index.next(), {1}, {}, share<payload>(command{{1}, {index.value}, {1}, last})});
    return port.apply(last, {++index}, nullptr).and_then(decode_reply<C>).value();
  }
  [[nodiscard]] mail::usage usage() const {
    return port.get().member<boxes>().query(mail::get_usage{});
  }
  [[nodiscard]] int sum() const { return port.get().member<cash>().sum; }

  [[nodiscard]] static decltype(entry::what) configuration_of(std::uint32_t protocol) {
    configuration made{.cluster = {1}, .members = {{.id = {1}, .entered = {1}}}};
    made.protocol_version = protocol;
    return share<payload>(std::make_shared<const configuration>(std::move(made)));
  }

  /// Applies the log to a new replica, and returns the sum that it shows to a peer.
  [[nodiscard]] std::uint64_t digest_of_log(applied_hook on_applied = {}, store first = {}) const {
    replica build{make_port(std::move(first)), std::move(on_applied)};
    outbox out;
    apply_entries all{.entries = log};
    build.on(all, {}, out);
    REQUIRE(build.applied() == index);
    compare_digests asked{{1}};
    build.on(asked, {}, out);
    return out.notices.back().as<digests_compared>()->own.sums.back().sum;
  }

  typed_machine<store> port{{}};
  mail::finish_submitting batch;
  log_index index{1};
  bytes last;
  std::vector<entry> log{{index, {1}, {}, configuration_of(protocol_newest)}};
};

TEST_CASE_FIXTURE(open_store,
                  "a command commits once with its result, and a refusal spares the batch") {
  batch.results[0].command = submission_of<store>(store::sell{{5}}).value();
  batch.results[1].command = submission_of<store>(store::sell{{-100}}).value();
  batch.results[2].command = submission_of<void>(to_member<cash>(till::add{2})).value();
  const auto got = apply(batch);
  CHECK(got.verdicts == std::vector{verdict::done, verdict::outdated, verdict::done});
  CHECK(got.refusals.at(1) == "the till holds less");
  CHECK(port.take_carried().value().applied.size() == 2);
  apply(batch);
  CHECK(sum() == 7);
  CHECK(usage().states == 2);
  CHECK(usage().waiting == 2);
}

TEST_CASE_FIXTURE(open_store,
                  "each submitted command is a change, and a watcher gets all or none") {
  batch.results[0].command = submission_of<store>(store::sell{{5}}).value();
  batch.results[1].command = submission_of<store>(store::sell{{6}}).value();
  batch.results[2].state = text(std::string(20'000, 'x'));
  apply(batch);
  change_history history{1 << 20};
  std::vector<applied_command> all;
  static_cast<void>(digest_of_log([&](const applied_command& one) {
    if (one.index == index)
      all.push_back(one);
  }));
  REQUIRE(all.size() == 3);
  CHECK(decode_change<store>(all[0]).value().as<store::sell>()->reply == 5);
  CHECK(decode_change<store>(all[1]).value().as<store::sell>()->reply == 11);
  CHECK(decode_change<store>(all[1]).value().of<cash>().size() == 1);
  CHECK(decode_change<store>(all[2]).value().of<boxes>().at(0).as<mail::finish_submitting>());

  history.add(all);
  wire::watch_reader reader{index};
  std::size_t seen = 0;
  do
    seen = history.read(reader.request({}, 1).watch, index)
               .and_then([&](const bytes& part) { return reader.read(part); })
               .value()
               .size();
  while (reader.has_part());
  CHECK(seen == 3);
}

TEST_CASE_FIXTURE(open_store,
                  "a watcher reads the single change in which 0.6.0 reports a carrier") {
  const auto sold = wire::split_address(submission_of<store>(store::sell{{5}}).value());
  const auto reply = wire::encode(apply(batch));
  const auto report = wire::encode_report({{sold.member, sold.body, wire::encode(5)},
                                           {boxes::number, wire::split_address(last).body, reply}});
  const auto seen = decode_change<store>(
                        {.body = wire::address_request(wire::whole_machine, {}), .reply = report})
                        .value();
  CHECK(seen.as<store::sell>()->command.by == 5);
  CHECK(seen.of<boxes>().at(0).as<mail::finish_submitting>());
}

TEST_CASE_FIXTURE(open_store,
                  "from protocol 9 on, the digest has the results of submitted commands") {
  batch.results[0].command = submission_of<cash>(till::add{1}).value();
  apply(batch);
  const auto differs_with
      = [&](store other) { return digest_of_log() != digest_of_log({}, std::move(other)); };
  store replies_otherwise, refuses;
  replies_otherwise.member<cash>().sum = 1;
  refuses.member<cash>().sum = -5;
  for (const std::uint32_t protocol : {8U, 9U}) { // 0.6.0 has only the command in its digest
    log.front().what = configuration_of(protocol);
    CHECK(differs_with(replies_otherwise) == (protocol == 9));
    CHECK(differs_with(refuses) == (protocol == 9));
  }
}

TEST_CASE_FIXTURE(open_store, "builds that word the refusal of a command differently agree") {
  batch.results[0].command = submission_of<cash>(till::add{-1}).value();
  batch.results[1].command = submission_of<cash>(till::add{2}).value();
  apply(batch);
  const auto digest_with = [&](std::string reason) {
    std::swap(till::reason, reason);
    const auto sum = digest_of_log();
    till::reason = reason;
    return sum;
  };
  CHECK(digest_with("too little") == digest_with("not enough"));
}

TEST_CASE_FIXTURE(open_store, "a result that cannot be stored applies no command") {
  apply(mailboxes::set_limits{{.state_bytes_max = 2'000, .bytes_max = 500}});
  batch.results[0].state = text(std::string(3'000, 'x'));
  batch.results[1].state = text(std::string(1'500, 'x'));
  batch.results[2].how = mail::ending::refused;
  for (auto& one : batch.results)
    one.command = submission_of<cash>(till::add{1}).value();
  CHECK(apply(batch).verdicts
        == std::vector{verdict::set_aside, verdict::set_aside, verdict::done});
  CHECK(sum() == 0);
}

TEST_CASE_FIXTURE(open_store, "a command can erase the name that submits it") {
  batch.results[0].command = submission_of<boxes>(mailboxes::erase_names{"k", "a"}).value();
  CHECK(apply(batch).verdicts.at(0) == verdict::outdated);
  CHECK(usage().states == 2);
  CHECK(usage().waiting == 0);
}

TEST_CASE_FIXTURE(
    open_store, "a submitted command passes the gate, which keeps out all that would stop a node") {
  const auto passes = [&](const bytes& submitted) {
    batch.results[0].command = submitted;
    return check_command<store>(encode_command<store>(to_member<boxes>(batch))).has_value();
  };
  const auto good = submission_of<cash>(till::add{1}).value();
  CHECK(passes(good));
  CHECK_FALSE(submission_of<cash>(till::add{0}));
  CHECK_FALSE(passes(encode_command<store>(to_member<cash>(till::add{0}))));
  CHECK_FALSE(passes(wire::address_request(9, good)));
  CHECK(apply(batch).refusals.at(0)); // as in an older build, which lacks this member
  CHECK_FALSE(passes(good.part(0, good.size() - 1)));
  CHECK_THROWS_AS(apply(batch), std::runtime_error); // as in a build with another type
}

} // namespace mailboxes_callers_test
