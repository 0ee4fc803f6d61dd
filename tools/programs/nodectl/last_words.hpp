// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Prints a text if a signal ends nodectl in the middle of a task.

#include <unistd.h>

#include <array>
#include <csignal>
#include <cstddef>
#include <string>
#include <utility>

namespace nodectl {

/// The signal then has its usual effect. Only one object may exist at a time.
class last_words {
public:
  explicit last_words(std::string text) : text_{std::move(text)} {
    current = this;
    for (std::size_t i = 0; i < signals.size(); ++i) {
      ::sigaction(signals[i], nullptr, &before_[i]);
      if (before_[i].sa_handler != SIG_IGN) // as under nohup
        std::signal(signals[i], speak);
    }
  }
  last_words(const last_words&) = delete;
  last_words& operator=(const last_words&) = delete;
  ~last_words() { restore(); }

private:
  static constexpr std::array signals{SIGHUP, SIGINT, SIGTERM};
  static inline const last_words* current = nullptr;

  static void speak(int number) {
    [[maybe_unused]] const auto written
        = ::write(STDERR_FILENO, current->text_.data(), current->text_.size());
    current->restore();
    std::raise(number);
  }

  void restore() const {
    for (std::size_t i = 0; i < signals.size(); ++i)
      ::sigaction(signals[i], &before_[i], nullptr);
  }

  const std::string text_;
  std::array<struct ::sigaction, signals.size()> before_{};
};

} // namespace nodectl
