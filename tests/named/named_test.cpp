// SPDX-License-Identifier: BSL-1.0
#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>

#include <doctest/doctest.h>

#include "coordination/support/small_cluster.hpp"
#include "support/detached_task.hpp"
#include "support/eventually.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <future>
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

struct unhosted : diary {
  static constexpr std::string_view kind_name = "unhosted";
};

struct entities : as_member<1, mailboxes> {};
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

} // namespace named_test

UNDERSTUDY_MESSAGES_OF(named_test_messages, named_test::office, named_test::signed_diary)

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

  /// Replies with the result of a request to `name`.
  special_handler asking(const std::string& name) {
    return [to = names.actor<diary>(name)](self_ptr self, const named<diary>& me) -> answer {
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
  CHECK(fails_with(write("b", "!"), errc::rejected, "diary/b would wait for itself"));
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
}

TEST_CASE_FIXTURE(hosting, "a message that fails three times is set aside, and can be revived") {
  const auto fail_somehow = [this](self_ptr self, const named<diary>&) -> answer {
    if (specials == 3)
      throw std::runtime_error{"broken"};
    if (specials == 2)
      self->quit();
    return self->make_response_promise<std::string>();
  };
  const auto part = host(first, diaries(fail_somehow), {.handle_limit = 2s});
  auto bad = names.request<diary>("a", append{"!"});
  CHECK(write("a", "1") == "1");
  CHECK(fails_with(got(std::move(bad)), errc::outcome_unknown, "diary/a is set aside"));
  CHECK(specials == 3);
  is_mended = true;
  revive_only_message();
  CHECK(write("a", "2") == "1!2");
  CHECK(fails_with(got(names.request<unhosted>("a", forget{})), errc::outcome_unknown,
                   "does not have this kind"));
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
    return me.behavior(on_append, [me](sign) { me.state().signatures += 10; }, [](forget) {});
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

  REQUIRE(got(boxes.submit(mailboxes::raise_version{2})));
  revive_only_message();
  CHECK(got(names.request<signed_diary>("a", sign{})));
  CHECK(got(names.state<signed_diary>("a")).value().signatures == 11);
  CHECK(text_of("a") == "old");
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
  CHECK(fails_with(spawn_host(system, boxes, {diaries(), {"newer", 2}}), errc::invalid_option,
                   "same machine_version"));
  CHECK(fails_with(spawn_host(system, boxes, {}), errc::invalid_option, "kinds"));
}

} // namespace named_test
