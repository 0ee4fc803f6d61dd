// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Limits the time for which unsent data delays the end of a process.
///
/// CAF keeps a closed socket until it has written all data, and its event loop cannot end before
/// that. A dead or paused peer takes no data.

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

namespace understudy {

/// Remembers the sockets to which CAF may still be writing. Call it only from the event loop, where
/// CAF closes sockets.
class unsent_data {
public:
  void add(int socket) { inodes_[socket] = inode_of(socket); }

  /// Returns duplicates of the sockets that CAF has not closed, and forgets all sockets.
  [[nodiscard]] std::vector<descriptor> take() {
    std::vector<descriptor> open;
    for (const auto& [socket, inode] : std::exchange(inodes_, {}))
      if (inode != 0 && inode_of(socket) == inode)
        open.emplace_back(::fcntl(socket, F_DUPFD_CLOEXEC, 0));
    return open;
  }

private:
  /// Returns a number that identifies a socket, although its descriptor is reused; 0 for no socket.
  [[nodiscard]] static ino_t inode_of(int socket) {
    struct stat about{};
    return ::fstat(socket, &about) == 0 && S_ISSOCK(about.st_mode) ? about.st_ino : 0;
  }

  std::map<int, ino_t> inodes_; ///< at most one entry for each descriptor of the process
};

/// Time that the peers of a stopped node have to take its last data.
inline constexpr interval linger_limit = std::chrono::milliseconds{500};

/// Blocks until the peers have closed `sockets`, at most for `limit`. Then all writes to them fail.
inline void shut_down_after(interval limit, const std::vector<descriptor>& sockets) {
  const auto end = instant::clock::now() + limit;
  for (const auto& socket : sockets) {
    pollfd waits{.fd = socket.get(), .events = POLLRDHUP, .revents = 0};
    detail::uninterrupted([&] {
      const auto left = std::max<interval>(end - instant::clock::now(), interval{0});
      return ::poll(&waits, 1, static_cast<int>(left / std::chrono::milliseconds{1}));
    });
    ::shutdown(socket.get(), SHUT_RDWR);
  }
}

} // namespace understudy
