// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps system calls safe beside the application's signals and closed standard streams.

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <initializer_list>
#include <string>
#include <string_view>

namespace understudy::detail {

/// Repeats a system call while signals interrupt it.
template <class Call> auto uninterrupted(Call call) {
  for (;;)
    if (const auto result = call(); result >= 0 || errno != EINTR)
      return result;
}

/// Returns true if the error `number` reports a lack of descriptors or of the kernel's memory. The
/// call can succeed later.
[[nodiscard]] constexpr bool is_shortage(int number) {
  return number == EMFILE || number == ENFILE || number == ENOMEM || number == ENOBUFS;
}

/// Returns true if `path` may be a secret that was passed in place of its file, because it is long
/// enough and not even its first component exists.
[[nodiscard]] inline bool may_be_secret(const std::string& path, std::size_t shortest) {
  return path.size() >= shortest && ::access(path.substr(0, path.find('/', 1)).c_str(), F_OK) != 0;
}

/// Writes to a pipe, and raises no SIGPIPE if its reader has gone.
[[nodiscard]] inline ::ssize_t write_to_pipe(int to, std::string_view data) {
  ::sigset_t broken{};
  ::sigset_t before{};
  ::sigaddset(&broken, SIGPIPE);
  ::pthread_sigmask(SIG_BLOCK, &broken, &before);
  const auto written = ::write(to, data.data(), data.size());
  if (const ::timespec at_once{}; written < 0 && errno == EPIPE)
    ::sigtimedwait(&broken, nullptr, &at_once);
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return written;
}

/// Opens /dev/null for each closed standard stream. Otherwise a socket or a file of the log would
/// get that number, and receive the process's output.
inline void fill_standard_streams() {
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    if (::fcntl(stream, F_GETFD) < 0)
      if (const int opened = ::open("/dev/null", O_RDWR); opened > STDERR_FILENO)
        ::close(opened); // another thread has taken the number
}

} // namespace understudy::detail
