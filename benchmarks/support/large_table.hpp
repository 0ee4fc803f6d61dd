// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Three durable nodes of the example program with a large table, and the measurements on them.

#include <benchmark/benchmark.h>

#include "bulk_writes.hpp"
#include "checked.hpp"
#include "figures.hpp"
#include "node_processes.hpp"
#include "own_client.hpp"
#include "paced_writers.hpp"
#include "process_memory.hpp"
#include "replacement.hpp"
#include "scratch_directory.hpp"
#include "support/child_process.hpp"
#include "support/free_port.hpp"
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <future>
#include <limits>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace benchmarks {

/// Measured values by name.
using named_figures = benchmark::UserCounters;

/// Returns the time that `work` takes.
template <class Work> [[nodiscard]] seconds time_of(const Work& work) {
  const auto begun = std::chrono::steady_clock::now();
  work();
  return std::chrono::steady_clock::now() - begun;
}

/// Returns the options for nodes that share the processors of one host.
[[nodiscard]] inline std::vector<std::string> crowded_node_flags() {
  return {"--no-polling", "--drain", "0.2"};
}

/// Each public function measures one row of `large_data_bench`.
class large_table {
public:
  static constexpr std::size_t value_bytes = 500;

  large_table(const std::string& node, std::string nodectl, std::uint64_t keys)
      : nodectl_{std::move(nodectl)}, keys_{keys},
        nodes_{node, node_processes::seats, disk_to_measure(), {.flags = crowded_node_flags()}} {
    using node_program::key_value;
    constexpr auto most = std::numeric_limits<std::int64_t>::max();
    const own_client client{nodes_};
    static_cast<void>(checked(client.calls().submit(key_value::limit{most, most}).get()));
    filling_ = observe([&] { put_keys<key_value::put>(client.calls(), 0, keys, value_bytes); });
  }

  [[nodiscard]] std::uint64_t keys() const { return keys_; }

  named_figures fill() { return filling_; }

  named_figures rest() {
    std::this_thread::sleep_for(std::chrono::seconds{4}); // unused memory returns meanwhile
    return {{"memory", highest(resident_bytes)}, {"table_mb", table_bytes() / 1e6}};
  }

  named_figures snapshot() {
    return observe([&] {
      std::vector<std::future<double>> all;
      for (std::size_t i = 0; i < node_processes::seats; ++i)
        all.push_back(std::async(std::launch::async, [this, i] { return ask(i, {"snapshot"}); }));
      for (auto& one : all)
        one.get();
    });
  }

  named_figures newcomer() {
    auto found = observe([&] { nodes_.add(); });
    expect_all_keys(nodes_.doors().back());
    nodes_.end(node_processes::seats, SIGTERM);
    return found;
  }

  named_figures backup() {
    const auto follower = (nodes_.leader() + 1) % node_processes::seats;
    double nodectl_bytes = 0;
    auto found = observe([&] { nodectl_bytes = ask(follower, {"backup", "--replace", file_}); });
    found["nodectl_mb"] = nodectl_bytes / 1e6;
    return found;
  }

  named_figures restore() {
    if (!std::filesystem::exists(file_))
      backup();
    const scratch_directory data{disk_to_measure()};
    const auto door = test_support::free_port();
    const auto process = start_nodectl({"restore", file_, "--name", "restored", "--data",
                                        data.make("restored"), "--http", place(door)});
    double peak = 0;
    const auto took = time_of([&] {
      peak = follow(*process, [&] {
        const auto got = connection_to(door).Get("/readyz");
        return got && got->status == 200;
      });
    });
    if (!process->is_running())
      throw std::runtime_error{"the restore failed: " + process->last_words()};
    expect_all_keys(door);
    return {{"s", took.count()}, {"peak", peak / table_bytes()}};
  }

  named_figures replacement() {
    auto found = replace(nodes_);
    for (const auto door : nodes_.doors())
      expect_all_keys(door);
    return found;
  }

  /// Measures the replacement of all nodes of any store.
  template <class Store> [[nodiscard]] static named_figures replace(Store& store) {
    paced_writers::findings found;
    const auto took = time_of([&] { found = replace_all_over_http(store, SIGTERM); });
    return {{"s", took.count()},
            {"write_ms", found.longest_wait.count()},
            {"failed", static_cast<double>(found.failed)}};
  }

private:
  using process_ptr = std::unique_ptr<test_support::child_process>;

  [[nodiscard]] static std::string place(std::uint16_t port) {
    return "127.0.0.1:" + std::to_string(port);
  }

  [[nodiscard]] double table_bytes() const {
    return static_cast<double>(keys_ * (scattered_key(0).size() + value_bytes));
  }

  /// Returns the highest memory of any node, in multiples of the table.
  [[nodiscard]] double highest(double (*bytes_of)(pid_t)) const {
    double most = 0;
    for (std::size_t i = 0; i < nodes_.doors().size(); ++i)
      most = std::max(most, bytes_of(nodes_.process_of(i)));
    return most / table_bytes();
  }

  /// Runs `work` while each node receives a write and a local read every 10 ms.
  template <class Work> [[nodiscard]] named_figures observe(const Work& work) {
    const auto doors = nodes_.doors();
    for (std::size_t i = 0; i < doors.size(); ++i)
      forget_peak(nodes_.process_of(i));
    const auto at_each_node = [&](auto request) {
      return [&doors, request](std::size_t i) -> one_write {
        const auto line = std::make_shared<httplib::Client>(connection_to(doors[i]));
        return [line, request] { return request(*line); };
      };
    };
    const auto write = [this](httplib::Client& at) { return nodes_.put(at, "probe", "value"); };
    const auto read = [](httplib::Client& at) {
      const auto got = at.Get("/kv/missing?consistency=local");
      return got && got->status == 404;
    };
    constexpr std::chrono::milliseconds period{10};
    paced_writers writers{doors.size(), at_each_node(write), period};
    paced_writers readers{doors.size(), at_each_node(read), period};
    const auto took = time_of(work);
    const auto writes = writers.finish();
    const auto reads = readers.finish();
    return {{"s", took.count()},
            {"write_ms", writes.longest_wait.count()},
            {"read_ms", reads.longest_wait.count()},
            {"failed", static_cast<double>(writes.failed + reads.failed)},
            {"peak", highest(peak_bytes)}};
  }

  /// Starts nodectl with its output on the standard error stream, which the result collects.
  [[nodiscard]] process_ptr start_nodectl(std::vector<std::string> words) const {
    words.insert(words.begin(), {"/bin/sh", "-c", R"(exec "$0" "$@" >&2)", nodectl_});
    return std::make_unique<test_support::child_process>(std::move(words));
  }

  /// Waits until the process ends or `is_done`. Returns its highest memory.
  template <class Done>
  [[nodiscard]] static double follow(const test_support::child_process& process, Done is_done) {
    const auto until = std::chrono::steady_clock::now() + std::chrono::minutes{2};
    double peak = 0;
    for (bool done = false; !done; std::this_thread::sleep_for(std::chrono::milliseconds{5})) {
      if (std::chrono::steady_clock::now() > until)
        throw std::runtime_error{"nodectl takes more than two minutes"};
      done = !process.is_running() || is_done();
      peak = std::max(peak, peak_bytes(process.id()));
    }
    return peak;
  }

  /// Runs a command of nodectl at a node. Returns the highest memory of nodectl.
  double ask(std::size_t node, std::vector<std::string> words) const {
    words.insert(words.begin(), {"--admin", nodes_.admin_place(node), "--timeout", "60"});
    const auto process = start_nodectl(std::move(words));
    const auto peak = follow(*process, [] { return false; });
    if (process->wait() != 0) {
      static_cast<void>(process->says("\n")); // waits for the end of the output
      throw std::runtime_error{"nodectl failed: " + process->last_words()};
    }
    return peak;
  }

  void expect_all_keys(std::uint16_t door) const {
    const auto got = connection_to(door).Get("/limits?consistency=local");
    if (!got || got->status != 200 || nlohmann::json::parse(got->body).at("keys") < keys_)
      throw std::runtime_error{"a ready node lacks keys: " + (got ? got->body : "no response")};
  }

  std::string nodectl_;
  std::uint64_t keys_;
  node_processes nodes_;
  scratch_directory backups_{disk_to_measure()};
  std::string file_ = backups_.make("backups") + "/table.backup";
  named_figures filling_;
};

} // namespace benchmarks
