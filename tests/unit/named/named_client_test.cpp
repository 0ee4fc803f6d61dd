// SPDX-License-Identifier: BSL-1.0
#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "support/logged_process.hpp"
#include "support/scratch.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <future>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace named_client_test {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;
using test_support::eventually;

struct logbook {
  static constexpr std::string_view kind_name = "logbook";
  struct append {
    using reply = std::string; ///< the whole text
    std::string text;
    template <class Archive> void serialize(Archive& archive) { archive(text); }
  };
  struct read {
    using reply = std::string;
  };
  using messages = commands<append>;
  using queries = understudy::queries<read>;
  [[nodiscard]] std::string query(read) const { return text; }

  std::string text;
  template <class Archive> void serialize(Archive& archive) { archive(text); }
};
using append = logbook::append;

struct logbooks : as_member<1, mailboxes, 2> {};

/// The fifth release has had version 1 of this machine, and the sixth release version 2.
struct archive_room : combined<archive_room, logbooks> {
  static constexpr std::string_view service_name = "archive";
  static constexpr std::uint32_t machine_version = 3;
  using versions = version_table<raises_member<2, logbooks, 3>, raises_member<3, logbooks, 4>>;

  struct post {
    using reply = mail::message_number;
  };
  using commands = understudy::commands<post>;
  static mail::message_number apply(post, transaction& all) {
    return all.apply<logbooks>(letter_to<logbook>("a", append{"posted"}));
  }
};

} // namespace named_client_test

UNDERSTUDY_MESSAGES_OF(named_client_test_messages, named_client_test::archive_room,
                       named_client_test::logbook)

namespace named_client_test {

caf::behavior serve(caf::event_based_actor*, const named<logbook>& me) {
  return me.behavior([me](const append& what) {
    if (what.text == "ink")
      refuse("no ink after '" + me.state().text + "'");
    if (what.text == "key")
      return me.message_key();
    if (what.text == "post")
      me.submit<archive_room>(archive_room::post{});
    return me.state().text += what.text;
  });
}

template <class T> std::string error_of(const expected<T>& result) {
  return result ? "none"
                : std::string{to_string(result.error().code)} + ": " + result.error().detail;
}

struct calling : small_cluster<archive_room> {
  named_host host(const caller<archive_room>& on) {
    return spawn_host(system, on.member<logbooks>(), {kind<logbook>(serve)},
                      {.lease = 10min, .log = {}})
        .value();
  }

  named_client names{system, first.member<logbooks>()};
  named_client outside{system, add_client().member<logbooks>()};
};

TEST_CASE_FIXTURE(calling, "a key names one message, at a node and at a client") {
  REQUIRE(got(names.send<logbook>("a", append{"1"}, 1ms, "first")));
  auto waiting = outside.request<logbook>("a", append{"1"}, "first");
  const auto part = host(first);
  CHECK(got(std::move(waiting)) == "1");
  CHECK(error_of(got(names.request<logbook>("a", append{"ink"}, "bad")))
        == "rejected: no ink after '1'");
  CHECK(got(names.request<logbook>("a", append{"2"})) == "12");
  CHECK(got(names.request<logbook>("a", append{"1"}, "first")) == "1");
  CHECK(error_of(got(outside.request<logbook>("a", append{"ink"}, "bad")))
        == "rejected: no ink after '1'");
  CHECK(error_of(got(names.request<logbook>("a", append{"3"}, "first")))
        == "sequence_reused: the idempotency key belongs to another message to logbook/a");
  CHECK(error_of(got(names.request<logbook>("a", append{"3"}, "")))
        == "rejected: the idempotency key is empty");
  CHECK(got(names.query<logbook>("a", logbook::read{})) == "12");
}

TEST_CASE_FIXTURE(calling, "plain sends are stored while no host runs, and get their replies") {
  constexpr std::size_t count = 300;
  const caf::scoped_actor self{system};
  const auto to = forget_type(names.actor<logbook>("a"));
  for (std::size_t i = 0; i < count; ++i)
    post(origin{forget_type(self->ctrl())}, to, append{"."});
  REQUIRE(eventually([&] {
    return got(first.member<logbooks>().query(mailboxes::get_usage{})).value().waiting == count;
  }));
  const auto part = host(first);
  for (std::size_t i = 1; i <= count; ++i)
    self->receive([&](const std::string& text) { CHECK(text.size() == i); },
                  [](const caf::error& why) { FAIL(as_failure(why)); });
}

TEST_CASE_FIXTURE(calling, "a query needs no host, passes the mailbox, and writes no entry") {
  const auto part = host(first);
  REQUIRE(got(names.request<logbook>("a", append{"1"})));
  part.stop().wait();
  REQUIRE(got(names.send<logbook>("a", append{"2"})));
  const auto index = got(first.member<logbooks>().query_with_receipt(mailboxes::get_usage{}))
                         .value()
                         .receipt.index;
  for (const auto* from : {&names, &outside})
    for (const read_options how :
         {read_options{}, {consistency::local}, {consistency::session, index}})
      CHECK(got(from->query<logbook>("a", logbook::read{}, how)) == "1");
  CHECK(got(names.query<logbook>("new", logbook::read{})) == "");

  std::promise<std::string> seen;
  system.spawn([&, to = outside.actor<logbook>("a")](caf::event_based_actor* self) {
    ask(self, to, patience, logbook::read{}).then([&](const std::string& text) {
      seen.set_value(text);
    });
  });
  CHECK(got(seen.get_future()) == "1");
}

TEST_CASE_FIXTURE(calling, "a caller waits for another reply, until its limit, a stop or the end") {
  const auto part = host(first);
  const auto wait = [&](const char* name, interval limit, const std::stop_token& stop = {}) {
    return outside.wait_for_change<logbook>(name, logbook::read{}, "", limit, stop);
  };
  std::stop_source source;
  auto changed = wait("a", 1h);
  auto stopped = wait("b", 1h, source.get_token());
  auto last = names.wait_for_change<logbook>("b", logbook::read{}, "", 1h);
  CHECK(error_of(got(wait("a", 10ms))).starts_with("timed_out"));
  REQUIRE(got(names.send<logbook>("a", append{"1"})));
  CHECK(got(std::move(changed)) == "1");
  source.request_stop();
  CHECK(error_of(got(std::move(stopped))) == "stopped: the wait was cancelled");
  first.stop();
  CHECK(error_of(got(std::move(last))).starts_with("stopped"));
}

TEST_CASE_FIXTURE(calling, "a callback receives the reply to a query, or the next other reply") {
  const auto part = host(first);
  const logbook::read read;
  CHECK(got_by_callback(outside.async_query<logbook>({}, "a", read)) == "");
  REQUIRE(got(names.send<logbook>("a", append{"1"}, 10ms)));
  CHECK(got_by_callback(outside.async_wait_for_change<logbook>({}, "a", read, "", 1h)) == "1");
  CHECK(got_by_callback(names.async_query<logbook>({}, "a", read)) == "1");
  const auto same = got_by_callback(names.async_wait_for_change<logbook>({}, "a", read, "1", 1ms));
  CHECK(error_of(same).starts_with("timed_out"));
}

TEST_CASE_FIXTURE(calling, "a command that meets a full mailbox fails with overloaded") {
  const auto limit = [&](const mail::limits& to) {
    REQUIRE(got(first.member<logbooks>().submit(mailboxes::set_limits{to})));
  };
  for (const mail::limits full : {mail::limits{.mailbox_max = 0}, {.bytes_max = 1}}) {
    limit(full);
    for (const auto& from : started)
      CHECK(error_of(got(from.submit(archive_room::post{}))).starts_with("overloaded"));
  }
  const auto session = got(first.open_session()).value().value;
  const auto refusal = error_of(got(first.submit_as({session, {1}}, archive_room::post{})));
  CHECK(refusal.ends_with("a retry needs a new number"));
  limit({});
  CHECK(error_of(got(first.submit_as({session, {1}}, archive_room::post{}))) == refusal);
  CHECK(got(first.submit_as({session, {2}}, archive_room::post{})));
  limit({.message_bytes_max = 1});
  CHECK(error_of(got(first.submit(archive_room::post{}))).starts_with("rejected"));
}

/// Starts the three voters of a cluster that an earlier release has stopped. The data of one name
/// is in their snapshots, and that of the other name in their logs.
struct updating : test_support::scratch, calling {
  void resume(const char* archive) {
    const auto packed = std::filesystem::path{__FILE__}.parent_path() / archive;
    const auto directory = make("old");
    test_support::logged_process tar{{"tar", "-C", directory, "-xzf", packed.string()},
                                     path("tar.log")};
    REQUIRE(eventually([&] { return tar.status().has_value(); }));
    std::vector<contact> seeds;
    for (const char* name : {"x", "y", "z"}) {
      old.push_back(
          spawn_node<archive_room>(
              system,
              {.name = name, .seeds = seeds, .directory = directory + "/" + name, .log = {}})
              .value());
      seeds.push_back(old.back());
      started.push_back(old.back());
    }
    for (const auto& one : old)
      REQUIRE(one.wait_until([](const node_status& is) { return is.ready; }, patience));
    // A node can be ready before the roster has the versions of its new build.
    const auto is_updated
        = [](const member_status& one) { return one.protocol_version == protocol_newest; };
    REQUIRE(old[0].wait_until(
        [&](const node_status& is) { return std::ranges::all_of(is.members, is_updated); },
        patience));
  }

  std::vector<node<archive_room>> old;
};

// Commit 1ca6968e has left each name with a state, two waiting messages, a timer of about two
// seconds, and a timer of a day.
TEST_CASE_FIXTURE(updating,
                  "a cluster of the fifth release keeps its states, timers and messages") {
  resume("fifth_release.tar.gz");
  const named_client updated{system, old[1].member<logbooks>()};
  const auto raise = [&] { REQUIRE(got(old[0].use_protocol_version(protocol_newest))); };
  CHECK(got(updated.query<logbook>("log", logbook::read{})) == "state");
  const auto part = host(old[2]);
  raise();
  for (const auto* name : {"snapshot", "log"})
    for (std::string text; text != "state first second ring";)
      text = got(updated.wait_for_change<logbook>(name, logbook::read{}, text, patience)).value();
  for (const auto* name : {"snapshot", "log"}) {
    for (int i = 0; i < 2; ++i)
      CHECK(got(updated.request<logbook>(name, append{"!"}, "key")) == "state first second ring!");
    const auto timers
        = got(old[0].member<logbooks>().query(mailboxes::describe_name{"logbook", name}))
              .value()
              .timers;
    REQUIRE(timers.size() == 1);
    CHECK(timers[0].left > 23h);
  }
  part.stop().wait();
}

// Under commit a63e605c, each name has handled "state" and "post", with these texts as their keys.
// A "key" with that key and a "post" without a key wait in its mailbox.
TEST_CASE_FIXTURE(
    updating, "a cluster of the sixth release keeps its keys, messages and submitted commands") {
  resume("sixth_release.tar.gz");
  const named_client updated{system, old[1].member<logbooks>()};
  SUBCASE("the protocol raises the structure") {
    REQUIRE(got(old[0].use_protocol_version(protocol_newest)));
  }
  SUBCASE("a row of the program raises it first") {
    REQUIRE(got(old[0].use_machine_version(3)));
    REQUIRE(got(old[0].use_protocol_version(protocol_newest)));
  }
  const auto part = host(old[2]);
  for (const auto* name : {"snapshot", "log"}) {
    CHECK(got(updated.request<logbook>(name, append{"post"}, "post")) == "statepost");
    CHECK(got(updated.request<logbook>(name, append{"other"}, "state")).error().code
          == errc::sequence_reused);
    const auto key = got(updated.request<logbook>(name, append{"key"}, "key")).value();
    CHECK(std::to_string(std::stoull(key)) == key);
    CHECK(got(updated.request<logbook>(name, append{"!"})) == "statepostpost!");
  }
  CHECK(got(updated.request<logbook>("log", append{"key"})).value().find('-') == 16);
  REQUIRE(got(updated.request<logbook>("log", append{"post"})));
  CHECK(got(updated.request<logbook>("a", append{})) == "postedpostedpostedpostedposted");
  for (const auto& one : old)
    CHECK(one.status().divergences.empty());
  part.stop().wait();
}

} // namespace named_client_test
