// SPDX-License-Identifier: BSL-1.0
//
// Measures topics with three voters and two listeners, each in its own process, in alternating
// rounds. The publishers are in the leader's process, and the subscribers in the listeners.
//
//   leader_time/N  `ratio` is the leader's processor time for an event with 1,000 subscribers in
//                  each listener, to that without subscribers. Each 2 ms, N events are published
//   quiet/N        the rate of N outstanding commands beside 10,000 subscribers of quiet topics, to
//                  their rate alone. `other_topic` takes events of another topic as the commands
//   latency        the time from `publish` to a subscriber, to the time until its reply
//   deliveries/N   deliveries a second to 2,000 callbacks, with N outstanding events
//   sockets/N      server-sent events a second to 2,000 sockets, to the messages of Redis's PUBLISH

#include <understudy/coordination/topic_client.hpp>
#include <understudy/service/admin_port.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/understudy.hpp>

#include <benchmark/benchmark.h>

#include "support/checked.hpp"
#include "support/figures.hpp"
#include "support/guarded.hpp"
#include "support/redis_processes.hpp"
#include "support/remote_followers.hpp"
#include <semaphore.h>
#include <sys/mman.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <functional>
#include <list>
#include <new>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace topics_bench {

using namespace benchmarks;
using namespace understudy::structures;
using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

struct numbers : understudy::as_member<1, counters<>> {};
struct news : understudy::as_member<2, topics<>> {};
struct service : understudy::combined<service, numbers, news> {};

/// The memory through which the leader's process directs the subscribers of one listener.
struct audience {
  audience() {
    ::sem_init(&ordered, 1, 0);
    ::sem_init(&done, 1, 0);
  }

  /// Runs in the listener. Each order replaces its subscribers.
  [[noreturn]] void serve(const understudy::node<service>& node) {
    const topic_client client{node.member<news>()};
    std::optional<understudy::admin_port> port;
    for (std::stop_source stop;;) {
      ::sem_wait(&ordered);
      if (http_port != 0) {
        port.emplace(checked(
            understudy::admin_port::open({.probes = "127.0.0.1:" + std::to_string(http_port),
                                          .api = understudy::describe<service>(),
                                          .offers = {"/topics/busy"}})));
        port->serve(node);
        ::sem_post(&done);
      }
      std::exchange(stop, {}).request_stop();
      for (std::size_t i = 0, all = count; i < all; ++i)
        client.subscribe(
            {}, {is_quiet ? std::to_string(i) : "busy"},
            [this](const topic_batch<>& got) { take(got); }, stop.get_token());
    }
  }

  /// Counts each event, and each first or last batch.
  void take(const topic_batch<>& got) {
    std::size_t seen = got.events.empty() ? 1 : 0;
    for (const auto& one : got.events)
      seen += one.payload.empty() ? 0 : 1;
    if (awaited.fetch_sub(seen) == seen) {
      done_at = clock::now();
      ::sem_post(&done);
    }
  }

  void await() {
    const timespec end{std::time(nullptr) + 60, 0};
    if (::sem_timedwait(&done, &end) != 0)
      throw std::runtime_error{"the subscribers lack " + std::to_string(awaited) + " events"};
  }

  sem_t ordered{};
  sem_t done{};
  std::size_t count = 0;
  bool is_quiet = false;
  std::uint16_t http_port = 0; ///< 0: the listener serves no streams
  std::atomic<std::size_t> awaited = 0;
  clock::time_point done_at;
};

using audiences = std::array<audience, 2>;

[[nodiscard]] void* shared_memory() {
  static void* const place = ::mmap(nullptr, sizeof(audiences), PROT_READ | PROT_WRITE,
                                    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (place == MAP_FAILED)
    throw std::runtime_error{"no shared memory for the listeners"};
  return place;
}

template <std::size_t Place> void listen(const understudy::node<service>& node) {
  (*static_cast<audiences*>(shared_memory()))[Place].serve(node);
}

[[nodiscard]] topics<>::publish event() {
  return {"busy", std::string(100, 'x')};
}

struct cluster {
  cluster() {
    for (std::size_t size = 1; auto* one : {&second, &third, &fourth, &fifth}) {
      one->enter(node);
      ++size;
      checked(node.wait_until(
          [&](const auto& now) { return now.members.size() == size && now.plan_settled; }, 30s));
    }
  }
  ~cluster() { node.stop(); }

  void subscribe(std::size_t count, bool is_quiet = false) const {
    for (auto& one : listeners) {
      if (one.count == count)
        continue;
      one.awaited = std::exchange(one.count, count) + count;
      one.is_quiet = is_quiet;
      ::sem_post(&one.ordered);
      one.await();
    }
  }

  template <class Tag, class Command> void submit(std::size_t count, const Command& what) const {
    for (auto& one : node.member<Tag>().submit_all(std::vector(count, what)).get())
      checked(std::move(one));
  }

  /// Calls `publish`, and waits until each subscriber has `count` further events.
  void deliver(std::size_t count, const std::function<void()>& publish) const {
    for (auto& one : listeners)
      one.awaited = count * one.count;
    publish();
    for (auto& one : listeners)
      if (one.count > 0)
        one.await();
  }

  [[nodiscard]] static understudy::node_options options_of(const std::string& name) {
    auto options = tcp_node(name, {});
    options.found = name == "first";
    options.rules.max_voters = 3;
    options.log = {};
    return options;
  }

  audiences& listeners = *new (shared_memory()) audiences;
  remote_follower<service> second{options_of("second")};
  remote_follower<service> third{options_of("third")};
  remote_follower<service> fourth{options_of("fourth"), listen<0>};
  remote_follower<service> fifth{options_of("fifth"), listen<1>};
  understudy::networked_config config;
  caf::actor_system system{config};
  understudy::node<service> node
      = checked(understudy::spawn_node<service>(system, options_of("first")));
};

/// Repeats a step with `count` items for 300 ms, and returns the items a second.
[[nodiscard]] double rate_of(std::size_t count, const std::function<void()>& step) {
  const auto began = clock::now();
  std::size_t items = 0;
  for (; clock::now() < began + 300ms; items += count)
    step();
  return static_cast<double>(items) / seconds{clock::now() - began}.count();
}

/// `measure(true)` is the figure, and `measure(false)` its base.
void compare(benchmark::State& state, const std::string& unit,
             const std::function<double(bool)>& measure) {
  std::vector<double> figures;
  std::vector<double> bases;
  std::vector<double> ratios;
  for (auto round : state) {
    figures.push_back(measure(true));
    bases.push_back(measure(false));
    ratios.push_back(figures.back() / bases.back());
  }
  state.counters[unit] = median(figures);
  state.counters["base_" + unit] = median(bases);
  state.counters["ratio"] = median(ratios);
}

void leader_time(benchmark::State& state, std::size_t count) {
  constexpr std::size_t steps = 150;
  const cluster all;
  compare(state, "us", [&](bool has_subscribers) {
    all.subscribe(has_subscribers ? 1'000 : 0);
    const auto before = std::clock();
    all.deliver(steps * count, [&, due = clock::now()]() mutable {
      for (std::size_t i = 0; i < steps; ++i) {
        std::this_thread::sleep_until(due += 2ms);
        all.submit<news>(count, event());
      }
    });
    return 1e6 * static_cast<double>(std::clock() - before) / CLOCKS_PER_SEC
           / static_cast<double>(steps * count);
  });
}

template <bool Publishes> void quiet(benchmark::State& state, std::size_t count) {
  const cluster all;
  compare(state, "per_s", [&](bool has_subscribers) {
    all.subscribe(has_subscribers ? 5'000 : 0, true);
    return rate_of(count, [&] {
      Publishes ? all.submit<news>(count, event())
                : all.submit<numbers>(count, counters<>::add{"a"});
    });
  });
}

void latency(benchmark::State& state, std::size_t count) {
  const cluster all;
  compare(state, "us", [&](bool has_subscribers) {
    all.subscribe(has_subscribers ? count : 0);
    std::vector<microseconds> waits;
    for (std::size_t i = 0; i < 100; ++i) {
      std::this_thread::sleep_for(3ms);
      const auto began = clock::now();
      all.deliver(1, [&] { all.submit<news>(1, event()); });
      waits.emplace_back((has_subscribers ? all.listeners.at(i % 2).done_at : clock::now())
                         - began);
    }
    return median(waits).count();
  });
}

void deliveries(benchmark::State& state, std::size_t count) {
  const cluster all;
  all.subscribe(1'000);
  std::vector<double> rates;
  for (auto round : state)
    rates.push_back(rate_of(
        count * 2'000, [&] { all.deliver(count, [&] { all.submit<news>(count, event()); }); }));
  state.counters["per_s"] = median(rates);
}

/// Opens 1,000 streams at each listener.
[[nodiscard]] std::list<request_socket> open_streams(const cluster& at) {
  const auto has_begun = [](std::string_view received) {
    if (received.find("\"error\"") != received.npos)
      return reply_state::refused;
    return received.find("\n\n") == received.npos ? reply_state::incomplete : reply_state::good;
  };
  std::list<request_socket> all;
  for (auto& one : at.listeners) {
    one.http_port = test_support::free_port();
    ::sem_post(&one.ordered);
    one.await();
    for (int i = 0; i < 1'000; ++i)
      all.emplace_back(one.http_port)
          .ask("GET /topics/busy HTTP/1.1\r\nHost: localhost\r\n\r\n", has_begun);
  }
  return all;
}

/// Each event has one closing brace.
void receive_events(const request_socket& from, std::size_t count) {
  static std::array<char, 64 << 10> buffer;
  for (std::size_t seen = 0; seen < count;) {
    const auto size = ::recv(from.get(), buffer.data(), buffer.size(), 0);
    if (size <= 0)
      throw std::runtime_error{"a listener has closed a stream"};
    const std::string_view text{buffer.data(), static_cast<std::size_t>(size)};
    for (auto at = text.find('}'); at != text.npos; at = text.find('}', at + 1))
      ++seen;
  }
}

void to_sockets(benchmark::State& state, std::size_t count) {
  raise_descriptor_limit();
  const redis_processes redis;
  const cluster all;
  const auto streams = open_streams(all);
  const auto port = redis.reads({}).port;
  request_socket publisher{port};
  std::list<request_socket> sockets;
  while (sockets.size() < 2'000)
    sockets.emplace_back(port).ask(redis_command({"SUBSCRIBE", "busy"}), redis_replies<4>);
  std::string requests;
  std::string messages;
  for (std::size_t i = 0; i < count; ++i) {
    requests += redis_command({"PUBLISH", "busy", event().payload});
    messages += redis_command({"message", "busy", event().payload});
  }
  const auto receive = [&](const request_socket& from, std::size_t size) {
    if (::recv(from.get(), messages.data(), size, MSG_WAITALL) != static_cast<ssize_t>(size))
      throw std::runtime_error{"Redis has closed a connection"};
  };
  compare(state, "per_s", [&](bool is_ours) {
    return rate_of(count * sockets.size(), [&] {
      if (is_ours) {
        all.submit<news>(count, event());
        for (const auto& one : streams)
          receive_events(one, count);
        return;
      }
      publisher.send(requests);
      for (const auto& one : sockets)
        receive(one, messages.size());
      receive(publisher, count * std::string{":2000\r\n"}.size());
    });
  });
}

void topic(benchmark::State& state, void (*measure)(benchmark::State&, std::size_t)) {
  guarded(state, [&] { measure(state, static_cast<std::size_t>(state.range(0))); });
}

void in_rounds(benchmark::internal::Benchmark* of) {
  of->Iterations(15)->Unit(benchmark::kMillisecond);
}

BENCHMARK_CAPTURE(topic, leader_time, leader_time)->Arg(1)->Arg(16)->Apply(in_rounds);
BENCHMARK_CAPTURE(topic, quiet, quiet<false>)->Arg(1)->Arg(512)->Apply(in_rounds);
BENCHMARK_CAPTURE(topic, other_topic, quiet<true>)->Arg(512)->Apply(in_rounds);
BENCHMARK_CAPTURE(topic, latency, latency)->Arg(1)->Apply(in_rounds);
BENCHMARK_CAPTURE(topic, deliveries, deliveries)->Arg(1)->Arg(64)->Apply(in_rounds);
BENCHMARK_CAPTURE(topic, sockets, to_sockets)->Arg(1)->Arg(64)->Apply(in_rounds);

} // namespace topics_bench
