// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Divides the files that a process can open between HTTP callers, peers and the storage.
///
/// The kernel gives each new file the lowest free number. So the number of an accepted socket
/// counts all other files, including those of the application and sockets that wait to be closed.

#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/select.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Returns how many files the process can have open at a time.
[[nodiscard]] inline std::size_t files_max() {
  ::rlimit found{};
  return ::getrlimit(RLIMIT_NOFILE, &found) == 0 ? static_cast<std::size_t>(found.rlim_cur) : 1'024;
}

/// Returns true if a shortage keeps the process from opening `count` more files now.
[[nodiscard]] inline bool lacks_files(std::size_t count) {
  std::vector<descriptor> trial;
  trial.reserve(count);
  while (trial.size() < count)
    if (!trial.emplace_back(::open("/dev/null", O_RDONLY | O_CLOEXEC)))
      return is_shortage(errno);
  return false;
}

struct file_budget {
  std::size_t files = files_max();

  /// Returns the number of descriptors for the storage, outgoing connections, probes and operators.
  [[nodiscard]] std::size_t reserve() const { return std::min(files / 4, files / 8 + 16); }

  /// Returns the descriptor from which on a node refuses the connections of clients.
  [[nodiscard]] std::size_t end_for_clients() const { return files - reserve(); }

  /// Returns the descriptor from which on it also refuses those of other nodes.
  [[nodiscard]] std::size_t end_for_nodes() const { return end_for_clients() + reserve() / 8; }

  /// Returns the descriptor from which on an HTTP connection only serves probes.
  [[nodiscard]] std::size_t end_for_callers() const { return end_for_clients() - reserve(); }
};

/// Gives a connection a number that select(2) cannot take, so that the low numbers stay free for
/// the libraries of the application. It keeps its number if the new one would reach `end`.
[[nodiscard]] inline int with_high_number(int socket, std::size_t end = SIZE_MAX) {
  if (socket < 0 || socket >= FD_SETSIZE)
    return socket;
  descriptor high{::fcntl(socket, F_DUPFD_CLOEXEC, FD_SETSIZE)};
  if (!high || std::cmp_greater_equal(high.get(), std::min(end, file_budget{}.end_for_callers())))
    return socket;
  ::close(socket);
  return high.release();
}

} // namespace understudy::detail
