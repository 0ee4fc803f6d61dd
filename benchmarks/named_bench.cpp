// SPDX-License-Identifier: BSL-1.0
//
// Measures named actors beside plain commands, in alternating rounds. Three node processes on the
// loopback interface have a host each, and the callers are in the leader's process.
//
//   requests/N   `of_plain` is the ratio of the rates, with N outstanding calls over 1,000 names
//   idle_hosts/N `of_alone` compares plain commands with those of a second cluster without hosts
//   leave        the longest wait of 64 callers while a fourth node with a host leaves
//   kill_follower, kill_leader
//                the longest wait of 64 callers after SIGKILL to another of three durable nodes
//   silent_follower, silent_leader
//                the same after SIGSTOP, for ten deaths
//   beside_blocking
//                the longest wait of one caller beside 360 handlers that block for 5 s
//   beside_timers
//                the longest wait of one caller beside 200,000 timers that are due together
//   beside_pause `of_alone` compares requests beside 100,000 paused names, whose timers are due,
//                with those of a second cluster. It then resumes them, and counts the elections
//   large_state  `of_small` compares requests to states of 50 kB with those to states of 8 bytes
//   backlog      the rate at which 100,000 messages of one name drain, and `of_waiting` compares it
//                with 2,000 messages of a kind that does not run ahead
//   idle_names   the memory of a million names beyond their states, and what still runs for them

#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/understudy.hpp>

#include <benchmark/benchmark.h>

#include "support/checked.hpp"
#include "support/figures.hpp"
#include "support/guarded.hpp"
#include "support/remote_followers.hpp"
#include "support/scratch_directory.hpp"
#include <malloc.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <mutex>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

namespace named_bench {

using namespace benchmarks;
using namespace understudy::structures;
using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

struct tally {
  static constexpr std::string_view kind_name = "tally";
  struct add {
    using reply = std::int64_t;
    std::int64_t by = 1;
    template <class Archive> void serialize(Archive& archive) { archive(by); }
  };
  struct hang {};
  struct ring {};
  using messages = understudy::commands<add, hang, ring>;
  std::int64_t sum = 0;
  template <class Archive> void serialize(Archive& archive) { archive(sum); }
};

struct dossier {
  static constexpr std::string_view kind_name = "dossier";
  using messages = understudy::commands<tally::add>;
  std::int64_t handle(const tally::add& what) { return sum += what.by; }
  std::int64_t sum = 0;
  std::string text = std::string(50'000, 'x');
};

struct wallet {
  static constexpr std::string_view kind_name = "wallet";
  using messages = understudy::commands<tally::add>;
  static kind_options hosting() { return {.runs_ahead = true}; }
  std::int64_t handle(const tally::add& what) { return sum += what.by; }
  std::int64_t sum = 0;
};

struct numbers : understudy::as_member<1, counters<>> {};
struct entities : understudy::as_member<2, mailboxes> {};
struct service : understudy::combined<service, numbers, entities> {};

} // namespace named_bench

UNDERSTUDY_MESSAGES_OF(named_bench_messages, named_bench::service, named_bench::tally,
                       named_bench::dossier, named_bench::wallet)

namespace named_bench {

using service_node = understudy::node<service>;

[[nodiscard]] named_host host_on(const service_node& node, const host_options& options = {}) {
  const auto serve = [](caf::event_based_actor*, const named<tally>& me) {
    return me.behavior([me](const tally::add& what) { return me.state().sum += what.by; },
                       blocking([](tally::hang) { std::this_thread::sleep_for(5s); }),
                       [me](tally::ring) { ++me.state().sum; });
  };
  return checked(spawn_host(node.body().system, node.member<entities>(),
                            {kind<tally>(serve), kind<dossier>(), kind<wallet>()}, options));
}

void host_forever(const service_node& node) {
  host_on(node).ended().wait();
}

struct followers {
  remote_follower<service>::application beside = nullptr;
  std::array<std::string, 3> directories = {}; ///< of the leader and of both followers
  remote_follower<service> second{tcp_node("second", directories[1]), beside};
  remote_follower<service> third{tcp_node("third", directories[2]), beside};
};

struct sharing_config : understudy::networked_config {
  sharing_config() { share_work(); }
};

struct leader {
  leader() = default;
  explicit leader(followers& others) : directory{others.directories[0]} {
    others.second.enter(node);
    others.third.enter(node);
    checked(node.wait_until(
        [](const auto& now) { return now.voters.size() == 3 && now.plan_settled; }, 30s));
  }
  ~leader() { node.stop(); }

  std::string directory;
  sharing_config config;
  caf::actor_system system{config};
  service_node node = [this] {
    auto options = tcp_node("first", directory);
    options.found = true;
    options.log = {};
    return checked(understudy::spawn_node<service>(system, options));
  }();
};

/// Keeps `count` calls open for half a second. `call(name, then)` leads to `then(reply)`.
template <class Call> [[nodiscard]] round_figures run_round(std::int64_t count, Call call) {
  round_figures seen;
  std::mutex mutex;
  std::condition_variable ended;
  std::atomic<std::size_t> next = 0;
  auto open = count;
  const auto began = clock::now();
  const std::function<void()> send_next = [&] {
    call(std::to_string(next++ % 1'000), [&, sent = clock::now()](const auto& reply) {
      const auto now = clock::now();
      std::unique_lock lock{mutex};
      if (reply)
        seen.waits.push_back(now - sent);
      else if (reply.error().code != understudy::errc::overloaded) // a renewal is in the window
        seen.why = reply.error().detail;
      if (reply && now < began + 500ms) {
        lock.unlock();
        send_next();
      } else if (--open == 0) {
        ended.notify_one();
      }
    });
  };
  for (auto i = count; i > 0; --i)
    send_next();
  std::unique_lock lock{mutex};
  ended.wait(lock, [&] { return open == 0; });
  seen.took = clock::now() - began;
  if (!seen.why.empty())
    throw std::runtime_error{seen.why};
  return seen;
}

[[nodiscard]] round_figures plain_round(const leader& at, std::int64_t count) {
  return run_round(
      count, [calls = at.node.member<numbers>().async({})](const std::string& name, auto then) {
        calls.submit(counters<>::add{name}, then);
      });
}

[[nodiscard]] round_figures named_round(const named_client& names, std::int64_t count) {
  return run_round(count, [&](const std::string& name, auto then) {
    names.async_request<tally>({}, name, tally::add{}).then(then);
  });
}

void compare(benchmark::State& state, const std::string& base,
             const std::function<round_figures()>& measured,
             const std::function<round_figures()>& compared) {
  measured(); // warms up, and spreads the actors
  compared();
  std::vector<double> rates;
  std::vector<double> ratios;
  for (auto round : state) {
    rates.push_back(measured().per_second());
    ratios.push_back(rates.back() / compared().per_second());
    state.SetIterationTime(1 / rates.back());
  }
  state.counters["per_s"] = median(rates);
  state.counters["of_" + base] = median(ratios);
}

/// Calls `longest_wait()` in each round.
void report_waits(benchmark::State& state, const std::function<milliseconds()>& longest_wait) {
  std::vector<milliseconds> longest;
  for (auto round : state) {
    longest.push_back(longest_wait());
    state.SetIterationTime(seconds{longest.back()}.count());
  }
  state.counters["p50_ms"] = median(longest).count();
  state.counters["max_ms"] = std::ranges::max(longest).count();
}

/// Returns the longest wait of 64 callers while `event` happens.
[[nodiscard]] milliseconds wait_during(const named_client& names,
                                       const std::function<void()>& event) {
  auto load = std::async(std::launch::async, [&] { return named_round(names, 64); });
  load.wait_for(100ms);
  event();
  return std::ranges::max(load.get().waits);
}

void spread_actors(const named_client& names) {
  for (int i = 0; i < 3; ++i)
    static_cast<void>(named_round(names, 64));
}

void requests(benchmark::State& state) {
  followers others{host_forever};
  leader own{others};
  const auto host = host_on(own.node);
  const named_client names{own.system, own.node.member<entities>()};
  compare(
      state, "plain", [&] { return named_round(names, state.range(0)); },
      [&] { return plain_round(own, state.range(0)); });
}

void idle_hosts(benchmark::State& state) {
  followers hosting{host_forever};
  followers bare;
  const leader with{hosting};
  const leader without{bare};
  const auto host = host_on(with.node);
  compare(
      state, "alone", [&] { return plain_round(with, state.range(0)); },
      [&] { return plain_round(without, state.range(0)); });
}

void leave(benchmark::State& state) {
  followers others{host_forever};
  leader own{others};
  const auto host = host_on(own.node);
  const named_client names{own.system, own.node.member<entities>()};
  report_waits(state, [&] {
    sharing_config config;
    caf::actor_system system{config};
    auto options = tcp_node("fourth", {});
    options.seeds = {own.node};
    const auto fourth = checked(understudy::spawn_node<service>(system, options));
    const auto leaving = host_on(fourth);
    while (leaving.actors() < 200)
      static_cast<void>(named_round(names, 64));
    return wait_during(names, [&] { checked(fourth.leave().get()); });
  });
}

template <bool Leads, bool IsSilent> void end_node(benchmark::State& state) {
  report_waits(state, [] {
    const scratch_directory disk{disk_to_measure()};
    followers others{host_forever, {disk.make("first"), disk.make("second"), disk.make("third")}};
    leader own{others};
    const auto host = host_on(own.node);
    const named_client names{own.system, own.node.member<entities>()};
    for (const auto& one : own.node.status().members)
      if (Leads && one.name == "second")
        checked(own.node.transfer_leadership(one.id).get());
    spread_actors(names);
    return wait_during(names, [&] { IsSilent ? others.second.pause() : others.second.kill(); });
  });
}

template <class Message>
void send_to_others(const named_client& names, int count, clock::time_point due) {
  for (int i = 0; i < count;) {
    std::vector<std::future<understudy::expected<void>>> open;
    while (i < count && open.size() < 2'000)
      open.push_back(
          names.send<tally>("other" + std::to_string(i++), Message{}, due - clock::now()));
    for (auto& one : open)
      checked(one.get());
  }
}

void beside_pause(benchmark::State& state) {
  followers paused_others{host_forever};
  followers free_others{host_forever};
  leader paused{paused_others};
  leader alone{free_others};
  const std::array hosts{host_on(paused.node), host_on(alone.node)};
  const auto boxes = paused.node.member<entities>();
  const named_client beside{paused.system, boxes};
  const named_client without{alone.system, alone.node.member<entities>()};
  const auto usage = [&] { return checked(boxes.query(mailboxes::get_usage{}).get()); };
  checked(boxes.submit(mailboxes::pause_names{"tally", "other", true}).get());
  send_to_others<tally::ring>(beside, 100'000, clock::now() + 2s);
  while (usage().delayed > 0)
    spread_actors(without);
  compare(
      state, "alone", [&] { return named_round(beside, 64); },
      [&] { return named_round(without, 64); });
  const auto term = paused.node.status().term;
  checked(boxes.submit(mailboxes::resume_names{"tally", "other", true}).get());
  while (usage().waiting > 0)
    static_cast<void>(named_round(beside, 1));
  state.counters["elections"] = static_cast<double>(paused.node.status().term.value - term.value);
}

void large_state(benchmark::State& state) {
  followers others{host_forever};
  leader own{others};
  const auto host = host_on(own.node);
  const named_client names{own.system, own.node.member<entities>()};
  const auto large_round = [&] {
    return run_round(64, [&](const std::string& name, auto then) {
      names.async_request<dossier>({}, name, tally::add{}).then(then);
    });
  };
  compare(state, "small", large_round, [&] { return named_round(names, 64); });
}

/// Returns the messages a second of a name whose mailbox has filled during a pause.
template <class Kind> [[nodiscard]] double drain_rate(leader& at, int count) {
  const auto boxes = at.node.member<entities>();
  const std::string kind{Kind::kind_name};
  checked(boxes.submit(mailboxes::pause_names{kind, "busy"}).get());
  for (int i = 0; i < count; i += 1'000)
    for (auto& one :
         boxes.submit_all(std::vector(1'000, letter_to<Kind>("busy", tally::add{}))).get())
      checked(std::move(one));
  const auto began = clock::now();
  checked(boxes.submit(mailboxes::resume_names{kind, "busy"}).get());
  while (checked(boxes.query(mailboxes::get_usage{}).get()).waiting > 0)
    std::this_thread::sleep_for(10ms);
  return count / seconds{clock::now() - began}.count();
}

void backlog(benchmark::State& state) {
  const scratch_directory disk{disk_to_measure()};
  followers others{host_forever, {disk.make("first"), disk.make("second"), disk.make("third")}};
  leader own{others};
  const auto host = host_on(own.node);
  checked(
      own.node.member<entities>().submit(mailboxes::set_limits{{.mailbox_max = 100'000}}).get());
  std::vector<double> rates;
  std::vector<double> ratios;
  for (auto round : state) {
    rates.push_back(drain_rate<wallet>(own, 100'000));
    ratios.push_back(rates.back() / drain_rate<tally>(own, 2'000));
    state.SetIterationTime(1 / rates.back());
  }
  state.counters["per_s"] = median(rates);
  state.counters["of_waiting"] = median(ratios);
}

/// Sends `Count` other names a `Message` that is due `Lead` seconds later, and calls until all have
/// ended.
template <class Message, int Count, int Lead> void bystander(benchmark::State& state) {
  followers others{host_forever};
  leader own{others};
  const auto host = host_on(own.node);
  const auto boxes = own.node.member<entities>();
  const named_client names{own.system, boxes};
  spread_actors(names);
  report_waits(state, [&] {
    send_to_others<Message>(names, Count, clock::now() + std::chrono::seconds{Lead});
    milliseconds longest{0};
    for (mail::usage left{.waiting = 1}; left.waiting + left.delayed > 0;
         left = checked(boxes.query(mailboxes::get_usage{}).get()))
      longest = std::max<milliseconds>(longest, std::ranges::max(named_round(names, 1).waits));
    return longest;
  });
}

/// Measures a copy of the node's data, because the node's own memory includes its log.
void idle_names(benchmark::State& state) {
  constexpr int count = 1'000'000;
  leader own;
  const auto host = host_on(own.node, {.idle_limit = 100ms});
  const named_client names{own.system, own.node.member<entities>()};
  for (auto round : state) {
    for (int i = 0; i < count;) {
      std::vector<std::future<understudy::expected<std::int64_t>>> open;
      while (open.size() < 2'000)
        open.push_back(names.request<tally>(std::to_string(i++), tally::add{}));
      for (auto& one : open)
        checked(one.get());
    }
  }
  std::this_thread::sleep_for(3s);
  state.counters["actors"] = static_cast<double>(host.actors());
  const auto snapshot
      = understudy::wire::encode(*checked(own.node.reader()).view().member<entities>());
  const auto before = ::mallinfo2().uordblks;
  const auto copy = checked(understudy::wire::decode<mailboxes>(snapshot.view()));
  state.counters["names"] = static_cast<double>(copy.query(mailboxes::get_usage{}).states);
  state.counters["bytes_each"]
      = static_cast<double>(::mallinfo2().uordblks - before) / count - sizeof(tally);
}

void named_actors(benchmark::State& state, void (*measure)(benchmark::State&)) {
  guarded(state, [&] { measure(state); });
}

void in_rounds(benchmark::internal::Benchmark* of) {
  of->Iterations(7)->UseManualTime()->Unit(benchmark::kMicrosecond);
}

BENCHMARK_CAPTURE(named_actors, requests, requests)->Arg(1)->Arg(1'024)->Apply(in_rounds);
BENCHMARK_CAPTURE(named_actors, idle_hosts, idle_hosts)->Arg(1)->Arg(1'024)->Apply(in_rounds);
BENCHMARK_CAPTURE(named_actors, leave, leave)->Apply(in_rounds);
BENCHMARK_CAPTURE(named_actors, kill_follower, (end_node<false, false>))->Apply(in_rounds);
BENCHMARK_CAPTURE(named_actors, kill_leader, (end_node<true, false>))->Apply(in_rounds);
BENCHMARK_CAPTURE(named_actors, silent_follower, (end_node<false, true>))
    ->Apply(in_rounds)
    ->Iterations(10);
BENCHMARK_CAPTURE(named_actors, silent_leader, (end_node<true, true>))
    ->Apply(in_rounds)
    ->Iterations(10);
BENCHMARK_CAPTURE(named_actors, beside_blocking, bystander<tally::hang, 360, 0>)->Apply(in_rounds);
BENCHMARK_CAPTURE(named_actors, beside_timers, bystander<tally::ring, 200'000, 5>)
    ->Apply(in_rounds)
    ->Iterations(3);
BENCHMARK_CAPTURE(named_actors, beside_pause, beside_pause)->Apply(in_rounds);
BENCHMARK_CAPTURE(named_actors, large_state, large_state)->Apply(in_rounds);
BENCHMARK_CAPTURE(named_actors, backlog, backlog)->Apply(in_rounds);
BENCHMARK_CAPTURE(named_actors, idle_names, idle_names)->Iterations(1)->Unit(benchmark::kSecond);

} // namespace named_bench
