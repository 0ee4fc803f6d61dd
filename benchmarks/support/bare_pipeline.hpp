// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Replicates records to two processes without Raft, which shows the limit of the host.
///
/// There are no terms, checksums, sessions or callers. The leader sends all records that the window
/// allows, stores them, and counts those that one follower has confirmed.

#include <understudy/detail/base/core/tools/descriptor.hpp>

#include "echo_process.hpp"
#include "figures.hpp"
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

namespace benchmarks {

/// A ring of records in memory, or in a file that is already written and synced.
class bare_log {
public:
  explicit bare_log(const std::string& directory) {
    if (directory.empty())
      return;
    file_ = understudy::descriptor{::open((directory + "/log").c_str(), O_WRONLY | O_CREAT, 0600)};
    if (!file_)
      throw std::runtime_error{"cannot create a log in " + directory};
    append(ring_);
  }

  void append(std::span<const char> data) {
    if (end_ + std::ssize(data) > std::ssize(ring_))
      end_ = 0;
    if (!file_)
      std::ranges::copy(data, ring_.begin() + end_);
    else if (::pwrite(file_.get(), data.data(), data.size(), end_) != std::ssize(data)
             || ::fdatasync(file_.get()) != 0)
      throw std::runtime_error{"cannot write a log"};
    end_ += std::ssize(data);
  }

private:
  std::vector<char> ring_ = std::vector<char>(16 << 20);
  understudy::descriptor file_;
  std::ptrdiff_t end_ = 0;
};

/// Construct it before this process has threads, because it forks.
class bare_pipeline {
public:
  /// Takes the directories of the three logs; empty: in memory.
  explicit bare_pipeline(const std::array<std::string, 3>& in)
      : followers_{follower(in[1]), follower(in[2])},
        lines_{followers_[0].connect(), followers_[1].connect()}, log_{in[0]} {}

  /// Returns the committed records a second, with at most `window` of them uncommitted.
  [[nodiscard]] double per_second(std::size_t window, seconds length) {
    using clock = std::chrono::steady_clock;
    const std::vector<char> records(window * record_bytes);
    const auto began = clock::now();
    const auto before = sent_;
    while (clock::now() < began + length) {
      const auto space = std::ranges::max(stored_) + window - sent_;
      if (space > 0 && sent_ < std::ranges::min(stored_) + 4 * window)
        append(std::span{records}.first(space * record_bytes));
      take_replies();
    }
    while (std::ranges::min(stored_) < sent_)
      take_replies();
    return static_cast<double>(sent_ - before) / seconds{clock::now() - began}.count();
  }

private:
  static constexpr std::size_t record_bytes = 64 + 12; ///< with a length and an index

  /// Confirms each complete record with one byte.
  [[nodiscard]] static echo_process follower(const std::string& directory) {
    return echo_process{[log = std::make_shared<bare_log>(directory),
                         held = std::size_t{0}](std::span<const char> data) mutable {
      log->append(data);
      held = held % record_bytes + data.size();
      return held / record_bytes;
    }};
  }

  void append(std::span<const char> data) {
    for (const auto& line : lines_)
      if (::send(line.get(), data.data(), data.size(), MSG_NOSIGNAL) != std::ssize(data))
        throw std::runtime_error{"a bare follower has ended"};
    log_.append(data);
    sent_ += data.size() / record_bytes;
  }

  void take_replies() {
    std::array<pollfd, 2> all{{{lines_[0].get(), POLLIN, 0}, {lines_[1].get(), POLLIN, 0}}};
    ::poll(all.data(), all.size(), -1);
    std::array<char, 8'192> replies;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (all[i].revents == 0)
        continue;
      const auto count = ::recv(all[i].fd, replies.data(), replies.size(), 0);
      if (count <= 0)
        throw std::runtime_error{"a bare follower has ended"};
      stored_[i] += static_cast<std::size_t>(count);
    }
  }

  std::array<echo_process, 2> followers_;
  std::array<understudy::descriptor, 2> lines_;
  bare_log log_;
  std::array<std::size_t, 2> stored_ = {};
  std::size_t sent_ = 0;
};

} // namespace benchmarks
