// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A process that appends its standard error stream to a file.

#include <understudy/detail/base/core/tools/descriptor.hpp>

#include "support/spawn.hpp"
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

#include <cerrno>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

namespace test_support {

/// Killed when this object is destroyed, or when the thread that made it ends.
class logged_process {
public:
  logged_process(std::vector<std::string> command, const std::string& log) {
    const understudy::descriptor file{
        ::open(log.c_str(), O_CREAT | O_WRONLY | O_APPEND | O_CLOEXEC, 0600)};
    if (!file)
      throw std::system_error{errno, std::generic_category(), log};
    command.insert(command.begin(), {"/usr/bin/setpriv", "--pdeathsig", "KILL"});
    id_ = spawn(std::move(command), file.get());
  }
  logged_process(const logged_process&) = delete;
  logged_process& operator=(const logged_process&) = delete;
  ~logged_process() {
    if (status_)
      return;
    signal(SIGKILL);
    while (::waitpid(id_, nullptr, 0) < 0 && errno == EINTR) {
    }
  }

  void signal(int what) const { ::kill(id_, what); }

  /// Returns the exit status, or nothing while the process runs. Returns immediately.
  [[nodiscard]] std::optional<int> status() {
    int how = 0;
    if (!status_ && ::waitpid(id_, &how, WNOHANG) == id_)
      status_ = exit_status(how);
    return status_;
  }

private:
  pid_t id_ = 0;
  std::optional<int> status_;
};

} // namespace test_support
