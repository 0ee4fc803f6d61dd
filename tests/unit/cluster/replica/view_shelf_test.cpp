// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/calls/data_age.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/cluster/replica/view_shelf.hpp>
#include <understudy/view.hpp>

#include <doctest/doctest.h>

#include <support/accounts.hpp>

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <stdexcept>
#include <thread>
#include <vector>

namespace view_shelf_test {

using namespace understudy;
using namespace std::chrono_literals;
using test_support::accounts;

namespace {

constexpr interval patience = 5min;
constexpr interval lag_max = 100ms;

/// Counts its copies, and fails to make them on request.
struct counted : accounts {
  static inline int copies = 0;
  static inline bool fails = false;

  [[nodiscard]] counted freeze() const {
    if (fails)
      throw std::runtime_error{"no memory"};
    ++copies;
    return *this;
  }
};

/// A replica in virtual time. Its log begins with the open session 1.
struct fixture {
  std::shared_ptr<detail::view_shelf> shelf = std::make_shared<detail::view_shelf>();
  std::optional<replica> state;
  std::vector<entry> log{{{1}, {1}, {}, share(open_session{})}};
  instant now = instant{} + 1h;
  outbox out;

  fixture() {
    counted::copies = 0;
    counted::fails = false;
    begin_incarnation();
    give(apply_entries{log});
  }

  void begin_incarnation() {
    state.emplace(make_port<counted>(), applied_hook{}, std::nullopt, 0, draft_maker{},
                  detail::view_publisher{shelf, lag_max});
  }

  void settle() {
    out.clear();
    state->settle(now, out);
  }

  /// Passes a notice, on which the replica spends the time `work`.
  template <class Notice> void give(Notice what, interval work = {}) {
    state->on(what, now, out);
    pass(work);
  }

  void pass(interval time) {
    now += time;
    settle();
  }

  entry append(const accounts::transfer& what = {}) {
    const command next{{1}, {log.size()}, {log.size()}, encode_command<counted>(what)};
    return log.emplace_back(entry{{log.size() + 1}, {1}, {log.size() * 1ms}, share(next)});
  }

  void transfer(interval work = {}) { give(apply_entries{{append()}}, work); }

  std::shared_ptr<const snapshot> image() {
    take_snapshot wish;
    state->on(wish, now, out);
    const auto encoded = storage::encode_image(out.notices.back().get<write_down>().write);
    return std::make_shared<const snapshot>(
        snapshot{log.back().position(), log.back().stamp, {}, encoded, digest_of(encoded.view())});
  }

  expected<data_reader<counted>> open() {
    return data_reader<counted>::open(shelf, [this] { pass(lag_max); }, {});
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a replica copies its state only while a reader lacks that state") {
  transfer();
  pass(1s);
  CHECK(counted::copies == 0);
  CHECK_FALSE(out.wake_at);
  {
    const auto reader = open().value();
    CHECK(open().value().view()->transfers == 1);
    pass(1s);
    CHECK(counted::copies == 1);
    transfer();
    CHECK(counted::copies == 2);
  }
  CHECK_FALSE(shelf->newest());
  transfer(1s);
  CHECK(counted::copies == 2);
  CHECK(open().value().view()->transfers == 3);
}

TEST_CASE_FIXTURE(fixture, "a view keeps its data, and reports that a newer view exists") {
  const auto reader = open().value();
  transfer(1s);
  const auto view = reader.view();
  CHECK(view.is_newest());
  transfer(1s);
  CHECK_FALSE(view.is_newest());
  CHECK(view.index() == log_index{2});
  CHECK(view.stamp() == log_time{1ms});
  CHECK(view.query(accounts::balance{1}).value() == 1);
  CHECK(reader.view().query(accounts::balance{1}).value() == 2);
  CHECK(view.query(accounts::balance{-1}).error()
        == failure{errc::rejected, "an account has no negative number"});
  CHECK(view.query(accounts::balance{9}).error().code == errc::machine_stopped);
}

TEST_CASE_FIXTURE(fixture, "the time between copies grows with the work of the replica") {
  const auto reader = open().value();
  const auto copied = now;
  transfer(10us);
  CHECK(out.wake_at == copied + 1ms);
  transfer(490us);
  CHECK(out.wake_at == copied + 6ms);
  transfer(50ms);
  CHECK(out.wake_at == copied + lag_max);
  CHECK(reader.wait_for({4}, {}).error()
        == failure{errc::timed_out, "the newest view has index 1, and lacks entry 4"});
  pass(*out.wake_at - now);
  CHECK(reader.view().index() == log_index{4});
  transfer(10us);
  CHECK(out.wake_at == copied + lag_max + 1ms);
}

TEST_CASE_FIXTURE(fixture, "a view never shows an entry that threw halfway") {
  const auto reader = open().value();
  give(apply_entries{{append(), append({.throws_halfway = true})}}, 1s);
  CHECK(reader.view().index() == log_index{1});
  CHECK(reader.wait_for({3}, patience).error().code == errc::machine_stopped);
  log.pop_back();
  give(rebuild_state{nullptr, log});
  CHECK(reader.view().index() == log_index{2});
  CHECK(reader.view()->total() == 0);
  CHECK(reader.wait_for({3}, patience).error().code == errc::machine_stopped);
}

TEST_CASE_FIXTURE(fixture, "a new incarnation replaces the view only when it has passed it") {
  const auto reader = open().value();
  transfer(1s);
  const auto before = reader.view();
  transfer();
  const auto saved = image();
  begin_incarnation();
  give(apply_entries{{log.front()}}, 1s);
  CHECK(before.is_newest());
  give(restore_snapshot{saved}, 1s);
  CHECK(reader.view().index() == log_index{3});
  CHECK(reader.view()->transfers == 2);
  CHECK(before->transfers == 1);
}

TEST_CASE_FIXTURE(fixture, "a view is as old as the last report whose entries it has") {
  const auto note = [&](const core_view& core) { shelf->note(commit_report_of(core).value()); };
  const auto reader = open().value();
  const auto first = reader.view();
  CHECK(first.age(now) == interval::max());
  note({.fresh_at = now - 5ms, .applied = {1}});
  CHECK(first.age(now) == 5ms);
  transfer();
  note({.fresh_at = now, .applied = {2}});
  CHECK(first.age(now) == 5ms);
  pass(1ms);
  CHECK(reader.view().age(now) == 1ms);
  CHECK(first.age(now) == 6ms);

  // This leader has not committed an entry of its term.
  CHECK_FALSE(commit_report_of({.fresh_at = now, .leads = true, .commit = {2}, .applied = {2}}));
  note({.fresh_at = now, .leads = true, .term_committed = true, .commit = {3}, .applied = {2}});
  CHECK(reader.view().age(now) == 1ms);
  transfer(20ms);
  pass(lag_max);
  CHECK(reader.view().age(now) == lag_max + 20ms);
}

TEST_CASE_FIXTURE(fixture, "an exception from freeze fails the waits until a copy succeeds") {
  const auto reader = open().value();
  counted::fails = true;
  transfer(1s);
  CHECK(reader.wait_for({2}, patience).error()
        == failure{errc::machine_stopped, "freeze() threw: no memory"});
  counted::fails = false;
  pass(out.wake_at.value() - now);
  CHECK(reader.view().index() == log_index{2});
  CHECK(reader.wait_for({3}, {}).error().code == errc::timed_out);
}

TEST_CASE_FIXTURE(fixture, "a reader cannot open while the replica is too busy for a first view") {
  CHECK(data_reader<counted>::open(shelf, [] {}, {}).error()
        == failure{errc::timed_out, "the state machine is busy, and has not made its first view"});
}

TEST_CASE_FIXTURE(fixture, "the shelf drops a copy if the last reader has left meanwhile") {
  {
    const auto reader = open().value();
    REQUIRE(shelf->wants({2}));
  }
  shelf->publish(state->machine(), {{2}});
  CHECK_FALSE(shelf->newest());
  CHECK_FALSE(shelf->wants({3}));
}

TEST_CASE_FIXTURE(fixture, "a stop ends the waits, and leaves the last view") {
  const auto reader = open().value();
  auto waiting = std::async(std::launch::async, [&] { return reader.wait_for({2}, patience); });
  state.reset();
  shelf->refuse({}, {errc::stopped});
  CHECK(waiting.get().error().code == errc::stopped);
  CHECK(reader.wait_for({1}, patience).value().index() == log_index{1});
}

TEST_CASE_FIXTURE(fixture, "threads that open, read and close see whole entries in order") {
  constexpr std::uint64_t seed = 1;
  CAPTURE(seed);
  std::atomic<int> readers = 3;
  const auto read = [&] {
    int faults = 0;
    log_index next{1};
    for (int round = 0; round < 50; ++round) {
      const auto reader = data_reader<counted>::open(shelf, [] {}, patience).value();
      for (const auto& view : {reader.wait_for(next, patience).value(), reader.view()}) {
        faults += view->total() != 0 || view.index().next() < next || view.age(instant{}) < 0s
                  || view->transfers + 1 != static_cast<int>(view.index().value);
        next = view.index().next();
      }
    }
    --readers;
    return faults;
  };
  std::vector<std::future<int>> faults;
  for (int i = readers; i > 0; --i)
    faults.push_back(std::async(std::launch::async, read));
  const auto core = std::async(std::launch::async, [&] {
    for (instant at{}; readers > 0; std::this_thread::yield())
      shelf->note({.at = at += 1ms});
  });
  random_source random{seed};
  const auto account = [&] { return static_cast<int>(random.next() % 200); };
  for (; readers > 0; std::this_thread::yield())
    give(apply_entries{{append({account(), account()})}}, lag_max);
  for (auto& one : faults)
    CHECK(one.get() == 0);
}

} // namespace view_shelf_test
