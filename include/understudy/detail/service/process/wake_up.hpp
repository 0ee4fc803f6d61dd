// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Wakes the main thread on signals and on notifications from other threads.

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>

namespace understudy::web {

/// The reason why a wait ended.
enum class woken_by : std::uint8_t { time = 0, signal = 1, news = 2, reload = 3 };

/// Receives SIGTERM, SIGINT and SIGHUP, and makes SIGPIPE harmless. It uses a handler, because
/// children would inherit a mask, and earlier threads would lack it. Each object receives each
/// signal, and the last object restores the previous handlers.
class wake_up {
public:
  using moment = std::chrono::steady_clock::time_point;

  explicit wake_up(bool takes_signals = true) : takes_signals_{takes_signals} {
    if (!takes_signals_)
      return;
    const std::lock_guard lock{mutex_};
    struct sigaction ours{};
    ours.sa_handler = handle;
    ours.sa_flags = SA_RESTART;
    process_ = ::getpid();
    for (const int number : taken) {
      ::sigaddset(&ours.sa_mask, number);
      seen_[number] = counts_[number];
      if (users_ == 0)
        ::sigaction(number, &ours, &previous_[number]);
    }
    ++users_;
    ::pthread_sigmask(SIG_UNBLOCK, &ours.sa_mask, &mask_);
  }
  ~wake_up() {
    if (!takes_signals_)
      return;
    const std::lock_guard lock{mutex_};
    ::pthread_sigmask(SIG_SETMASK, &mask_, nullptr);
    if (--users_ == 0)
      for (const int number : taken)
        ::sigaction(number, &previous_[number], nullptr);
  }

  /// Ends the current wait, or the next wait if no thread waits. Safe from any thread.
  void notify() { notifier()(); }

  /// Returns a function for `notify`, which may outlive this object.
  [[nodiscard]] std::function<void()> notifier() const {
    return [flag = has_news_] {
      *flag = true;
      ring();
    };
  }

  /// Waits for a signal or a notification, at most until `until`. Signals take precedence.
  [[nodiscard]] woken_by wait(moment until = moment::max()) {
    while (true) {
      const std::uint32_t rung = bell_;
      for (const int number : {SIGHUP, SIGINT, SIGTERM})
        if (const unsigned count = counts_[number];
            takes_signals_ && std::exchange(seen_[number], count) != count)
          return number == SIGHUP ? woken_by::reload : woken_by::signal;
      if (has_news_->exchange(false))
        return woken_by::news;
      const auto left = std::chrono::nanoseconds{until - moment::clock::now()}.count();
      if (left <= 0)
        return woken_by::time;
      const ::timespec limit{0, static_cast<long>(std::min<std::int64_t>(left, 999'999'999))};
      ::syscall(SYS_futex, &bell_, FUTEX_WAIT_PRIVATE, rung, &limit);
    }
  }

private:
  static constexpr std::array taken{SIGHUP, SIGINT, SIGTERM, SIGPIPE};

  /// A futex is safe in a handler. Unlike a pipe, it cannot be closed while the handler runs.
  static void ring() {
    ++bell_;
    ::syscall(SYS_futex, &bell_, FUTEX_WAKE_PRIVATE, INT32_MAX);
  }

  static void handle(int number) {
    ++counts_[number];
    ring();
    if (::getpid() != process_) { // a child between fork and exec
      ::sigaction(number, &previous_[number], nullptr);
      ::raise(number);
    }
  }

  static inline std::mutex mutex_; ///< protects `users_` and `previous_`
  static inline int users_ = 0;
  static inline struct sigaction previous_[NSIG];
  static inline std::atomic<::pid_t> process_;
  static inline std::atomic<std::uint32_t> bell_;
  static inline std::atomic<unsigned> counts_[NSIG];
  bool takes_signals_;
  unsigned seen_[NSIG]{};
  ::sigset_t mask_{};
  const std::shared_ptr<std::atomic<bool>> has_news_ = std::make_shared<std::atomic<bool>>();
};

} // namespace understudy::web
