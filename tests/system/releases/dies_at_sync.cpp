// SPDX-License-Identifier: BSL-1.0
//
// With LD_PRELOAD, kills its process at the sync whose number is in UNDERSTUDY_FATAL_SYNC.

#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>

namespace {

int sync_or_die(long call, int file) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the programs never change their environment
  static const char* const fatal = std::getenv("UNDERSTUDY_FATAL_SYNC");
  static std::atomic<long> count = 0;
  if (fatal != nullptr && ++count == std::strtol(fatal, nullptr, 10))
    ::kill(::getpid(), SIGKILL);
  return static_cast<int>(::syscall(call, file));
}

} // namespace

extern "C" int fsync(int fd) {
  return sync_or_die(SYS_fsync, fd);
}

extern "C" int fdatasync(int fildes) {
  return sync_or_die(SYS_fdatasync, fildes);
}
