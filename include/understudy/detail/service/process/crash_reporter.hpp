// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Logs the named actor whose thread gets a fatal signal, and then passes that signal on.

#include <understudy/core/text_file.hpp>
#include <understudy/detail/base/core/tools/handler_trace.hpp>

#include <poll.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string_view>
#include <tuple>
#include <utility>

namespace understudy::detail {

/// A line in the format of `event_log`, which uses only async-signal-safe calls.
class crash_line {
public:
  crash_line(bool is_certain, std::string_view signal, const handler_trace& of) {
    add_time(std::chrono::system_clock::now());
    add(is_certain ? " level=error event=handler_crashed" : " level=info event=signal_passed_on");
    add_field("signal", signal);
    add_field("name", of.name);
    if (const std::uint64_t id = of.message; id != 0) {
      add_field("type", of.type.load());
      add(" id=");
      add_number(id, 1);
    }
    add("\n");
  }

  /// Drops the line if standard error is blocked for a second, because the process must end.
  void write() const {
    if (::pollfd out{STDERR_FILENO, POLLOUT, 0}; ::poll(&out, 1, 1'000) > 0)
      std::ignore = ::write(STDERR_FILENO, text_.data(), size_);
  }

private:
  void add(std::string_view part) {
    size_ += part.copy(text_.data() + size_, text_.size() - size_);
  }

  void add_number(std::uint64_t number, int digits_min) {
    if (number > 9 || digits_min > 1)
      add_number(number / 10, digits_min - 1);
    add(std::string_view{"0123456789"}.substr(number % 10, 1));
  }

  void add_time(std::chrono::system_clock::time_point now) {
    using namespace std::chrono;
    const year_month_day date{floor<days>(now)};
    const hh_mm_ss time{floor<milliseconds>(now - floor<days>(now))};
    const auto add_part = [this](std::int64_t number, int digits, std::string_view after) {
      add_number(static_cast<std::uint64_t>(number), digits);
      add(after);
    };
    add_part(int{date.year()}, 4, "-");
    add_part(unsigned{date.month()}, 2, "-");
    add_part(unsigned{date.day()}, 2, "T");
    add_part(time.hours().count(), 2, ":");
    add_part(time.minutes().count(), 2, ":");
    add_part(time.seconds().count(), 2, ".");
    add_part(time.subseconds().count(), 3, "Z");
  }

  void add_field(std::string_view name, std::string_view value) {
    const std::string_view quote = value.find_first_of(" \"=\\") == value.npos ? "" : "\"";
    for (const auto part : {std::string_view{" "}, name, std::string_view{"="}, quote})
      add(part);
    while (!value.empty()) {
      const auto letter = take_printable(value);
      add(letter == "\"" || letter == "\\" ? "\\" : "");
      add(letter);
    }
    add(quote);
  }

  std::array<char, 4'096> text_{}; ///< a pipe takes this size in one piece
  std::size_t size_ = 0;
};

/// Handles the fatal signals while an object exists. The previous handlers still run, and may
/// repair the fault.
class crash_reporter {
public:
  crash_reporter() {
    const std::lock_guard lock{mutex_};
    if (users_++ > 0)
      return;
    for (const auto& [number, name] : fatal) {
      ::sigaction(number, nullptr, &previous_[number]);
      auto ours = previous_[number]; // the kernel applies its mask and flags, such as SA_RESETHAND
      ours.sa_sigaction = handle;
      ours.sa_flags |= SA_SIGINFO | SA_ONSTACK;
      if (previous_[number].sa_handler != SIG_IGN)
        ::sigaction(number, &ours, nullptr);
    }
    handler_scope::prepare_thread = [] { [[maybe_unused]] thread_local const signal_stack own; };
  }
  crash_reporter(const crash_reporter&) = delete;
  crash_reporter& operator=(const crash_reporter&) = delete;

  /// A handler that the application has installed meanwhile stays.
  ~crash_reporter() {
    const std::lock_guard lock{mutex_};
    if (--users_ > 0)
      return;
    handler_scope::prepare_thread = nullptr;
    for (const auto& [number, name] : fatal) {
      struct sigaction now{};
      if (::sigaction(number, nullptr, &now) == 0 && now.sa_sigaction == handle)
        ::sigaction(number, &previous_[number], nullptr);
    }
  }

private:
  static constexpr std::array<std::pair<int, std::string_view>, 6> fatal{{{SIGSEGV, "SIGSEGV"},
                                                                          {SIGBUS, "SIGBUS"},
                                                                          {SIGFPE, "SIGFPE"},
                                                                          {SIGILL, "SIGILL"},
                                                                          {SIGABRT, "SIGABRT"},
                                                                          {SIGTRAP, "SIGTRAP"}}};

  [[nodiscard]] static bool is_function(const struct sigaction& of) {
    return of.sa_handler != SIG_DFL && of.sa_handler != SIG_IGN;
  }

  /// Lets a thread handle the overflow of its stack. Its pages take memory only when they are used.
  class signal_stack {
  public:
    signal_stack() {
      if (::stack_t now{}; ::sigaltstack(nullptr, &now) != 0 || now.ss_flags != SS_DISABLE)
        return; // such as that of a sanitizer
      size_ = needed_size();
      memory_ = ::mmap(nullptr, guard_bytes + size_, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
      if (memory_ == MAP_FAILED)
        return;
      ::mprotect(memory_, guard_bytes, PROT_NONE);
      const ::stack_t own{
          .ss_sp = static_cast<char*>(memory_) + guard_bytes, .ss_flags = 0, .ss_size = size_};
      ::sigaltstack(&own, nullptr);
    }
    signal_stack(const signal_stack&) = delete;
    signal_stack& operator=(const signal_stack&) = delete;

    ~signal_stack() {
      if (memory_ == MAP_FAILED)
        return;
      const ::stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
      ::sigaltstack(&none, nullptr);
      ::munmap(memory_, guard_bytes + size_);
    }

  private:
    static constexpr std::size_t guard_bytes = 64 << 10;

    /// A previous handler runs on this stack too, and would have had that of the thread.
    [[nodiscard]] static std::size_t needed_size() {
      const auto has_handler = [](const auto& one) { return is_function(previous_[one.first]); };
      std::size_t of_thread = 0;
      if (::pthread_attr_t own; std::ranges::any_of(fatal, has_handler)
                                && ::pthread_getattr_np(::pthread_self(), &own) == 0) {
        ::pthread_attr_getstacksize(&own, &of_thread);
        ::pthread_attr_destroy(&own);
      }
      return std::max<std::size_t>(of_thread, 256 << 10);
    }

    void* memory_ = MAP_FAILED;
    std::size_t size_ = 0;
  };

  static void handle(int number, ::siginfo_t* info, void* context) {
    if (is_function(previous_[number]))
      pass_on(number, info, context);
    else
      end_process(number, info);
  }

  /// The previous handler may repair the fault, so the end is certain only once it has restored the
  /// default. It may also exit by itself, so the first signal of each kind gets a neutral line.
  static void pass_on(int number, ::siginfo_t* info, void* context) {
    const auto& before = previous_[number];
    const bool is_certain
        = number == SIGABRT || (static_cast<unsigned>(before.sa_flags) & SA_RESETHAND) != 0;
    if (is_certain
        || (handler_scope::running()
            && !was_passed_on_[static_cast<std::size_t>(number)].exchange(true)))
      log(is_certain, number, *info);
    if ((before.sa_flags & SA_SIGINFO) != 0)
      before.sa_sigaction(number, info, context);
    else
      before.sa_handler(number);
    if (struct sigaction now{};
        ::sigaction(number, nullptr, &now) == 0 && now.sa_handler == SIG_DFL)
      log(true, number, *info);
  }

  /// The kernel drops a signal that is sent to process 1, but not one that an instruction causes.
  static void end_process(int number, ::siginfo_t* info) {
    const bool is_init = ::getpid() == 1;
    if (is_init && info->si_code <= 0 && number != SIGABRT) // `abort` finds another way
      return;
    log(true, number, *info);
    ::sigaction(number, &previous_[number], nullptr);
#if defined(__x86_64__) || defined(__i386__)
    if (is_init && number == SIGTRAP) // only this instruction does not run again after the return
      __asm__ volatile("int3");
#endif
    // The signal arrives again with its original details, which the core dump shows.
    if (::syscall(SYS_rt_tgsigqueueinfo, ::getpid(), ::syscall(SYS_gettid), number, info) != 0)
      ::raise(number);
  }

  /// One crash can cause several signals. A signal from another process is not the actor's fault.
  static void log(bool is_certain, int number, const ::siginfo_t& info) {
    thread_local bool has_crashed = false;
    const auto* running = handler_scope::running();
    if (!running || (info.si_code <= 0 && info.si_pid != ::getpid()) || has_crashed)
      return;
    has_crashed = is_certain;
    const int error = errno;
    for (const auto& [one, name] : fatal)
      if (one == number)
        crash_line{is_certain, name, *running}.write();
    errno = error;
  }

  static inline std::mutex mutex_; ///< protects `users_` and `previous_`
  static inline int users_ = 0;
  static inline struct sigaction previous_[NSIG];
  static inline std::array<std::atomic<bool>, NSIG> was_passed_on_;
};

} // namespace understudy::detail
