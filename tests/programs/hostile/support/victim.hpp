// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the node program under attack, and checks that it keeps serving with bounded memory.

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "programs/hostile/support/stranger.hpp"
#include "support/child_process.hpp"
#include "support/environment.hpp"
#include "support/free_port.hpp"
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace hostile {

inline constexpr std::size_t mebibyte = std::size_t{1} << 20;

[[nodiscard]] inline bool has(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

/// A node that has founded its cluster, or has entered that of `seed`.
class victim {
public:
  using options = std::vector<std::string>;

  /// `files_max` is the maximum number of open files. 0 inherits the limit of this process.
  explicit victim(const options& more = {}, const victim* seed = nullptr,
                  const std::string& name = "a", int files_max = 0)
      : port_{test_support::free_port()}, process_{command(more, seed, name, files_max)} {
    REQUIRE_MESSAGE(process_.says("event=serving"), process_.last_words());
    REQUIRE_MESSAGE(process_.says("event=entered"), process_.last_words());
    const auto http = process_.said("http");
    http_ = static_cast<std::uint16_t>(std::stoul(http.substr(http.rfind(':') + 1)));
    id_ = std::stoull(process_.said("id"));
    must_serve();
    at_rest_ = resident_bytes();
  }

  [[nodiscard]] std::uint16_t port() const { return port_; } ///< for nodes and clients
  [[nodiscard]] std::uint16_t http() const { return http_; }
  [[nodiscard]] std::uint64_t id() const { return id_; }
  [[nodiscard]] test_support::child_process& process() { return process_; }

  /// Returns the head and body of the HTTP response, or an empty string on a timeout.
  [[nodiscard]] std::string ask(const std::string& what, const std::string& body = {}) const {
    stranger caller{http_};
    caller.say(what + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: "
               + std::to_string(body.size()) + "\r\n\r\n" + body);
    return caller.hear_all();
  }

  /// Writes a value and reads it back, both through the leader.
  void must_serve() {
    const auto value = std::to_string(++served_);
    const auto put = ask("PUT /kv/served", value);
    CHECK_MESSAGE((has(put, " 201 ") || has(put, " 200 ")), put, process_.last_words());
    CHECK(has(ask("GET /kv/served"), "\r\n\r\n" + value));
  }

  [[nodiscard]] nlohmann::json status() const {
    const auto answer = ask("GET /status");
    const auto body = answer.find("\r\n\r\n");
    REQUIRE(body != std::string::npos);
    return nlohmann::json::parse(answer.substr(body));
  }

  /// Returns the number of open files, including sockets.
  [[nodiscard]] std::ptrdiff_t open_files() const {
    namespace fs = std::filesystem;
    const fs::directory_iterator all{"/proc/" + std::to_string(process_.id()) + "/fd"};
    return std::distance(begin(all), end(all));
  }

  /// Returns the resident memory according to /proc.
  [[nodiscard]] std::size_t resident_bytes() const {
    std::ifstream from{"/proc/" + std::to_string(process_.id()) + "/statm"};
    std::size_t all = 0;
    std::size_t resident = 0;
    from >> all >> resident;
    return resident * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  }

  /// Returns the growth of resident memory since before the attack. It is 0 if
  /// UNDERSTUDY_MEASURES_MEMORY is 0, because a node under ASan keeps the memory that it frees.
  [[nodiscard]] std::size_t grown_bytes() const {
    if (test_support::number_from("UNDERSTUDY_MEASURES_MEMORY", 1) == 0)
      return 0;
    return std::max(resident_bytes(), at_rest_) - at_rest_;
  }

  /// Returns true if the end of the log reports no connection that was closed unidentified.
  [[nodiscard]] bool has_timed_nobody_out() {
    const auto log = process_.last_words();
    return !has(log, "has not identified itself") && !has(log, "oldest unidentified connection");
  }

  void must_be_well() {
    REQUIRE_MESSAGE(process_.is_running(), process_.last_words());
    must_serve();
    CHECK(has(ask("GET /livez"), " 200 "));
  }

  /// Checks that the node still runs, and that it leaves and exits normally on SIGTERM.
  void must_end_well() {
    must_be_well();
    process_.signal(SIGTERM);
    CHECK_MESSAGE(process_.wait() == 0, process_.last_words());
  }

private:
  [[nodiscard]] std::vector<std::string> command(const options& more, const victim* seed,
                                                 const std::string& name, int files_max) const {
    const std::string here = "127.0.0.1:";
    options all{UNDERSTUDY_NODE_PROGRAM,
                "--name",
                name,
                "--listen",
                here + std::to_string(port_),
                "--http",
                here + "0",
                "--drain",
                "0"};
    if (seed)
      all.insert(all.end(), {"--seed", here + std::to_string(seed->port())});
    else
      all.emplace_back("--found");
    if (std::ranges::count(more, "--data") == 0)
      all.emplace_back("--in-memory");
    all.insert(all.end(), more.begin(), more.end());
    if (files_max > 0)
      all.insert(all.begin(), {"/usr/bin/prlimit", "--nofile=" + std::to_string(files_max)});
    return all;
  }

  std::uint16_t port_;
  test_support::child_process process_;
  std::uint16_t http_ = 0;
  std::uint64_t id_ = 0;
  std::size_t at_rest_ = 0;
  std::uint64_t served_ = 0;
};

/// Measures a victim's peak memory growth and its slowest reply during an attack.
class watch {
public:
  explicit watch(victim& of) : of_{&of}, thread_{[this] { look(); }} {}
  watch(const watch&) = delete;
  watch& operator=(const watch&) = delete;
  ~watch() { end(); }

  void end() {
    over_ = true;
    if (thread_.joinable())
      thread_.join();
  }

  /// Valid after `end`.
  [[nodiscard]] std::size_t grown_bytes_max() const { return grown_; }
  [[nodiscard]] std::chrono::milliseconds slowest() const { return slowest_; }
  [[nodiscard]] int served() const { return served_; }

private:
  void look() {
    do
      try {
        const auto begun = std::chrono::steady_clock::now();
        of_->must_serve();
        ++served_;
        slowest_ = std::max(slowest_, std::chrono::duration_cast<std::chrono::milliseconds>(
                                          std::chrono::steady_clock::now() - begun));
        grown_ = std::max(grown_, of_->grown_bytes());
      } catch (...) {
        return; // the failure is already reported, and this thread must not end the test
      }
    while (!over_);
  }

  victim* of_;
  std::size_t grown_ = 0;
  std::chrono::milliseconds slowest_{0};
  int served_ = 0;
  std::atomic<bool> over_{false};
  std::thread thread_;
};

} // namespace hostile
