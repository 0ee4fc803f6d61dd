// SPDX-License-Identifier: BSL-1.0
//
// A table: each place where our actors meet those of the application is a row, and each habit of an
// actor is a column. A new place adds a test that calls `crowd_for`, or a row to `all_targets`.

#include <understudy/coordination/lock_client.hpp>
#include <understudy/coordination/queue_client.hpp>
#include <understudy/coordination/singleton.hpp>
#include <understudy/coordination/topic_client.hpp>
#include <understudy/named.hpp>
#include <understudy/parts.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/understudy.hpp>

#include <caf/io/all.hpp>
#if UNDERSTUDY_CAF_1
#include <caf/mail_cache.hpp>
#endif
#include <doctest/doctest.h>

#include "support/eventually.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace careless_actors_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using test_support::eventually;

/// The columns for an actor that receives a message.
enum class habit : std::uint8_t {
  behaves,
  lacks_handler,
  becomes,
  skips,
  returns_value,
  returns_error,
  throws,
  quits,
  never_fulfills,
  delegates,
  passes_on_error, ///< returns the error that CAF also uses for a returned value
  loses_helper,    ///< returns the error that CAF also uses for the end of the actor
  is_remote,
};
using enum habit;

struct clerk {
  static constexpr std::string_view kind_name = "clerk";
  struct serve {
    using reply = int;
    habit how = behaves;
  };
  using messages = commands<serve>;
  int served = 0;
};

struct marks : as_member<1, counters<>, 2> {};
struct doors : as_member<2, locks<>, 2> {};
struct jobs : as_member<3, queue<>, 3> {};
struct clerks : as_member<4, mailboxes, 5> {};
struct news : as_member<5, topics<>> {};
struct site : combined<site, marks, doors, jobs, clerks, news> {
  struct tick {
    using reply = int;
  };
  using commands = understudy::commands<tick>;
  static int apply(const tick&, transaction&) { return 1; }
};

} // namespace careless_actors_test

UNDERSTUDY_MESSAGES_OF(careless_messages, careless_actors_test::site, careless_actors_test::clerk)

namespace careless_actors_test {
namespace {

constexpr std::chrono::seconds patience{120};

/// What one actor has seen.
struct record {
  std::atomic<int> messages = 0;
  std::atomic<errc> ended = errc::none; ///< of a last batch
};

/// Returns `own`, and makes `self` keep all other messages for later.
caf::behavior skipping(caf::event_based_actor* self, const caf::message_handler& own) {
#if UNDERSTUDY_CAF_1
  const auto kept = std::make_shared<caf::mail_cache>(self, 1'000);
  return own.or_else([kept](const caf::message& what) { kept->stash(what); });
#else
  self->set_default_handler(caf::skip);
  return own;
#endif
}

/// Passes the current message to an actor that replies.
template <class Message> auto delegate_it(caf::event_based_actor* self, const Message& what) {
  const auto helper = self->spawn([]() -> caf::behavior { return {[](const Message&) {}}; });
#if UNDERSTUDY_CAF_1
  return self->mail(what).delegate(helper);
#else
  return self->delegate(helper, what);
#endif
}

template <class Message>
caf::behavior receive_as(caf::event_based_actor* self, habit how, std::shared_ptr<record> seen) {
  const auto note = [seen](const Message& what) {
    if constexpr (requires { what.ended.code; })
      seen->ended = what.ended.code;
    ++seen->messages;
  };
  const caf::message_handler other{[](double) {}, [](const caf::error&) {}};
  switch (how) {
  case skips:
    return skipping(self, other);
  case lacks_handler:
    return other;
  case returns_value:
    return {[=](const Message& what) { return note(what), 7; }};
  case returns_error:
  case passes_on_error:
  case loses_helper:
    return {[=](const Message& what) {
      note(what);
      return caf::make_error(how == passes_on_error ? caf::sec::unexpected_response
                             : how == loses_helper  ? caf::sec::request_receiver_down
                                                    : caf::sec::bad_function_call);
    }};
  case never_fulfills:
    return {
        [=, kept = std::make_shared<std::vector<caf::response_promise>>()](const Message& what) {
          note(what);
          return kept->emplace_back(self->make_response_promise());
        }};
  case delegates:
    return {[=](const Message& what) { return note(what), delegate_it(self, what); }};
  default:
    return {[=](const Message& what) {
      note(what);
      if (how == becomes)
        self->become(caf::behavior{other});
      else if (how == throws)
        throw std::runtime_error{"a careless actor throws, as its test demands"};
      else if (how == quits)
        self->quit();
    }};
  }
}

/// One actor for each habit. They end with this object.
struct crowd {
  struct person {
    caf::actor actor;
    std::shared_ptr<record> seen;
  };

  crowd() = default;
  crowd(const crowd&) = delete;
  crowd& operator=(const crowd&) = delete;
  ~crowd() {
    for (const auto& one : to_end)
      understudy::detail::kill_urgently(forget_type(one));
  }

  void await(int count, std::initializer_list<habit> of) const {
    for (const auto how : of) {
      CAPTURE(static_cast<int>(how));
      CHECK(eventually([&] { return people.at(how).seen->messages >= count; }));
    }
  }

  std::map<habit, person> people;
  std::vector<caf::actor> to_end;
};

struct table {
  table() = default;
  table(const table&) = delete;
  table& operator=(const table&) = delete;

  /// In each cell the node continues, and no warning occurs twice.
  ~table() {
    CHECK(at.submit(site::tick{}, patience).get() == 1);
    CHECK(at.status().trouble.code == errc::none);
    at.stop().wait();
    std::erase_if(*lines, [](const std::string& one) { return one.find("actor ") == one.npos; });
    std::ranges::sort(*lines);
    CHECK(std::ranges::adjacent_find(*lines) == lines->end());
  }

  [[nodiscard]] log_sink log() const {
    return [all = lines, lock = mutex](std::string_view line) {
      const std::lock_guard one_at_a_time{*lock};
      all->emplace_back(line);
    };
  }

  node<site> add_node(node_options options) {
    options.log = log();
    auto added = spawn_node<site>(system, std::move(options)).value();
    added.wait_until([](const node_status& is) { return is.ready; }, patience).value();
    return added;
  }

  /// Returns the number of warnings that name `who`, and contain `text`.
  [[nodiscard]] auto warnings(const caf::actor& who, std::string_view text = "") const {
    const std::lock_guard lock{*mutex};
    return std::ranges::count_if(*lines, [&](const std::string& one) {
      return one.find("actor " + std::to_string(who.id()) + " (") != one.npos
             && one.find(text) != one.npos;
    });
  }

  void await_warnings(const crowd& all, std::string_view text,
                      std::initializer_list<habit> of) const {
    for (const auto how : of) {
      CAPTURE(static_cast<int>(how));
      CHECK(eventually([&] { return warnings(all.people.at(how).actor, text) == 1; }));
    }
  }

  /// Returns the handle of an actor as another process has it.
  static caf::actor from_afar(const caf::actor& who, caf::actor_system& in) {
    const auto port = who->home_system().middleman().publish(who, 0, "127.0.0.1");
    REQUIRE(port);
    const auto proxy = in.middleman().remote_actor("127.0.0.1", *port);
    REQUIRE(proxy);
    return *proxy;
  }

  template <class Message> std::unique_ptr<crowd> crowd_for() {
    auto all = std::make_unique<crowd>();
    for (const auto how :
         {behaves, lacks_handler, becomes, skips, returns_value, returns_error, throws, quits,
          never_fulfills, delegates, passes_on_error, loses_helper, is_remote}) {
      const auto seen = std::make_shared<record>();
      const auto actor = (how == is_remote ? abroad : system).spawn(receive_as<Message>, how, seen);
      all->to_end.push_back(actor);
      all->people[how] = {how == is_remote ? from_afar(actor, system) : actor, seen};
    }
    return all;
  }

  networked_config own_config;
  networked_config other_config;
  caf::actor_system system{own_config};
  caf::actor_system abroad{other_config};
  std::shared_ptr<std::mutex> mutex = std::make_shared<std::mutex>();
  std::shared_ptr<std::vector<std::string>> lines = std::make_shared<std::vector<std::string>>();
  node<site> at = add_node({.name = "a", .found = true});
};

/// An actor of ours that takes requests, with a valid request.
struct target {
  std::string name;
  caf::actor actor;
  std::function<caf::message()> request;
  bool warns = true; ///< false: it has another log, or its replies have no sender
};

/// Sends a request, and returns true if its reply is not an error.
bool serves(caf::actor_system& system, const target& one) {
  const caf::scoped_actor self{system};
  bool has_replied = false;
  ask(self, one.actor, patience, one.request())
      .receive([&] { has_replied = true; },
               [&](const caf::error& why) { has_replied = why == caf::sec::unexpected_response; });
  return has_replied;
}

caf::behavior serve_as_told(caf::event_based_actor* self, const named<clerk>& me) {
  const auto kept = std::make_shared<caf::response_promise>();
  return me.behavior([=](const clerk::serve& what) -> caf::result<int> {
    const caf::message_handler other{[](double) {}};
    if (what.how == becomes || what.how == skips)
      self->become(what.how == skips ? skipping(self, other) : caf::behavior{other});
    if (what.how == throws)
      throw std::runtime_error{"a careless actor throws, as its test demands"};
    if (what.how == quits)
      self->quit();
    if (what.how == returns_error)
      return caf::make_error(caf::sec::bad_function_call);
    if (what.how == never_fulfills)
      return *kept = self->make_response_promise();
    if (what.how == delegates) {
      const auto helper = self->spawn([]() -> caf::behavior { return {[](int n) { return n; }}; });
      self->make_response_promise().delegate(helper, 7);
      return caf::delegated<int>{};
    }
    return ++me.state().served;
  });
}

struct service_table : table {
  named_host host = spawn_host(system, at.member<clerks>(),
                               {kind<clerk>(serve_as_told, {.attempts = 2, .pauses = {10ms}})},
                               {.handle_limit = 2s, .log = [](std::string_view) {}})
                        .value();
  named_client names{system, at.member<clerks>()};
  cluster_client<site> client = spawn_client<site>(system, {at}).value();

  std::vector<target> all_targets() {
    const auto untyped = [](const auto& handle) { return caf::actor_cast<caf::actor>(handle); };
    const auto tick = [] { return caf::make_message(site::tick{}); };
    const auto new_door = [count = std::make_shared<int>()] {
      return caf::make_message(lock_request<>{.key = std::to_string(++*count)});
    };
    const auto new_job = [this] {
      REQUIRE(at.member<jobs>().submit(queue<>::push{"mails", "hello"}, patience).get());
      return caf::make_message(work_request<>{.keys = {"mails"}});
    };
    return {{"a node", untyped(at.actor()), tick},
            {"a client", untyped(client.actor()), tick, false},
            {"a member", untyped(at.member<marks>().actor()),
             [] { return caf::make_message(counters<>::add{"visits", 1}); }},
            {"locks", untyped(lock_client{system, at.member<doors>()}.spawn_actor()), new_door},
            {"queues", untyped(queue_client{system, at.member<jobs>()}.spawn_actor()), new_job},
            {"a name", untyped(names.actor<clerk>("ann")),
             [] { return caf::make_message(clerk::serve{}); }, false}};
  }
};

/// Sends each of `what` without a request, and treats the replies according to `how`.
caf::behavior send_as(caf::event_based_actor* self, habit how, const caf::actor& to,
                      const std::vector<caf::message>& what, std::shared_ptr<record> seen) {
  for (const auto& one : what)
    post(origin_of(*self), forget_type(to), one);
  const auto react = [=]() -> caf::result<caf::message> {
    ++seen->messages;
    if (how == throws)
      throw std::runtime_error{"a careless actor throws, as its test demands"};
    if (how == quits)
      self->quit();
    if (how == returns_value)
      return caf::make_message(7);
    if (how == returns_error)
      return caf::make_error(caf::sec::bad_function_call);
    return caf::delegated<caf::message>{};
  };
  const caf::message_handler other{[](double) {}};
  if (how == skips)
    return skipping(self, other);
  if (how == lacks_handler)
    return other;
  return other.or_else(understudy::detail::default_handler(*self, react));
}

} // namespace

TEST_CASE_FIXTURE(service_table, "an actor may treat the replies to its plain sends in any way") {
  for (const auto& one : all_targets()) {
    CAPTURE(one.name);
    crowd all;
    for (const auto how :
         {behaves, lacks_handler, skips, returns_value, returns_error, throws, quits}) {
      const auto seen = std::make_shared<record>();
      const std::vector twice{one.request(), one.request()};
      all.people[how] = {system.spawn(send_as, how, one.actor, twice, seen), seen};
      all.to_end.push_back(all.people[how].actor);
    }
    all.await(2, {behaves, returns_value, returns_error});
    all.await(1, {throws, quits});
    if (one.warns)
      await_warnings(all, "", {lacks_handler, returns_value, returns_error});
    CHECK(serves(system, one));
    CHECK(warnings(all.people[behaves].actor) == 0);
  }
}

TEST_CASE_FIXTURE(service_table,
                  "an actor may send anonymously, wrongly, impatiently or from afar") {
  const caf::scoped_actor self{system};
  const caf::scoped_actor stranger{abroad};
  for (const auto& one : all_targets()) {
    CAPTURE(one.name);
    post_from_outside(forget_type(one.actor), one.request());
    post_from_outside(forget_type(one.actor), caf::make_error(caf::sec::bad_function_call));
    ask(self, one.actor, 1ns, one.request()).receive([] {}, [](const caf::error&) {});

    const auto is_refused = [](const caf::scoped_actor& from, const caf::actor& to) {
      caf::error got;
      ask(from, to, patience, 1.5).receive([] {}, [&](caf::error& why) { got = std::move(why); });
      return got != caf::error{} && got != caf::sec::request_timeout;
    };
    CHECK(is_refused(self, one.actor));
    CHECK(is_refused(stranger, from_afar(one.actor, abroad)));
    CHECK(serves(system, one));
    CHECK(system.middleman().unpublish(one.actor, 0));
    if (one.actor != at.actor() && one.actor != client.actor())
      kill(one.actor); // CAF keeps each actor that another process has seen
  }
  CHECK(eventually([&] { return warnings(self, "unexpected message") == 1; }));
}

TEST_CASE_FIXTURE(table, "a subscriber may treat the events in any way") {
  const auto all = crowd_for<node_event>();
  for (const auto& [how, one] : all->people)
    at.subscribe_with_state(one.actor);
  const auto newcomer = add_node({.name = "b", .seeds = {at}}); // causes events
  all->await(2, {behaves, returns_value, returns_error, never_fulfills, delegates});
  await_warnings(*all, "has returned an error", {lacks_handler, becomes, returns_error});
  await_warnings(*all, "another process", {is_remote});
  newcomer.leave().wait();
}

TEST_CASE_FIXTURE(table, "a subscription ignores values, and never ends or stalls in silence") {
  std::vector<std::unique_ptr<crowd>> rows;
  for (const auto& [how, one] : rows.emplace_back(crowd_for<change_batch<site>>())->people)
    at.subscribe_to_changes({}, one.actor);
  for (const auto& [how, one] : rows.emplace_back(crowd_for<topic_batch<>>())->people)
    topic_client{at.member<news>()}.subscribe({.topic = "sport", .from_oldest = true}, one.actor);

  for (int count = 1; count <= 3; ++count) {
    REQUIRE(at.member<news>().submit(topics<>::publish{"sport", "goal"}, patience).get());
    for (const auto& all : rows)
      all->await(count, {behaves, returns_value, delegates});
  }
  for (const auto& all : rows) {
    await_warnings(*all, "has ended",
                   {lacks_handler, returns_error, throws, passes_on_error, loses_helper});
    CHECK(eventually([&] { return all->people[returns_error].seen->ended == errc::rejected; }));
    await_warnings(*all, "delays its subscription", {skips, never_fulfills});
    await_warnings(*all, "another process", {is_remote});
    for (const auto how : {behaves, returns_value, delegates, quits})
      CHECK(warnings(all->people[how].actor) == 0);
  }
  REQUIRE(at.member<news>().submit(topics<>::publish{"sport", "goal"}, patience).get());
  for (const auto& all : rows)
    await_warnings(*all, "has ended", {becomes});
}

TEST_CASE_FIXTURE(table, "a node leaves whatever its actors do before the leave") {
  const auto all = crowd_for<node_leaves>();
  const auto leaver = add_node({.name = "b", .seeds = {at}});
  for (const auto& [how, one] : all->people)
    leaver.before_leave(
        one.actor, how == skips || how == never_fulfills || how == is_remote ? 10ms : patience);
  CHECK(leaver.leave().get().value().how == leave_outcome::left);
  await_warnings(*all, "before the leave",
                 {lacks_handler, skips, returns_error, throws, never_fulfills});
  for (const auto how : {behaves, becomes, returns_value, quits, delegates})
    CHECK(warnings(all->people[how].actor) == 0);
}

TEST_CASE_FIXTURE(table, "an actor may treat the tasks of run_in in any way") {
  const auto all = crowd_for<actor_task>();
  for (const auto& [how, one] : all->people)
    for (int i = 0; i < 2; ++i)
      at.async(run_in(one.actor)).submit(site::tick{}, [](const expected<int>&) {});
  all->await(2, {behaves, returns_value, returns_error, never_fulfills, delegates});
}

TEST_CASE_FIXTURE(table, "a singleton that ends in any way is reported, and runs again") {
  for (const auto how : {throws, quits}) {
    const auto seen = std::make_shared<record>();
    const auto reported = std::make_shared<std::atomic<int>>();
    const auto start = [this, how, seen](const singleton_lease&) {
      const auto actor = system.spawn(receive_as<int>, how, seen);
      post_from_outside(forget_type(actor), 1);
      return actor;
    };
    const singleton_options<> options{.key = "boss",
                                      .pause_min = 1ms,
                                      .pause_max = 1ms,
                                      .log = [reported](std::string_view) { ++*reported; }};
    const auto boss = spawn_singleton<doors>(system, at, options, start).value();
    CHECK(eventually([&] { return seen->messages >= 2 && *reported >= 1; }));
    CHECK(boss.stop().get());
  }
}

TEST_CASE_FIXTURE(service_table, "a named actor may treat a message in any way") {
  const auto request = [&](habit name, habit how) {
    return names.request<clerk>(std::to_string(static_cast<int>(name)), clerk::serve{how});
  };
  std::map<habit, std::future<expected<int>>> replies;
  for (const auto how : {becomes, skips, returns_error, throws, quits, never_fulfills, delegates})
    replies[how] = request(how, how);
  for (auto& [how, reply] : replies) {
    CAPTURE(static_cast<int>(how));
    const auto got = reply.get();
    if (how == returns_error || how == throws || how == never_fulfills)
      CHECK_FALSE(got.error().detail.empty());
    // An actor in another state fails its next message, and then its successor handles that.
    CHECK(request(how, behaves).get());
  }
}

TEST_CASE_FIXTURE(table, "an actor in front of the forwarder stops its node only if it ends") {
  using lists = takes_notices<local_call>;
  const auto all = crowd_for<local_call>();
  for (const auto how : {lacks_handler, becomes, skips, returns_value, returns_error, throws, quits,
                         never_fulfills, delegates}) {
    CAPTURE(static_cast<int>(how));
    const auto gate = all->people[how].actor;
    const auto source = as_actor<lists>(
        [gate](const part_link&) { return caf::actor_cast<component_actor<lists>>(gate); });
    const auto own = add_node({.found = true, .parts = {in_front_of<forwarder>("gate", source)}});
    [[maybe_unused]] auto first = own.submit(site::tick{}, patience);
    auto second = own.submit(site::tick{}, patience);

    const bool waits = how == skips || how == never_fulfills;
    if (waits) {
      all->await(how == skips ? 0 : 1, {how});
      understudy::detail::kill_urgently(forget_type(gate));
    }
    if (waits || how == throws || how == quits) {
      REQUIRE(own.ended().wait_for(patience) == std::future_status::ready);
      CHECK(own.status().trouble.detail.starts_with("the part \"gate\" failed: its actor"));
      continue;
    }
    if (how == lacks_handler || how == becomes || how == returns_error) {
      CHECK(second.get().error().code == errc::outcome_unknown);
      await_warnings(*all, "in its part", {how});
    } else {
      all->await(2, {how});
    }
    own.stop().wait();
    CHECK(own.status().trouble.code == errc::none);
  }
}

TEST_CASE_FIXTURE(table, "an exit message or a link still stops a node") {
  const auto told = add_node({.found = true});
  caf::anon_send_exit(told.actor(), caf::exit_reason::user_shutdown);
  const auto linked = add_node({.found = true});
  system.spawn([to = linked.actor()](caf::event_based_actor* self) {
    self->link_to(to);
    self->quit(caf::make_error(caf::sec::runtime_error));
  });
  for (const auto& one : {told, linked}) {
    REQUIRE(one.ended().wait_for(patience) == std::future_status::ready);
    CHECK(one.status().trouble.code == errc::node_broken);
  }
}

} // namespace careless_actors_test
