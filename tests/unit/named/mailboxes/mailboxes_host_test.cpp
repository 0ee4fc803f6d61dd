// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/named/host/host.hpp>
#include <understudy/storage/remains.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/host_bench.hpp"
#include "unit/named/mailboxes/support/post_office.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace mailboxes_host_test {

using namespace structure_support;
using namespace std::chrono_literals;
using structures::mailboxes;

struct hosting : host_bench {
  /// Starts the host after the death of another host, which has had messages for these names.
  void inherit(int names) {
    apply(mail::join{{2}, 1s});
    for (int i = 0; i < names; ++i)
      apply(mail::letter{"k/" + std::to_string(i)});
    run(1s);
    start_host();
  }

  void return_promise(const std::string& name) { report(name, handler_step::returned); }

  void send(const std::string& name, const std::string& body) {
    sender.add({name, {bytes{body}}}, false, time() + 1h, [this, name](const expected<bytes>& got) {
      sent[name] = got ? errc::none : got.error().code;
    });
  }

  const mail::timed_result crashes{{.how = mail::ending::crashed}};
  std::map<std::string, errc> sent;
};

TEST_CASE_FIXTURE(hosting, "a trial begins once the previous handler has returned, up to 100") {
  inherit(102);
  for (std::size_t i = 0; i < 100; ++i) {
    REQUIRE(actors.size() == i + 1);
    return_promise("k/" + std::to_string(i));
  }
  CHECK(actors.size() == 100);
  end("k/7");
  run();
  CHECK(actors.size() == 101);
}

TEST_CASE_FIXTURE(hosting, "trials that wait for requests keep no other trial from beginning") {
  inherit(250);
  for (std::size_t i = 0; i < 250; ++i) {
    REQUIRE(actors.size() == i + 1);
    actors.at(handled.back())->target = "other/a";
    report(handled.back(), handler_step::waits);
  }
}

TEST_CASE_FIXTURE(hosting, "no trial begins for a pool that is full") {
  inherit(3);
  pool_places = 1;
  report("k/0", handler_step::needs_thread);
  report("k/1", handler_step::needs_thread);
  CHECK(actors.size() == 2);
  pool_places = 1;
  run();
  CHECK(actors.size() == 3);
}

TEST_CASE_FIXTURE(hosting, "a trial waits for the verdict of a trial that has ended") {
  inherit(2);
  delays = [](const command& what) {
    return std::holds_alternative<mail::finish_submitting>(
        decode_command<mailboxes>(what.body).value());
  };
  host->on_step("k/0", actors.at("k/0")->start.number, handler_step::returned, time());
  end("k/0");
  run();
  CHECK_FALSE(runs("k/1"));
  delays = [](const command&) { return false; };
  run();
  CHECK(runs("k/1"));
}

TEST_CASE_FIXTURE(hosting, "after a known end, only a name that is always on waits for the lease") {
  use_version(2);
  apply(mail::introduce{apply(mail::join{{2}, 10s}), {{2}, 2}});
  terms.always_on = {"k/on"};
  start_host();
  apply(mail::report_end{{2}, now.index});
  post("k/a");
  post("k/on");
  CHECK(runs("k/a"));
  CHECK_FALSE(actors.contains("k/on"));
  run(10s);
  CHECK(runs("k/on"));
}

TEST_CASE_FIXTURE(hosting, "a surplus slot serves until none of its handlers runs") {
  std::vector<std::string> names;
  for (int i = 0; names.size() < 2; ++i)
    if (const auto name = "k/" + std::to_string(i); mail::slot_of(name) == 255)
      names.push_back(name);
  start_host();
  post(names[0]);
  const auto other = apply(mail::join{{2}, 1h});
  run();
  run(2s);
  post(names[1]);
  post(names[1]);
  for (const auto& name : names) {
    REQUIRE(runs(name));
    end(name);
    run();
  }
  CHECK(work_in(machine, {other}).first.size() == 1);
}

TEST_CASE_FIXTURE(hosting, "failed attempts have pauses without an actor") {
  start_host();
  post("k/a");
  for (const auto pause : {1s, 5s}) {
    end("k/a", crashes);
    run();
    run(pause - 1ms);
    CHECK(actors.empty());
    run(1ms);
  }
  end("k/a", crashes);
  run();
  CHECK(usage().set_aside == 1);
}

TEST_CASE_FIXTURE(hosting, "an error without a caller is counted, or is a failed attempt") {
  terms.kinds["strict"] = {1, {}, true};
  start_host();
  for (const auto* name : {"k/a", "strict/a"}) {
    apply(mail::send{{9}, 0, 1h, {{{name}, {1}, false}}});
    run();
    end(name, {{.how = mail::ending::refused}});
    run();
  }
  CHECK(records.at(0).outcome == structures::detail::attempt_outcome::refused);
  CHECK(machine.query(mail::list_aside{}).items.at(0).to == "strict/a");
}

TEST_CASE_FIXTURE(hosting, "an idle actor does not outlive the erasure of its state") {
  start_host();
  post("k/a");
  end("k/a", {{.state = mail::payload{}}});
  run();
  const auto before = actors.at("k/a")->start.number;
  apply(mail::erase_names{"k", "a"});
  post("k/a");
  CHECK(actors.at("k/a")->start.number > before);
}

TEST_CASE_FIXTURE(hosting, "a host lets the messages of a missing kind wait, and logs that once") {
  start_host();
  post("other/a");
  post("other/b");
  CHECK(usage().waiting == 2);
  CHECK(warnings == std::vector<std::string>{"it lacks the kind other, so those messages wait"});
}

TEST_CASE_FIXTURE(hosting, "a host leaves only if a new actor gets no thread either") {
  start_host();
  post("k/a");
  end("k/a");
  post("k/a");
  actors.at("k/a")->began.reset();
  has_threads = false;
  run(30s);
  CHECK_FALSE(unfit);
  run(30s);
  CHECK(unfit == unfitness::lacks_threads);
}

TEST_CASE_FIXTURE(hosting, "a host ends only if the state machine of its own node stops") {
  start_host();
  post("k/a");
  end("k/a");
  step();
  calls.back().then(fail(errc::machine_stopped, "of the leader"), time());
  calls.pop_back();
  CHECK_FALSE(host->has_ended());
  host->on_event({.what = node_event::kind::machine_failed});
  CHECK(host->has_ended());
  CHECK(unfit == unfitness::machine_stopped);
}

TEST_CASE_FIXTURE(
    hosting, "a host ends when the indexes jump, because a restore has lost its actors' states") {
  constexpr auto jump = static_cast<std::uint64_t>(recovery_jump_min);
  now.index = {jump};
  start_host();
  for (const auto skipped : {std::uint64_t{1'000'000}, jump}) {
    now.index = now.index + skipped;
    run();
    CHECK(host->has_ended() == (skipped == jump));
  }
}

TEST_CASE_FIXTURE(hosting, "in a batch only the oversized result is set aside") {
  start_host();
  for (const auto* name : {"k/a", "k/b", "k/c"})
    post(name);
  end("k/a");
  end("k/b", {{.reply = bytes{std::string(std::size_t{70} << 20, 'x')}}});
  end("k/c");
  run();
  CHECK(usage().waiting == 0);
  CHECK(usage().set_aside == 1);
  CHECK(oversized == 1);
}

TEST_CASE_FIXTURE(hosting, "in a batch only the oversized messages fail") {
  send("a", "");
  send("b", std::string(std::size_t{9} << 20, 'x'));
  send("c", std::string(std::size_t{70} << 20, 'x'));
  send("d", "");
  run();
  CHECK(sent
        == decltype(sent){
            {"a", errc::none}, {"b", errc::too_large}, {"c", errc::too_large}, {"d", errc::none}});
  CHECK(oversized == 1);
}

TEST_CASE_FIXTURE(hosting, "a sender has several open commands, but a name keeps its order") {
  for (const auto* name : {"k/a", "k/b", "k/a"}) {
    send(name, std::to_string(calls.size()));
    step();
  }
  CHECK(calls.size() == 2);
  next_error = errc::overloaded;
  run();
  run(10ms);
  start_host();
  CHECK(usage().waiting == 3);
  CHECK(actors.at("k/a")->open.value().body.text() == "0");
}

TEST_CASE_FIXTURE(hosting, "a sender gets the answers of a new cluster with a longer log") {
  int answers = 0;
  const auto ask = [&](int names) {
    for (int i = 0; i < names; ++i)
      sender.add({"k/" + std::to_string(i)}, true, time() + 1h,
                 [&](const expected<bytes>& got) { answers += got ? 1 : 0; });
    start_host();
    for (const auto& name : std::exchange(handled, {}))
      end(name);
    run();
  };
  ask(50); // the answers of one entry get numbers far above its index
  REQUIRE(answers == 50);
  calls.clear();
  host.reset();
  machine = {};
  ask(1);
  CHECK(answers == 51);
}

TEST_CASE_FIXTURE(hosting, "a host ends if its query meets a stopped state machine") {
  start_host();
  next_error = errc::machine_stopped;
  post("k/a");
  CHECK(unfit == unfitness::machine_stopped);
}

TEST_CASE_FIXTURE(hosting, "the sender of a message learns of a full disk at once") {
  send("k/a", "");
  next_error = errc::storage_full;
  run();
  CHECK(sent.at("k/a") == errc::storage_full);
}

TEST_CASE_FIXTURE(hosting, "a message behind which a caller waits passes the backlog of its type") {
  terms.queued_max = 8;
  std::string name = "k/39";
  SUBCASE("the host has skipped it") {}
  SUBCASE("it waits in the host") {
    name = "k/5";
  }
  terms.active_max = 1;
  for (int i = 0; i < 40; ++i)
    apply(mail::letter{"k/" + std::to_string(i)});
  start_host();
  sender.add({name}, true, time() + 1h, [](const expected<bytes>&) {});
  for (run(); usage().waiting > 0; run())
    end(handled.back());
  CHECK(handled.size() == 41);
  CHECK(std::ranges::find(handled, name) - handled.begin() <= 2);
}

TEST_CASE_FIXTURE(hosting,
                  "a host whose pool has only abandoned handlers leaves, unless it is alone") {
  start_host();
  post("k/a");
  report("k/a", handler_step::needs_thread);
  run(1min);
  CHECK(warnings.empty());
  is_clogged = true;
  for (int i = 0; i < 5; ++i)
    run(1s);
  run(1s);
  CHECK_FALSE(unfit);
  REQUIRE(warnings.size() == 1);
  CHECK(warnings[0].starts_with("all threads of the kind k are in handlers that have exceeded"));
  apply(mail::join{{2}, 1h});
  run();
  CHECK(unfit == unfitness::pool_clogged);
}

TEST_CASE_FIXTURE(hosting, "a host whose node lags gives up its names, unless it is the last one") {
  const auto serve = [this](std::uint64_t further_lag) {
    for (int i = 0; i < 60 && !unfit; ++i) {
      lag += further_lag;
      post("k/a");
      if (runs("k/a"))
        end("k/a");
      run(500ms);
    }
  };
  start_host();
  serve(1);
  CHECK_FALSE(unfit);
  SUBCASE("it still lags") {
    apply(mail::join{{2}, 1h});
    serve(0);
    CHECK(unfit == unfitness::node_lags);
  }
  SUBCASE("it has caught up") {
    lag = 0;
    run();
    apply(mail::join{{2}, 1h});
    serve(0);
    CHECK_FALSE(unfit);
  }
}

TEST_CASE_FIXTURE(hosting, "a gate that delays one submitted command delays no other result") {
  start_host();
  post("k/a");
  post("k/b");
  gate_error = errc::overloaded;
  gate = [](const command& what) { return what.body.text().find("slow") == std::string::npos; };
  mail::timed_result slow;
  slow.command = bytes{"slow"};
  end("k/a", slow);
  end("k/b");
  for (int i = 0; i < 4; ++i)
    run(1s);
  CHECK(usage().waiting == 1);
  post("k/c");
  end("k/c");
  run(); // during the pause after the last refusal
  CHECK(usage().waiting == 1);
}

/// A host of version 1 has run, and the next host has version 1,000.
struct updating : hosting {
  updating() {
    terms.version = 1'000;
    terms.common_from = 1;
    SUBCASE("on a node") {}
    SUBCASE("on a client") {
      is_on_client = true;
    }
  }

  void end_old_host() { apply(mail::leave{{2}}); }

  /// Returns the version in which the next message runs.
  std::uint32_t next_version() {
    for (const auto before = handled.size(); handled.size() == before;)
      post("k/" + std::to_string(++names));
    return actors.at(handled.back())->version;
  }

  structures::fencing_token old_host = apply(mail::join{{2}, 1h, 1});
  int names = 0;
};

TEST_CASE_FIXTURE(updating, "the message in the entry after a switch runs in the new version") {
  end_old_host();
  start_host();
  CHECK(next_version() == 1);
  for (const auto next : {2U, 700U, 1'000U}) {
    used = next;
    CHECK(next_version() == next);
    CHECK(usage().version == next);
  }
}

TEST_CASE_FIXTURE(updating, "a host that starts after the switch raises the kinds first") {
  end_old_host();
  used = 1'000;
  apply(mail::letter{"k/a"});
  start_host();
  CHECK(actors.at("k/a")->version == 1'000);
}

TEST_CASE_FIXTURE(updating, "no handler begins while the raise is open or has to be repeated") {
  end_old_host();
  start_host();
  used = 2;
  gate_error = errc::no_leader;
  gate = [](const command&) { return false; };
  post("k/a");
  run(1s);
  CHECK(handled.empty());
  gate = [](const command&) { return true; };
  run(1s);
  CHECK(actors.at("k/a")->version == 2);
}

TEST_CASE_FIXTURE(updating, "an older host delays no message, and its end is followed by a raise") {
  start_host();
  const auto slots = work_in(machine, {old_host}).slots;
  apply(mail::hand_over{old_host, {slots.at(mail::slot_of("k/1")).token}, true});
  used = 2;
  CHECK(next_version() == 1);
  const auto before = now.index;
  run(1s);
  CHECK(now.index == before.next()); // only the tick
  end_old_host();
  CHECK(next_version() == 2);
}

TEST_CASE_FIXTURE(updating, "the kinds keep their own count until the first common version") {
  end_old_host();
  terms.common_from = 5;
  start_host();
  used = 4;
  CHECK(next_version() == 1);
  used = 5;
  CHECK(next_version() == 5);
}

TEST_CASE_FIXTURE(hosting, "a host gives no certain error for a turn that is older than its slot") {
  const auto ask = [&](const char* name, std::uint64_t number) {
    apply(mail::send{{8}, 0, 1h, {{{name, {bytes{"more"}}}, {number}, true}}});
  };
  use_version(7);
  apply(mail::join{{2}, 1h});
  ask("k/inherited", 1);
  apply(mail::leave{{2}}); // it has killed the handler at its `stop_limit`
  start_host();
  ask("k/new", 2);
  run();
  for (const auto* name : {"k/inherited", "k/new"})
    end(name, {{.state = {{bytes{std::string(100'000, 'x')}}}}, {}, mail::retry_terms::of_run(1)});
  run();
  const auto answers = machine.query(mail::read_answers{{8}}).answers;
  CHECK(answers.at(0).error == errc::outcome_unknown);
  CHECK(answers.at(1).error == errc::too_large);
}

TEST_CASE_FIXTURE(hosting, "a host loads the entries again that an operator has changed") {
  const auto set = [&](const char* value) {
    mail::set_entries what{{"k", "a", {bytes{"state"}}}};
    what.entries.items = {{"\1seat", value}};
    apply(what);
  };
  start_host();
  set("ann");
  post("k/a");
  end("k/a");
  run();
  set("bob");
  post("k/a");
  CHECK(actors.at("k/a")->start.entries.find("\1seat") == "bob");
}

TEST_CASE_FIXTURE(hosting, "a message of the previous struct never runs on a converted state") {
  terms.version = 2;
  terms.kinds.at("k").structs = {2};
  apply(mail::join{{2}, 1h, 1});
  apply(mail::leave{{2}});
  start_host();
  post("k/a");
  const auto asking = actors.at("k/a")->open.value();
  const mail::send batch{{8}, 0, 1h, {{{"other/b", {bytes{"pay"}}}, {1}, true}}};
  apply(mail::send_journaled{{{batch}, {{asking.of}}}, {mail::request_terms{.version = 1}}});
  apply(mail::raise_version{2});
  apply(mail::set_state{"k", "a", {bytes{"new"}, 2}});
  end("k/a");
  run();
  CHECK(machine.query(mail::list_aside{}).items.at(0).id == asking.id);
}

} // namespace mailboxes_host_test
