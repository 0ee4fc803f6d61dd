// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/core.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"

#include <chrono>

namespace roles_test {

using namespace understudy;
using namespace std::chrono_literals;
using support::entry_of;
using support::made_of;

namespace {

core_inputs asking() {
  core_inputs inputs;
  inputs.asks_to_lead_alone = true;
  return inputs;
}

/// Node 1 resumes as the only voter of its cluster.
struct lone_node {
  raft_core core{
      {1}, asking(), 1, {.vote = {{1}, {}}, .entries = {entry_of(1, 1, made_of({1, 2}, {1}))}}};
  instant now = instant{} + 1h;

  template <class Message> void take(Message m) {
    outbox out;
    core.on(m, now, out);
    finish(out);
  }

  void pass_time(interval length) {
    for (const auto end = now + length; now < end; now += 5ms) {
      outbox out;
      core.wake(now, out);
      finish(out);
    }
  }

  /// The disk takes no time.
  void finish(outbox& out) {
    core.settle(now, out);
    for (auto& told : out.notices)
      if (const auto* w = told.as<store_write>()) {
        outbox more;
        store_written done{w->write};
        core.on(done, now, more);
        core.settle(now, more);
      }
  }
};

} // namespace

TEST_CASE("a node that resumes as the only voter leads as soon as it may") {
  lone_node n;
  n.pass_time(5s);
  CHECK_FALSE(n.core.leads());
  CHECK(n.core.vote().term == term_number{1});
  n.take(lead_alone{true});
  CHECK_FALSE(n.core.leads()); // the listener may know of a newer term
  vote_reply reply{
      .term = {1}, .round = round::pre_vote, .asked = {2}, .verdict = verdict::granted};
  outbox out;
  n.core.on({2}, reply, n.now, out);
  n.finish(out);
  CHECK(n.core.leads());
}

TEST_CASE("the only voter does not campaign against a leader that it hears") {
  lone_node n;
  outbox out;
  append_entries heartbeat{.term = {2}, .previous = {{1}, {1}}, .commit = {1}};
  n.core.on({2}, heartbeat, n.now, out); // a listener that it has voted for
  n.finish(out);
  n.take(lead_alone{true});
  CHECK_FALSE(n.core.leads());
  CHECK(n.core.vote().term == term_number{2});
  n.pass_time(1s); // the leader is silent
  CHECK(n.core.leads());
}

TEST_CASE("the only voter stops leading when it is told to") {
  lone_node n;
  n.take(lead_alone{true});
  n.pass_time(1s);
  REQUIRE(n.core.leads());
  n.take(lead_alone{false});
  CHECK_FALSE(n.core.leads());
  n.pass_time(5s);
  CHECK_FALSE(n.core.leads());
}

} // namespace roles_test
