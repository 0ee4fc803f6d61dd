// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/actors/shell/batch_output.hpp>
#include <understudy/detail/runtime/parts/ensemble.hpp>

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

namespace batch_output_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

using diary = std::shared_ptr<std::vector<std::string>>;

diary new_diary() {
  return std::make_shared<std::vector<std::string>>();
}

/// Sends a `store_write` for each vote request, and replies once the write is done.
struct asker {
  using peer_messages = type_list<request_vote>;
  using notices = type_list<store_written, peer_lost>;

  diary notes;
  member_id from = {};

  void on(member_id sender, request_vote& m, instant, outbox& out) {
    from = sender;
    notes->push_back("asked");
    out.tell(store_write{.write = generation{m.term.value}});
  }
  void on(store_written& m, instant, outbox& out) {
    notes->push_back("told " + std::to_string(m.write.value));
    out.send(from, vote_reply{.term = {m.write.value}});
  }
  void on(peer_lost&, instant, outbox&) { notes->push_back("asker lost a peer"); }
  void wake(instant now, outbox& out) {
    notes->push_back("asker woke");
    out.wake(now + 10ms);
  }
  void settle(instant, outbox&) { notes->push_back("asker settled"); }
};

/// Stores when it settles.
struct writer {
  using peer_messages = type_list<>;
  using notices = type_list<store_write, peer_lost>;

  diary notes;
  generation newest = {};

  void on(store_write& m, instant, outbox&) {
    newest = m.write;
    notes->push_back("got " + std::to_string(m.write.value));
  }
  void on(peer_lost&, instant, outbox&) { notes->push_back("writer lost a peer"); }
  void wake(instant now, outbox& out) {
    notes->push_back("writer woke");
    out.wake(now + 3ms);
  }
  void settle(instant, outbox& out) {
    notes->push_back("writer settled");
    if (newest != generation{})
      out.tell(store_written{std::exchange(newest, generation{})});
  }
};

/// Causes another round each time it settles.
struct restless {
  using peer_messages = type_list<>;
  using notices = type_list<take_snapshot>;
  void on(take_snapshot&, instant, outbox&) {}
  void wake(instant, outbox&) {}
  void settle(instant, outbox& out) { out.tell(take_snapshot{}); }
};

constexpr instant noon{1h};

} // namespace

TEST_CASE("components of one actor talk without leaving it, and settle until all is quiet") {
  const auto notes = new_diary();
  ensemble both{asker{notes}, writer{notes}};
  batch_output<asker, writer> output;
  peer_message first = request_vote{.term = {1}};
  peer_message second = request_vote{.term = {2}};
  both.receive(member_id{7}, first, noon, output);
  both.receive(member_id{7}, second, noon, output);
  CHECK(*notes == std::vector<std::string>{"asked", "got 1", "asked", "got 2"});
  CHECK(output.outgoing.letters.empty());

  notes->clear();
  both.settle(noon, output);
  CHECK(*notes
        == std::vector<std::string>{"asker settled", "writer settled", "told 2", "asker settled"});
  REQUIRE(output.outgoing.letters.size() == 1);
  CHECK(output.outgoing.letters[0].to == member_id{7});
  CHECK(output.outgoing.letters[0].what.get<vote_reply>().term == term_number{2});
  CHECK(output.outgoing.notices.empty());

  notes->clear();
  both.settle(noon, output);
  CHECK(notes->empty());
}

TEST_CASE("a notice goes to every component that takes it") {
  const auto notes = new_diary();
  ensemble both{asker{notes}, writer{notes}};
  batch_output<asker, writer> output;
  peer_lost lost{member_id{3}};
  both.tell(lost, noon, output);
  CHECK(*notes == std::vector<std::string>{"asker lost a peer", "writer lost a peer"});
}

TEST_CASE("a notice leaves the actor if no component takes it, or if another actor takes it too") {
  const auto notes = new_diary();
  ensemble alone{asker{notes}};
  batch_output<asker> of_one;
  peer_message m = request_vote{.term = {4}};
  alone.receive(member_id{7}, m, noon, of_one);
  REQUIRE(of_one.outgoing.notices.size() == 1);
  CHECK(of_one.outgoing.notices[0].is<store_write>());

  ensemble both{asker{notes}, writer{notes}};
  batch_output<asker, writer> output;
  output.taken_outside.set(sibling_message{store_write{}}.index());
  notes->clear();
  both.receive(member_id{7}, m, noon, output);
  CHECK(*notes == std::vector<std::string>{"asked", "got 4"});
  REQUIRE(output.outgoing.notices.size() == 1);
  CHECK(output.outgoing.notices[0].get<store_write>().write == generation{4});
}

TEST_CASE("each component is woken at its own time, and once at the beginning") {
  const auto notes = new_diary();
  ensemble both{asker{notes}, writer{notes}};
  batch_output<asker, writer> output;
  CHECK(both.next_wake() == std::nullopt);
  both.start(noon, output);
  CHECK(*notes == std::vector<std::string>{"asker woke", "writer woke"});
  CHECK(both.next_wake() == noon + 3ms);

  notes->clear();
  both.wake(noon + 2ms, output);
  CHECK(notes->empty());
  both.wake(noon + 4ms, output);
  CHECK(*notes == std::vector<std::string>{"writer woke"});
  CHECK(both.next_wake() == noon + 7ms);

  notes->clear();
  both.wake(noon + 20ms, output);
  CHECK(*notes == std::vector<std::string>{"asker woke", "writer woke"});
}

TEST_CASE("a step that is neither message nor notice is settled like one") {
  const auto notes = new_diary();
  ensemble both{asker{notes}, writer{notes}};
  batch_output<asker, writer> output;
  both.use<writer>([](writer& w, instant, outbox&) { w.newest = generation{9}; }, noon, output);
  both.settle(noon, output);
  CHECK(*notes == std::vector<std::string>{"writer settled", "told 9", "asker settled"});
}

TEST_CASE("components that never come to rest are a broken invariant") {
  ensemble alone{restless{}};
  batch_output<restless> of_one;
  take_snapshot m;
  alone.tell(m, noon, of_one);
  CHECK_THROWS_AS(alone.settle(noon, of_one, 100), invariant_broken);
}

} // namespace batch_output_test
