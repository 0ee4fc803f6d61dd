// SPDX-License-Identifier: BSL-1.0
#include <understudy/coordination/topic_client.hpp>
#include <understudy/detail/runtime/actors/member_handles.hpp>
#include <understudy/parts.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <vector>

UNDERSTUDY_MESSAGES_OF(topic_client_test_messages, understudy::structures::topics<>)

namespace topic_client_test {

using namespace coordination_support;
using namespace understudy::structures;
using test_support::eventually;

using news = topics<>;

/// Copies share their batches.
class inbox {
public:
  void operator()(const topic_batch<>& batch) const {
    const std::lock_guard lock{all_->mutex};
    all_->batches.push_back(batch);
  }

  [[nodiscard]] std::vector<topic_batch<>> batches() const {
    const std::lock_guard lock{all_->mutex};
    return all_->batches;
  }

  /// Waits for the first batch, and for at least as much text as `wanted` has.
  void expect(const std::string& wanted) const {
    std::string text;
    REQUIRE(eventually([&] {
      const auto all = batches();
      text.clear();
      for (const auto& batch : all)
        for (const auto& one : batch.events)
          text += one.payload;
      return !all.empty() && (text.size() >= wanted.size() || all.back().ended.code != errc::none);
    }));
    CHECK_MESSAGE(text == wanted, batches().back().ended);
  }

  /// Waits until the subscription has destroyed its copy, and returns the last batch.
  [[nodiscard]] topic_batch<> last() const {
    REQUIRE(eventually([&] { return all_.use_count() == 1; }));
    return batches().empty() ? topic_batch<>{} : batches().back();
  }

private:
  struct state {
    std::mutex mutex;
    std::vector<topic_batch<>> batches;
  };
  std::shared_ptr<state> all_ = std::make_shared<state>();
};

inbox follow(const caller<news>& at, const topic_request& what = {"a"},
             const std::stop_token& stop = {}) {
  const inbox made;
  topic_client{at}.subscribe({}, what, made, stop);
  REQUIRE(eventually([&] { return !made.batches().empty(); }));
  return made;
}

void publish(const caller<news>& at, const std::string& text) {
  REQUIRE(got(at.submit(news::publish{"a", text}, patience)));
}

using cluster = small_cluster<news>;

TEST_CASE_FIXTURE(cluster, "a subscriber begins now, at the oldest event or at a cursor") {
  publish(first, "1");
  const auto cursor = got(first.query(news::newest{})).value();
  CHECK(cursor.cluster == first.status().cluster);
  CHECK((first.reader().value().view().query(news::newest{}) == cursor));
  publish(first, "2");
  std::stop_source stop;
  const auto now = follow(first, {"a"}, stop.get_token());
  const auto oldest = follow(first, {.topic = "a", .from_oldest = true});
  const auto after = follow(add_client(), {"a", cursor});
  publish(first, "3");
  now.expect("3");
  oldest.expect("123");
  after.expect("23");
  CHECK(&*now.batches().back().events.begin() == &*oldest.batches().back().events.begin());
  stop.request_stop();
  CHECK(now.last().ended.code == errc::stopped);
  publish(first, "4");
  follow(first, {"a", now.last().next}).expect("4");
}

TEST_CASE_FIXTURE(cluster,
                  "an actor gets its next batch after its reply, and delays no other actor") {
  const inbox fast;
  const inbox slow;
  const auto quick = system.spawn(
      [fast] { return caf::behavior{[fast](const topic_batch<>& one) { fast(one); }}; });
  const auto stuck = system.spawn([slow](caf::event_based_actor* self) {
    const auto open = std::make_shared<caf::response_promise>();
    return caf::behavior{[=](const topic_batch<>& one) {
                           slow(one);
                           return *open = self->make_response_promise();
                         },
                         [open](const actor_task&) { open->deliver(caf::unit); }};
  });
  topic_client{first}.subscribe({"a"}, quick);
  const auto sender = topic_client{first}.subscribe({"a"}, stuck);
  fast.expect("");
  slow.expect("");
  publish(first, "1");
  publish(first, "2");
  fast.expect("12");
  CHECK(slow.batches().size() == 1);
  run_in(stuck)({});
  slow.expect("12");
  kill(stuck);
  caf::scoped_actor {
    system
  } -> wait_for(sender);
  first.stop();
  CHECK(eventually([&] { return fast.batches().back().ended.code == errc::stopped; }));
}

TEST_CASE_FIXTURE(cluster, "a subscription ends with its executor, or when its callback throws") {
  const auto worker
      = system.spawn([] { return caf::behavior{[](actor_task& task) { task.run(); }}; });
  const inbox posted;
  const inbox throwing;
  topic_client{first}.subscribe(run_in(worker), {"a"}, posted);
  topic_client{first}.subscribe(
      {}, {"a"}, [throwing](const auto&) { throw std::runtime_error{"on purpose"}; });
  CHECK(throwing.last().topic.empty());
  posted.expect("");
  publish(first, "1");
  posted.expect("1");
  kill(worker);
  caf::scoped_actor {
    system
  } -> wait_for(worker);
  publish(first, "2");
  CHECK(posted.last().events.begin()->payload == "1");
}

TEST_CASE_FIXTURE(cluster, "a payload of another type ends the subscription at its event") {
  publish(first, "1");
  const caller<topics<double>> mistaken{first.body().shared_from_this()};
  const auto ended = std::make_shared<std::promise<failure>>();
  topic_client{mistaken}.subscribe({}, {.topic = "a", .from_oldest = true},
                                   [ended](const auto& one) { ended->set_value(one.ended); });
  CHECK(got(ended->get_future()).detail.starts_with("event "));
}

TEST_CASE_FIXTURE(cluster, "a subscription continues when its evicted node enters again") {
  const auto own = add_node({.name = "b", .rejoin = true});
  const auto seen = follow(own);
  publish(first, "1");
  const auto before = own.id();
  post_from_outside(first.body().engine->monitor, from_sibling{peer_lost{before, true}});
  publish(first, "2");
  REQUIRE(own.wait_until([&](const auto& is) { return is.ready && is.id != before; }, patience));
  publish(first, "3");
  seen.expect("123");
}

TEST_CASE_FIXTURE(cluster, "a client's subscription outlasts all nodes, but not a restore") {
  const auto client = add_client();
  const auto seen = follow(client);
  publish(first, "1");
  const auto second = add_node({.name = "b"});
  client.update_nodes({first, second});
  REQUIRE(got(first.leave()));
  const auto backup = got(second.backup()).value();
  publish(second, "2");
  seen.expect("12");
  second.stop().wait();
  const auto restored = spawn_node<news>(system, {.recover = backup}).value();
  client.update_nodes({restored});
  publish(restored, "3");
  CHECK(seen.last().ended.code == errc::history_lost);
  seen.expect("12");
  CHECK(follow(restored, {"a", seen.last().next}).last().ended.code == errc::history_lost);
  follow(client, {.topic = "a", .from_oldest = true}).expect("13");
  restored.stop();
}

struct no_subscribers {
  template <class T> expected<void> operator()(const T&, instant) const {
    if (std::same_as<T, news::fetch_events>)
      return fail(errc::rejected, "closed");
    return {};
  }
};

TEST_CASE_FIXTURE(cluster, "a gate's refusal ends a subscription") {
  node_options options{.name = "gated"};
  options.parts = {in_front_of<forwarder>("gate", call_gate<news, no_subscribers>{})};
  CHECK(follow(add_node(options)).last().ended.detail == "closed");
}

} // namespace topic_client_test
