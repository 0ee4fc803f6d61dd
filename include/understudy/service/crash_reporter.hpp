// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Logs the named actor whose thread gets a fatal signal, and then passes that signal on.

#include <understudy/core/text_file.hpp>
#include <understudy/core/tools/handler_trace.hpp>

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string_view>
#include <tuple>
#include <utility>

namespace understudy::detail {

/// A line in the format of `event_log`, which uses only async-signal-safe calls.
class crash_line {
public:
  crash_line(std::string_view signal, const handler_trace& of) {
    add_time(std::chrono::system_clock::now());
    add(" level=error event=handler_crashed");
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

/// Handles the fatal signals while an object exists. The previous handlers still run.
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

  /// Lets a thread handle the overflow of its stack. Its pages take memory only when they are used.
  class signal_stack {
  public:
    signal_stack() {
      if (::stack_t now{}; ::sigaltstack(nullptr, &now) != 0 || now.ss_flags != SS_DISABLE)
        return; // such as that of a sanitizer
      memory_ = std::make_unique_for_overwrite<pages>();
      const ::stack_t own{.ss_sp = memory_.get(), .ss_flags = 0, .ss_size = sizeof(pages)};
      ::sigaltstack(&own, nullptr);
    }
    signal_stack(const signal_stack&) = delete;
    signal_stack& operator=(const signal_stack&) = delete;

    ~signal_stack() {
      if (const ::stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0}; memory_)
        ::sigaltstack(&none, nullptr);
    }

  private:
    using pages = std::array<char, 256 << 10>;
    std::unique_ptr<pages> memory_;
  };

  static void handle(int number, ::siginfo_t* info, void* context) {
    const int error = errno;
    log_once(number, *info);
    errno = error;
    const auto& before = previous_[number];
    if (before.sa_handler == SIG_DFL) {
      ::sigaction(number, &before, nullptr);
      // The signal arrives again with its original details, which the core dump shows.
      if (::syscall(SYS_rt_tgsigqueueinfo, ::getpid(), ::syscall(SYS_gettid), number, info) != 0)
        ::raise(number);
    } else if ((before.sa_flags & SA_SIGINFO) != 0) {
      before.sa_sigaction(number, info, context);
    } else {
      before.sa_handler(number);
    }
  }

  /// A previous handler may call `abort`. A signal from another process is not the actor's fault.
  static void log_once(int number, const ::siginfo_t& info) {
    thread_local bool has_logged = false;
    const auto* running = handler_scope::running();
    if (!running || (info.si_code <= 0 && info.si_pid != ::getpid())
        || std::exchange(has_logged, true))
      return;
    for (const auto& [one, name] : fatal)
      if (one == number)
        crash_line{name, *running}.write();
  }

  static inline std::mutex mutex_; ///< protects `users_` and `previous_`
  static inline int users_ = 0;
  static inline struct sigaction previous_[NSIG];
};

} // namespace understudy::detail
