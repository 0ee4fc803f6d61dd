// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs Debian's Redis as a primary and two replicas on localhost, and callers that load it.

#include <understudy/core/descriptor.hpp>

#include "figures.hpp"
#include "scratch_directory.hpp"
#include "support/child_process.hpp"
#include "support/free_port.hpp"
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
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

/// A connection with one open request. A reply must be a number or one line of text.
class redis_connection {
public:
  /// Throws if the port refuses the connection.
  explicit redis_connection(std::uint16_t port)
      : socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)} {
    const int on = 1;
    const sockaddr_in peer{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    if (::setsockopt(socket(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0
        || ::connect(socket(), reinterpret_cast<const sockaddr*>(&peer), sizeof peer) != 0)
      throw std::runtime_error{"Redis does not listen on port " + std::to_string(port)};
  }

  [[nodiscard]] int socket() const { return socket_.get(); }

  /// Sends a command. With `replicated`, Redis replies once a replica has it too.
  void send(std::string command, bool replicated) {
    static const auto wait = redis_command({"WAIT", "1", "0"});
    if (replicated)
      command += wait;
    lines_due_ = replicated ? 2 : 1;
    if (::send(socket(), command.data(), command.size(), MSG_NOSIGNAL) != std::ssize(command))
      throw std::runtime_error{"Redis takes no more requests"};
  }

  /// Reads once. Returns true if the replies are complete. Throws for an error or a null reply.
  bool receive() {
    std::array<char, 4'096> some;
    const auto size = ::read(socket(), some.data(), some.size());
    if (size <= 0)
      throw std::runtime_error{"Redis has closed a connection"};
    unread_.append(some.data(), static_cast<std::size_t>(size));
    for (auto end = unread_.find('\n'); end != std::string::npos; end = unread_.find('\n')) {
      last_line_.assign(unread_, 0, end - 1);
      unread_.erase(0, end + 1);
      if (last_line_.starts_with('-') || last_line_ == "$-1")
        throw std::runtime_error{"Redis has replied " + last_line_};
      if (!last_line_.starts_with('$')) // a string follows its length
        --lines_due_;
    }
    return lines_due_ == 0;
  }

  /// Returns the last line of the reply to a command.
  std::string ask(std::string command) {
    send(std::move(command), false);
    while (!receive()) {
    }
    return last_line_;
  }

private:
  understudy::descriptor socket_;
  std::string unread_;
  std::string last_line_;
  int lines_due_ = 0;
};

/// The processes keep their data in memory only.
class redis_processes {
public:
  /// Returns the next command of the caller with this number.
  using next_command = std::function<std::string(std::size_t)>;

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

  /// Runs `callers` connections in one thread for `length`. Each has one command open.
  [[nodiscard]] round_figures load(std::size_t callers, const next_command& next, bool replicated,
                                   seconds length) const {
    using clock = std::chrono::steady_clock;
    const understudy::descriptor events{::epoll_create1(EPOLL_CLOEXEC)};
    std::vector<redis_connection> connections;
    for (std::size_t i = 0; i < callers; ++i) {
      epoll_event wanted{EPOLLIN, {.u64 = i}};
      const auto socket = connections.emplace_back(primary_).socket();
      if (::epoll_ctl(events.get(), EPOLL_CTL_ADD, socket, &wanted) != 0)
        throw std::runtime_error{"epoll takes no more connections"};
    }
    const auto began = clock::now();
    std::vector sent(callers, began);
    for (std::size_t i = 0; i < callers; ++i)
      connections[i].send(next(i), replicated);
    round_figures seen;
    std::vector<epoll_event> ready(callers);
    for (auto open = callers; open > 0;) {
      auto count = ::epoll_wait(events.get(), ready.data(), static_cast<int>(callers), 30'000);
      if (count == 0)
        throw std::runtime_error{"Redis has not replied for 30 seconds"};
      while (count-- > 0) {
        const std::size_t i = ready[static_cast<std::size_t>(count)].data.u64;
        if (!connections[i].receive())
          continue;
        const auto now = clock::now();
        seen.waits.push_back(now - std::exchange(sent[i], now));
        if (now < began + length)
          connections[i].send(next(i), replicated);
        else
          --open;
      }
    }
    seen.took = clock::now() - began;
    return seen;
  }

  [[nodiscard]] redis_connection connect() const { return redis_connection{primary_}; }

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
        auto primary = connect();
        primary.ask(redis_command({"SET", "ready", "yes"}));
        if (primary.ask(redis_command({"WAIT", "2", "100"})) == ":2")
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
