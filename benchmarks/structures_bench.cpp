// SPDX-License-Identifier: BSL-1.0
//
// The structures beside Redis. Both sides are three processes on localhost with their data in
// memory, and acknowledge a write once two processes have it: Redis gets `WAIT 1` after each.
//
// 64 callers each have one request open. Ours run in the process of the leader, or with
// `follower:1` of a follower. Those of Redis are connections of one thread. Values have 100 bytes.
//
//   map       put of a random key among 100,000    SET
//   counter   add to a random key                  INCRBY
//   lock      acquire and release, in turn         SET NX PX, and a script that deletes
//   queue     push, claim and acknowledge          LPUSH, LMOVE, LPOP
//   batch     16 pushes, one claim of 16 jobs,     16 LPUSH, a script with RPOP and LPUSH,
//             and one acknowledgment               and DEL
//   views     one thread reads a map from a view   GET, by 64 callers
//
// Rounds of both sides alternate. The counters are medians over the rounds, and latencies of all
// requests:
//
//   per_s  p99_us              requests, of which a job takes three, and a batch 18
//   redis_per_s  redis_p99_us
//   of_redis                   the ratio of the rates

#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/locks.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/structures/queue.hpp>
#include <understudy/understudy.hpp>

#include <benchmark/benchmark.h>

#include "support/checked.hpp"
#include "support/figures.hpp"
#include "support/guarded.hpp"
#include "support/redis_processes.hpp"
#include "support/remote_followers.hpp"
#include "support/socket_load.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace structures_bench {

using namespace benchmarks;
using namespace understudy::structures;
using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

constexpr std::size_t callers = 64;
constexpr std::uint64_t keys = 100'000;
constexpr auto round_length = 500ms;
const std::string value(100, 'v');

using text_map = map<std::string, std::string>;

struct texts : understudy::as_member<1, text_map> {};
struct numbers : understudy::as_member<2, counters<>> {};
struct leases : understudy::as_member<3, locks<>> {};
struct jobs : understudy::as_member<4, queue<>> {};
struct service : understudy::combined<service, texts, numbers, leases, jobs> {};

using service_node = understudy::node<service>;

[[nodiscard]] std::string key_at(std::uint64_t place) {
  return "key:" + std::to_string(place);
}

/// The state of one caller, on either side. It continues its cycle in the next round.
struct caller {
  explicit caller(std::uint64_t number) : id{number + 1}, random{number + 1} {}

  [[nodiscard]] std::string any_key() { return key_at(random.below(keys)); }

  holder_id id;
  std::string name = "caller:" + std::to_string(id.value);
  understudy::random_source random;
  std::uint64_t step = 0; ///< number of completed requests
  fencing_token claim = {};
  std::vector<fencing_token> batch = {};
};

[[nodiscard]] std::vector<caller> make_callers() {
  std::vector<caller> all;
  while (all.size() < callers)
    all.emplace_back(all.size());
  return all;
}

// -- loads ----------------------------------------------------------------------------------------
//
// `ours` calls `send(command, is_good)`, where `is_good` judges the reply.

struct map_load {
  template <class Send> static void ours(caller& c, Send send) {
    send(understudy::to_member<texts>(text_map::put{c.any_key(), value}), &written::done);
  }
  static std::string theirs(caller& c) { return redis_command({"SET", c.any_key(), value}); }
};

struct counter_load {
  template <class Send> static void ours(caller& c, Send send) {
    send(understudy::to_member<numbers>(counters<>::add{c.any_key()}), &counted::done);
  }
  static std::string theirs(caller& c) { return redis_command({"INCRBY", c.any_key(), "1"}); }
};

/// Each caller has its own lock.
struct lock_load {
  template <class Send> static void ours(caller& c, Send send) {
    if (c.step % 2 == 0)
      send(understudy::to_member<leases>(locks<>::acquire{c.name, c.id, 30s}), &lock_reply::holds);
    else
      send(understudy::to_member<leases>(locks<>::release{c.name, c.id}),
           [](const granted&) { return true; });
  }
  static std::string theirs(caller& c) {
    const auto* release
        = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end";
    return c.step % 2 == 0 ? redis_command({"SET", c.name, c.name, "NX", "PX", "30000"})
                           : redis_command({"EVAL", release, "1", c.name, c.name});
  }
};

/// All callers share one queue. Each pushes before it claims, so a job is always ready.
struct queue_load {
  template <class Send> static void ours(caller& c, Send send) {
    const auto keep_claim = [&c](const queue<>::claim_reply& reply) {
      c.claim = reply.claimed ? reply.claimed->token : fencing_token{};
      return reply.claimed.has_value();
    };
    if (c.step % 3 == 0)
      send(understudy::to_member<jobs>(queue<>::push{"jobs", value}),
           [](const pushed&) { return true; });
    else if (c.step % 3 == 1)
      send(understudy::to_member<jobs>(queue<>::claim{"jobs", c.id, 30s}), keep_claim);
    else
      send(understudy::to_member<jobs>(queue<>::acknowledge{"jobs", c.claim}), &job_reply::done);
  }
  static std::string theirs(caller& c) {
    if (c.step % 3 == 0)
      return redis_command({"LPUSH", "jobs", value});
    return c.step % 3 == 1 ? redis_command({"LMOVE", "jobs", c.name, "RIGHT", "LEFT"})
                           : redis_command({"LPOP", c.name});
  }
};

/// As `queue_load`, with one claim and one acknowledgment for `size` jobs.
struct batch_load {
  static constexpr std::uint32_t size = 16;

  template <class Send> static void ours(caller& c, Send send) {
    const auto keep_claims = [&c](const queue<>::claims& reply) {
      for (const auto& job : reply.jobs)
        c.batch.push_back(job.what.token);
      return c.batch.size() == size;
    };
    if (const auto step = c.step % (size + 2); step < size)
      send(understudy::to_member<jobs>(queue<>::push{"jobs", value}),
           [](const pushed&) { return true; });
    else if (step == size)
      send(understudy::to_member<jobs>(queue<>::claim_many{{"jobs"}, c.id, 30s, {}, size}),
           keep_claims);
    else
      send(understudy::to_member<jobs>(
               queue<>::acknowledge_many{"jobs", std::exchange(c.batch, {})}),
           [](const jobs_changed& reply) { return reply.count == size; });
  }
  static std::string theirs(caller& c) {
    const auto* claim = "local jobs = redis.call('RPOP', KEYS[1], ARGV[1]) "
                        "redis.call('LPUSH', KEYS[2], unpack(jobs)) return table.concat(jobs)";
    const auto step = c.step % (size + 2);
    if (step < size)
      return redis_command({"LPUSH", "jobs", value});
    return step == size ? redis_command({"EVAL", claim, "2", "jobs", c.name, std::to_string(size)})
                        : redis_command({"DEL", c.name});
  }
};

// -- rounds ---------------------------------------------------------------------------------------

/// The requests of one caller in one round. The callback of each request sends the next.
template <class Load> struct call_chain {
  void send_next() {
    Load::ours(*who, [this](const auto& command, auto is_good) {
      calls->submit(command, [this, is_good, sent = clock::now()](const auto& reply) {
        const auto now = clock::now();
        if (!reply || !std::invoke(is_good, *reply))
          return finish(reply ? "a command had no effect" : reply.error().detail);
        ++who->step;
        waits.push_back(now - sent);
        now < end ? send_next() : finish({});
      });
    });
  }

  /// The chain may be destroyed as soon as its future is set.
  void finish(std::string failure) {
    auto own = std::move(ended);
    own.set_value(std::move(failure));
  }

  const understudy::async_calls<service>* calls = nullptr;
  caller* who = nullptr;
  clock::time_point end = {};
  std::vector<std::chrono::nanoseconds> waits = {};
  std::promise<std::string> ended = {}; ///< with the reason of a failure
};

template <class Load>
[[nodiscard]] round_figures our_round(const service_node& at, std::vector<caller>& all) {
  const auto calls = at.async({});
  const auto began = clock::now();
  std::vector<call_chain<Load>> chains;
  std::vector<std::future<std::string>> ends;
  for (auto& one : all) {
    chains.push_back({&calls, &one, began + round_length});
    ends.push_back(chains.back().ended.get_future());
  }
  for (auto& chain : chains)
    chain.send_next();
  round_figures seen;
  for (auto& end : ends)
    if (auto why = end.get(); !why.empty())
      seen.why = std::move(why);
  seen.took = clock::now() - began;
  if (!seen.why.empty())
    throw std::runtime_error{seen.why};
  for (const auto& chain : chains)
    seen.waits.insert(seen.waits.end(), chain.waits.begin(), chain.waits.end());
  return seen;
}

[[nodiscard]] round_figures round_of(socket_load load) {
  auto seen = socket_callers{std::move(load), callers}.run(round_length);
  if (seen.failed != 0)
    throw std::runtime_error{"a command has failed in Redis: " + seen.why};
  return seen;
}

template <class Load>
[[nodiscard]] round_figures their_round(const redis_processes& at, std::vector<caller>& all) {
  const auto next = [&](std::size_t i) {
    auto command = Load::theirs(all[i]);
    ++all[i].step;
    return command;
  };
  return round_of(at.writes(next));
}

/// Three voters, one of which is in this process, and the processes of Redis.
struct both_sides {
  explicit both_sides(bool at_follower) {
    second.enter(own);
    third.enter(own);
    const auto before = checked(own.wait_until(
        [](const auto& now) { return now.voters.size() == 3 && now.plan_settled; }, 30s));
    if (at_follower) {
      checked(own.transfer_leadership().get());
      checked(own.wait_until(
          [&](const auto& now) { return now.leader && now.leader != before.leader; }, 30s));
    }
    leader = own.status().leader;
  }

  ~both_sides() { own.stop(); }

  void require_same_leader() const {
    if (own.status().leader != leader)
      throw std::runtime_error{"the leader changed during the measurement"};
  }

  [[nodiscard]] static understudy::node_options founder() {
    auto options = tcp_node("first", {});
    options.found = true;
    return options;
  }

  remote_follower<service> second{tcp_node("second", {})};
  remote_follower<service> third{tcp_node("third", {})};
  redis_processes redis;
  understudy::networked_config config;
  caf::actor_system system{config};
  service_node own = checked(understudy::spawn_node<service>(system, founder()));
  understudy::member_id leader = {};
};

template <class Load> void measure_writes(benchmark::State& state) {
  const both_sides both{state.range(0) != 0};
  auto our_callers = make_callers();
  auto their_callers = make_callers();
  static_cast<void>(our_round<Load>(both.own, our_callers)); // warms up memory and caches
  static_cast<void>(their_round<Load>(both.redis, their_callers));
  series ours;
  series theirs;
  std::vector<double> ratios;
  for (auto round : state) {
    auto our = our_round<Load>(both.own, our_callers);
    auto their = their_round<Load>(both.redis, their_callers);
    state.SetIterationTime(1 / our.per_second());
    ratios.push_back(our.per_second() / their.per_second());
    ours.add(std::move(our));
    theirs.add(std::move(their));
  }
  both.require_same_leader();
  state.counters["per_s"] = ours.per_second();
  state.counters["p99_us"] = ours.wait(0.99).count();
  state.counters["redis_per_s"] = theirs.per_second();
  state.counters["redis_p99_us"] = theirs.wait(0.99).count();
  state.counters["of_redis"] = median(ratios);
}

// -- reads ----------------------------------------------------------------------------------------

/// Writes all keys on both sides, and returns the index of our last write.
understudy::log_index fill(const both_sides& both) {
  const auto map = both.own.member<texts>();
  const auto* set_all
      = "for i = 0, ARGV[1] - 1 do redis.call('SET', 'key:' .. i, ARGV[2]) end return 1";
  both.redis.run(redis_command({"EVAL", set_all, "0", std::to_string(keys), value}));
  understudy::log_index last;
  for (std::uint64_t next = 0; next < keys;) {
    text_map::transact batch;
    for (; batch.steps.size() < 1'000 && next < keys; ++next)
      batch.steps.emplace_back(text_map::put{key_at(next), value});
    last = checked(map.submit(batch).get()).revision;
  }
  return last;
}

/// Returns the lookups a second. Each makes its key, and makes sure that it has the newest view.
[[nodiscard]] double read_views(const understudy::data_reader<service>& reader, caller& who) {
  auto view = reader.view().member<texts>();
  const auto began = clock::now();
  for (double done = 1'000;; done += 1'000) {
    for (int i = 0; i < 1'000; ++i) {
      if (!view.is_newest())
        view = reader.view().member<texts>();
      const auto* found = view->find(who.any_key(), view.stamp());
      if (!found || found->back() != value.back())
        throw std::runtime_error{"a view lacks a key"};
    }
    if (const seconds took = clock::now() - began; took >= round_length)
      return done / took.count();
  }
}

void measure_reads(benchmark::State& state) {
  const both_sides both{false};
  const auto reader = checked(both.own.reader());
  checked(reader.wait_for(fill(both), 30s));
  caller who{0};
  const auto get = [&](std::size_t) { return redis_command({"GET", who.any_key()}); };
  std::vector<double> ours;
  std::vector<double> theirs;
  std::vector<double> ratios;
  for (auto round : state) {
    ours.push_back(read_views(reader, who));
    theirs.push_back(round_of(both.redis.reads(get)).per_second());
    state.SetIterationTime(1 / ours.back());
    ratios.push_back(ours.back() / theirs.back());
  }
  state.counters["per_s"] = median(ours);
  state.counters["redis_per_s"] = median(theirs);
  state.counters["of_redis"] = median(ratios);
}

// -- registration ---------------------------------------------------------------------------------

template <class Load> void writes(benchmark::State& state, Load) {
  guarded(state, [&] { measure_writes<Load>(state); });
}

void views(benchmark::State& state) {
  guarded(state, [&] { measure_reads(state); });
}

void in_rounds(benchmark::internal::Benchmark* of) {
  of->Iterations(7)->UseManualTime()->Unit(benchmark::kMicrosecond);
}

void at_both_roles(benchmark::internal::Benchmark* of) {
  of->ArgName("follower")->Arg(0)->Arg(1)->Apply(in_rounds);
}

BENCHMARK_CAPTURE(writes, map, map_load{})->Apply(at_both_roles);
BENCHMARK_CAPTURE(writes, counter, counter_load{})->Apply(at_both_roles);
BENCHMARK_CAPTURE(writes, lock, lock_load{})->Apply(at_both_roles);
BENCHMARK_CAPTURE(writes, queue, queue_load{})->Apply(at_both_roles);
BENCHMARK_CAPTURE(writes, batch, batch_load{})->Apply(at_both_roles);
BENCHMARK(views)->Apply(in_rounds);

} // namespace structures_bench
