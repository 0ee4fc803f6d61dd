// SPDX-License-Identifier: BSL-1.0
#include <understudy/change.hpp>
#include <understudy/core/machine_time.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>

#include <doctest/doctest.h>

#include <support/alarms.hpp>

#include <chrono>
#include <vector>

namespace machine_time_test {

using namespace understudy;
using namespace std::chrono_literals;
using test_support::alarms;

namespace {

/// A replica with the open session 1.
struct fixture {
  std::vector<change<alarms>> seen;
  replica state{make_port<alarms>(),
                on_change<alarms>([this](change<alarms> c) { seen.push_back(std::move(c)); })};
  std::vector<entry> log;
  outbox out;

  fixture() { apply(open_session{}, 0s); }

  void apply(payload what, interval time) {
    log.push_back({{log.size() + 1}, {1}, {time}, share(std::move(what))});
    apply_entries one{{log.back()}};
    state.on(one, {}, out);
    state.settle({}, out);
  }

  void set(const alarms::set& what) {
    apply(command{{1}, {log.size()}, {}, encode_command<alarms>(what)}, 0s);
  }

  [[nodiscard]] std::optional<log_time> tick_at() const {
    return out.notices.back().get<applied_through>().tick_at;
  }
};

/// Version 2 adds the first command that receives its session.
struct adds_locks {
  static constexpr std::uint32_t machine_version = 2;
  struct bump {
    using reply = int;
    template <class Archive> void serialize(Archive&) {}
  };
  struct lock : bump {
    static constexpr std::uint32_t since = 2;
  };
  using commands = understudy::commands<bump, lock>;
  int apply(const bump&) { return 0; }
  int apply(const lock&, applied_at) { return 0; }
  void end_session(session_id, applied_at) {}
  template <class Archive> void serialize(Archive&) {}
};

struct had_locks : test_support::alarms {
  static constexpr std::uint32_t machine_version = 2;
};

struct declares_locks : had_locks {
  static constexpr std::uint32_t sessions_since = 2;
};

struct reads_clock : adds_locks {
  struct now {
    using reply = log_time;
    template <class Archive> void serialize(Archive&) {}
  };
  using queries = understudy::queries<now>;
  [[nodiscard]] log_time query(const now&, read_at at) const { return at.stamp; }
};

struct reads_deadlines : reads_clock {
  static constexpr bool idle_ticks = false;
};

/// Returns the number of changes that the end of a session publishes while `version` is in use.
template <class M> int ends_published(std::uint32_t version) {
  int published = 0;
  replica state{make_port<M>(), [&](const applied_command&) { ++published; }};
  const auto roster = std::make_shared<const configuration>(
      configuration{.cluster = {1}, .machine_version = version});
  apply_entries log{std::vector<entry>{{{1}, {1}, {}, share(roster)},
                                       {{2}, {1}, {}, share(open_session{})},
                                       {{3}, {1}, {}, share(close_session{{2}})}}};
  outbox out;
  state.on(log, {}, out);
  return published;
}

} // namespace

TEST_CASE_FIXTURE(fixture, "a replica asks for a tick at the deadline, or after one step") {
  set({1'500ms, 2});
  CHECK(tick_at() == log_time{1s});
  apply(no_op{}, 1'499ms);
  CHECK(tick_at() == log_time{1'500ms});
  apply(no_op{}, 1'500ms);
  CHECK(tick_at() == log_time{2'500ms}); // for the open session
  apply(close_session{{1}}, 2s);
  CHECK_FALSE(tick_at());
  REQUIRE(seen.size() == 3);
  CHECK(seen[0].as<alarms::set>()->command.count == 2);
  CHECK(std::get<expired<alarms>>(seen[1].what).results == std::vector(2, log_time{1'500ms}));
}

TEST_CASE_FIXTURE(fixture, "an idle session ends once for the state machine") {
  apply(expire_sessions{}, 11min);
  apply(close_session{{1}}, 12min);
  CHECK(machine_in<alarms>(state.machine()).ended == std::vector{session_id{1}});
}

TEST_CASE("an exception at a deadline or at a session's end stops the replica before that entry") {
  using enum alarms::fault;
  for (const auto how : {due_throws, expire_throws, end_throws}) {
    fixture f;
    f.set({0s, 1, how});
    CHECK(f.tick_at() == log_time{});
    const auto before = f.state.digest();
    rebuild_state undo{.entries = f.log};
    f.apply(how == end_throws ? payload{close_session{{1}}} : payload{no_op{}}, 1s);
    REQUIRE(f.state.stopped());
    CHECK(f.state.stopped()->why.ends_with("threw: broken spring"));
    f.state.on(undo, {}, f.out);
    CHECK(f.state.digest() == before);
    CHECK(f.seen.size() == 1);
  }
}

TEST_CASE("watchers learn of ended sessions only once the version with end_session is in use") {
  CHECK(ends_published<adds_locks>(1) == 0);
  CHECK(ends_published<adds_locks>(2) == 1);
  CHECK(ends_published<had_locks>(1) == 1);
  CHECK(ends_published<declares_locks>(1) == 0);
  CHECK(ends_published<declares_locks>(2) == 1);
}

TEST_CASE_FIXTURE(fixture, "a tick serves the sessions or the deadlines, the earlier ones first") {
  apply(configuration_ptr{std::make_shared<const configuration>(
            configuration{.cluster = {1}, .protocol_version = 6})},
        0s);
  apply(open_session{}, 0s);
  apply(keep_session{{1}, 300ms}, 0s);
  apply(keep_session{{3}, 500ms}, 0s);
  set({400ms, 1});
  CHECK(tick_at() == log_time{300ms});
  const auto& ended = machine_in<alarms>(state.machine()).ended;
  apply(no_op{}, 450ms);
  CHECK(ended == std::vector{session_id{1}});
  CHECK(tick_at() == log_time{450ms});
  apply(no_op{}, 600ms);
  CHECK(std::holds_alternative<expired<alarms>>(seen.back().what));
  CHECK(ended.size() == 1);
  apply(no_op{}, 610ms);
  CHECK(ended.size() == 2);
  CHECK_FALSE(tick_at());
  CHECK(seen.size() == 4);
}

TEST_CASE("a state machine that reads the time can do without the ticks of an idle cluster") {
  const auto ticks = []<class M>(M machine) {
    replica state{make_port(machine)};
    apply_entries log{std::vector<entry>{{{1}, {1}, {}, share(no_op{})}}};
    outbox out;
    state.on(log, {}, out);
    state.settle({}, out);
    return out.notices.back().template get<applied_through>().tick_at.has_value();
  };
  CHECK(ticks(reads_clock{}));
  CHECK_FALSE(ticks(reads_deadlines{}));
}

} // namespace machine_time_test
