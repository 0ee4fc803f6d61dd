// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Counts the sleeps and the system calls of processes. Both depend less on the host than rates do.

#include <understudy/detail/base/core/tools/descriptor.hpp>

#include <linux/perf_event.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

namespace benchmarks {

class kernel_counts {
public:
  /// Begins to count for the current threads of `process`.
  void add(pid_t process) {
    for (const auto& thread :
         std::filesystem::directory_iterator{"/proc/" + std::to_string(process) + "/task"})
      threads_.push_back({thread, sleeps_of(thread).value_or(0),
                          count_calls(std::stoi(thread.path().filename()))});
  }

  [[nodiscard]] double sleeps() const {
    double sum = 0;
    for (const auto& one : threads_)
      sum += sleeps_of(one.place).value_or(one.earlier_sleeps) - one.earlier_sleeps;
    return sum;
  }

  /// Returns 0 without the right to trace the kernel.
  [[nodiscard]] double system_calls() const {
    std::uint64_t sum = 0;
    for (const auto& one : threads_)
      if (std::uint64_t count = 0; ::read(one.calls.get(), &count, sizeof count) > 0)
        sum += count;
    return static_cast<double>(sum);
  }

private:
  struct counted_thread {
    std::filesystem::path place;
    double earlier_sleeps;
    understudy::descriptor calls;
  };

  [[nodiscard]] static std::optional<double> sleeps_of(const std::filesystem::path& thread) {
    std::ifstream status{thread / "status"};
    for (std::string word; status >> word;)
      if (double count = 0; word == "voluntary_ctxt_switches:" && status >> count)
        return count;
    return std::nullopt;
  }

  [[nodiscard]] static understudy::descriptor count_calls(pid_t thread) {
    perf_event_attr event{};
    event.type = PERF_TYPE_TRACEPOINT;
    event.size = sizeof event;
    std::ifstream{"/sys/kernel/tracing/events/raw_syscalls/sys_enter/id"} >> event.config;
    return understudy::descriptor{static_cast<int>(
        ::syscall(SYS_perf_event_open, &event, thread, -1, -1, PERF_FLAG_FD_CLOEXEC))};
  }

  std::vector<counted_thread> threads_;
};

} // namespace benchmarks
