// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/node_faults.hpp>
#include <understudy/detail/runtime/api/node_guests.hpp>
#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>

#include <doctest/doctest.h>

#include "support/detached_task.hpp"
#include "support/eventually.hpp"
#include "support/logged_process.hpp"
#include "support/scratch.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <future>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace named_test {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;

struct append {
  using reply = std::string; ///< the whole text
  std::string text;
  template <class Archive> void serialize(Archive& archive) { archive(text); }
};
struct forget {
  template <class Archive> void serialize(Archive&) {}
};

struct diary {
  static constexpr std::string_view kind_name = "diary";
  using messages = commands<append, forget>;
  std::string text;
  template <class Archive> void serialize(Archive& archive) { archive(text); }
};

struct sign {
  static constexpr std::uint32_t since = 2;
  template <class Archive> void serialize(Archive&) {}
};

/// The next release of `diary`.
struct signed_diary {
  static constexpr std::string_view kind_name = "diary";
  static constexpr std::uint32_t machine_version = 2;
  using messages = commands<append, forget, sign>;
  std::string text;
  int signatures = 0;
  template <class Archive> void serialize(Archive& archive) {
    archive(text, added_in<2>(signatures));
  }
};

struct entities : as_member<1, mailboxes, 2> {};
struct office : combined<office, entities> {
  struct tell_both {
    using reply = mail::message_number;
    std::string first;
    std::string second;
    template <class Archive> void serialize(Archive& archive) { archive(first, second); }
  };
  using commands = understudy::commands<tell_both>;

  static mail::message_number apply(const tell_both& what, transaction& all) {
    all.apply<entities>(letter_to<diary>("a", append{what.first}));
    return all.apply<entities>(letter_to<diary>("b", append{what.second}));
  }
};

struct adopted_entities : adopted<mailboxes, 1> {};
struct added : as_member<2, mailboxes, 2> {};

/// The next release of a service that had only `mailboxes`.
struct extended : combined<extended, adopted_entities, added> {
  static constexpr std::uint32_t machine_version = 2;
  using versions = version_table<adds_member<2, added>>;
};

} // namespace named_test

UNDERSTUDY_MESSAGES_OF(named_test_messages, named_test::office, named_test::extended,
                       named_test::signed_diary)

namespace named_test {

using self_ptr = caf::event_based_actor*;
using answer = caf::result<std::string>;

using test_support::eventually;

/// The data that actors use, which must outlive their system.
struct counts {
  std::atomic<int> starts = 0;
  std::atomic<int> specials = 0;
  std::atomic<bool> is_mended = false;
};

struct hosting : counts, small_cluster<office> {
  /// Handles an `append` of "!", after the text is appended.
  using special_handler = std::function<answer(self_ptr, const named<diary>&)>;

  hosted_kind diaries(const special_handler& special = {}, const kind_options& options = {}) {
    const auto serve = [this, special](self_ptr self, const named<diary>& me) {
      ++starts;
      const auto on_append = [=, this](const append& what) -> answer {
        me.state().text += what.text;
        if (what.text != "!" || is_mended)
          return me.state().text;
        ++specials;
        return special(self, me);
      };
      return me.behavior(on_append, [me](forget) { me.erase(); });
    };
    return kind<diary>(serve, options);
  }

  /// Returns when the host has joined. No test waits for the end of its lease.
  named_host host(const caller<office>& on, const hosted_kind& what,
                  host_options options = {.stop_limit = 10min}) {
    options.lease = 10min;
    options.log = {};
    const auto before = usage().hosts;
    auto added = spawn_host(system, on.member<entities>(), {what}, options).value();
    REQUIRE(eventually([&] { return usage().hosts > before; }));
    return added;
  }

  mail::usage usage() { return got(boxes.query(mailboxes::get_usage{})).value(); }
  expected<std::string> write(const std::string& name, const std::string& text) {
    return got(names.request<diary>(name, append{text}));
  }
  std::string text_of(const std::string& name) {
    return got(names.state<diary>(name)).value().text;
  }

  void revive_only_message() {
    const auto aside = got(boxes.query(mailboxes::list_aside{})).value().items;
    REQUIRE(aside.size() == 1);
    CHECK(got(boxes.submit(mailboxes::revive{aside[0].id})).value());
  }

  /// Replies with the result of a request to `name`, which another actor makes with a key.
  special_handler asking(const std::string& name) {
    const auto relay = [client = names, name](const append& what) {
      return got(client.request<diary>(name, what, idempotency_key{"relayed"})).value();
    };
    return promising(system.spawn<caf::detached>([=]() -> caf::behavior { return {relay}; }));
  }

  /// Replies with the result of a request to `to`.
  static special_handler promising(const auto& to) {
    return [to](self_ptr self, const named<diary>& me) -> answer {
      auto later = self->make_response_promise<std::string>();
      ask(self, to, patience, append{"asked"})
          .then([=](const std::string& text) mutable { later.deliver(me.state().text += text); },
                [=](caf::error& why) mutable { later.deliver(why); });
      return later;
    };
  }

  caller<mailboxes> boxes = first.member<entities>();
  named_client names{system, boxes};
};

bool fails_with(const auto& result, errc code, std::string_view text) {
  const bool is_right = !result && result.error().code == code
                        && result.error().detail.find(text) != std::string::npos;
  if (!is_right && !result)
    MESSAGE(result.error());
  return is_right;
}

test_support::detached_task write_and_read(named_client names, std::promise<std::string> result) {
  const append what{"4"};
  if (co_await names.async_send<diary>({}, "a", what))
    static_cast<void>(co_await names.async_request<diary>({}, "a", what));
  result.set_value((co_await names.async_state<diary>({}, "a")).value().text);
}

TEST_CASE_FIXTURE(hosting, "futures, actors and coroutines reach one actor, on nodes and clients") {
  const auto client = add_client();
  const auto part = host(client, diaries());
  CHECK(text_of("a").empty());
  CHECK(starts == 0);
  CHECK(write("a", "1") == "1");

  const named_client far{system, client.member<entities>()};
  const caf::scoped_actor self{system};
  const auto failed = [](const caf::error& why) { FAIL(as_failure(why)); };
  post_from_outside(forget_type(far.actor<diary>("a")), append{"2"});
  ask(self, far.actor<diary>("a"), patience, append{"3"})
      .receive([](const std::string& text) { CHECK(text == "123"); }, failed);

  std::promise<std::string> result;
  auto read = result.get_future();
  write_and_read(far, std::move(result));
  CHECK(got(std::move(read)) == "12344");
  CHECK(starts == 1);
  CHECK(std::get<double>(part.metrics().at(0).samples.at(0).value) == 1);

  ask(self, far.actor<diary>("a"), patience, forget{}).receive([] {}, failed);
  CHECK(usage().states == 0);
  CHECK(write("a", "5") == "5");
}

TEST_CASE_FIXTURE(hosting, "a promise commits the later state, and the next message waits for it") {
  const auto part = host(first, diaries(asking("b")));
  auto slow = names.request<diary>("a", append{"!"});
  CHECK(write("a", ".") == "!asked.");
  CHECK(got(std::move(slow)) == "!asked");
}

TEST_CASE_FIXTURE(hosting, "a handle refuses the message of a handler, because it has no key") {
  const auto to = names.actor<diary>("b");
  const auto part = host(first, diaries(promising(to)));
  CHECK(fails_with(write("a", "!"), errc::rejected, "use me.request or me.send"));
  CHECK(write("b", ".") == ".");
}

TEST_CASE_FIXTURE(hosting, "a delayed message survives the host that has sent it") {
  const auto remind = diaries([](self_ptr, const named<diary>& me) -> answer {
    me.send(me.name(), append{"ring"}, 200ms);
    return std::string{};
  });
  const auto early = host(first, remind);
  REQUIRE(write("a", "!"));
  CHECK(early.stop().get());
  const auto late = host(first, remind);
  REQUIRE(eventually([&] { return text_of("a") == "!ring"; }));
}

TEST_CASE_FIXTURE(hosting, "timers are replaced and canceled, and a passed delay means now") {
  const auto part = host(first, diaries([](self_ptr, const named<diary>& me) -> answer {
                           me.set_timer("bell", append{"replaced"}, 0s);
                           me.set_timer("bell", append{"2"}, -1s);
                           me.set_timer("horn", append{"canceled"}, 0s);
                           me.cancel_timer("horn");
                           me.set_timer("late", append{}, 1h);
                           me.send(me.name(), append{"1"}, -1s);
                           return std::string{};
                         }));
  REQUIRE(write("a", "!"));
  REQUIRE(got(names.send<diary>("a", append{"3"}, -1s)));
  CHECK(write("a", "") == "!123");
  CHECK(got(boxes.query(mailboxes::describe_name{"diary", "a"})).value().timers.size() == 1);
  REQUIRE(got(names.request<diary>("a", forget{})));
  CHECK(got(boxes.query(mailboxes::list_names{})).value().items.empty());
}

TEST_CASE_FIXTURE(hosting, "a message that runs again later keeps its id and its place") {
  std::set<mail::message_number> ids;
  const auto part = host(first, diaries([&ids](self_ptr, const named<diary>& me) -> answer {
                           ids.insert(me.message_id());
                           if (me.tries() < 4)
                             return me.retry_later(0s);
                           if (me.tries() == 4)
                             static_cast<void>(me.retry_later(0s));
                           return std::string{me.age() >= 400ms ? "old" : "young"};
                         }));
  auto slow = names.request<diary>("a", append{"!"});
  CHECK(write("a", ".") == "!.");
  CHECK(got(std::move(slow)) == "old");
  CHECK(specials == 5);
  CHECK(ids.size() == 1);
}

TEST_CASE_FIXTURE(hosting, "an erased name begins anew, although its actor was running") {
  const auto part = host(first, diaries());
  REQUIRE(write("a", "1"));
  CHECK(got(boxes.submit(mailboxes::erase_names{"diary", "a"})).value().states == 1);
  CHECK(write("a", "2") == "2");
}

TEST_CASE_FIXTURE(hosting, "the names of a crashed node move long before the end of its lease") {
  const auto others = add_voters();
  SUBCASE("it follows") {}
  SUBCASE("it leads") {
    REQUIRE(got(first.transfer_leadership(others[0].id())));
  }
  const auto dying = host(others[0], diaries());
  REQUIRE(write("a", "1"));
  const auto staying = host(others[1], diaries());
  REQUIRE(eventually([&, name = 0]() mutable {
    return write(std::to_string(++name), "") && staying.actors() > 0;
  }));
  testing::crash(others[0]);
  REQUIRE(eventually([&] { return usage().hosts == 1 && dying.actors() == 0; }));
  CHECK(write("a", "2") == "12");
}

TEST_CASE_FIXTURE(hosting, "a suspect message can wait for another suspect message") {
  auto chained = names.request<diary>("a", append{"!"});
  REQUIRE(got(names.send<diary>("b", append{"1"})));
  REQUIRE(got(boxes.submit(mail::join{{1}, 1ms})));
  REQUIRE(eventually([&] { return usage().hosts == 0; }));
  const auto part = host(first, diaries(asking("b")), {.handle_limit = 10min});
  CHECK(got(std::move(chained)) == "!1asked");
}

TEST_CASE_FIXTURE(hosting, "an actor that is stuck in await is replaced, and its host stays") {
  const caf::scoped_actor silent{system};
  const auto stall = [to = caf::actor_cast<caf::actor>(silent)](self_ptr self) {
    ask(self, to, caf::infinite, forget{}).await([] {}, [](caf::error&) {});
  };
  std::function<void()> begin_to_wait;
  const auto show_token = [&](self_ptr self, const named<diary>& me) -> answer {
    begin_to_wait = [=, in = run_in(self)] { in([=] { stall(self); }); };
    return std::to_string(me.token().value);
  };
  const auto part = host(first, diaries(show_token), {.handle_limit = 2s});
  const auto token = write("a", "!").value();
  begin_to_wait();
  CHECK(write("a", "!") == token);
}

/// The archive has the directory of a killed node of release 0.4.0, with the lease of a host. Two
/// names have a state, two waiting and two delayed messages, and a message that is set aside. The
/// data of one name is in the snapshot, and that of the other name in the log.
struct updating : test_support::scratch, hosting {
  template <class M> node<M> start_old_cluster() {
    const auto archive = std::filesystem::path{__FILE__}.parent_path() / "fourth_release.tar.gz";
    const auto directory = make("old");
    test_support::logged_process tar{{"tar", "-C", directory, "-xzf", archive.string()},
                                     path("tar.log")};
    REQUIRE(eventually([&] { return tar.status().has_value(); }));
    auto old = spawn_node<M>(system, {.name = "old", .directory = directory, .log = {}}).value();
    REQUIRE(old.wait_until([](const node_status& is) { return is.ready; }, patience));
    return old;
  }
};

TEST_CASE_FIXTURE(updating,
                  "a host keeps its service ready during the update that adds its member") {
  const auto old = start_old_cluster<extended>();
  const auto part = spawn_host(system, old.member<added>(), {diaries()}, {.log = {}}).value();
  CHECK(eventually([&] { return old.body().guests->obstacle().empty(); }));
  CHECK(old.status().machine_version == 1);
}

TEST_CASE_FIXTURE(updating,
                  "a cluster of the fourth release keeps its states and messages in an update") {
  const auto old = start_old_cluster<mailboxes>();
  CHECK(old.status().protocol_version == protocol_oldest);
  boxes = old;
  names = named_client{system, old};
  const auto remind = diaries([](self_ptr, const named<diary>& me) -> answer {
    me.set_timer("bell", append{"ring"}, 0s);
    return std::string{};
  });
  const auto part = spawn_host(system, old, {remind}, {.lease = 10min, .log = {}}).value();
  REQUIRE(eventually([&] { return usage().delayed == 2; }));
  const auto aside = got(old.query(mailboxes::list_aside{})).value();
  for (const auto& one : aside.items)
    CHECK(got(old.submit(mailboxes::revive{one.id})).value());
  for (const auto* name : {"snapshot", "log"}) {
    CHECK(write(name, "!"));
    CHECK(write(name, "") == "state first second timer aside !ring");
    CHECK(got(old.submit(mailboxes::erase_names{"diary", name})).value().messages == 1);
  }
  part.stop().wait();
  old.stop().wait();
}

TEST_CASE_FIXTURE(hosting, "an error consumes its message, and discards the changes and letters") {
  const auto part = host(
      first, diaries([this](self_ptr self, const named<diary>& me) -> answer {
        me.send("b", append{"lost"});
        if (specials == 1)
          refuse("not today");
        if (specials == 2)
          return as_caf_error({errc::outcome_unknown, "not today"});
        auto later = self->make_response_promise<std::string>();
        run_in(self)([later]() mutable { later.deliver(as_caf_error({errc::busy, "not today"})); });
        return later;
      }));
  for (const auto* text : {"1", "11", "111"}) {
    CHECK(fails_with(write("a", "!"), errc::rejected, "not today"));
    CHECK(write("a", "1") == text);
  }
  CHECK(specials == 3);
  CHECK(starts == 1);
  CHECK(write("b", "") == "");
  REQUIRE(got(names.send<diary>("a", append{"!"})));
  CHECK(write("a", "") == "111");
  CHECK(std::get<double>(part.metrics().at(1).samples.at(0).value) == 1);
}

TEST_CASE_FIXTURE(hosting, "a message that fails three times is set aside, and can be revived") {
  const auto fail_somehow = [this](self_ptr self, const named<diary>&) -> answer {
    if (specials == 3)
      throw std::runtime_error{"broken"};
    if (specials == 2)
      self->quit();
    return self->make_response_promise<std::string>();
  };
  const auto part = host(first, diaries(fail_somehow, {.pauses = {10ms}}), {.handle_limit = 2s});
  auto bad = names.request<diary>("a", append{"!"});
  CHECK(write("a", "1") == "1");
  CHECK(fails_with(got(std::move(bad)), errc::outcome_unknown, "diary/a is set aside"));
  CHECK(specials == 3);
  is_mended = true;
  revive_only_message();
  CHECK(write("a", "2") == "1!2");
}

TEST_CASE_FIXTURE(hosting, "a state beyond a limit gives an error, and loses nothing") {
  const auto part = host(first, diaries());
  const std::string large(40'000, 'x');
  CHECK(fails_with(write("a", large + large), errc::too_large, "message_bytes_max"));
  REQUIRE(got(boxes.submit(mailboxes::set_limits{{.message_bytes_max = 9 << 20}})));
  REQUIRE(write("a", large));
  CHECK(fails_with(write("a", large), errc::outcome_unknown, "state_bytes_max"));
  REQUIRE(got(boxes.submit(mailboxes::set_limits{{9 << 20, 9 << 20}})));
  revive_only_message();
  CHECK(write("a", "").value().size() == 80'000);

  auto before = names.request<diary>("b", append{"1"});
  auto huge = names.request<diary>("b", append{std::string(2 << 20, 'x')});
  CHECK(fails_with(write("b", std::string(600'000, 'x')), errc::outcome_unknown, "is set aside"));
  CHECK(fails_with(got(std::move(huge)), errc::too_large, "command_bytes_max"));
  CHECK(got(std::move(before)) == "1");
  CHECK(write("b", "2") == "12");
}

TEST_CASE_FIXTURE(hosting, "idle actors stop, and a name that is always on starts by itself") {
  std::promise<caf::actor> found;
  const auto show = [&found](self_ptr self, const named<diary>& me) -> answer {
    found.set_value(caf::actor_cast<caf::actor>(self));
    return std::string{me.is_held() ? "held" : ""};
  };
  const auto part = host(first, diaries(show, {.always_on = {"on"}}), {.idle_limit = 1ms});
  REQUIRE(eventually([&] { return starts == 1; }));
  for (const auto* text : {"1", "11"}) {
    CHECK(write("a", "1") == text);
    REQUIRE(eventually([&] { return part.actors() == 1; }));
  }
  CHECK(starts == 3);
  CHECK(write("on", "!") == "held");
  understudy::kill(got(found.get_future()));
  REQUIRE(eventually([&] { return starts > 3; }));
}

TEST_CASE_FIXTURE(hosting, "a host serves more names than active_max") {
  const auto part = host(first, diaries(), {.active_max = 3});
  for (int i = 0; i < 50; ++i)
    static_cast<void>(names.send<diary>(std::to_string(i), append{"1"}));
  REQUIRE(eventually([&] { return usage().states == 50 && part.actors() <= 3; }));
}

TEST_CASE_FIXTURE(hosting, "actors spread over the hosts, and move before their node leaves") {
  const auto others = add_voters();
  const auto count
      = diaries([](self_ptr, const named<diary>& me) -> answer { return me.state().text; });
  const auto staying = host(first, count);
  const auto leaving = host(others[0], count);
  std::vector<std::future<expected<std::string>>> results;
  const auto send_round = [&] {
    for (int i = 0; i < 20; ++i)
      results.push_back(names.request<diary>(std::to_string(i), append{"!"}));
  };
  REQUIRE(eventually([&] {
    send_round();
    results.back().wait();
    return staying.actors() > 0 && leaving.actors() > 0;
  }));
  for (int i = 0; i < 5; ++i)
    send_round();
  CHECK(got(others[0].leave()));
  CHECK(leaving.ended().get());
  for (std::size_t i = 0; i < results.size(); ++i)
    CHECK(got(std::move(results[i])).value().size() == i / 20 + 1);
  CHECK(specials == results.size()); // no handler ran twice
}

TEST_CASE_FIXTURE(hosting, "a handler that outlasts stop_limit runs again at the next host") {
  const auto hang = diaries(
      [](self_ptr, const named<diary>&) -> answer { return caf::delegated<std::string>{}; });
  auto result = names.request<diary>("a", append{"!"});
  for (int moves = 1; moves <= 4; ++moves) { // more than its attempts
    const auto part = host(first, hang, {.stop_limit = 1ms});
    REQUIRE(eventually([&] { return specials == moves; }));
    CHECK(part.stop().get());
  }
  is_mended = true;
  const auto last = host(first, hang);
  CHECK(got(std::move(result)) == "!");
}

TEST_CASE_FIXTURE(hosting, "a host whose threads are blocked leaves, and returns with them") {
  const auto part = host(first, diaries(), {.handle_limit = 200ms});
  std::promise<void> release;
  const auto released = release.get_future().share();
  for (unsigned i = 0; i < 4 * std::max(4U, std::thread::hardware_concurrency()); ++i)
    system.spawn([released] { released.wait(); });
  auto result = names.request<diary>("a", append{"1"});
  REQUIRE(eventually([&] { return usage().hosts == 0; }));
  release.set_value();
  CHECK(got(std::move(result)) == "1");
}

TEST_CASE_FIXTURE(hosting, "a command sends all its messages or none") {
  const auto part = host(first, diaries());
  CHECK(fails_with(got(first.submit(office::tell_both{"0", std::string(70'000, 'x')})),
                   errc::rejected, "message_bytes_max"));
  CHECK(got(first.submit(office::tell_both{"1", "2"})));
  CHECK(write("a", "") == "1");
  CHECK(write("b", "") == "2");
}

TEST_CASE_FIXTURE(hosting, "new messages and fields wait until all hosts know them") {
  const auto serve = [](self_ptr, const named<signed_diary>& me) {
    const auto on_append = [me](const append&) { return std::to_string(++me.state().signatures); };
    const auto on_sign = [me](sign) { me.state().signatures += me.version() == 2 ? 10 : 0; };
    return me.behavior(on_append, on_sign, [](forget) {});
  };
  const auto old = host(first, diaries());
  REQUIRE(write("a", "old"));
  const auto updated = host(first, kind<signed_diary>(serve));
  CHECK(fails_with(got(names.request<signed_diary>("a", sign{})), errc::version_not_in_use,
                   "raise_version"));
  CHECK(
      fails_with(got(boxes.submit(mailboxes::raise_version{2})), errc::rejected, "only version 1"));
  REQUIRE(old.stop().get());
  CHECK(fails_with(write("a", ""), errc::outcome_unknown, "the state needs version 2"));
  CHECK(eventually([&] {
    return first.status().update_steps
           == std::vector<std::string>{"raise-kinds 2 --member entities"};
  }));

  REQUIRE(got(boxes.submit(mailboxes::raise_version{2})));
  revive_only_message();
  CHECK(got(names.request<signed_diary>("a", sign{})));
  CHECK(got(names.state<signed_diary>("a")).value().signatures == 11);
  CHECK(text_of("a") == "old");

  auto& service = *first.body().guests;
  CHECK(service.obstacle() == "");
  service.set_log([this](std::string_view, std::string_view) { ++specials; });
  const auto rolled_back = spawn_host(system, boxes, {diaries()}).value();
  CHECK(eventually([&] {
    return service.obstacle().find("version 2 is in use") != std::string::npos && specials > 0;
  }));
  rolled_back.stop().wait();
  CHECK(eventually([&] { return service.obstacle().empty(); }));
}

TEST_CASE_FIXTURE(hosting, "a request without a host ends at its timeout, or with its node") {
  const named_client hasty{system, boxes, 200ms};
  CHECK(
      fails_with(got(hasty.request<diary>("a", forget{})), errc::outcome_unknown, "may still run"));
  auto open = names.request<diary>("a", forget{});
  REQUIRE(got(names.send<diary>("a", forget{})));
  first.stop().wait();
  CHECK(fails_with(got(std::move(open)), errc::outcome_unknown, "cannot be read"));
  CHECK(fails_with(write("a", ""), errc::stopped, ""));
}

TEST_CASE_FIXTURE(hosting, "a host with invalid options does not start") {
  CHECK(
      fails_with(spawn_host(system, boxes, {diaries(), diaries()}), errc::invalid_option, "diary"));
  CHECK(fails_with(spawn_host(system, boxes, {diaries()}, {.active_max = 0}), errc::invalid_option,
                   "active_max"));
  CHECK(fails_with(spawn_host(system, boxes, {diaries({}, {.attempts = 0})}), errc::invalid_option,
                   "kind diary: attempts"));
  CHECK(fails_with(spawn_host(system, boxes, {}), errc::invalid_option, "kinds"));
}

} // namespace named_test
