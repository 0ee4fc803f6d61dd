// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs Debian's Redis as a primary and two replicas on localhost.

#include "scratch_directory.hpp"
#include "socket_load.hpp"
#include "support/child_process.hpp"
#include "support/free_port.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <initializer_list>
#include <list>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace benchmarks {

/// Returns a command in the protocol of Redis.
[[nodiscard]] inline std::string redis_command(std::initializer_list<std::string_view> words) {
  auto text = '*' + std::to_string(words.size()) + "\r\n";
  for (const auto word : words)
    text.append('$' + std::to_string(word.size()) + "\r\n").append(word).append("\r\n");
  return text;
}

/// Judges `Count` replies, each a number or one line of text. An error or a null reply is a
/// refusal.
template <int Count> [[nodiscard]] reply_state redis_replies(std::string_view received) {
  int count = 0;
  auto state = reply_state::good;
  for (auto end = received.find('\n'); end != received.npos; end = received.find('\n')) {
    const bool is_null = received.starts_with("$-1");
    if (is_null || received.starts_with('-'))
      state = reply_state::refused;
    if (is_null || !received.starts_with('$')) // a string follows its length
      ++count;
    received.remove_prefix(end + 1);
  }
  return count < Count ? reply_state::incomplete : state;
}

/// The processes keep their data in memory only.
class redis_processes {
public:
  redis_processes() : data_{disk_to_measure()} {
    // The package redis-server only adds a service, and a link with this name to the same file.
    const std::filesystem::path installed = "/usr/bin/redis-check-rdb";
    if (!std::filesystem::exists(installed))
      throw std::runtime_error{"Redis is not installed: run tools/setup --benchmarks"};
    const auto server = data_.make("bin") + "/redis-server";
    std::filesystem::create_symlink(installed, server);
    start(server, primary_);
    start(server, test_support::free_port());
    start(server, test_support::free_port());
    wait_for_replicas();
  }

  /// Returns a load of commands that the primary answers alone.
  [[nodiscard]] socket_load reads(socket_load::next_request next) const {
    return {primary_, std::move(next), redis_replies<1>};
  }

  /// Returns a load of commands that are complete once a replica has them too.
  [[nodiscard]] socket_load writes(socket_load::next_request next) const {
    return {primary_,
            [next = std::move(next), wait = redis_command({"WAIT", "1", "0"})](std::size_t caller) {
              return next(caller) + wait;
            },
            redis_replies<2>};
  }

  /// Runs one command. Throws if it fails.
  void run(const std::string& command) const {
    request_socket{primary_}.ask(command, redis_replies<1>);
  }

private:
  void start(const std::string& server, std::uint16_t port) {
    const auto name = std::to_string(port);
    std::vector<std::string> command{server};
    const auto set = [&](const char* option, std::string value) {
      command.insert(command.end(), {option, std::move(value)});
    };
    set("--bind", "127.0.0.1");
    set("--port", name);
    set("--dir", data_.make(name));
    set("--save", "");
    set("--logfile", "log");
    set("--repl-diskless-sync-delay", "0");
    if (port != primary_)
      command.insert(command.end(), {"--replicaof", "127.0.0.1", std::to_string(primary_)});
    processes_.emplace_back(std::move(command));
  }

  /// Waits until both replicas confirm a write.
  void wait_for_replicas() const {
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds{30};
    std::string why = "the replicas of Redis do not connect";
    while (std::chrono::steady_clock::now() < end) {
      try {
        const auto write
            = redis_command({"SET", "ready", "yes"}) + redis_command({"WAIT", "2", "100"});
        if (request_socket{primary_}.ask(write, redis_replies<2>).ends_with(":2\r\n"))
          return;
      } catch (const std::runtime_error& e) {
        why = e.what();
        std::this_thread::sleep_for(std::chrono::milliseconds{20});
      }
    }
    throw std::runtime_error{why};
  }

  scratch_directory data_;
  std::uint16_t primary_ = test_support::free_port();
  std::list<test_support::child_process> processes_;
};

} // namespace benchmarks
