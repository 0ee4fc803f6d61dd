// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes log lines to the standard error stream and never waits for its reader.
///
/// An unread pipe or a stopped terminal blocks the thread that writes to it. So lines that do not
/// fit are dropped and counted.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

namespace understudy {

/// A stream that drops lines while it is full. Thread-safe.
class line_stream {
public:
  /// Maximum size of a line; the rest is cut off. A pipe takes that much in one piece (PIPE_BUF).
  static constexpr std::size_t line_bytes_max = 4'096;

  explicit line_stream(int to) : to_{to} {}

  /// Writes `line`, which ends with a newline, or drops it. After lines were dropped it first
  /// writes `report(count)`, a line about them.
  template <std::invocable<std::uint64_t> Report> void write(std::string_view line, Report report) {
    const std::lock_guard lock{mutex_};
    if (unreported_ > 0 && put(report(unreported_)))
      unreported_ = 0;
    if (unreported_ > 0 || !put(line)) {
      ++unreported_;
      ++dropped_;
    }
  }

  /// Returns the total number of dropped lines.
  [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

private:
  /// An actor system that starts beside closed standard streams gives its pipe the numbers 1 and 2.
  /// It would read a line as pointers.
  [[nodiscard]] static bool is_pipe_of_caf(const struct stat& pipe) {
    struct stat output{};
    return (::fcntl(STDOUT_FILENO, F_GETFL) & O_ACCMODE) == O_RDONLY
           && ::fstat(STDOUT_FILENO, &output) == 0 && output.st_ino == pipe.st_ino;
  }

  [[nodiscard]] bool put(std::string_view line) const {
    std::string cut;
    if (line.size() > line_bytes_max)
      line = cut = std::string{line.substr(0, line_bytes_max - 1)} + '\n';
    ::pollfd room{to_, POLLOUT, 0};
    if (::poll(&room, 1, 0) != 1 || room.revents != POLLOUT) // full, or its reader is gone
      return false;
    const auto size = static_cast<ssize_t>(line.size());
    struct stat found{};
    if (::fstat(to_, &found) == 0 && S_ISSOCK(found.st_mode))
      return ::send(to_, line.data(), line.size(), MSG_DONTWAIT | MSG_NOSIGNAL) == size;
    if (!S_ISFIFO(found.st_mode))
      return ::write(to_, line.data(), line.size()) == size;
    if (is_pipe_of_caf(found))
      return false;
    // Another process may have filled the pipe since the poll. Reopening the pipe allows a
    // non-blocking write without changing the mode of the shared descriptor.
    const auto path = formatted("/proc/self/fd/{}", to_);
    const descriptor own{::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC)};
    return detail::write_to_pipe(own ? own.get() : to_, line) == size;
  }

  const int to_;
  std::mutex mutex_;
  std::uint64_t unreported_ = 0;
  std::atomic<std::uint64_t> dropped_ = 0;
};

/// Returns the standard error stream of the process.
[[nodiscard]] inline line_stream& stderr_lines() {
  static line_stream lines{STDERR_FILENO};
  return lines;
}

} // namespace understudy
