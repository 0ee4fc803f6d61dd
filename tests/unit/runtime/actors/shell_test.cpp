// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/node_faults.hpp>
#include <understudy/detail/runtime/actors/node_actors.hpp>
#include <understudy/detail/runtime/actors/shell/links.hpp>
#include <understudy/detail/runtime/actors/shell/shell.hpp>
#include <understudy/detail/runtime/api/node_body.hpp>

#include <doctest/doctest.h>

#include <support/deterministic_system.hpp>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace shell_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

using diary = std::shared_ptr<std::vector<std::string>>;

std::size_t count(const diary& notes, const std::string& line) {
  return static_cast<std::size_t>(std::ranges::count(*notes, line));
}

/// Replaces the raft core. It replies to vote requests, and turns `propose` into `store_write`.
struct toy_core {
  using peer_messages = type_list<request_vote, vote_reply>;
  using notices = type_list<propose, store_written, peer_lost, take_snapshot>;

  diary notes;
  interval period{0};
  std::optional<instant> next = {};
  std::size_t asked = 0;
  member_id asker = {};

  void on(member_id from, request_vote& m, instant, outbox&) {
    if (m.term == term_number{666})
      throw invariant_broken{"the number of the beast"};
    ++asked;
    asker = from;
  }
  void on(member_id from, vote_reply& m, instant, outbox&) {
    notes->push_back("vote of " + std::to_string(from.value) + " in "
                     + std::to_string(m.term.value));
  }
  void on(propose& m, instant now, outbox& out) {
    if (m.what.empty())
      out.tell(store_write{.write = m.batch});
    else
      out.wake(now + 1ms);
  }
  void on(store_written& m, instant, outbox&) {
    notes->push_back("written " + std::to_string(m.write.value));
    if (when_written)
      when_written();
  }
  void on(peer_lost& m, instant, outbox&) {
    notes->push_back("lost " + std::to_string(m.who.value));
  }
  /// Sends a vote request to each of `peers`.
  void on(take_snapshot&, instant, outbox& out) {
    for (const auto to : peers)
      out.send(to, request_vote{.term = {5}});
  }
  void wake(instant now, outbox& out) {
    notes->push_back("woke");
    if (period > interval{0})
      out.wake(now + period);
  }
  void settle(instant now, outbox& out) {
    notes->push_back("settled");
    *settled_at = now;
    if (asked > 0)
      out.send(asker, vote_reply{.term = {std::exchange(asked, 0)}});
  }

  std::vector<member_id> peers = {};
  std::function<void()> when_written = {};
  std::shared_ptr<instant> settled_at = std::make_shared<instant>();
};

struct toy_writer {
  using peer_messages = type_list<>;
  using notices = type_list<store_write>;
  void on(store_write& m, instant, outbox& out) {
    out.tell(store_written{m.write});
    out.tell(node_event{.what = node_event::kind::founded, .index = {m.write.value}});
  }
  void wake(instant, outbox&) {}
  void settle(instant, outbox&) {}
};

/// A component that only fills an entry of `member_actors`.
struct toy_filler {
  using peer_messages = type_list<>;
  using notices = type_list<>;
  void wake(instant, outbox&) {}
  void settle(instant, outbox&) {}
};

/// A node of toy components. Its core and its writer have an actor each, or share one actor.
struct toy_node {
  toy_node(caf::actor_system& system, std::uint64_t id, toy_core core, bool together = false,
           const std::function<void(const any_actor& core)>& before_start = {})
      : shared{std::make_shared<node_context>(member_id{id}, local_links::new_address(id * 4),
                                              std::make_unique<local_links>(system))} {
    node_actors all{system,
                    shared,
                    {.on_event = [seen = events](const node_event& e) { seen->push_back(e); },
                     .log = [lines = log](std::string_view line) { lines->emplace_back(line); }}};
    any_actor first;
    if (together) {
      first = spawn_actor<shell<toy_core, toy_writer>>(system, false, shared, std::move(core),
                                                       toy_writer{});
      all.add_actor<toy_core, toy_writer>(first);
    } else {
      first = spawn_actor<shell<toy_core>>(system, false, shared, std::move(core));
      all.add_actor<toy_core>(first);
      all.add_actor<toy_writer>(
          spawn_actor<shell<toy_writer>>(system, false, shared, toy_writer{}));
    }
    const auto other = spawn_actor<shell<toy_filler>>(system, false, shared, toy_filler{});
    all.add_actor<toy_filler>(other);
    local_links::publish(system, shared->address, {first, other, other, other});
    body_ = std::make_unique<node_body>(shared, all, system, member_handles{});
    if (before_start)
      before_start(first);
    all.connect_and_start({});
  }

  [[nodiscard]] const node_body& body() const { return *body_; }
  [[nodiscard]] any_actor core() const { return body_->actors.front(); }
  [[nodiscard]] bool over() const { return body_->over.wait_for(0s) == std::future_status::ready; }

  std::shared_ptr<node_context> shared;
  std::shared_ptr<std::vector<node_event>> events = std::make_shared<std::vector<node_event>>();
  std::shared_ptr<std::vector<std::string>> log = std::make_shared<std::vector<std::string>>();

private:
  std::unique_ptr<node_body> body_;
};

template <class Handle, class Message>
concept takes = requires(Handle to) { post_from_outside(to, Message{}); };

struct fixture : test_support::deterministic_system {
  /// Stops a node and checks that all its actors have ended.
  void end(const toy_node& node) {
    node.body().stop(false);
    run();
    CHECK(node.over());
  }

  diary notes = std::make_shared<std::vector<std::string>>();
};

} // namespace

TEST_CASE("a handle takes the control messages of its own actor, and no others") {
  static_assert(takes<core_handle, core_control> && !takes<core_handle, monitor_control>);
  static_assert(takes<monitor_handle, monitor_control> && !takes<monitor_handle, core_control>);
  static_assert(takes<forwarder_handle, forwarder_control>);
  static_assert(takes<puller_handle, from_peer> && !takes<puller_handle, forwarder_control>);
  static_assert(!takes<core_handle, supervisor_control>);
}

TEST_CASE_FIXTURE(fixture, "messages that arrive together are settled together") {
  toy_node node{system, 1, {notes}};
  toy_node asker{system, 2, {std::make_shared<std::vector<std::string>>()}};
  run();
  notes->clear();
  for (int i = 0; i < 100; ++i)
    post_from_outside(node.core(), from_peer{{2}, request_vote{.term = {5}}});
  run();
  CHECK(count(notes, "settled") == 1);
  post_from_outside(node.core(), from_peer{{2}, request_vote{.term = {5}}});
  run();
  CHECK(count(notes, "settled") == 2);
  end(node);
  end(asker);
}

TEST_CASE_FIXTURE(fixture, "components receive nothing before their node has started them") {
  const auto early = [&](const any_actor& core) {
    post_from_outside(core, from_peer{{2}, vote_reply{.term = {5}}});
    post_from_outside(core, from_sibling{propose{.batch = generation{3}}});
    post_from_outside(core, shell_control{begin_work{}}); // as from a part's `nudge`
    run();
    CHECK(notes->empty());
  };
  toy_node node{system, 1, {notes}, false, early};
  run();
  CHECK(notes->front() == "woke");
  CHECK(count(notes, "written 3") == 1);
  CHECK(count(notes, "vote of 2 in 5") == 0);
  end(node);
}

TEST_CASE_FIXTURE(fixture, "an actor that is stopped before its start takes its notices first") {
  const auto early = [&](const any_actor& core) {
    post_from_outside(core, shell_control{connect_siblings{std::make_shared<actor_table>()}});
    post_from_outside(core, from_sibling{peer_lost{{7}}});
    post_from_outside(core, shell_control{close_front{}});
    post_from_outside(core, shell_control{finish_work{}});
    run();
    CHECK(count(notes, "lost 7") == 1);
  };
  const toy_node node{system, 1, {notes}, false, early};
  end(node);
}

TEST_CASE_FIXTURE(fixture, "C3: a batch that a pause interrupts ends at the time after the pause") {
  const auto settled_at = std::make_shared<instant>();
  toy_node node{
      system, 1, {.notes = notes, .when_written = [this] { pause(1s); }, .settled_at = settled_at}};
  run();
  const auto begun = system.clock().now();
  post_from_outside(node.core(), from_sibling{store_written{{1}}});
  post_from_outside(node.core(), from_sibling{store_written{{2}}});
  run();
  CHECK(*settled_at == begun + 2s);
  end(node);
}

TEST_CASE_FIXTURE(fixture, "a letter is answered at the actor it came from, roster or not") {
  const diary heard = std::make_shared<std::vector<std::string>>();
  toy_node one{system, 1, {notes}};
  toy_node two{system, 2, {.notes = heard, .peers = {{1}}}};
  static_cast<void>(two.shared->peers.add_seed({1}, one.shared->address));
  run();
  post_from_outside(two.core(), from_sibling{take_snapshot{}});
  run();
  CHECK(count(heard, "vote of 1 in 1") == 1);
  CHECK(one.shared->peers.find({2}, actor_kind::core) == two.core());
  end(two);
  // Node 1 knows its guest only from the letter, and still detects that the guest has ended.
  CHECK(count(notes, "lost 2") == 1);
  CHECK(one.shared->peers.find({2}, actor_kind::core) == nullptr);
  end(one);
}

TEST_CASE_FIXTURE(fixture, "notices reach components in other actors and in the same actor") {
  for (const bool together : {false, true}) {
    CAPTURE(together);
    notes->clear();
    toy_node node{system, 1, {notes}, together};
    run();
    post_from_outside(node.core(), from_sibling{propose{.batch = generation{3}}});
    run();
    CHECK(count(notes, "written 3") == 1);
    REQUIRE(node.events->size() == 1);
    CHECK(node.events->front().index == log_index{3});
    end(node);
  }
}

TEST_CASE_FIXTURE(fixture,
                  "a component is woken once at the beginning, and when it has asked for it") {
  toy_node node{system, 1, {.notes = notes, .period = 20ms}};
  run();
  CHECK(count(notes, "woke") == 1);
  pass(19ms);
  CHECK(count(notes, "woke") == 1);
  pass(1ms);
  CHECK(count(notes, "woke") == 2);
  pass(200ms);
  CHECK(count(notes, "woke") == 12);

  // An earlier wake time replaces the later time, whose timer then has no effect.
  post_from_outside(node.core(), from_sibling{propose{.batch = {}, .what = {nullptr}}});
  pass(1ms);
  CHECK(count(notes, "woke") == 13);
  pass(19ms);
  CHECK(count(notes, "woke") == 13);
  pass(1ms);
  CHECK(count(notes, "woke") == 14);
  end(node);
}

TEST_CASE_FIXTURE(fixture, "a broken invariant stops the node, loudly") {
  toy_node node{system, 1, {notes}};
  toy_node peer{system, 2, {std::make_shared<std::vector<std::string>>()}};
  run();
  post_from_outside(node.core(), from_peer{{2}, request_vote{.term = {666}}});
  run();
  CHECK(node.over());
  REQUIRE(node.events->size() == 1);
  CHECK(node.events->front().what == node_event::kind::node_stopped);
  CHECK(node.events->front().detail == "the number of the beast");
  REQUIRE(node.log->size() == 1);
  CHECK(node.log->front().find("the number of the beast") != std::string::npos);
  const auto status = node.shared->board.read();
  CHECK(status.stopped);
  CHECK(status.trouble == failure{errc::node_broken, "the number of the beast"});
  CHECK_FALSE(peer.over());
  end(peer);
}

TEST_CASE_FIXTURE(fixture, "a node of which one actor is ended from outside ends as a whole") {
  toy_node node{system, 1, {notes}};
  run();
  SUBCASE("a component's") {
    kill(node.core());
  }
  SUBCASE("the supervisor") {
    kill(node.body().supervisor);
  }
  run();
  CHECK(node.over());
  CHECK(node.shared->closed);
  CHECK(node.shared->board.read().stopped);
  CHECK_FALSE(local_links{system}.reach(node.shared->address));
}

TEST_CASE_FIXTURE(fixture,
                  "an actor that ends destroys its components, though handles to it remain") {
  toy_node node{system, 1, {notes}};
  run();
  REQUIRE(notes.use_count() > 1);
  end(node);
  CHECK(node.core());
  CHECK(notes.use_count() == 1);
}

TEST_CASE_FIXTURE(fixture, "a frozen node hears nothing, says nothing, and can still be stopped") {
  toy_node one{system, 1, {.notes = notes, .period = 20ms}};
  const diary heard = std::make_shared<std::vector<std::string>>();
  toy_node two{system, 2, {.notes = heard, .peers = {{1}}}};
  static_cast<void>(two.shared->peers.add_seed({1}, one.shared->address));
  run();
  testing::freeze(one);
  notes->clear();
  post_from_outside(two.core(), from_sibling{take_snapshot{}});
  pass(100ms);
  CHECK(notes->empty());
  CHECK(count(heard, "vote of 1 in 1") == 0);
  CHECK(count(heard, "lost 1") == 0);
  end(one);
  end(two);
}

TEST_CASE_FIXTURE(fixture,
                  "a crashed node leaves without a word, and its peers see that it is gone") {
  toy_node one{system, 1, {notes}};
  const diary heard = std::make_shared<std::vector<std::string>>();
  toy_node two{system, 2, {.notes = heard, .peers = {{1}}}};
  auto news = two.shared->peers.add_seed({1}, one.shared->address);
  post_from_outside(two.body().supervisor,
                    supervisor_control{watch_peers{std::move(news.to_watch)}});
  run();
  notes->clear();
  testing::crash(one);
  run();
  CHECK(one.over());
  CHECK(notes->empty());
  CHECK(one.events->empty());
  CHECK(count(heard, "lost 1") == 1);
  end(two);
}

TEST_CASE_FIXTURE(fixture, "messages that nobody knows are counted, and seldom logged") {
  toy_node node{system, 1, {notes}};
  run();
  for (int i = 0; i < 100; ++i)
    post_from_outside(node.core(), std::string{"hello"});
  run();
  CHECK(node.shared->board.read().unexpected_messages == 100);
  CHECK(node.log->size() == 7); // 1, 2, 4 ... 64
  end(node);
}

TEST_CASE_FIXTURE(fixture, "a subscriber gets each event until it ends") {
  toy_node node{system, 1, {notes}};
  const auto heard = std::make_shared<std::vector<node_event>>();
  auto ears = system.spawn([heard]() -> caf::behavior {
    return {[heard](const node_event& e) { heard->push_back(e); }};
  });
  post_from_outside(node.body().supervisor, subscribe{ears});
  post_from_outside(node.body().supervisor, subscribe{ears});
  run();
  post_from_outside(node.core(), from_sibling{propose{.batch = generation{3}}});
  run();
  CHECK(heard->size() == 1);
  kill(forget_type(ears));
  run();
  post_from_outside(node.core(), from_sibling{propose{.batch = generation{4}}});
  run();
  CHECK(heard->size() == 1);
  CHECK(node.events->size() == 2);
  end(node);
}

} // namespace shell_test
