// SPDX-License-Identifier: BSL-1.0
//
// With LD_PRELOAD, limits each thread that writes files to MEGABYTES a second.
#include <sys/syscall.h>
#include <unistd.h>

ssize_t pwrite(int file, const void* data, size_t size, off_t offset) {
  usleep(size / MEGABYTES);
  return syscall(SYS_pwrite64, file, data, size, offset);
}
